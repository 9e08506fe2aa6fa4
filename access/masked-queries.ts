/**
 * Turns a principal's query into one over unmasked documents, by adding the read rule and the masks of fields. The
 * caller says how a rule becomes a filter: at one version, or for a live query. Only the masks on which a query depends
 * are evaluated, so any other query is planned as if there were none.
 */
import type { Steps } from '../replica/environment/turns.ts';
import type { Filter, Mask } from '../replica/query/filters/filter.ts';
import { despiteMasks, masksOverFilter, underMasks } from '../replica/query/filters/masks.ts';
import type { ReadFrom } from './rule-filter.ts';
import { isPlain, type MaskRule, type RuleFilter } from './rule-filter.ts';

/** Returns a filter that holds for the same matches of the query as the rule; undefined if the rule holds for all. */
export type Resolve = (query: ReadFrom, rule: RuleFilter, isMask: boolean) => Steps<Filter | undefined>;

export interface Masked {
  /** The query's own, over whole documents. */
  readonly filter: Filter | undefined;
  /** For the matches. */
  readonly masks: readonly Mask[];
}

/** The query without what depends on masks. It finds at least the same documents. */
export const unmasked = ({ collection, filter }: ReadFrom, all: readonly Pick<Mask, 'paths'>[]): ReadFrom => ({
  collection,
  filter: despiteMasks(filter, all),
});

export const readsMasked = (filter: Filter | undefined, all: readonly Pick<Mask, 'paths'>[]): boolean =>
  masksOverFilter(all, filter).length > 0;

/** The masks of the collection that a query needs. @param wanted those that the caller applies to the matches */
export function masksFor(
  { filter }: ReadFrom,
  all: readonly MaskRule[],
  wanted: readonly MaskRule[],
): readonly MaskRule[] {
  if (all.length === 0) return all;
  const ofFilter = masksOverFilter(all, filter);
  return all.filter((mask) => wanted.includes(mask) || ofFilter.includes(mask));
}

/** @see masksFor */
export function* masked(
  query: ReadFrom,
  all: readonly MaskRule[],
  wanted: readonly MaskRule[],
  resolve: Resolve,
): Steps<Masked> {
  const needed: Mask[] = [];
  const masks: Mask[] = [];
  for (const rule of masksFor(query, all, wanted)) {
    const filter = isPlain(rule.filter) ? rule.filter : yield* resolve(unmasked(query, all), rule.filter, true);
    if (filter === undefined) continue;
    needed.push({ ...rule, filter });
    if (wanted.includes(rule)) masks.push({ ...rule, filter });
  }
  return { filter: needed.length === 0 ? query.filter : query.filter && underMasks(query.filter, needed), masks };
}
