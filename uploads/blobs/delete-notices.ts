/**
 * U7. Keeps a delete from taking away an equal blob that another replica has just stored. Few stores can delete on a
 * condition, so a deleter leaves a notice before it reads the blob's time, and a writer looks for notices after its
 * write. At least one of the two then sees the other.
 */
import { randomUUID } from 'node:crypto';
import { StoreUnavailableError } from '../../common/errors.ts';
import { attachmentLimits } from '../../common/limits/attachments.ts';
import type { BlobInfo } from './blob-store.ts';
import type { CheckedStore } from './checked-store.ts';

const prefix = 'deletes/';

const noticesOf = (key: string): string => `${prefix}${key}/`;

/** The store deletes a blob while this replica writes it. */
export class ConcurrentDeleteError extends StoreUnavailableError {
  constructor(problem: string) {
    super(`the store of the attachments ${problem}`, { retry: 'same' });
  }
}

/** @returns whether there was a blob that is deleted now */
export async function deleteIfOlder(store: CheckedStore, key: string, writtenBefore: number): Promise<boolean> {
  const isOld = async () => {
    const found = await store.stat(key);
    return found !== undefined && found.writtenAt < writtenBefore;
  };
  // Most calls end here, and disturb no upload.
  if (!(await isOld())) return false;
  const earlier: string[] = [];
  for await (const found of store.list(noticesOf(key))) earlier.push(found.key);
  // A store that refuses all deletes would keep the notice of each attempt, so a key without an object tests it first.
  if (earlier.length > 0) await store.delete(`${noticesOf(key)}probe`);
  const notice = noticesOf(key) + randomUUID();
  let mayArriveLate = false;
  try {
    await store.create(notice, new Uint8Array(1));
    if (!(await isOld())) return false;
    mayArriveLate = true;
    const { wasRepeated } = await store.delete(key);
    mayArriveLate = wasRepeated;
    return true;
  } finally {
    // A new notice that stays outlasts the earlier ones, and so replaces them.
    const needless = mayArriveLate ? earlier : [notice];
    // The store has logged its fault, and a notice that stays expires.
    for (const one of needless) await store.delete(one).catch(() => {});
  }
}

/** Stores a file for good. @throws {StoreUnavailableError} also if a delete has taken the file away, or still may */
export async function putPastDeletes(store: CheckedStore, key: string, path: string): Promise<BlobInfo> {
  await store.put(key, path);
  let noticedAt = Number.NEGATIVE_INFINITY;
  for await (const { writtenAt } of store.list(noticesOf(key))) noticedAt = Math.max(noticedAt, writtenAt);
  // A delete may have ended between the write and the list.
  const stored = await store.stat(key);
  if (stored === undefined)
    throw new ConcurrentDeleteError('lacks bytes that it has just taken, as it deletes an equal file or is faulty');
  if (stored.writtenAt < noticedAt + attachmentLimits.lateDeleteMilliseconds)
    throw new ConcurrentDeleteError('deletes an equal file, which takes up to an hour after a fault');
  return stored;
}

/** Deletes what failed deletes have left. @param writtenBefore milliseconds since 1970 */
export async function pruneNotices(store: CheckedStore, writtenBefore: number): Promise<void> {
  for await (const { key, writtenAt } of store.list(prefix)) if (writtenAt < writtenBefore) await store.delete(key);
}
