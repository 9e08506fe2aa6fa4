/** Documents without the fields that their reader may not see. */
import type { DocumentState } from '../crdt/document-node.ts';
import { withoutFields } from '../crdt/without-fields.ts';
import { isWithin, overlaps, type Path } from '../values/keypath.ts';
import type { StoredDocument } from './stored-document.ts';

/** Fields that no list of keypaths can name, such as all that a definition lacks. */
export interface FieldPattern {
  /** Whether a keypath is one of the fields, or below one. */
  contains(path: Path): boolean;
  /** Whether the value at a keypath may depend on one of the fields. */
  overlaps(path: Path): boolean;
  /** The same state if it has none of the fields. */
  removeFrom(state: DocumentState): DocumentState;
  /** Equal for equal patterns, as the keys of shared queries and the tags of tokens are made from JSON. */
  toJSON(): string;
}

export type Hidden = Path | FieldPattern;

export const isPath = (hidden: Hidden): hidden is Path => Array.isArray(hidden);

/** Whether nothing at a keypath is shown. */
export const hidesAll = (hidden: readonly Hidden[], path: Path): boolean =>
  hidden.some((one) => (isPath(one) ? isWithin(path, one) : one.contains(path)));

/** Whether a part of the value at a keypath may be left out. */
export const hidesAny = (hidden: readonly Hidden[], path: Path): boolean =>
  hidden.some((one) => (isPath(one) ? overlaps(path, one) : one.overlaps(path)));

/** The same document if it has nothing to hide. One that exists only through its hidden fields shows no fields. */
export function withoutHidden(document: StoredDocument, hidden: readonly Hidden[]): StoredDocument {
  if (hidden.length === 0) return document;
  let state = withoutFields(document.state, hidden.filter(isPath));
  for (const one of hidden) if (!isPath(one)) state = one.removeFrom(state);
  return state === document.state ? document : { collection: document.collection, id: document.id, state };
}
