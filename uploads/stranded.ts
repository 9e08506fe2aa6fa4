/** A stranded upload is a user's unused upload for a document that was erased. */
import { uploadId } from '../access/attachments.ts';
import { putRecord } from '../access/erasure.ts';
import { attachmentLimits } from '../common/limits/attachments.ts';
import { erasureLimits } from '../common/limits/erasure.ts';
import { millisecondsOf } from '../replica/crdt/clock.ts';
import { updatedAt, valueAt } from '../replica/crdt/document.ts';
import { erasedFilesCollection } from '../replica/erasure/tombstones.ts';
import { attachmentOfNote } from '../replica/hub-records/owed-attachments.ts';
import type { DocumentReader } from '../replica/query/indexes/document-reader.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import type { DocumentWriter } from '../replica/transaction.ts';
import { uploadsCollection } from '../replica/values/collections.ts';

/** A mark has the id of its upload's note. */
export const strandedCollection = '__erasureUploads';

export function markStranded(writer: DocumentWriter, file: string, subject: string | undefined, erasure: string): void {
  const upload = uploadId(file, subject);
  if (writer.get(uploadsCollection, upload)) putRecord(writer, strandedCollection, upload, { erasure });
}

export function erasureOfStranded(reader: DocumentReader, upload: string): string | undefined {
  const mark = reader.get(strandedCollection, upload);
  return mark && String(valueAt(mark.state, ['erasure']));
}

/** Queues the file. The job keeps it if a document has had it, or the note of any upload is left. */
export function discardUpload(writer: DocumentWriter, upload: string, erasure: string): void {
  const note = writer.get(uploadsCollection, upload);
  const file = attachmentOfNote(upload);
  if (note === undefined || writer.get(erasedFilesCollection, file)) return;
  writer.remove(uploadsCollection, upload);
  // The first uploader may have no note: the hub, or the admin under an earlier release.
  if (valueAt(note.state, ['isSecond'])) return;
  putRecord(writer, erasedFilesCollection, file, { erasure, isLate: true, isDiscarded: true });
}

/** @param now milliseconds since 1970 */
export function dueForStranded(reader: DocumentReader, upload: string, now: number): 'DISCARD' | 'UNMARK' | undefined {
  const ageOf = ({ state }: StoredDocument) => now - millisecondsOf(updatedAt(state));
  const mark = reader.get(strandedCollection, upload);
  const documents = reader.documentsWith(attachmentOfNote(upload));
  if (mark === undefined || documents === undefined) return undefined;
  for (const _ of documents) return 'UNMARK';
  const note = reader.get(uploadsCollection, upload);
  if (note === undefined) return ageOf(mark) >= attachmentLimits.expiredKeepMilliseconds ? 'UNMARK' : undefined;
  return Math.min(ageOf(mark), ageOf(note)) >= erasureLimits.strandedMilliseconds ? 'DISCARD' : undefined;
}

export function settleStranded(writer: DocumentWriter, upload: string, now: number): void {
  const step = dueForStranded(writer, upload, now);
  const erasure = erasureOfStranded(writer, upload);
  if (step === 'UNMARK') writer.remove(strandedCollection, upload);
  if (step !== 'DISCARD' || erasure === undefined) return;
  discardUpload(writer, upload, erasure);
  // The device may upload the file again, so the mark lasts another month.
  putRecord(writer, strandedCollection, upload, { erasure });
}
