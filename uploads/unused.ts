/**
 * Decides what becomes of the records of attachments. docs/internals/unused-attachments.md has the rules.
 * U1. An attachment is unused if no document contains it, not even in a conflict.
 * U2. It expires when it was unused for a week. Until then, a document can take it again.
 * U3. Nobody can put an expired attachment into a document, but a new upload of the file ends this.
 * U4. A month after it has expired, its record is removed. By then, replicas that were cut off have delivered the
 *      documents that they wrote before they knew.
 */
import { uploadsCollection } from '../access/attachments.ts';
import { type UnusedMark, unusedCollection, unusedMark } from '../access/unused.ts';
import { limits } from '../common/limits.ts';
import type { DocumentReader } from '../replica/query/indexes/document-reader.ts';
import type { DocumentWriter } from '../replica/transaction.ts';
import { attachmentsCollection } from './records/attachments.ts';

type Step = 'MARK' | 'UNMARK' | 'EXPIRE' | 'REMOVE';

/**
 * What is due for an attachment's record; undefined if nothing is, or the documents that contain it are unknown (U6).
 * @param now milliseconds since 1970
 */
export function dueStep(reader: DocumentReader, attachment: string, now: number): Step | undefined {
  const documents = reader.documentsWith(attachment);
  if (documents === undefined) return undefined;
  const mark = unusedMark(reader, attachment);
  for (const _ of documents) return mark && 'UNMARK';
  if (mark === undefined) return 'MARK';
  const age = now - mark.since;
  if (mark.hasExpired) return age >= limits.expiredKeepMilliseconds ? 'REMOVE' : undefined;
  return age >= limits.unusedMilliseconds ? 'EXPIRE' : undefined;
}

export function takeStep(writer: DocumentWriter, attachment: string, now: number): Step | undefined {
  const step = dueStep(writer, attachment, now);
  if (step === 'MARK' || step === 'EXPIRE') {
    const fields = { since: now, hasExpired: step === 'EXPIRE' };
    writer.upsert(unusedCollection, attachment, fields, 'MERGE', () => false);
  }
  if (step === 'UNMARK' || step === 'REMOVE') writer.remove(unusedCollection, attachment);
  if (step === 'REMOVE') writer.remove(attachmentsCollection, attachment);
  return step;
}

/** Whether a note that somebody uploaded an attachment has outlived the attachment. */
export function isLeftOver(reader: DocumentReader, upload: string): boolean {
  const [attachment = ''] = upload.split(' ', 1);
  return (
    reader.get(attachmentsCollection, attachment) === undefined && reader.get(uploadsCollection, upload) !== undefined
  );
}

/** When an attachment is removed if it stays unused: milliseconds since 1970. */
export const removalTime = ({ since, hasExpired }: UnusedMark): number =>
  since + (hasExpired ? 0 : limits.unusedMilliseconds) + limits.expiredKeepMilliseconds;
