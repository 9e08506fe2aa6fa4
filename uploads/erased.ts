/**
 * X46. Tells a copy of an erased file from a file that a user has added anew. Both have the same id, so a device names
 * the last erasure that it knew of when it got the file. No clock of a device has a part in this.
 */
import type { Time } from '../replica/crdt/version.ts';
import type { DocumentReader } from '../replica/query/indexes/document-reader.ts';
import { hubTombstonesCollection, statesOf, tombstoneOf } from '../replica/tombstones.ts';
import { attachmentsCollection } from '../replica/values/collections.ts';
import type { UploadPlan } from './resumable-uploads.ts';

/** @returns 0 if the attachment was never erased, here or at the hub */
export function lastErasureOf(reader: DocumentReader, id: string): Time {
  const timeIn = (place?: string) =>
    tombstoneOf(statesOf(reader), { collection: attachmentsCollection, id }, place)?.time ?? 0;
  return Math.max(timeIn(), timeIn(hubTombstonesCollection));
}

export const isErasedCopy = (reader: DocumentReader, { metadata: { attachment, lastErasure } }: UploadPlan): boolean =>
  !!attachment && !!lastErasure && lastErasureOf(reader, attachment) > Number(lastErasure);
