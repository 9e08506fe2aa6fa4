import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { decodeDelta } from '../../../../replica/codec/delta-codec.ts';
import { atOnce } from '../../../../replica/environment/turns.ts';
import { pathAs } from '../../../../replica/query/filters/fields.ts';
import { compileFilter, type Filter } from '../../../../replica/query/filters/filter.ts';
import { loggedFilterOf, upTo } from '../../../../replica/query/filters/logged-filter.ts';
import { sortDocuments } from '../../../../replica/query/filters/order.ts';
import { encodeDelta } from '../../encoders.ts';
import { checkedDelta } from '../../golden/query-values.ts';
import { assertHistories } from '../histories.ts';
import { filters, ids, orders } from '../queries.ts';
import { documentFields, storeOf, things } from '../store.ts';

const documents = fc
  .dictionary(fc.constantFrom(...ids), documentFields, { minKeys: 3 })
  .map((all) => things(storeOf(all)));

const unloggable = fc.constantFrom<Filter>(
  { kind: 'passes', path: ['a'], test: (value) => typeof value === 'number' },
  { kind: 'eq', path: pathAs(['b'], 'folded'), value: 'b' },
  { kind: 'exists', path: pathAs(['b'], { collation: 'de' }), value: true },
  { kind: 'startsWith', path: ['a'], value: '\ud83d' },
  { kind: 'lt', path: ['a'], value: Number.POSITIVE_INFINITY },
  { kind: 'masked', masks: [], filter: { kind: 'exists', path: ['c'], value: true } },
);

const mixed = fc.letrec<{ filter: Filter }>((tie) => ({
  filter: fc.oneof(
    { maxDepth: 3 },
    filters,
    unloggable,
    fc.record({ kind: fc.constantFrom('and', 'or'), filters: fc.array(tie('filter'), { maxLength: 3 }) }),
    fc.record({ kind: fc.constantFrom('not', 'certain'), filter: tie('filter') }),
  ),
})).filter;

/** The filter as another replica gets it. */
function throughLog(filter: Filter): Filter {
  const conditions = checkedDelta.conditions?.map((condition) => ({ ...condition, filter: loggedFilterOf(filter) }));
  return Object(decodeDelta(encodeDelta({ ...checkedDelta, conditions })).conditions?.[0]).filter;
}

it('C60: a filter that has gone through the log matches the same documents', () =>
  assertHistories(
    fc.property(filters, documents, (filter, all) => {
      expect(loggedFilterOf(filter)).toBe(filter);
      expect(all.map(compileFilter(throughLog(filter)))).toEqual(all.map(compileFilter(filter)));
    }),
    4,
  ));

it('C60: one with tests that cannot be logged matches at least the same', () =>
  assertHistories(
    fc.property(mixed, documents, (filter, all) => {
      const matches = all.filter(compileFilter(filter));
      expect(matches.filter(compileFilter(throughLog(filter)))).toEqual(matches);
    }),
    8,
  ));

it('cuts a filter that is too deep to decode', () => {
  let filter: Filter = { kind: 'exists', path: ['a'], value: true };
  for (let level = 0; level < 200; level++) filter = { kind: 'not', filter };

  expect(things(storeOf({ d0: { a: 1 } })).map(compileFilter(throughLog(filter)))).toEqual([true]);
});

it('C60: the bound of a full page matches each document that sorts into it', () =>
  assertHistories(
    fc.property(orders, documents, (order, all) => {
      const sorted = atOnce(sortDocuments(all, order));
      for (const [place, last] of sorted.entries()) {
        const page = sorted.slice(0, place + 1);
        expect(page.filter(compileFilter(upTo(last, order)))).toEqual(page);
      }
    }),
    8,
  ));

it('the bound of the newest document leaves the older ones out', () => {
  const all = things(storeOf({ d0: { a: 1 }, d1: { a: 2 }, d2: {} }));
  const order = [{ path: ['a'], direction: 'DESC' as const }];
  const newest = atOnce(sortDocuments(all, order)).slice(0, 1);

  expect(newest.flatMap((last) => all.filter(compileFilter(upTo(last, order))))).toEqual(newest);
});
