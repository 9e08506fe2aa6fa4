import * as fc from 'fast-check';
import { expect, it, vi } from 'vitest';
import type { Filter } from '../../../../replica/query/filters/filter.ts';
import type { OrderField } from '../../../../replica/query/filters/order.ts';
import { PagedIndex } from '../../../../replica/query/indexes/paged-index.ts';
import { cursorOf } from '../../../../replica/query/pages/cursor.ts';
import type { ValueObject } from '../../../../replica/values/value.ts';
import { scaled } from '../../../seed.ts';
import { pageOf } from '../at-once.ts';
import { freshly } from '../queries.ts';
import { idsOf, storeOf, things } from '../store.ts';

const collection = 'things';
const indexed = (rows: readonly ValueObject[], keys: string) =>
  storeOf(Object.fromEntries(rows.map((row, number) => [`d${number}`, row])), [
    { fields: Array.from(keys, (key) => ({ kind: 'value', path: [key] })) },
  ]);
const by = (keys: Iterable<string>, direction: OrderField['direction']): OrderField[] =>
  Array.from(keys, (key) => ({ path: [key], direction, isMissingNull: true }));

const value = fc.constantFrom(undefined, null, -1, 0, 1, 2);
const row = fc.record({ a: value, b: value, c: value }).map((all): ValueObject => JSON.parse(JSON.stringify(all)));
const directions = fc.constantFrom('ASC', 'DESC');
const conditions = fc
  .constantFrom(['a'], ['b'], ['c'])
  .chain((path) =>
    fc.constantFrom<Filter>(
      { kind: 'in', path, values: [null, 2] },
      { kind: 'not', filter: { kind: 'eq', path, value: 1 } },
      { kind: 'not', filter: { kind: 'eq', path, value: null } },
      { kind: 'exists', path, value: false },
    ),
  );

it('each page from an index is that of a sort in which missing values are null, or 0', async () => {
  const cases = fc.record({
    rows: fc.array(row, { minLength: 40, maxLength: 90 }),
    keys: fc.constantFrom('a', 'ab', 'abc'),
    leading: fc.constantFrom(0, 0, 1),
    direction: directions,
    ofIds: directions,
    counters: fc.subarray(['a', 'b', 'c']),
    filters: fc.array(conditions, { maxLength: 2 }),
    size: fc.integer({ min: 1, max: 12 }),
  });
  await fc.assert(
    fc.property(cases, ({ rows, keys, leading, direction, ofIds, counters, filters, size }) => {
      const store = indexed(rows, keys);
      const order = [...by(keys.slice(leading), direction), ...by(['_id'], ofIds)].map((field) => ({
        ...field,
        isMissingZero: counters.includes(String(field.path)),
      }));
      const filter: Filter = { kind: 'and', filters };
      const all = freshly(things(store), filter, order);
      const page = (cut: object) => idsOf(pageOf(store, { collection, filter, order, ...cut }).documents);
      for (const [at, document] of all.entries()) {
        const cursor = cursorOf(document, order);
        expect(page({ first: size, offset: at })).toEqual(idsOf(all.slice(at, at + size)));
        expect(page({ first: size, after: cursor })).toEqual(idsOf(all.slice(at + 1, at + 1 + size)));
        expect(page({ last: size, before: cursor })).toEqual(idsOf(all.slice(Math.max(0, at - size), at)));
      }
    }),
    { numRuns: scaled(30) },
  );
});

it.each(['ASC', 'DESC'] as const)('a page amid 2,000 documents without a value reads few entries, %s', (way) => {
  const store = indexed(
    Array.from({ length: 2_000 }, (_, b) => ({ b, ...(b % 3 === 0 && { a: null }) })),
    'ab',
  );
  using keyAt = vi.spyOn(PagedIndex.prototype, 'keyAt');

  const { documents } = pageOf(store, { collection, filter: undefined, order: by('ab', way), first: 2, offset: 999 });

  expect(idsOf(documents)).toEqual(way === 'ASC' ? ['d999', 'd1000'] : ['d1000', 'd999']);
  expect(store.queries.scan).toBe(0);
  expect(keyAt.mock.calls.length).toBeLessThan(150);
});

it.each(['b', 'ab'])('a page by a counter that many documents lack reads few entries, with the index %s', (keys) => {
  const rows = Array.from({ length: 3_000 }, (_, at) => ({ a: at % 2, ...(at % 3 > 0 && { b: at - 1_500 }) }));
  const store = indexed(rows, keys);
  const order = by(keys, 'DESC').map((field) => ({ ...field, isMissingZero: field.path[0] === 'b' }));
  const all = freshly(things(store), undefined, order);
  for (const offset of [0, 700, 1_400, 2_900]) {
    using keyAt = vi.spyOn(PagedIndex.prototype, 'keyAt');

    const { documents } = pageOf(store, { collection, filter: undefined, order, first: 3, offset });

    expect([idsOf(documents), store.queries.scan]).toEqual([idsOf(all.slice(offset, offset + 3)), 0]);
    expect(keyAt.mock.calls.length).toBeLessThan(200);
  }
});
