/** Keypaths at which filters and indexes find what merges did to a document. No document has such keys of its own. */
import type { DocumentState } from '../../crdt/document-node.ts';
import { hasConflicts, isUnsettled } from '../../crdt/unsettled.ts';
import type { Path } from '../../values/keypath.ts';

const conflictsKey = '\u0000conflicts';
const unsettledKey = '\u0000unsettled';

/**
 * True if the document has conflicts, or is unsettled; otherwise false.
 * @param ignored keypaths whose concurrent values are no conflict
 */
export const conflictsPathBeside = (ignored: readonly string[]): Path => [conflictsKey, ...[...ignored].sort()];

export const conflictsPath = conflictsPathBeside([]);

/** True for a remnant, and for a document whose creators disagree; otherwise false. */
export const unsettledPath: Path = [unsettledKey];

/** Undefined for the keypath of a field. */
export function mergeTestAt(path: Path): ((state: DocumentState) => boolean) | undefined {
  if (path[0] !== conflictsKey) return path[0] === unsettledKey ? isUnsettled : undefined;
  const ignored = path.slice(1);
  return (state) => hasConflicts(state, ignored);
}
