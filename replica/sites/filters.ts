/** S1. The filters of a scope as text, which the hub tells its spoke. */
import { type ImpliedField, stateWithImplied, storedState } from '../crdt/implied.ts';
import { compileFilter, type Filter, type Predicate } from '../query/filters/filter.ts';
import type { Path } from '../values/keypath.ts';
import type { Value } from '../values/value.ts';
import type { Settings } from './records.ts';

export interface ScopeFilter {
  readonly filter: Filter;
  readonly isMatch: Predicate;
  /** The fields that have one value in all documents that match. */
  readonly fixed: readonly Path[];
}

export interface ToldFilter {
  readonly collection: string;
  /** Undefined for all documents. */
  readonly filter: Filter | undefined;
  /** The hub's implied values in the fields that the filter tests. */
  readonly implied: readonly ImpliedField[];
}

type Entry = readonly [collection: string, filter: Filter | null, implied?: readonly ImpliedField[]];

const entryOf = ({ collection, filter, implied }: ToldFilter): Entry =>
  implied.length === 0 ? [collection, filter ?? null] : [collection, filter ?? null, implied];

/** Tests a document with the hub's implied values, whichever it has at this site. */
export function compileTold({ filter, implied }: Omit<ToldFilter, 'collection'>): Predicate {
  const isMatch = compileFilter(filter);
  return ({ collection, id, state }) =>
    isMatch({ collection, id, state: stateWithImplied(storedState(state), implied) });
}

export const filtersText = (scope: readonly ToldFilter[]): string =>
  JSON.stringify(scope.map(entryOf), (_, value) => (typeof value === 'bigint' ? { $bigint: `${value}` } : value));

let last: { readonly text: string; readonly filters: ReadonlyMap<string, ScopeFilter> } | undefined;

/** Undefined if the spoke has all documents of the collection. */
export function filterOf({ filters: text }: Pick<Settings, 'filters'>, collection: string): ScopeFilter | undefined {
  if (last?.text !== text) last = { text, filters: new Map(parsed(text)) };
  return last.filters.get(collection);
}

/** By collection. */
export function filtersIn(text: string): ReadonlyMap<string, ToldFilter> {
  const entries: readonly Entry[] = JSON.parse(text, (_, value) =>
    typeof value?.$bigint === 'string' ? BigInt(value.$bigint) : value,
  );
  return new Map(
    entries.map(([collection, filter, implied = []]) => [
      collection,
      { collection, filter: filter ?? undefined, implied },
    ]),
  );
}

function* parsed(text: string): Generator<readonly [string, ScopeFilter]> {
  for (const [collection, told] of filtersIn(text))
    if (told.filter)
      yield [
        collection,
        { filter: told.filter, isMatch: compileTold(told), fixed: fixedBy(told.filter).map(({ path }) => path) },
      ];
}

/** The comparisons with `eq` that all matches pass. */
export function fixedBy(filter: Filter): readonly (Filter & { readonly path: Path; readonly value: Value })[] {
  if (filter.kind === 'and') return filter.filters.flatMap(fixedBy);
  if (filter.kind === 'certain') return fixedBy(filter.filter);
  return filter.kind === 'eq' ? [filter] : [];
}
