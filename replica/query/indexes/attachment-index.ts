/**
 * Indexes of documents by the attachments that they contain, at any keypath: sorted indexes with an entry for each
 * attachment of each document. The ids of their entries name documents of all collections.
 */
import { compareValues } from '../../values/value.ts';
import type { DocumentKey } from './document-reader.ts';
import { IndexShape } from './index-shape.ts';
import type { SortedIndex } from './sorted-index.ts';

class AttachmentsShape extends IndexShape {
  override idOf(document: DocumentKey): string {
    return textOfKey(document);
  }
}

export const attachmentsShape: IndexShape = new AttachmentsShape([{ kind: 'attachments', path: [] }]);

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
