/** Live queries that begin with the result of a similar one. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { PayloadTooLargeError } from '../../../../common/errors.ts';
import { liveLimits } from '../../../../common/limits/live-queries.ts';
import type { Filter } from '../../../../replica/query/filters/filter.ts';
import { groupsIn } from '../../../../replica/query/live/live-aggregate.ts';
import { LiveQueries } from '../../../../replica/query/live/live-queries.ts';
import type { LiveQueryDefinition } from '../../../../replica/query/live/result-change.ts';
import type { Value } from '../../../../replica/values/value.ts';
import { scaled } from '../../../seed.ts';
import { groupings, groupsOf, spelt } from '../groups.ts';
import { freshly, ids } from '../queries.ts';
import { idsOf, Store, storeOf, things, values } from '../store.ts';
import { histories } from './histories.ts';

const ignore = () => {};
const watched = { collection: 'things', most: liveLimits.liveDocuments };

/** The ways in which filters and rules combine two lists of ids with other conditions. */
const outlines: readonly ((one: Filter, other: Filter, rest: Filter) => Filter)[] = [
  (one) => one,
  (one, other, rest) => ({ kind: 'or', filters: [one, other, rest] }),
  (one, other, rest) => ({ kind: 'and', filters: [rest, { kind: 'or', filters: [one, other] }] }),
  (one, other, rest) => ({
    kind: 'or',
    filters: [{ kind: 'and', filters: [{ kind: 'not', filter: one }, other] }, rest],
  }),
  (one) => ({ kind: 'not', filter: one }),
];
const lists = fc.tuple(fc.array(values, { maxLength: 8 }), fc.subarray(ids));
const changingLists = fc.record({
  outline: fc.constantFrom(...outlines),
  versions: fc.array(lists, { minLength: 2, maxLength: 4 }),
});

describe('a query that differs from an open one only in its lists', () => {
  it('has the result of a fresh query, and both go on apart from each other', async () => {
    await fc.assert(
      fc.property(histories, changingLists, groupings, (history, { outline, versions }, grouping) => {
        const { order, first, filter: rest = { kind: 'or', filters: [] } } = history;
        const store = storeOf(history.documents, history.indexed);
        const live = new LiveQueries(store, history.slack);
        const checks: (() => void)[] = [];
        for (const [turn, [keys, names]] of versions.entries()) {
          const filter = outline(
            { kind: 'in', path: ['a'], values: keys },
            { kind: 'in', path: ['_id'], values: names },
            rest,
          );
          const documents = live.documents.open({ ...watched, filter, order, first, isCounted: true }, ignore);
          const groups = live.aggregates.open({ ...watched, filter, grouping }, ignore);
          checks.push(() => {
            const matches = freshly(things(store), filter, order);
            expect([idsOf(documents.result), documents.result.total]).toEqual([
              idsOf(matches.slice(0, first)),
              matches.length,
            ]);
            expect(spelt(groupsIn(groups.result))).toEqual(spelt(groupsOf(matches, grouping)));
          });
          for (const check of checks) check();
          live.apply(store.turn(history.turns[turn] ?? []));
          for (const check of checks) check();
        }
      }),
      { numRuns: scaled(400) },
    );
  });

  /** Only a scan finds the documents of which `b` is true. */
  const filterBy = (...keys: readonly Value[]): Filter => ({
    kind: 'or',
    filters: [
      { kind: 'in', path: ['a'], values: keys },
      { kind: 'eq', path: ['b'], value: true },
    ],
  });
  const queryBy = (filter: Filter, first?: number): LiveQueryDefinition => ({ ...watched, filter, order: [], first });
  const grouping = { groupBy: [], compute: [{ kind: 'max', path: ['a'] }] } as const;

  function numbered(count: number, indexed: readonly string[][]): Store {
    const store = new Store(indexed);
    store.turn(
      Array.from({ length: count }, (_, n) => ({ kind: 'upsert', id: `d${n}`, fields: { a: n, b: n === 0 } })),
    );
    return store;
  }

  it.each([
    ['documents', (live: LiveQueries, filter: Filter) => live.documents.open(queryBy(filter), ignore).result.total],
    ['a count', (live: LiveQueries, filter: Filter) => live.documents.open(queryBy(filter, 0), ignore).result.total],
    [
      'groups',
      (live: LiveQueries, filter: Filter) =>
        groupsIn(live.aggregates.open({ ...watched, filter, grouping }, ignore).result)[0]?.count,
    ],
  ])('reads only the documents with the ids that differ: %s', (_, count) => {
    const store = numbered(100, [['a']]);
    const live = new LiveQueries(store);
    expect(count(live, filterBy(1, 2))).toBe(3);
    const read: string[] = [];
    const get = store.get.bind(store);
    store.get = (collection, id) => {
      read.push(id);
      return get(collection, id);
    };
    const { scan } = store.queries;

    expect(count(live, filterBy(2, 3, 4))).toBe(4);

    expect([read.sort(), store.queries.scan]).toEqual([['d1', 'd3', 'd4'], scan]);
  });

  it('is refused if it would have to scan a large collection in one turn, and not once the other is closed', () => {
    const live = new LiveQueries(numbered(liveLimits.liveDocuments + 1, []));
    const former = live.documents.open(queryBy(filterBy(1)), ignore);
    const open = () => live.documents.open(queryBy(filterBy(2)), ignore);

    expect(open).toThrow(PayloadTooLargeError);
    expect(open).toThrow('give the reference `index: true`');
    former.close();
    expect(idsOf(open().result)).toEqual(['d0', 'd2']);
  }, 60_000);

  it('is refused in the same way after a window, unless an index has exactly its matches', () => {
    const store = numbered(liveLimits.liveDocuments + 2, [['a']]);
    const live = new LiveQueries(store);
    const open = (filter: Filter) =>
      live.documents.open({ ...queryBy(filter, 1), order: [{ path: ['a'], direction: 'ASC' }] }, ignore);
    const oneOr = (...values: readonly Value[]): Filter => ({
      kind: 'or',
      filters: [
        { kind: 'eq', path: ['a'], value: 1 },
        { kind: 'in', path: ['b'], values },
      ],
    });
    const allBut = (...values: readonly Value[]): Filter => ({
      kind: 'and',
      filters: [
        { kind: 'gte', path: ['a'], value: 0 },
        { kind: 'not', filter: { kind: 'in', path: ['a'], values } },
      ],
    });
    open(oneOr());
    open(allBut());

    expect(() => open(oneOr(true))).toThrow('give the reference `index: true`');
    expect(idsOf(open(allBut(0)).result)).toEqual(['d1']);
  }, 60_000);

  it('counts no more documents than its definition allows', () => {
    const live = new LiveQueries(numbered(100, [['a']]));
    const count = (filter: Filter) => live.documents.open({ ...queryBy(filter, 0), most: 2 }, ignore);
    const group = (filter: Filter) => live.aggregates.open({ ...watched, filter, grouping, most: 2 }, ignore);

    for (const open of [count, group]) {
      open(filterBy(1));
      expect(() => open(filterBy(1, 2))).toThrow('at most 2 documents');
    }
  });
});
