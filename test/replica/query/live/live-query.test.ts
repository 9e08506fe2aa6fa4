import * as fc from 'fast-check';
import { describe, expect, it, vi } from 'vitest';
import type { OrderField } from '../../../../replica/query/filters/order.ts';
import type { LiveQuery, LiveQueryDefinition, ResultChange } from '../../../../replica/query/live/result-change.ts';
import type { StoredDocument } from '../../../../replica/query/stored-document.ts';
import { scaled } from '../../../seed.ts';
import { openedLiveQuery } from '../at-once.ts';
import { asClient, expectLeast, expectSame } from '../clients.ts';
import { freshly } from '../queries.ts';
import { idsOf, Store, storeOf, things, type Write } from '../store.ts';
import { histories } from './histories.ts';

const byA: readonly OrderField[] = [{ path: ['a'], direction: 'ASC' }];

const open = (store: Store, definition: Partial<LiveQueryDefinition> = {}, slack = 0): LiveQuery =>
  openedLiveQuery(
    { collection: 'things', filter: undefined, order: byA, first: undefined, ...definition },
    store,
    slack,
  );

/** A short, readable form of a change, with ids in the place of documents. */
function spelt(change: ResultChange | undefined) {
  if (change === undefined) return undefined;
  const at = ({ index, document }: ResultChange['inserted'][number]) => [index, document.id];
  return {
    inserted: change.inserted.map(at),
    updated: change.updated.map(at),
    removed: change.removed.map(({ index, id, reason }) => [index, id, reason]),
    moved: change.moved.map(({ id, from, to }) => [id, from, to]),
  };
}

const nothing = { inserted: [], updated: [], removed: [], moved: [] };

describe('LiveQuery', () => {
  it('L1: equals a fresh query after every turn, and its changes are minimal', async () => {
    await fc.assert(
      fc.property(histories, ({ documents, filter, order, first, turns, indexed, slack }) => {
        const store = storeOf(documents, indexed);
        const query = open(store, { filter, order, first }, slack);
        let client: readonly StoredDocument[] = [...query.result];
        expectSame(client, freshly(things(store), filter, order).slice(0, first));
        for (const turn of turns) {
          const before = client;
          const held = query.result;
          const copy = [...held];
          const change = query.apply(store.turn(turn));
          const wanted = freshly(things(store), filter, order).slice(0, first);
          expectSame([...query.result], wanted);
          expect([...held]).toEqual(copy);
          if (change === undefined) {
            expectSame(before, wanted);
            continue;
          }
          expect(change.after).toBe(query.result);
          expect(change.before).toBe(held);
          client = asClient(before, change);
          expectSame(client, wanted);
          expectLeast(change, before, wanted);
        }
      }),
      { numRuns: scaled(600) },
    );
  });

  it('has no more documents in memory than its window, if an index has the others', () => {
    const fields = Array.from({ length: 1_000 }, (_, a) => [`d${1_000 + a}`, { a, b: a % 2 }] as const);
    const store = storeOf(Object.fromEntries(fields), [['a'], ['b']]);
    const windows = [
      open(store, { first: 5 }, 10),
      open(store, { first: 5, order: [], filter: { kind: 'eq', path: ['b'], value: 1 } }, 10),
    ];
    const removals = Array.from({ length: 100 }, (_, a): Write => ({ kind: 'remove', id: `d${1_000 + a}` }));
    const changes = store.turn(removals);
    for (const query of windows) {
      expect(query.result.root.count).toBe(15);
      expect(query.apply(changes)?.inserted).toHaveLength(5);
      expect(query.result.root.count).toBe(15);
      expect(query.apply(store.turn([]))).toBeUndefined();
    }
    const found = windows.map(({ result }) => result.total);
    expect(found).toEqual([900, 450]);
  });

  it('keeps a window, and reads little more, if it must test the documents along an index', () => {
    const fields = Array.from({ length: 1_000 }, (_, a) => [`d${1_000 + a}`, { a, b: a % 2 }] as const);
    const store = storeOf(Object.fromEntries(fields), [['a']]);
    const get = vi.spyOn(store, 'get');
    const odd = { first: 5, filter: { kind: 'eq', path: ['b'], value: 1 } } as const;

    const uncounted = open(store, { ...odd, isCounted: false }, 10);
    expect(get).toHaveBeenCalledTimes(30);
    const counted = open(store, { ...odd, isCounted: true }, 10);
    const changes = store.turn(Array.from({ length: 100 }, (_, a): Write => ({ kind: 'remove', id: `d${1_000 + a}` })));
    get.mockClear();
    for (const query of [uncounted, counted]) {
      query.apply(changes);
      expect(idsOf(query.result)).toEqual(['d1101', 'd1103', 'd1105', 'd1107', 'd1109']);
      expect(query.result.root.count).toBe(15);
    }
    expect(get).toHaveBeenCalledTimes(60);
    expect(counted.result.total).toBe(450);
  });

  it('counts all matches, whether it has them or an index', async () => {
    await fc.assert(
      fc.property(histories, ({ documents, filter, order, first, turns, indexed, slack }) => {
        const store = storeOf(documents, indexed);
        const query = open(store, { filter, order, first, isCounted: true }, slack);
        const changes = turns.map((turn) => {
          const ofTurn = store.turn(turn);
          query.apply(ofTurn);
          expect(query.result.total).toBe(freshly(things(store), filter, order).length);
          return ofTurn;
        });
        const before = freshly(things(storeOf(documents)), filter, order);
        if (turns.length === 1) expect(query.since(changes.flat()).before.total).toBe(before.length);
      }),
      { numRuns: scaled(300) },
    );
  });

  it('gives the reason for each removal: removed, evicted here, or no longer in the result', async () => {
    await fc.assert(
      fc.property(histories, ({ documents, filter, order, first, turns, indexed, slack }) => {
        const store = storeOf(documents, indexed);
        const query = open(store, { filter, order, first }, slack);
        for (const turn of turns) {
          const changes = store.turn(turn);
          for (const { id, reason } of query.apply(changes)?.removed ?? []) {
            const evicted = changes.find((change) => change.id === id)?.evicted;
            const gone = evicted ? 'EVICTED' : 'REMOVED';
            expect(reason).toBe(store.get('things', id) === undefined ? gone : 'LEFT_RESULT');
          }
        }
      }),
      { numRuns: scaled(300) },
    );
  });

  const five = () => storeOf({ a: { a: 1 }, b: { a: 2 }, c: { a: 3 }, d: { a: 4 }, e: { a: 5 } });

  it('L1: replaces a document that leaves a full result by the next one, in the same event', () => {
    const store = five();
    const query = open(store, { first: 3 });
    expect(spelt(query.apply(store.turn([{ kind: 'remove', id: 'a' }])))).toEqual({
      ...nothing,
      removed: [[0, 'a', 'REMOVED']],
      inserted: [[2, 'd']],
    });
    expect(spelt(query.apply(store.turn([{ kind: 'upsert', id: 'new', fields: { a: 0 } }])))).toEqual({
      ...nothing,
      removed: [[2, 'd', 'LEFT_RESULT']],
      inserted: [[0, 'new']],
    });
    expect(idsOf(query.result)).toEqual(['new', 'b', 'c']);
  });

  it('reports no changes beyond `first`, in other collections, or without a visible effect', () => {
    const store = five();
    const query = open(store, { first: 3, filter: { kind: 'exists', path: ['a'], value: true } });
    expect(
      query.apply(
        store.turn([
          { kind: 'remove', id: 'e' },
          { kind: 'set', id: 'd', path: ['b'], value: 1 },
        ]),
      ),
    ).toBeUndefined();
    expect(query.apply(store.turn([{ kind: 'remove', id: 'a' }], 'others'))).toBeUndefined();
    expect(query.apply(store.turn([{ kind: 'rewrite', id: 'a' }]))).toBeUndefined();
    expect(query.apply(store.turn([{ kind: 'upsert', id: 'no', fields: { b: 1 } }]))).toBeUndefined();
    expect(idsOf(query.result)).toEqual(['a', 'b', 'c']);
  });

  it('merges several changes of one document in one turn', () => {
    const store = five();
    const query = open(store);
    const changes = [
      ...store.turn([{ kind: 'set', id: 'c', path: ['a'], value: 0 }]),
      ...store.turn([{ kind: 'evict', id: 'b' }]),
      ...store.turn([{ kind: 'set', id: 'c', path: ['a'], value: 9 }]),
      ...store.turn([{ kind: 'upsert', id: 'b', fields: { a: 2 } }]),
    ];
    expect(spelt(query.apply(changes))).toEqual({
      ...nothing,
      updated: [
        [1, 'b'],
        [4, 'c'],
      ],
      moved: [['c', 2, 4]],
    });
  });

  it('moves the written document if one of two neighbours must move', () => {
    const store = five();
    const query = open(store);
    for (const [id, value, from, to] of [
      ['a', 2.5, 0, 1],
      ['e', 3.5, 4, 3],
    ] as const) {
      expect(spelt(query.apply(store.turn([{ kind: 'set', id, path: ['a'], value }])))).toEqual({
        ...nothing,
        updated: [[to, id]],
        moved: [[id, from, to]],
      });
    }
  });

  it('moves only documents that must move, and also lists those that changed as updated', () => {
    const store = five();
    const query = open(store);
    expect(spelt(query.apply(store.turn([{ kind: 'set', id: 'a', path: ['a'], value: 9 }])))).toEqual({
      ...nothing,
      updated: [[4, 'a']],
      moved: [['a', 0, 4]],
    });
    expect(spelt(query.apply(store.turn([{ kind: 'set', id: 'a', path: ['a'], value: 10 }])))).toEqual({
      ...nothing,
      updated: [[4, 'a']],
    });
  });

  it('drops an evicted document, and shows it again after the next write', () => {
    const store = five();
    const query = open(store);
    expect(spelt(query.apply(store.turn([{ kind: 'evict', id: 'b' }])))?.removed).toEqual([[1, 'b', 'EVICTED']]);
    expect(spelt(query.apply(store.turn([{ kind: 'upsert', id: 'b', fields: { c: 1 } }])))?.inserted).toEqual([
      [1, 'b'],
    ]);
  });

  it('stays fast if one turn touches 10,000 of 100,000 documents', () => {
    const store = new Store();
    const all = Array.from({ length: 100_000 }, (_, n): Write => ({ kind: 'upsert', id: `d${n}`, fields: { a: n } }));
    store.turn(all);
    const queries = [open(store), open(store, { first: 50_000 })];
    const tenth = all.filter((_, n) => n % 10 === 0);
    const shuffled = tenth.map(({ id }, n): Write => ({ kind: 'set', id, path: ['a'], value: (n * 7_919) % 100_003 }));
    const turn = [
      ...shuffled,
      ...tenth.map(({ id }): Write => ({ kind: 'upsert', id: `new ${id}`, fields: { a: 1 } })),
    ];
    const changes = store.turn(turn);
    const begin = process.cpuUsage();
    for (const query of queries) expect(query.apply(changes)?.updated.length).toBeGreaterThan(1_000);
    const { user, system } = process.cpuUsage(begin);
    // Quadratic work would take minutes.
    expect((user + system) / 1_000).toBeLessThan(5_000);
    const wanted = idsOf(freshly(things(store), undefined, byA));
    expect(queries.map(({ result }) => idsOf(result))).toEqual([wanted, wanted.slice(0, 50_000)]);
  });
});
