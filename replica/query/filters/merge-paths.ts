/** Keypaths at which filters and indexes find what merges did to a document. No document has such keys of its own. */
import type { DocumentState } from '../../crdt/document-node.ts';
import { hasConflicts, isUnsettled } from '../../crdt/unsettled.ts';
import type { Path } from '../../values/keypath.ts';

const conflictsKey = '\u0000conflicts';
const unsettledKey = '\u0000unsettled';

/** True if the document has conflicts, or is unsettled; otherwise false. */
export const conflictsPath: Path = [conflictsKey];

/** True for a remnant, and for a document whose creators disagree; otherwise false. */
export const unsettledPath: Path = [unsettledKey];

const tests = new Map([
  [conflictsKey, hasConflicts],
  [unsettledKey, isUnsettled],
]);

/** Undefined for the keypath of a field. */
export const mergeTestAt = ([key = '']: Path): ((state: DocumentState) => boolean) | undefined => tests.get(key);
