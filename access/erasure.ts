/** The request for an erasure: it removes one document, and leaves the rest to a job. */

import { DocumentNotFoundError } from '../common/errors.ts';
import { namedAttachments } from '../replica/crdt/attachments.ts';
import type { DocumentName } from '../replica/crdt/delta.ts';
import { valueAt } from '../replica/crdt/document.ts';
import { erasedFilesCollection, erasuresCollection, isWhole, tombstoneId } from '../replica/erasure/tombstones.ts';
import type { DocumentWriter } from '../replica/transaction.ts';
import { lastUndo } from '../replica/undo/lineage.ts';
import type { ValueObject } from '../replica/values/value.ts';

export const putRecord = (writer: DocumentWriter, collection: string, id: string, fields: ValueObject): void =>
  void writer.upsert(collection, id, fields, 'MERGE', () => false);

export function requestErasure(writer: DocumentWriter, { collection, id }: DocumentName, subject?: string): void {
  const erasure = tombstoneId({ collection, id });
  nextRound(writer, erasure, { collection, id, time: writer.time, ...(subject !== undefined && { subject }) });
  const document = writer.stored(collection, id);
  // An undo could bring the document back. Both write the record of the last undo, so whichever is second in the log
  // runs again, and sees the other.
  if (!isWhole(document?.state)) writer.require(collection, id);
  putRecord(writer, lastUndo.collection, lastUndo.id, { erasure });
  queueFiles(writer, erasure, document ? namedAttachments(document.state) : []);
  writer.asOfNow(() => writer.remove(collection, id));
}

/** Makes the job go through the erasure from its beginning. */
export function nextRound(writer: DocumentWriter, erasure: string, fields: ValueObject = {}): void {
  writer.require(erasuresCollection, erasure);
  const record = writer.stored(erasuresCollection, erasure);
  const round = Number((record && valueAt(record.state, ['round'])) ?? 0) + 1;
  putRecord(writer, erasuresCollection, erasure, { ...fields, round, problem: null });
}

export function queueFiles(writer: DocumentWriter, erasure: string, attachments: Iterable<string>): void {
  for (const attachment of attachments)
    putRecord(writer, erasedFilesCollection, attachment, { erasure, isLate: false });
}

export const erasedError = ({ collection, id }: DocumentName): DocumentNotFoundError =>
  new DocumentNotFoundError(collection, id, 'it was erased, so dismiss this write', undefined, 'document');

/** X5. Tells a device that its queued write is about an erased document. @throws {DocumentNotFoundError} */
export function checkNotErased(writer: DocumentWriter, name: DocumentName): void {
  if (writer.sight?.isErased(name)) throw erasedError(name);
}
