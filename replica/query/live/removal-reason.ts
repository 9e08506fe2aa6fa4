/** Why documents leave the result of a live query. */
import type { Predicate } from '../filters/filter.ts';
import type { StoredDocument } from '../stored-document.ts';

export type RemovalReason = 'REMOVED' | 'EVICTED' | 'LEFT_RESULT' | 'ACCESS_LOST';

/**
 * The reason for which the reader last lost sight of the document. What happened to it after that is invisible to
 * the reader, and must make no difference.
 * @param states of the document, oldest first; undefined where it did not exist
 * @param evicted whether the last state is undefined because the document was evicted
 */
export function removalReason(
  states: readonly (StoredDocument | undefined)[],
  isVisible: Predicate,
  evicted: boolean,
): RemovalReason {
  const next = states.findLastIndex((state) => state !== undefined && isVisible(state)) + 1;
  if (next === states.length) return 'LEFT_RESULT';
  if (next === 0 || states[next] !== undefined) return 'ACCESS_LOST';
  return evicted && states.slice(next).every((state) => state === undefined) ? 'EVICTED' : 'REMOVED';
}
