/** Erases the attachments that only erased documents have used. */

import { uploadId } from '../../access/attachments.ts';
import { putRecord } from '../../access/erasure.ts';
import { unusedCollection } from '../../access/unused.ts';
import { StoreUnavailableError } from '../../common/errors.ts';
import type { DocumentName } from '../../replica/crdt/delta.ts';
import { updatedAt } from '../../replica/crdt/document.ts';
import type { DocumentState } from '../../replica/crdt/document-node.ts';
import {
  erasedFilesCollection,
  hubTombstonesCollection,
  statesOf,
  type Tombstone,
  tombstoneId,
  tombstoneOf,
  tombstonesCollection,
} from '../../replica/erasure/tombstones.ts';
import { attachmentOfNote, owedCollection } from '../../replica/hub-records/owed-attachments.ts';
import type { Replica } from '../../replica/replica.ts';
import type { DocumentWriter } from '../../replica/transaction.ts';
import { attachmentsCollection, uploadsCollection } from '../../replica/values/collections.ts';
import type { Finding } from '../../resolvers/inspection.ts';
import { hasHeardAll } from '../../uploads/collector.ts';
import { lastErasureIn } from '../../uploads/erased.ts';
import { recordOf } from '../../uploads/records/attachments.ts';
import { dueForStranded, settleStranded, strandedCollection } from '../../uploads/stranded.ts';
import { writeEach } from '../deciders/records.ts';
import { append, documentsOf, type Erasure, fieldsOf, lockErasure, saveErasure } from './records.ts';
import type { Survey } from './survey.ts';

/** A spoke may take an upload after the erasure, and before it hears of that. */
const precedes = (state: DocumentState, { time, arrival }: Tombstone): boolean =>
  updatedAt(state) <= time || (state.lastStamp.log === arrival.log && state.lastStamp.position < arrival.position);

export async function eraseFiles(replica: Replica, erasures: readonly Erasure[], survey: Survey): Promise<void> {
  const isSpoke = replica.hub.status !== undefined;
  const keys = new Set(erasures.map(({ key }) => key));
  const erasureByFile = new Map<string, string>();
  for await (const queued of documentsOf(replica, erasedFilesCollection))
    erasureByFile.set(queued.id, String(fieldsOf(queued).erasure));
  for await (const record of isSpoke ? documentsOf(replica, attachmentsCollection) : []) {
    const tombstone = tombstoneOf(statesOf(replica.watches.reader), record, hubTombstonesCollection);
    if (tombstone && precedes(record.state, tombstone)) erasureByFile.set(record.id, tombstone.erasure);
  }
  const byUploader = new Map(
    erasures.flatMap((one) => (one.subject === null ? [] : [[uploadId('', one.subject), one]])),
  );
  const notesByFile = new Map<string, DocumentName[]>();
  for (const collection of isSpoke ? [uploadsCollection] : [uploadsCollection, owedCollection])
    for await (const { id, state } of documentsOf(replica, collection)) {
      const file = attachmentOfNote(id);
      const erasure = byUploader.get(id.slice(file.length));
      if (erasure && updatedAt(state) <= erasure.time) erasureByFile.set(file, erasure.key);
      if (erasureByFile.has(file)) append(notesByFile, file, { collection, id });
    }
  const due = [...erasureByFile].filter(([, key]) => keys.has(key));
  await writeEach(replica, due, (writer, [file, erasure]) => {
    const notes = notesByFile.get(file) ?? [];
    const isWanted = hasOtherUploader(writer, file, notes) || survey.usedFiles.has(file);
    const isLate = fieldsOf(writer.stored(erasedFilesCollection, file)).isLate === true;
    writer.remove(erasedFilesCollection, file);
    if (recordOf(writer, file) && (isWanted || isUsed(writer, file))) return;
    eraseFile(writer, file, erasure, notes, isLate);
  });
}

/**
 * Erases the unused uploads that were meant for erased documents. It waits while any replica is disconnected, as the
 * device may have sent a later write there.
 */
export async function discardStranded(replica: Replica, now: number): Promise<void> {
  const due: string[] = [];
  for await (const { id } of documentsOf(replica, strandedCollection)) {
    using view = replica.read();
    if (dueForStranded(view, id, now)) due.push(id);
  }
  if (due.length > 0 && hasHeardAll(replica))
    await writeEach(replica, due, (writer, id) => settleStranded(writer, id, now));
}

/**
 * A writer that was cut off may have attached a file after its bytes were deleted. Names one document for each
 * file.
 */
export async function lostFiles(replica: Replica): Promise<readonly Finding[]> {
  const found: Finding[] = [];
  for await (const tombstone of documentsOf(replica, tombstonesCollection)) {
    const { collection, id } = fieldsOf(tombstone);
    if (collection !== attachmentsCollection) continue;
    using view = replica.read();
    const [document] = recordOf(view, String(id)) ? [] : (view.documentsWith(String(id)) ?? []);
    if (document === undefined) continue;
    const name = `${document.collection} ${JSON.stringify(document.id)}`;
    found.push({
      kind: 'fault',
      text: `The file ${id} of ${name} was erased: attach another file, or clear the field.`,
    });
  }
  return found;
}

/** Any user can name a file in a late write, which must not take it from others who have uploaded it. */
function hasOtherUploader(writer: DocumentWriter, id: string, notes: readonly DocumentName[]): boolean {
  const { isLate, isDiscarded } = fieldsOf(writer.stored(erasedFilesCollection, id));
  const uploaders = notes.filter(({ collection }) => collection === uploadsCollection).length;
  // Whoever discards a file removes their own note.
  return isLate === true && uploaders > (isDiscarded ? 0 : 1);
}

function isUsed(writer: DocumentWriter, id: string): boolean {
  const documents = writer.documentsWith(id);
  if (documents === undefined) throw new StoreUnavailableError('the index of attachments is being built');
  for (const _ of documents) return true;
  return false;
}

function eraseFile(
  writer: DocumentWriter,
  id: string,
  erasure: string,
  notes: readonly DocumentName[],
  isLate: boolean,
): void {
  const name = { collection: attachmentsCollection, id };
  const record = recordOf(writer, id);
  const former = writer.stored(tombstonesCollection, tombstoneId(name));
  const lastErasure = isLate ? lastErasureIn(former) : null;
  // A late upload may bring bytes without a record. A newer tombstone deletes them.
  const { sha256 } = record ?? fieldsOf(former);
  if (sha256 === undefined) return;
  saveErasure(writer, erasure, { files: lockErasure(writer, erasure).files + (record ? 1 : 0) });
  putRecord(writer, tombstonesCollection, tombstoneId(name), {
    ...name,
    erasure,
    time: writer.time,
    sha256,
    lastErasure,
  });
  for (const note of [name, { collection: unusedCollection, id }, ...notes]) writer.remove(note.collection, note.id);
}
