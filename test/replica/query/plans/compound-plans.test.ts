import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { isRemnant } from '../../../../replica/crdt/unsettled.ts';
import { atOnce } from '../../../../replica/environment/turns.ts';
import { groupMatches } from '../../../../replica/query/aggregates/group-matches.ts';
import type { GroupingDefinition } from '../../../../replica/query/aggregates/grouping.ts';
import { pathAs } from '../../../../replica/query/filters/fields.ts';
import { compileFilter, type Filter } from '../../../../replica/query/filters/filter.ts';
import { unsettledPath } from '../../../../replica/query/filters/merge-paths.ts';
import { type OrderField, sortDocuments } from '../../../../replica/query/filters/order.ts';
import type { IndexField } from '../../../../replica/query/indexes/index-fields.ts';
import { cursorOf } from '../../../../replica/query/pages/cursor.ts';
import type { PageRequest } from '../../../../replica/query/pages/page-request.ts';
import { costOfMatching, matchingIds } from '../../../../replica/query/plans/matching.ts';
import type { Path } from '../../../../replica/values/keypath.ts';
import type { Value, ValueObject } from '../../../../replica/values/value.ts';
import { scaled } from '../../../seed.ts';
import { matchesOf, pageOf, sortedMatchesOf } from '../at-once.ts';
import { groupsOf, spelt } from '../groups.ts';
import { type Indexed, idsOf, Store, things, values, type Write } from '../store.ts';

const option = <Item>(arbitrary: fc.Arbitrary<Item>, freq = 2) => fc.option(arbitrary, { nil: undefined, freq });
const object = (fields: object): ValueObject => Object.assign(Object.create(null), fields);

/** Mostly so few that ties are long, and that several conditions hold together. */
const scalars: fc.Arbitrary<Value> = fc.oneof(
  { weight: 12, arbitrary: fc.constantFrom(0, 1, 2, '1') },
  { weight: 1, arbitrary: values },
);
const members = fc.constantFrom<Value>('x', 'y', 'xy', 1);
const model = {
  a: scalars,
  b: scalars,
  c: scalars,
  list: fc.oneof({ weight: 5, arbitrary: fc.array(members, { maxLength: 3 }) }, { weight: 1, arbitrary: members }),
  map: fc.dictionary(fc.constantFrom('x', 'y'), fc.oneof(scalars, fc.constant(object({ z: 1 })))).map(object),
};
const documents = fc.record(model, { requiredKeys: ['a', 'c'] }).map(object);
const someFields = fc.record(model, { requiredKeys: [] }).map(object);

const idOf = (place: number) => `d${(place * 37) % 101}`;
const plainPaths: readonly Path[] = [['a'], ['b'], ['c'], pathAs(['c'], 'integer')];
const several: readonly IndexField[] = [
  { kind: 'members', path: ['list'] },
  { kind: 'keys', path: ['map'] },
];
const anyPath = fc.constantFrom<Path>(...plainPaths, ['_id'], ['map', 'x'], ['map', 'y', 'z']);

const indexes: fc.Arbitrary<readonly IndexField[]> = fc
  .tuple(fc.shuffledSubarray([...plainPaths], { maxLength: 3 }), option(fc.constantFrom(...several)), fc.nat(3))
  .map(([paths, other, place]) => {
    const fields = paths.map((path): IndexField => ({ kind: 'value', path }));
    return other === undefined ? fields : fields.toSpliced(place, 0, other);
  })
  .filter(({ length }) => length > 0);

const listsAt = (path: Path): fc.Arbitrary<Filter> =>
  fc.oneof(
    scalars.map((value): Filter => ({ kind: 'eq', path, value })),
    fc.array(scalars, { minLength: 2, maxLength: 5 }).map((values): Filter => ({ kind: 'in', path, values })),
  );

const conditionsAt = (path: Path): fc.Arbitrary<Filter> =>
  fc.oneof(
    listsAt(path),
    fc.record({ kind: fc.constantFrom('ne', 'gt', 'lte'), path: fc.constant(path), value: scalars }),
    fc.record({ kind: fc.constant('exists'), path: fc.constant(path), value: fc.boolean() }),
  );

function conditionsOn({ kind, path }: IndexField, onValue = conditionsAt): fc.Arbitrary<Filter> {
  if (kind === 'value') return onValue(path);
  if (kind === 'members') return members.map((value) => ({ kind: 'contains', path, value }));
  return fc.constantFrom<Path>([...path, 'x'], [...path, 'y'], [...path, 'y', 'z']).chain(conditionsAt);
}

const anyFilters = fc.letrec<{ filter: Filter }>((tie) => ({
  filter: fc.oneof(
    { maxDepth: 2 },
    anyPath.chain(conditionsAt),
    fc.constantFrom(...several).chain((field) => conditionsOn(field)),
    fc.record({ kind: fc.constantFrom('and', 'or', 'or'), filters: fc.array(tie('filter'), { maxLength: 3 }) }),
    fc.record({ kind: fc.constantFrom('not', 'certain'), filter: tie('filter') }),
  ),
})).filter;

const directions = fc.constantFrom('ASC', 'DESC');
const anyOrders = fc.array(fc.record({ path: anyPath, direction: directions }), { maxLength: 3 });

/** Queries for which an index is made, and such with a condition or a field of the order more or less. */
const queriesFor = (fields: readonly IndexField[]) =>
  fc.nat(fields.length).chain((equal) =>
    fc
      .record({
        leading: fc.tuple(...fields.slice(0, equal).map((field) => conditionsOn(field, listsAt))),
        later: fc.tuple(...fields.slice(equal).map((field) => option(conditionsOn(field)))),
        other: fc.oneof(fc.constant([]), fc.array(anyFilters, { maxLength: 1 })),
        certain: fc.nat(3),
        from: fc.oneof(fc.constant(equal), fc.nat(fields.length)),
        direction: directions,
        tie: option(directions),
        otherOrder: fc.oneof({ weight: 5, arbitrary: fc.constant(undefined) }, { weight: 1, arbitrary: anyOrders }),
      })
      .map(({ leading, later, other, certain, from, direction, tie, otherOrder }) => {
        const all = [...leading, ...later.filter((one) => one !== undefined), ...other];
        const filters = all.map((filter, place): Filter => (place === certain ? { kind: 'certain', filter } : filter));
        const order: OrderField[] = fields.slice(from).map(({ path }) => ({ path, direction }));
        if (tie !== undefined) order.push({ path: ['_id'], direction: tie });
        const filter: Filter = { kind: 'and', filters };
        return { filter, order: otherOrder ?? order };
      }),
  );

const cuts = fc.record({
  first: option(fc.nat(12), 4),
  last: option(fc.nat(12)),
  offset: option(fc.oneof(fc.nat(4), fc.nat(60))),
  after: option(fc.nat(80)),
  before: option(fc.nat(200)),
});

const groupings: fc.Arbitrary<GroupingDefinition> = fc.record({
  groupBy: fc.array(fc.constantFrom(...plainPaths), { maxLength: 2 }),
  compute: fc.array(fc.record({ kind: fc.constantFrom('min', 'max', 'sum'), path: fc.constantFrom(...plainPaths) }), {
    maxLength: 1,
  }),
});

const worlds = fc
  .uniqueArray(indexes, { minLength: 1, maxLength: 3, selector: (one) => JSON.stringify(one) })
  .chain((all) =>
    fc.record({
      indexed: fc
        .boolean()
        .map((hasUnsettled): Indexed[] => [
          ...all.map((fields) => ({ fields })),
          ...(hasUnsettled ? [unsettledPath] : []),
        ]),
      // Each is written several times, so that a failure shrinks quickly.
      kinds: fc.array(documents, { minLength: 1, maxLength: 25, size: 'max' }),
      count: fc.integer({ min: 0, max: 80 }),
      rivals: fc.array(fc.tuple(fc.nat(20), documents), { maxLength: 3 }),
      remnants: fc.array(fc.tuple(fc.nat(20), someFields), { maxLength: 3 }),
      queries: fc.array(fc.tuple(fc.constantFrom(...all).chain(queriesFor), cuts, groupings), {
        minLength: 1,
        maxLength: 12,
        size: 'max',
      }),
    }),
  );

type World = typeof worlds extends fc.Arbitrary<infer One> ? One : never;

function storeOfWorld({ indexed, kinds, count, rivals, remnants }: World): Store {
  const store = new Store(indexed);
  const upsert = (_: unknown, n: number): Write => ({
    kind: 'upsert',
    id: idOf(n),
    fields: kinds[n % kinds.length] ?? {},
  });
  store.turn(Array.from({ length: count }, upsert));
  store.turn(rivals.map(([place, fields]) => ({ kind: 'rival', id: idOf(place), fields })));
  store.turn(remnants.map(([place, fields]) => ({ kind: 'remnant', id: idOf(place), fields })));
  return store;
}

/** Relay's algorithm with an offset, on the places of a sorted list. */
function expectPage(
  store: Store,
  { filter, order }: Pick<PageRequest, 'filter' | 'order'>,
  cut: World['queries'][number][1],
) {
  const all = atOnce(sortDocuments(things(store), order));
  const isMatch = compileFilter(filter);
  const [after, before] = [all[cut.after ?? -1], all[cut.before ?? -1]];
  const start = after === undefined ? 0 : all.indexOf(after) + 1;
  const end = Math.max(start, before === undefined ? all.length : all.indexOf(before));
  const { first, last } = cut;
  const offset = last === undefined ? cut.offset : undefined;
  const between = all.slice(start, end).filter(isMatch);
  const left = between.slice(offset);
  const taken = left.slice(0, first);
  const isAfterOthers = all.slice(0, start).some(isMatch) || left.length < between.length;

  const cursors = { after: after && cursorOf(after, order), before: before && cursorOf(before, order) };
  const page = pageOf(store, { collection: 'things', filter, order, first, last, offset, ...cursors });

  expect({ ...page, documents: idsOf(page.documents) }).toEqual({
    documents: idsOf(last === undefined ? taken : taken.slice(Math.max(0, taken.length - last))),
    hasNextPage: first === undefined ? all.slice(end).some(isMatch) : left.length > first,
    hasPreviousPage: last === undefined ? isAfterOthers : between.length > last,
    totalCount: all.filter(isMatch).length,
  });
}

describe('the results of queries with compound indexes, and indexes of members and keys', () => {
  it('L21: equal those of a full scan, in pages, counts and groups, also among remnants and rivals', async () => {
    let remnants = 0;
    await fc.assert(
      fc.property(worlds, (world) => {
        const store = storeOfWorld(world);
        remnants += things(store).filter(({ state }) => isRemnant(state)).length;
        for (const [query, cut, grouping] of world.queries) {
          const { filter, order } = query;
          const matches = atOnce(sortDocuments(things(store).filter(compileFilter(filter)), order));
          expect(idsOf(matchesOf(store, 'things', filter)).sort()).toEqual(idsOf(matches).sort());
          expect([...matchingIds(store, 'things', filter)].flat().sort()).toEqual(idsOf(matches).sort());
          expect(idsOf(sortedMatchesOf(store, 'things', filter, order))).toEqual(idsOf(matches));
          expect(costOfMatching(store, 'things', filter).documents).toBeGreaterThanOrEqual(matches.length);
          expectPage(store, query, cut);
          const options = { mayShrink: false, check: () => {} };
          const grouped = atOnce(groupMatches(store, { collection: 'things', filter, grouping }, options));
          expect(spelt(grouped.grouping.groups())).toEqual(spelt(groupsOf(matches, grouping)));
        }
      }),
      { numRuns: scaled(200) },
    );
    expect(remnants).toBeGreaterThan(0);
  });

  it('have the right documents at each offset and cursor of merged ranges, in all four directions', async () => {
    const fields = ['a', 'b'].map((name): IndexField => ({ kind: 'value', path: [name] }));
    await fc.assert(
      fc.property(
        fc.array(fc.tuple(fc.nat(4), fc.nat(200)), { minLength: 100, maxLength: 400, size: 'max' }),
        fc.constantFrom(1, 20, 100),
        fc.boolean(),
        fc.array(fc.tuple(directions, directions, fc.nat(400), fc.nat(400), fc.boolean()), { minLength: 8 }),
        (pairs, tied, areApart, queries) => {
          const store = new Store([{ fields }]);
          const rankOf = (a: number, b: number) => Math.floor(b / tied) + (areApart ? 1_000 * a : 0);
          store.turn(pairs.map(([a, b], n) => ({ kind: 'upsert', id: `d${n}`, fields: { a, b: rankOf(a, b) } })));
          const filter: Filter = { kind: 'in', path: ['a'], values: [0, 1, 3, 4] };
          for (const [direction, tie, offset, place, isBack] of queries) {
            const order = [
              { path: ['b'], direction },
              { path: ['_id'], direction: tie },
            ];
            const none = { first: undefined, last: undefined, after: undefined, before: undefined, offset };
            const cut = isBack ? { last: 30, before: place } : { first: 30, after: place % 2 ? place >> 2 : undefined };
            expectPage(store, { filter, order }, { ...none, ...cut });
          }
        },
      ),
      { numRuns: scaled(20) },
    );
  });
});
