/**
 * Random filters and orders for the documents of store.ts, and a reference implementation from the words
 * of the API alone.
 */
import * as fc from 'fast-check';
import { valueAt } from '../../../replica/crdt/document.ts';
import type { Filter } from '../../../replica/query/filters/filter.ts';
import type { OrderField } from '../../../replica/query/filters/order.ts';
import type { StoredDocument } from '../../../replica/query/stored-document.ts';
import { isSearchPath } from '../../../replica/query/text/search.ts';
import type { Path } from '../../../replica/values/keypath.ts';
import { AttachmentToken, compareValues, equalValues, type Value } from '../../../replica/values/value.ts';
import { paths, values } from './store.ts';
import { relevanceIn } from './text/relevance.ts';

export const ids = ['d0', 'd1', 'd2', 'd3', 'd4', 'd5', 'd6', 'd7', 'd8', 'd9', '\uffee', '\u{1f600}'];

const filterPaths: fc.Arbitrary<Path> = fc.oneof(paths, fc.constantFrom<Path>(['_id'], ['c'], ['counted']));
const filterValues = fc.oneof(values, fc.constantFrom(...ids));

const comparisons: fc.Arbitrary<Filter> = fc.oneof(
  fc.record({
    kind: fc.constantFrom('eq', 'ne', 'gt', 'gte', 'lt', 'lte', 'contains'),
    path: filterPaths,
    value: filterValues,
  }),
  fc.record({ kind: fc.constant('in'), path: filterPaths, values: fc.array(filterValues, { maxLength: 6 }) }),
  fc.record({
    kind: fc.constant('startsWith'),
    path: filterPaths,
    value: fc.constantFrom('', 'a', 'ab', 'd', '\u{1f600}'),
  }),
  fc.record({ kind: fc.constant('exists'), path: filterPaths, value: fc.boolean() }),
);

export const filters: fc.Arbitrary<Filter> = fc.letrec<{ filter: Filter }>((tie) => ({
  filter: fc.oneof(
    { maxDepth: 3, depthSize: 'small' },
    comparisons,
    fc.record({
      kind: fc.constantFrom('and', 'or'),
      filters: fc.array(tie('filter'), { maxLength: 3 }),
    }),
    fc.record({ kind: fc.constant('not'), filter: tie('filter') }),
  ),
})).filter;

export const orders: fc.Arbitrary<OrderField[]> = fc
  .tuple(
    fc.array(fc.record({ path: filterPaths, direction: fc.constantFrom('ASC', 'DESC') }), { maxLength: 2 }),
    fc.boolean(),
  )
  .map(([fields, isMissingNull]) =>
    fields.map((field) => ({ ...field, isMissingNull, isMissingZero: isMissingNull && field.path[0] === 'a' })),
  );

function read(document: StoredDocument, path: Path): Value | undefined {
  if (isSearchPath(path)) return relevanceIn(document, path);
  return path[0] === '_id' ? document.id : valueAt(document.state, path);
}

/** Applies a filter, word for word as the API describes. */
export function holds(filter: Filter, document: StoredDocument): boolean {
  if ('filters' in filter) {
    const each = filter.filters.map((member) => holds(member, document));
    return filter.kind === 'and' ? !each.includes(false) : each.includes(true);
  }
  if ('filter' in filter) return !holds(filter.filter, document);
  const found = read(document, filter.path);
  if (filter.kind === 'exists') return filter.value === (found !== undefined);
  if (found === undefined) return false;
  switch (filter.kind) {
    case 'eq':
      return equalValues(found, filter.value);
    case 'ne':
      return !equalValues(found, filter.value);
    case 'in':
      return filter.values.some((value) => equalValues(found, value));
    case 'passes':
      return filter.test(found);
    case 'startsWith':
      return typeof found === 'string' && found.startsWith(filter.value);
    case 'contains':
      if (typeof found === 'string') return typeof filter.value === 'string' && found.includes(filter.value);
      return Array.isArray(found) && found.some((member: Value) => equalValues(member, filter.value));
    case 'gt':
    case 'gte':
    case 'lt':
    case 'lte': {
      if (typeName(found) !== typeName(filter.value)) return false;
      const compared = compareValues(found, filter.value);
      return { gt: compared > 0, gte: compared >= 0, lt: compared < 0, lte: compared <= 0 }[filter.kind];
    }
  }
}

function typeName(value: Value): string {
  if (value === null) return 'null';
  if (value instanceof AttachmentToken) return 'attachment';
  if (Array.isArray(value)) return 'array';
  return typeof value === 'bigint' ? 'number' : typeof value;
}

/** The result of a query by a full scan and a sort. */
export function freshly(
  documents: readonly StoredDocument[],
  filter: Filter | undefined,
  order: readonly OrderField[],
): StoredDocument[] {
  return documents
    .filter((document) => filter === undefined || holds(filter, document))
    .sort((a, b) => {
      for (const { path, direction, isMissingNull, isMissingZero } of order) {
        const [one, other] = [read(a, path), read(b, path)];
        const shown = (value: typeof one) =>
          value === undefined && isMissingNull ? (isMissingZero ? 0 : null) : value;
        const compared = compareValues(shown(one), shown(other));
        if (compared !== 0) return direction === 'ASC' ? compared : -compared;
      }
      return compareValues(a.id, b.id);
    });
}
