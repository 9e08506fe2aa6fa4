import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { queryLimits } from '../../../../common/limits/queries.ts';
import type { Filter } from '../../../../replica/query/filters/filter.ts';
import type { OrderField } from '../../../../replica/query/filters/order.ts';
import type { DocumentReader } from '../../../../replica/query/indexes/document-reader.ts';
import { cursorOf } from '../../../../replica/query/pages/cursor.ts';
import type { StoredDocument } from '../../../../replica/query/stored-document.ts';
import type { Path } from '../../../../replica/values/keypath.ts';
import type { Value } from '../../../../replica/values/value.ts';
import { scaled } from '../../../seed.ts';
import { there } from '../../../servers/there.ts';
import { matchesOf, pageOf, sortedMatchesOf } from '../at-once.ts';
import { filters, freshly, ids, orders } from '../queries.ts';
import { documentFields, idsOf, Store, storeOf, things, values, type Write, withoutIndexes } from '../store.ts';

const indexed: readonly Path[] = [['a'], ['c', 'x'], ['counted']];

const writes: fc.Arbitrary<Write> = fc.oneof(
  {
    weight: 6,
    arbitrary: fc.record({ kind: fc.constant('upsert'), id: fc.constantFrom(...ids), fields: documentFields }),
  },
  {
    weight: 2,
    arbitrary: fc.record({
      kind: fc.constant('count'),
      id: fc.constantFrom(...ids),
      by: fc.integer({ min: -2, max: 2 }),
    }),
  },
  { weight: 2, arbitrary: fc.record({ kind: fc.constantFrom('remove', 'evict'), id: fc.constantFrom(...ids) }) },
);

/** Orders that usually fit an index. */
const likelyOrders: fc.Arbitrary<readonly OrderField[]> = fc.oneof(
  orders,
  fc
    .tuple(fc.constantFrom(...indexed, ['_id']), fc.constantFrom('ASC', 'DESC'), fc.boolean())
    .map(([path, direction, isTied]): readonly OrderField[] => {
      const tie = { path: ['_id'], direction: 'ASC' } as const;
      return isTied ? [{ path, direction }, tie] : [{ path, direction }];
    }),
);

const spelt = ({ documents, hasNextPage, hasPreviousPage, totalCount }: ReturnType<typeof pageOf>) => ({
  ids: idsOf(documents),
  hasNextPage,
  hasPreviousPage,
  totalCount,
});

interface Cut {
  readonly first: number | undefined;
  readonly last: number | undefined;
  /** The cursors, as indexes into all documents in the order of the query. */
  readonly after: number | undefined;
  readonly before: number | undefined;
}

const option = <Value>(arbitrary: fc.Arbitrary<Value>) => fc.option(arbitrary, { nil: undefined });

const cutsOf = (places: number): fc.Arbitrary<Cut> =>
  fc.record({
    first: option(fc.nat(8)),
    last: option(fc.nat(8)),
    after: option(fc.nat(places)),
    before: option(fc.nat(places)),
  });

/** Values of all types with equal beginnings. They are so large that a cursor has only these beginnings. */
const largeValues: fc.Arbitrary<Value> = fc
  .tuple(fc.constantFrom('', 'a', '\uffee', '\u{1f600}', '\u{1f600}a'), fc.nat(2))
  .map(([end, levels]) => {
    const text = `${'x'.repeat(queryLimits.cursorValueCharacters - 1)}${end}`;
    if (levels === 0) return text;
    return levels === 1 ? [text, end] : Object.assign(Object.create(null), { [end]: text });
  });

/**
 * Checks that a query with indexes finds the same page as a full scan.
 * @param meanwhile returns writes to the document of a cursor, which follow after the cursors were made
 */
function expectSameAsScan(
  store: Store,
  filter: Filter | undefined,
  order: readonly OrderField[],
  { first, last, ...places }: Cut,
  meanwhile: (id: string) => readonly Write[],
): void {
  const all = freshly(things(store), undefined, order);
  const ends = [places.after, places.before].map((at) => all[at ?? -1]);
  const [after, before] = ends.map((document) => document && cursorOf(document, order));
  store.turn(ends.flatMap((document) => (document === undefined ? [] : meanwhile(document.id))));

  const matches = freshly(things(store), filter, order);
  expect(idsOf(matchesOf(store, 'things', filter)).sort()).toEqual(idsOf(matches).sort());
  expect(idsOf(sortedMatchesOf(store, 'things', filter, order))).toEqual(idsOf(matches));
  const request = { collection: 'things', filter, order, first, last, after, before };
  const page = pageOf(store, request);
  expect(spelt(page)).toEqual(spelt(pageOf(withoutIndexes(store), request)));
  // Callers may read the other properties of a page in any order, and repeatedly.
  expect([page.totalCount, page.hasPreviousPage, page.hasNextPage]).toEqual([
    matches.length,
    page.hasPreviousPage,
    page.hasNextPage,
  ]);
}

describe('the results of queries with indexes', () => {
  it('L21: equal those of a full scan, for all types, filters, orders and pages', async () => {
    await fc.assert(
      fc.property(
        fc.array(fc.array(writes, { minLength: 1, maxLength: 8 }), { maxLength: 5 }),
        option(filters),
        likelyOrders,
        cutsOf(20),
        fc.boolean(),
        (history, filter, order, cut, isGone) => {
          const store = new Store(indexed);
          for (const turn of history) store.turn(turn);
          // A cursor remains valid after its document is removed.
          expectSameAsScan(store, filter, order, cut, (id) => (isGone ? [{ kind: 'remove', id }] : []));
        },
      ),
      { numRuns: scaled(1_000) },
    );
  });

  it('L21: equal those of a full scan if a cursor has only prefixes of large values, even of changed values', async () => {
    const fields = fc.record({ a: fc.oneof(largeValues, values), c: fc.record({ x: fc.oneof(largeValues, values) }) });
    await fc.assert(
      fc.property(
        fc.dictionary(fc.constantFrom(...ids), fields),
        option(filters),
        likelyOrders,
        cutsOf(ids.length),
        option(fields),
        (documents, filter, order, cut, changed) => {
          const store = storeOf(documents, indexed);
          expectSameAsScan(store, filter, order, cut, (id) =>
            changed === undefined ? [] : [{ kind: 'upsert', id, fields: changed }],
          );
        },
      ),
      { numRuns: scaled(500) },
    );
  });

  it('L21: equal those of a full scan if there are more documents than fit into a node of an index', async () => {
    const most = 300;
    await fc.assert(
      fc.property(
        // Repeats a few different documents, so that fast-check shrinks a failure quickly.
        fc.array(documentFields, { minLength: 1, maxLength: 12 }),
        fc.integer({ min: 60, max: most }),
        fc.integer({ min: 2, max: most }),
        option(filters),
        likelyOrders,
        cutsOf(most),
        option(fc.integer({ min: 60, max: most })),
        fc.boolean(),
        (kinds, count, goneEach, filter, order, cut, many, isFromEnd) => {
          const store = new Store(indexed);
          const numbers = Array.from({ length: count }, (_, n) => n);
          store.turn(numbers.map((n) => ({ kind: 'upsert', id: `d${n}`, fields: kinds[n % kinds.length] ?? {} })));
          const gone = numbers.filter((n) => n % goneEach === 0);
          store.turn(gone.map((n) => ({ kind: 'remove', id: `d${n}` })));
          const counts = many === undefined ? {} : isFromEnd ? { first: undefined, last: many } : { first: many };
          expectSameAsScan(store, filter, order, { ...cut, ...counts }, () => []);
        },
      ),
      { numRuns: scaled(50) },
    );
  });

  it('L21: equal those of a full scan if the matches stand together, anywhere in the order', async () => {
    const count = 60;
    const documents = Array.from({ length: count }, (_, n) => [`d${100 + n}`, { a: n, b: n % 7, c: { x: n >> 2 } }]);
    const store = storeOf(Object.fromEntries(documents), indexed);
    const ranges = fc.tuple(fc.nat(count), fc.nat(count / 2), fc.nat(7)).map(
      ([from, length, least]): Filter => ({
        kind: 'and',
        filters: [
          { kind: 'gte', path: ['a'], value: from },
          { kind: 'lt', path: ['a'], value: from + length },
          { kind: 'gte', path: ['b'], value: least },
        ],
      }),
    );
    await fc.assert(
      fc.property(ranges, likelyOrders, cutsOf(count), (filter, order, cut) =>
        expectSameAsScan(store, filter, order, cut, () => []),
      ),
      { numRuns: scaled(800) },
    );
  });

  it('L21: are complete if they are read page by page, in either direction', async () => {
    await fc.assert(
      fc.property(
        fc.array(writes, { minLength: 5, maxLength: 40 }),
        option(filters),
        likelyOrders,
        fc.integer({ min: 1, max: 4 }),
        (turn, filter, order, size) => {
          const store = new Store(indexed);
          store.turn(turn);
          const wanted = idsOf(freshly(things(store), filter, order));
          const cursorAt = (document: StoredDocument | undefined) => document && cursorOf(document, order);
          const request = { collection: 'things', filter, order };

          const forward: string[] = [];
          for (let after: string | undefined, more = true; more;) {
            const page = pageOf(store, { ...request, first: size, after });
            forward.push(...idsOf(page.documents));
            after = cursorAt(page.documents.at(-1));
            more = page.hasNextPage;
          }
          expect(forward).toEqual(wanted);

          const backward: string[] = [];
          for (let before: string | undefined, more = true; more;) {
            const page = pageOf(store, { ...request, last: size, before });
            backward.unshift(...idsOf(page.documents));
            before = cursorAt(page.documents[0]);
            more = page.hasPreviousPage;
          }
          expect(backward).toEqual(wanted);
        },
      ),
      { numRuns: scaled(300) },
    );
  });

  it('L21: continue at a cursor among documents with equal keys, whatever the keys of the others', () => {
    // d0 has the lowest id, but its key is higher than the missing key of d3: a binary search for the cursor of d0 must
    // not compare it with documents of other keys.
    const store = storeOf({ d0: { a: 'last' }, d3: {} }, indexed);
    const [first, second] = sortedMatchesOf(store, 'things', undefined, []).map((document) => cursorOf(document, []));
    const filter: Filter = { kind: 'exists', path: ['a'], value: false };
    const request = { collection: 'things', filter, order: [] };
    const behindFirst = pageOf(store, { ...request, first: 1, after: first });
    expect(spelt(behindFirst)).toEqual({ ids: ['d3'], hasNextPage: false, hasPreviousPage: false, totalCount: 1 });
    const beforeSecond = pageOf(store, { ...request, before: second });
    expect(spelt(beforeSecond)).toEqual({ ids: [], hasNextPage: true, hasPreviousPage: false, totalCount: 1 });
  });
});

/** Counts the documents read, and the full scans. */
function counting(store: Store): DocumentReader & { read: number; scans: number } {
  return {
    read: 0,
    scans: 0,
    get(collection, id) {
      this.read += 1;
      return store.get(collection, id);
    },
    all(collection) {
      this.scans += 1;
      return store.all(collection);
    },
    collections: () => store.collections(),
    count: (collection) => store.count(collection),
    indexes: (collection) => store.indexes(collection),
    index: (collection, path) => store.index(collection, path),
    documentsWith: (attachment) => store.documentsWith(attachment),
    noteQuery: (how) => store.noteQuery(how),
  };
}

describe('pages read with indexes', () => {
  const fields = (n: number) => ({ a: n, b: n % 10, c: { x: n % 2 === 0 ? 'even' : 'odd' } });
  const store = storeOf(
    Object.fromEntries(Array.from({ length: 5_000 }, (_, n) => [`d${String(n).padStart(4, '0')}`, fields(n)])),
    indexed,
  );
  const eq = (path: Path, value: number | string): Filter => ({ kind: 'eq', path, value });
  const byA = [{ path: ['a'], direction: 'DESC' }] as const;

  it('read no more documents than they have, wherever they are, counts included', () => {
    const requests: readonly [Filter | undefined, readonly OrderField[]][] = [
      [undefined, []],
      [undefined, byA],
      [eq(['c', 'x'], 'even'), []],
      [{ kind: 'gt', path: ['a'], value: 1_000 }, byA],
      [{ kind: 'startsWith', path: ['_id'], value: 'd' }, [{ path: ['_id'], direction: 'DESC' }]],
    ];
    for (const [filter, order] of requests) {
      const middle = sortedMatchesOf(store, 'things', filter, order)[1_200];
      const reader = counting(store);
      const after = middle && cursorOf(middle, order);
      const page = pageOf(reader, { collection: 'things', filter, order, first: 10, after });
      expect(page).toMatchObject({ hasNextPage: true, hasPreviousPage: true });
      expect(page.totalCount).toBeGreaterThan(2_000);
      expect(page.documents).toHaveLength(10);
      expect(reader).toMatchObject({ scans: 0 });
      expect(reader.read).toBeLessThanOrEqual(12);
    }
  });

  it('stop at enough matches, and read the rest only for the total count', () => {
    const reader = counting(store);
    const filter = eq(['b'], 7);
    const page = pageOf(reader, { collection: 'things', filter, order: byA, first: 10 });
    expect(page.documents).toHaveLength(10);
    expect(reader.read).toBeLessThan(120);
    expect(page).toMatchObject({ hasNextPage: true, hasPreviousPage: false });
    expect(reader).toMatchObject({ scans: 0 });
    expect(page.totalCount).toBe(500);
    expect(reader).toMatchObject({ scans: 1 });
  });

  it('read and sort the documents with the requested keys if that is cheaper', () => {
    const reader = counting(store);
    const filter: Filter = { kind: 'in', path: ['a'], values: [3, 4_000, 2n ** 60n, '3'] };
    const page = pageOf(reader, { collection: 'things', filter, order: [{ path: ['b'], direction: 'ASC' }] });
    expect(idsOf(page.documents)).toEqual(['d4000', 'd0003']);
    expect(reader).toMatchObject({ scans: 0, read: 2 });
  });

  const from = (value: number): Filter => ({ kind: 'gte', path: ['a'], value });
  const both = (...filters: readonly Filter[]): Filter => ({ kind: 'and', filters });

  it('walk only the part of the index that the filter allows, also beside another condition', () => {
    const reader = counting(store);
    const filter = both(from(3_000), eq(['b'], 7));
    const page = pageOf(reader, { collection: 'things', filter, order: [{ path: ['a'], direction: 'ASC' }], first: 3 });
    expect(idsOf(page.documents)).toEqual(['d3007', 'd3017', 'd3027']);
    expect(page).toMatchObject({ hasNextPage: true, hasPreviousPage: false });
    expect(reader.read).toBeLessThan(50);
  });

  it.each([
    ['at the far end of the order', from(4_700), ['d4700', 'd4701']],
    ['nowhere', both(from(4_700), eq(['b'], 10)), []],
  ])('read at most twice the documents that an index finds, if the matches are %s', (_, filter, expected) => {
    const reader = counting(store);
    const page = pageOf(reader, { collection: 'things', filter, order: [], first: 2 });
    expect(idsOf(page.documents)).toEqual(expected);
    expect(reader.read).toBeLessThanOrEqual(2 * 300);
  });

  it('read no more than that to learn that no match is before or after them', () => {
    const cursorAt = (id: string) => cursorOf(there(store.get('things', id), id), []);
    const reader = counting(store);
    const request = { collection: 'things', order: [] };
    const atEnd = pageOf(reader, { ...request, filter: from(4_700), first: 2, after: cursorAt('d4699') });
    const filter: Filter = { kind: 'lt', path: ['a'], value: 300 };
    const atStart = pageOf(reader, { ...request, filter, last: 2, before: cursorAt('d0300') });
    expect([atEnd.hasPreviousPage, atStart.hasNextPage]).toEqual([false, false]);
    const cursorAndPage = 1 + 3;
    expect(reader.read).toBeLessThanOrEqual(2 * (cursorAndPage + 2 * 300));
  });

  it('count as queries by index or by scan', () => {
    const before = { ...store.queries };
    pageOf(store, { collection: 'things', filter: eq(['a'], 3), order: [], first: 1 });
    expect(store.queries).toEqual({ index: before.index + 1, scan: before.scan });
    pageOf(store, {
      collection: 'things',
      filter: eq(['b'], 3),
      order: [{ path: ['b'], direction: 'ASC' }],
      first: 1,
    });
    expect(store.queries).toEqual({ index: before.index + 1, scan: before.scan + 1 });
  });
});
