/** Marks of attachments that no document contains, as documents of a system collection with the attachment's id. */
import { AttachmentNotFoundError } from '../common/errors.ts';
import { documentValue } from '../replica/crdt/document.ts';
import type { DocumentReader } from '../replica/query/indexes/document-reader.ts';
import type { DocumentWriter } from '../replica/transaction.ts';

export const unusedCollection = '__unusedAttachments';

export interface UnusedMark {
  /** Milliseconds since 1970: when a replica noticed it or, if it has expired, when it expired. */
  readonly since: number;
  readonly hasExpired: boolean;
}

export function unusedMark(reader: DocumentReader, attachment: string): UnusedMark | undefined {
  const document = reader.get(unusedCollection, attachment);
  if (document === undefined) return undefined;
  const { since, hasExpired } = documentValue(document.state);
  return { since: typeof since === 'number' ? since : 0, hasExpired: hasExpired === true };
}

/**
 * Removes the mark of an unused attachment that a write puts into a document.
 * @throws {AttachmentNotFoundError} it has expired
 */
export function markAsUsed(writer: DocumentWriter, attachment: string): void {
  const mark = unusedMark(writer, attachment);
  if (mark?.hasExpired) throw new AttachmentNotFoundError(attachment);
  if (mark !== undefined) writer.remove(unusedCollection, attachment);
}
