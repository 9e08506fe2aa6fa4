/**
 * Indexes of documents by the attachments that they contain, at any keypath: sorted indexes with an entry for each
 * attachment of each document. The ids of their entries name documents of all collections.
 */
import { namedAttachments } from '../../crdt/attachments.ts';
import type { DocumentState } from '../../crdt/document-node.ts';
import { compareValues } from '../../values/value.ts';
import type { StoredDocument } from '../stored-document.ts';
import type { DocumentKey } from './document-reader.ts';
import type { IndexEntry, SortedIndex } from './sorted-index.ts';

const none: readonly IndexEntry[] = [];

/** @param other leaves out the parts that this state shares with the document */
export function attachmentEntries(document: StoredDocument, other?: DocumentState): readonly IndexEntry[] {
  const attachments = namedAttachments(document.state, other);
  if (attachments.length === 0) return none;
  const id = textOfKey(document);
  return Array.from(new Set(attachments), (key) => ({ key, id }));
}

/** The documents in an index that contain an attachment. */
export function* documentsIn(index: SortedIndex, attachment: string): Generator<DocumentKey, void, undefined> {
  const from = index.countWhile((key) => compareValues(key, attachment) < 0);
  const to = index.countWhile((key) => compareValues(key, attachment) <= 0);
  for (const id of index.ids(from, to)) yield keyOfText(id);
}

/** Names of collections have no control characters: so these texts sort as collections do, and then as ids do. */
export const textOfKey = ({ collection, id }: DocumentKey): string => `${collection}\n${id}`;

/** @param text empty: the key before all others */
export function keyOfText(text: string): DocumentKey {
  const end = text.indexOf('\n');
  return { collection: text.slice(0, end), id: text.slice(end + 1) };
}
