/**
 * The filter of a live query or a live aggregate, which may follow references.
 * L63. Live queries watch the documents behind the references. The filter is read again from their results, so that a
 *      change of one document causes no search among all.
 */
import { type JoinedFilter, type ReadFrom, watchedDocuments } from '../../access/joined-live.ts';
import type { CollectionDefinition } from '../../definitions/definitions.ts';
import { atOnce, type Steps } from '../../replica/environment/turns.ts';
import type { Context } from '../context.ts';
import { type Sight, type TypedInput, typedFilter } from './filters.ts';

export interface FollowedFilter extends JoinedFilter {
  /** Reads the filter at the present version; undefined if it follows no references. */
  readonly readFilter: (() => JoinedFilter) | undefined;
}

/** The filter as of the context's version. @throws {BadUserInputError} */
export function* followedFilter(
  definition: CollectionDefinition,
  where: TypedInput | null | undefined,
  { definitions, replica, reader }: Pick<Context, 'definitions' | 'replica' | 'reader'>,
): Steps<FollowedFilter> {
  function* filterIn(reader: Sight['reader']): Steps<JoinedFilter> {
    const sources: ReadFrom[] = [];
    const filter = yield* typedFilter(definition, where, { definitions, reader, followed: (one) => sources.push(one) });
    return { filter, sources };
  }
  const first = yield* filterIn(reader);
  const matching: Sight['reader']['matching'] = (collection, filter) => [
    watchedDocuments(replica, { collection, filter }),
  ];
  return { ...first, readFilter: first.sources.length === 0 ? undefined : () => atOnce(filterIn({ matching })) };
}
