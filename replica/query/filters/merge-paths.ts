/** Keypaths at which filters and indexes find what merges and defaults did to a document. No document has such keys. */
import { valueAt } from '../../crdt/document.ts';
import type { DocumentState } from '../../crdt/document-node.ts';
import { storedState } from '../../crdt/implied.ts';
import { hasConflicts, isUnsettled } from '../../crdt/unsettled.ts';
import type { Path } from '../../values/keypath.ts';
import { equalValues } from '../../values/value.ts';

const conflictsKey = '\u0000conflicts';
const unsettledKey = '\u0000unsettled';
const isStoredKey = '\u0000stored';

/**
 * True if the document has conflicts, or is unsettled; otherwise false.
 * @param ignored keypaths whose concurrent values are no conflict
 */
export const conflictsPathBeside = (ignored: readonly string[]): Path => [conflictsKey, ...[...ignored].sort()];

export const conflictsPath = conflictsPathBeside([]);

export const isConflictsPath = ([key]: Path): boolean => key === conflictsKey;

/** True for a remnant, and for a document whose creators disagree; otherwise false. */
export const unsettledPath: Path = [unsettledKey];

/** True if the document stores a value at a keypath, and no default adds to that value; otherwise false. */
export const isStoredPath = (path: Path): Path => [isStoredKey, ...path];

/** Whether a keypath that begins with this key can only be read in a whole document. */
export const needsWholeDocument = (key: string | undefined): boolean => key === conflictsKey || key === isStoredKey;

function isStoredAt(state: DocumentState, path: Path): boolean {
  const stored = valueAt(storedState(state), path);
  return stored != null && equalValues(stored, valueAt(state, path));
}

/** Undefined for the keypath of a field. */
export function mergeTestAt(path: Path): ((state: DocumentState) => boolean) | undefined {
  if (path[0] === isStoredKey) return (state) => isStoredAt(state, path.slice(1));
  if (path[0] !== conflictsKey) return path[0] === unsettledKey ? isUnsettled : undefined;
  const ignored = path.slice(1);
  return (state) => hasConflicts(state, ignored);
}
