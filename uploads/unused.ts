/**
 * Decides what becomes of the record of an attachment.
 * 1. It is unused if no document contains it, not even in a conflict.
 * 2. It expires when it has been unused for a week. Until then, a document can take it again.
 * 3. Nobody can put an expired attachment into a document, but a new upload of the file makes it usable again.
 * 4. A month after it has expired, its record is removed. By then, replicas that were cut off have delivered the
 *    documents that they wrote before they knew.
 */

import { type UnusedMark, unusedCollection, unusedMark } from '../access/unused.ts';
import { attachmentLimits } from '../common/limits/attachments.ts';
import { attachmentOfNote, debtorOf, owedCollection, owedId } from '../replica/hub-records/owed-attachments.ts';
import type { DocumentReader } from '../replica/query/indexes/document-reader.ts';
import type { DocumentWriter } from '../replica/transaction.ts';
import { attachmentsCollection } from '../replica/values/collections.ts';

type Step = 'MARK' | 'UNMARK' | 'EXPIRE' | 'REMOVE';

/**
 * What is due for an attachment's record; undefined if nothing is, or the documents that contain it are unknown.
 * @param now milliseconds since 1970
 * @param spoke the name of this site, if it is one. S21. What it owes to its hub is in use.
 */
export function dueStep(reader: DocumentReader, attachment: string, now: number, spoke?: string): Step | undefined {
  const documents = reader.documentsWith(attachment);
  if (documents === undefined) return undefined;
  const mark = unusedMark(reader, attachment);
  for (const _ of documents) return mark && 'UNMARK';
  if (spoke !== undefined && reader.get(owedCollection, owedId(attachment, spoke))) return mark && 'UNMARK';
  if (mark === undefined) return 'MARK';
  const age = now - mark.since;
  if (mark.hasExpired) return age >= attachmentLimits.expiredKeepMilliseconds ? 'REMOVE' : undefined;
  return age >= attachmentLimits.unusedMilliseconds ? 'EXPIRE' : undefined;
}

export function takeStep(writer: DocumentWriter, attachment: string, now: number, spoke?: string): Step | undefined {
  const step = dueStep(writer, attachment, now, spoke);
  if (step === 'MARK' || step === 'EXPIRE') {
    const fields = { since: now, hasExpired: step === 'EXPIRE' };
    writer.upsert(unusedCollection, attachment, fields, 'MERGE', () => false);
  }
  if (step === 'UNMARK' || step === 'REMOVE') writer.remove(unusedCollection, attachment);
  if (step === 'REMOVE') writer.remove(attachmentsCollection, attachment);
  return step;
}

/** Whether a note that somebody uploaded an attachment, or owes it, has outlived the attachment. */
export const isLeftOver = (reader: DocumentReader, note: string): boolean =>
  reader.get(attachmentsCollection, attachmentOfNote(note)) === undefined;

/**
 * Whether a note that a spoke owes an attachment can be deleted. It stays while a document contains the attachment, as
 * the spoke may owe the record too.
 */
export function isNeedlessDebt(reader: DocumentReader, note: string): boolean {
  const documents = reader.documentsWith(attachmentOfNote(note));
  if (documents === undefined) return false;
  for (const _ of documents) return false;
  return isLeftOver(reader, note);
}

/** Whether a document has stopped waiting for an attachment from a spoke (S21). */
export const hasArrived = (reader: DocumentReader, note: string): boolean =>
  debtorOf((collection, id) => reader.get(collection, id)?.state, note) === undefined;

/** When an attachment is removed if it stays unused: milliseconds since 1970. */
export const removalTime = ({ since, hasExpired }: UnusedMark): number =>
  since + (hasExpired ? 0 : attachmentLimits.unusedMilliseconds) + attachmentLimits.expiredKeepMilliseconds;
