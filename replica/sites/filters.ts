/** S1. The filters of a scope as text, which the hub tells its spoke. */
import { compileFilter, type Filter, type Predicate } from '../query/filters/filter.ts';
import type { SharedCollection } from '../sites.ts';
import type { Path } from '../values/keypath.ts';
import type { Value } from '../values/value.ts';
import type { Settings } from './records.ts';

export interface ScopeFilter {
  readonly isMatch: Predicate;
  /** The fields that have one value in all documents that match. */
  readonly fixed: readonly Path[];
}

export const filtersText = (scope: readonly Pick<SharedCollection, 'collection' | 'filter'>[]): string =>
  JSON.stringify(
    scope.map(({ collection, filter }) => [collection, filter]),
    (_, value) => (typeof value === 'bigint' ? { $bigint: `${value}` } : value),
  );

let last: { readonly text: string; readonly filters: ReadonlyMap<string, ScopeFilter> } | undefined;

/** Undefined if the spoke has all documents of the collection. */
export function filterOf({ filters: text }: Pick<Settings, 'filters'>, collection: string): ScopeFilter | undefined {
  if (last?.text !== text) last = { text, filters: new Map(parsed(text)) };
  return last.filters.get(collection);
}

/** By collection; null stands for all documents. */
export const filtersIn = (text: string): ReadonlyMap<string, Filter | null> =>
  new Map(JSON.parse(text, (_, value) => (typeof value?.$bigint === 'string' ? BigInt(value.$bigint) : value)));

function* parsed(text: string): Generator<readonly [string, ScopeFilter]> {
  for (const [collection, filter] of filtersIn(text))
    if (filter) yield [collection, { isMatch: compileFilter(filter), fixed: fixedBy(filter).map(({ path }) => path) }];
}

/** The comparisons with `eq` that all matches pass. */
export function fixedBy(filter: Filter): readonly (Filter & { readonly path: Path; readonly value: Value })[] {
  if (filter.kind === 'and') return filter.filters.flatMap(fixedBy);
  if (filter.kind === 'certain') return fixedBy(filter.filter);
  return filter.kind === 'eq' ? [filter] : [];
}
