/**
 * The filter of a live query or a live aggregate, which may follow references.
 *
 * Live queries watch the documents behind the references. The filter is read again from their results, so that a change
 * of one document causes no search among all.
 */
import type { Find, JoinedFilter } from '../../access/live/joined-live.ts';
import type { ReadFrom } from '../../access/rule-filter.ts';
import type { CollectionDefinition } from '../../definitions/definitions.ts';
import { atOnce, type Steps } from '../../replica/environment/turns.ts';
import type { Filter } from '../../replica/query/filters/filter.ts';
import { onlyComplete } from '../complete.ts';
import { type Sight, type TypedInput, typedFilter } from './filters.ts';

export interface FollowedFilter extends JoinedFilter {
  /** Reads the filter again; undefined if it follows no references. */
  readonly readFilter: ((find: Find) => Filter | undefined) | undefined;
}

/** The filter as of the sight's version. It holds only for complete documents. @throws {BadUserInputError} */
export function* followedFilter(
  definition: CollectionDefinition,
  where: TypedInput | null | undefined,
  sight: Sight,
): Steps<FollowedFilter> {
  const { definitions } = sight;
  const sources: ReadFrom[] = [];
  const filter = yield* typedFilter(definition, where, { ...sight, followed: (one) => sources.push(one) });
  const readFilter = (find: Find) => {
    const matching = (collection: string, filter: Filter | undefined) => [find({ collection, filter })];
    return onlyComplete(definition, atOnce(typedFilter(definition, where, { definitions, reader: { matching } })));
  };
  return {
    filter: onlyComplete(definition, filter),
    sources,
    readFilter: sources.length === 0 ? undefined : readFilter,
  };
}
