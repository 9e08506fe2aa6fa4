/**
 * Tells a copy of an erased file from a file that a user has added anew. Both have the same id, so a device names
 * the last erasure that it knew of when it got the file. No clock of a device has a part in this.
 */
import { putRecord } from '../access/erasure.ts';
import { valueAt } from '../replica/crdt/document.ts';
import type { Time } from '../replica/crdt/version.ts';
import {
  erasedFilesCollection,
  hubTombstonesCollection,
  statesOf,
  tombstoneId,
  tombstoneOf,
  tombstonesCollection,
} from '../replica/erasure/tombstones.ts';
import type { DocumentReader } from '../replica/query/indexes/document-reader.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import type { Replica } from '../replica/replica.ts';
import { attachmentsCollection, uploadsCollection } from '../replica/values/collections.ts';
import type { UploadPlan } from './resumable-uploads.ts';

/**
 * The time of a file's last erasure. A tombstone that was written again for a late upload keeps the former time, as the
 * unsent writes of devices may need their copies.
 */
export const lastErasureIn = (tombstone: StoredDocument | undefined): Time =>
  tombstone ? Number(valueAt(tombstone.state, ['lastErasure']) ?? valueAt(tombstone.state, ['time'])) : 0;

/** @returns 0 if the attachment was never erased with a document, here or at the hub */
export function lastErasureOf(reader: DocumentReader, id: string): Time {
  const timeIn = (place: string) =>
    lastErasureIn(reader.get(place, tombstoneId({ collection: attachmentsCollection, id })));
  return Math.max(timeIn(tombstonesCollection), timeIn(hubTombstonesCollection));
}

export const isErasedCopy = (reader: DocumentReader, { metadata: { attachment, lastErasure } }: UploadPlan): boolean =>
  !!attachment && !!lastErasure && lastErasureOf(reader, attachment) > Number(lastErasure);

/** The bytes are stored after their record, so an erasure may have come between, here or elsewhere. */
export async function noteStoredCopy(replica: Pick<Replica, 'begin' | 'commit'>, id: string): Promise<void> {
  const transaction = replica.begin();
  try {
    transaction.request((writer) => {
      const { erasure } = tombstoneOf(statesOf(writer), { collection: attachmentsCollection, id }) ?? {};
      if (erasure && !writer.get(attachmentsCollection, id))
        putRecord(writer, erasedFilesCollection, id, { erasure, isLate: true });
      // This leaves no document, but counts as a late write after a tombstone that has yet to arrive.
      writer.redo(uploadsCollection, id, { kind: 'makeMap', path: [], isDefault: false });
      writer.redo(uploadsCollection, id, { kind: 'remove', path: [] });
      return [];
    });
    (await replica.commit(transaction)).again?.close();
  } finally {
    transaction.close();
  }
}
