import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { liveLimits } from '../../../../common/limits/live-queries.ts';
import { queryLimits } from '../../../../common/limits/queries.ts';
import { atOnce } from '../../../../replica/environment/turns.ts';
import type { GroupingDefinition } from '../../../../replica/query/aggregates/grouping.ts';
import {
  checkSize,
  groupsIn,
  LiveAggregate,
  type LiveAggregateDefinition,
} from '../../../../replica/query/live/live-aggregate.ts';
import { MissedChanges } from '../../../../replica/query/live/missed-changes.ts';
import { scaled } from '../../../seed.ts';
import { asClientOfGroups, groupings, groupsOf, spelt } from '../groups.ts';
import { freshly } from '../queries.ts';
import { type Store, storeOf, things, type Write } from '../store.ts';
import { histories } from './histories.ts';

const define = (definition: Partial<LiveAggregateDefinition>): LiveAggregateDefinition => ({
  collection: 'things',
  filter: undefined,
  grouping: { groupBy: [], compute: [] },
  ...definition,
});

const read = (store: Store, definition: LiveAggregateDefinition, missed = new MissedChanges()) =>
  LiveAggregate.read(definition, { reader: store, missed, most: Number.POSITIVE_INFINITY });

const fresh = (store: Store, { filter, grouping }: LiveAggregateDefinition) =>
  spelt(groupsOf(freshly(things(store), filter, []), grouping));

const shownBy = (aggregate: LiveAggregate) => spelt(groupsIn(aggregate.result));

describe('LiveAggregate', () => {
  it('equals a fresh evaluation after every turn, sums to the bit, and lists the groups that differ', async () => {
    await fc.assert(
      fc.property(histories, groupings, ({ documents, filter, turns, indexed }, grouping) => {
        const store = storeOf(documents, indexed);
        const definition = define({ filter, grouping });
        const aggregate = atOnce(read(store, definition));
        let client = fresh(store, definition);
        expect(shownBy(aggregate)).toEqual(client);
        for (const turn of turns) {
          const held = aggregate.result;
          const change = aggregate.apply(store.turn(turn));
          const wanted = fresh(store, definition);
          expect(shownBy(aggregate)).toEqual(wanted);
          expect(spelt(groupsIn(held))).toEqual(client);
          if (change === undefined) expect(wanted).toEqual(client);
          else expect([...asClientOfGroups(client, change)].sort()).toEqual([...wanted].sort());
          client = wanted;
        }
      }),
      { numRuns: scaled(600) },
    );
  });

  it('tells when the greatest number is an integer instead of the same float', () => {
    const store = storeOf({ a: { a: 2 ** 60 } });
    const definition = define({ grouping: { groupBy: [], compute: [{ kind: 'max', path: ['a'] }] } });
    const aggregate = atOnce(read(store, definition));
    expect(aggregate.apply(store.turn([{ kind: 'set', id: 'a', path: ['a'], value: 2n ** 60n }]))).toBeDefined();
    expect(shownBy(aggregate)).toEqual(fresh(store, definition));
  });

  it('L36: knows its groups before changes that were applied', async () => {
    await fc.assert(
      fc.property(histories, groupings, fc.nat(8), ({ documents, filter, turns }, grouping, missed) => {
        const store = storeOf(documents);
        const definition = define({ filter, grouping });
        const aggregate = atOnce(read(store, definition));
        const results = [shownBy(aggregate)];
        const changes = turns.map((turn) => {
          const ofTurn = store.turn(turn);
          aggregate.apply(ofTurn);
          results.push(shownBy(aggregate));
          return ofTurn;
        });
        const from = Math.max(0, turns.length - missed);
        const before = results[from] ?? [];
        const change = aggregate.since(changes.slice(from).flat());
        expect(spelt(groupsIn(change.before))).toEqual(before);
        expect([...asClientOfGroups(before, change)].sort()).toEqual([...shownBy(aggregate)].sort());
        expect(shownBy(aggregate)).toEqual(fresh(store, definition));
      }),
      { numRuns: scaled(300) },
    );
  });

  it('applies everything that changes while the documents are read', () => {
    const many = Object.fromEntries(Array.from({ length: 2_000 }, (_, a) => [`d${a}`, { a, b: a % 3 }]));
    const [store, version] = [storeOf(many), storeOf(many)];
    const definition = define({
      filter: { kind: 'lt', path: ['a'], value: 1_500 },
      grouping: { groupBy: [['b']], compute: [{ kind: 'max', path: ['a'] }] },
    });
    const missed = new MissedChanges();
    const steps = read(version, definition, missed);
    let step = steps.next();
    for (let turn = 0; !step.done; turn += 1) {
      const writes = Array.from({ length: turn < 3 ? 600 : 1 }, (_, n): Write => {
        const id = `d${(n * 3 + turn) % 2_100}`;
        return n % 3 === 0 ? { kind: 'remove', id } : { kind: 'upsert', id, fields: { a: (n * 7) % 2_000, b: n % 4 } };
      });
      missed.add(store.turn(writes));
      step = steps.next();
    }
    expect(shownBy(step.value)).toEqual(fresh(store, definition));
  });

  it('takes memory for its groups, and for numbers of which it has the least or the greatest', () => {
    const store = storeOf({ a: { a: 1 } });
    const bytesOf = (compute: GroupingDefinition['compute']) => {
      const aggregate = atOnce(read(store, define({ grouping: { groupBy: [], compute } })));
      const bytes = [aggregate.result.bytes];
      const added = Array.from({ length: 1_000 }, (_, n): Write => ({ kind: 'upsert', id: `d${n}`, fields: { a: n } }));
      aggregate.apply(store.turn(added));
      bytes.push(aggregate.result.bytes);
      aggregate.apply(store.turn(added.map(({ id }) => ({ kind: 'remove', id }))));
      return [...bytes, aggregate.result.bytes];
    };
    expect(bytesOf([{ kind: 'sum', path: ['a'] }])).toEqual([512, 512, 512]);
    expect(bytesOf([{ kind: 'max', path: ['a'] }])).toEqual([528, 16_528, 528]);
  });

  it('refuses to take more memory than the limit, also if it grows later', () => {
    const long = 'x'.repeat(liveLimits.liveAggregateBytes / 1_000);
    const grouping = { groupBy: [['a']], compute: [] };
    const store = storeOf({ a: { a: 1 } });
    const aggregate = atOnce(read(store, define({ grouping })));
    const writes = Array.from(
      { length: 1_000 },
      (_, n): Write => ({ kind: 'upsert', id: `d${n}`, fields: { a: n + long } }),
    );
    const change = aggregate.apply(store.turn(writes));
    const tooLarge = /at most 67108864 bytes: filter more narrowly, or compute/;
    expect(() => change && checkSize(change.after)).toThrow(tooLarge);
    expect(aggregate.apply([])).toBeDefined();
    expect(() => atOnce(read(store, define({ grouping })))).toThrow(tooLarge);
  });

  it('refuses more groups than a client may get, and more documents than the definition allows', () => {
    const fields = Array.from({ length: queryLimits.pageSize + 1 }, (_, a) => [`d${a}`, { a }]);
    const store = storeOf(Object.fromEntries(fields));
    const byA = define({ grouping: { groupBy: [['a']], compute: [] } });
    expect(() => atOnce(read(store, byA))).toThrow(/more than 10000 groups/);
    const summed = { groupBy: [], compute: [{ kind: 'sum', path: ['a'] }] } as const;
    expect(() => atOnce(read(store, define({ grouping: summed, most: queryLimits.pageSize })))).toThrow(
      /at most 10000 documents/,
    );
    // A count comes from an index, and reads none.
    expect(shownBy(atOnce(read(store, define({ most: queryLimits.pageSize }))))).toEqual(['[[],10001,[]]']);
  });
});
