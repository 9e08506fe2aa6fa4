/** Opens the store for the bytes of attachments: the application's, a bucket, the data folder or a temporary folder. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { makePrivate } from '../common/files/private.ts';
import type { Logger } from '../common/logger.ts';
import type { Blobs } from '../uploads/blobs/blobs.ts';
import { openFolderBlobs } from '../uploads/blobs/folder.ts';
import type { Configuration } from './config/configuration.ts';

type BlobSettings = Pick<Configuration, 'bucket' | 'redirectsToBucket' | 'dataFolder'> &
  Partial<Pick<Configuration, 'blobStore'>>;

/** @param closers gets what closes the store */
export async function openBlobStore(
  { bucket, blobStore, redirectsToBucket: redirects, dataFolder }: BlobSettings,
  nowMilliseconds: number,
  logger: Logger,
  closers: AsyncDisposableStack,
): Promise<Blobs> {
  const folder = dataFolder === undefined ? await makeTemporaryFolder(closers) : join(dataFolder, 'blobs');
  makePrivate(folder);
  if (blobStore) {
    const { openOutsideBlobs } = await import('../uploads/blobs/outside.ts');
    return await openOutsideBlobs({ blobStore, folder, redirects, nowMilliseconds, logger });
  }
  if (bucket === undefined) return await openFolderBlobs(folder, nowMilliseconds, logger);
  // The client takes a fifth of a second to load, and memory.
  const { openBucketBlobs } = await import('../uploads/blobs/bucket.ts');
  const partialFolder = join(folder, 'partial');
  const blobs = await openBucketBlobs({ address: bucket, redirects, partialFolder, nowMilliseconds, logger });
  closers.use(blobs);
  return blobs;
}

async function makeTemporaryFolder(closers: AsyncDisposableStack): Promise<string> {
  const path = await mkdtemp(join(tmpdir(), 'tideline-blobs-'));
  closers.defer(() => rm(path, { recursive: true, force: true }));
  return path;
}
