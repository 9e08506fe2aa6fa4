/**
 * S21. A hub's notes of the attachments whose bytes a spoke has yet to send. Until it has, nothing shows that the spoke
 * has the file and not only its hash, so the documents into which it has put the attachment give nobody the bytes.
 */
import { valueAt } from '../crdt/document.ts';
import type { DocumentState } from '../crdt/document-node.ts';
import { sha1 } from '../log/sealed.ts';
import type { DocumentKey } from '../query/indexes/document-reader.ts';

/** A document for each attachment and each spoke that owes it. A spoke has its own ones in its scope. */
export const owedCollection = '__owedAttachments';

/** A document for each attachment and each document that waits for it, with the spoke that owes it. */
export const awaitedCollection = '__awaitedAttachments';

/** A spoke may use an attachment at once, or when the debtor has sent the bytes. */
export interface AttachmentRight {
  readonly debtor: string | undefined;
}

export const owedId = (attachment: string, spoke: string): string => `${attachment} ${spoke}`;

export const awaitedId = (attachment: string, { collection, id }: DocumentKey): string =>
  `${attachment} ${sha1(`${collection}\n${id}`)}`;

/** @param note the id of a document of either collection */
export const attachmentOfNote = (note: string): string => note.split(' ', 1)[0] ?? '';

/** Undefined for a document that does not exist. */
export type ReadState = (collection: string, id: string) => DocumentState | undefined;

/** The spoke for whose bytes a note of `awaitedCollection` waits; undefined if they have come, or there is no note. */
export function debtorOf(read: ReadState, note: string): string | undefined {
  const state = read(awaitedCollection, note);
  const spoke = state && valueAt(state, ['spoke']);
  return typeof spoke === 'string' && read(owedCollection, owedId(attachmentOfNote(note), spoke)) ? spoke : undefined;
}
