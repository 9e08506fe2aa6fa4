/** The stored document: the form in which readers receive documents. */
import { documentExists } from '../crdt/document.ts';
import type { DocumentNode, DocumentState } from '../crdt/document-node.ts';
import { storedState } from '../crdt/implied.ts';

/** An immutable value: no later write changes it. */
export interface StoredDocument {
  readonly collection: string;
  readonly id: string;
  readonly state: DocumentState;
}

/** Learns of each document that some work keeps in memory, and throws if there is no room for it. */
export type Hold = (document: Pick<StoredDocument, 'state'>) => void;

/** D14. A reader's document without its implied values, for code that compares or copies stored entries. */
export function asStored(document: StoredDocument): StoredDocument {
  const state = storedState(document.state);
  return state === document.state ? document : { collection: document.collection, id: document.id, state };
}

export const storedRoot = (document: StoredDocument | undefined): DocumentNode | undefined =>
  document && storedState(document.state).root;

/** Undefined if the state shows no document. Readers get theirs from `ImpliedValues.document`. */
export const storedDocument = (
  collection: string,
  id: string,
  state: DocumentState | undefined,
): StoredDocument | undefined => (documentExists(state) ? { collection, id, state } : undefined);
