/**
 * Opens the blob store of an application. No command can reach such a store, so `tideline restore` leaves the files in
 * the data folder, and the next start moves them.
 */
import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ConfigurationError } from '../../common/errors.ts';
import { privateFile } from '../../common/files/private.ts';
import { attachmentLimits } from '../../common/limits/attachments.ts';
import type { Logger } from '../../common/logger.ts';
import type { BlobStore } from './blob-store.ts';
import type { Blobs, StoredBlob } from './blobs.ts';
import { putPastDeletes } from './delete-notices.ts';
import { FaultLog } from './fault-log.ts';
import { blobPath, openFolderBlobs } from './folder.ts';
import { blobKey, SharedBlobs } from './shared-blobs.ts';
import { TimedStore } from './timed-store.ts';
import { uploadKey } from './upload-objects.ts';

export interface OutsideBlobsOptions {
  readonly blobStore: BlobStore;
  /** Where the blobs would be without the store. */
  readonly folder: string;
  readonly redirects: boolean;
  readonly nowMilliseconds: number;
  readonly logger: Logger;
}

const markIn = (folder: string): string => join(folder, 'detached');

/** Notes that the folder's blobs belong to an embedded copy of a site in Redis. */
export const markDetached = (folder: string): Promise<void> => writeFile(markIn(folder), '', privateFile);

/** Asks the store nothing unless a restore or a former start has left files. @throws {TidelineError} */
export async function openOutsideBlobs(options: OutsideBlobsOptions): Promise<Blobs> {
  const { blobStore, folder, redirects, nowMilliseconds, logger } = options;
  const faults = new FaultLog(logger, 'the object of blobStore cannot be used');
  const store = new TimedStore(blobStore, (error) => faults.add(error));
  // This also prepares the folder of partials.
  const local = await openFolderBlobs(folder, nowMilliseconds, logger);
  const shared = new SharedBlobs(store, join(folder, 'partial'), redirects);
  await checkDetached(markIn(folder), shared);
  if ((await hasBlobs(local)) && !(await keepsFilesIn(folder, store))) {
    logger.info({ folder }, 'the files of the data folder move to blobStore before the server starts');
    await moveAll(local, folder, store);
  }
  return shared;
}

async function hasBlobs(blobs: Blobs): Promise<boolean> {
  for await (const _ of blobs.list()) return true;
  return false;
}

/** @throws {ConfigurationError} the copy's collector would delete the files that the other site gets from now on */
async function checkDetached(mark: string, shared: Blobs): Promise<void> {
  if (!existsSync(mark)) return;
  if (await hasBlobs(shared))
    throw new ConfigurationError([
      `blobStore: it has files already, and an embedded copy must not share them with the site in Redis: pass an empty store, or delete ${mark} if that site is gone`,
    ]);
  await rm(mark);
}

/** A store may use this very folder. A move would then delete the only copies. */
async function keepsFilesIn(folder: string, store: TimedStore): Promise<boolean> {
  const key = uploadKey(randomBytes(32).toString('hex'), 'probe');
  await store.create(key, new Uint8Array(1));
  const isThere = existsSync(join(folder, key));
  await store.delete(key);
  return isThere;
}

/** A file leaves the folder once the store has it, so the next start continues an interrupted move. */
async function moveAll(local: Blobs, folder: string, store: TimedStore): Promise<void> {
  const move = async ({ sha256, size }: StoredBlob) => {
    const key = blobKey(sha256);
    const isWhole = await local.read(sha256, 0, new Uint8Array());
    // A damaged file must not replace another replica's copy.
    if (isWhole || (await store.stat(key)) === undefined) {
      const stored = await putPastDeletes(store, key, blobPath(folder, sha256));
      if (stored.size !== size)
        throw new ConfigurationError([`blobStore: it lacks bytes of ${key} after put: test it with describeBlobStore`]);
    }
    await local.delete(sha256);
  };
  const blobs = local.list();
  const moveSome = async () => {
    for await (const blob of blobs) await move(blob);
  };
  const outcomes = await Promise.allSettled(Array.from({ length: attachmentLimits.movedFilesAtOnce }, moveSome));
  for (const outcome of outcomes) if (outcome.status === 'rejected') throw outcome.reason;
}
