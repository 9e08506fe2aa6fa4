/** Keyset pagination: a page may continue its list by a filter, as in `sentAt: { lt: $last }`. */
import type { Filter } from '../../../replica/query/filters/filter.ts';
import type { OrderField } from '../../../replica/query/filters/order.ts';
import type { PageRequest } from '../../../replica/query/pages/page-request.ts';
import { equalValues } from '../../../replica/values/value.ts';
import { allOf } from '../../../resolvers/filters.ts';
import { conjunctsOf } from './bounds.ts';

/** Whether a filter holds for all documents from some point of an order on. */
function isBound(filter: Filter, field: OrderField): boolean {
  // The other operands of an `or` only break ties.
  if (filter.kind === 'or') return filter.filters.some((way) => isBound(way, field));
  const kinds = field.direction === 'ASC' ? ['gt', 'gte'] : ['lt', 'lte'];
  return 'path' in filter && kinds.includes(filter.kind) && equalValues(filter.path, field.path);
}

/** The list that a page continues by a bound; undefined if the page has none. */
export function listContinuedBy({ filter, order: [field] }: PageRequest): Pick<PageRequest, 'filter'> | undefined {
  if (filter === undefined || field === undefined) return undefined;
  const parts = conjunctsOf(filter);
  const others = parts.filter((part) => !isBound(part, field));
  return others.length < parts.length ? { filter: allOf(others) } : undefined;
}
