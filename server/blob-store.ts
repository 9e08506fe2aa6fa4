/** Opens the store for the bytes of attachments: a bucket, the data folder or, without a disk, a temporary folder. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Logger } from '../common/logger.ts';
import type { BlobStore } from '../uploads/blobs/blobs.ts';
import { openFolderBlobs } from '../uploads/blobs/folder.ts';
import type { Configuration } from './config/configuration.ts';

/** @param closers gets what closes the store */
export async function openBlobStore(
  {
    bucket,
    redirectsToBucket: redirects,
    dataFolder,
  }: Pick<Configuration, 'bucket' | 'redirectsToBucket' | 'dataFolder'>,
  nowMilliseconds: number,
  logger: Logger,
  closers: (() => Promise<void>)[],
): Promise<BlobStore> {
  const folder = dataFolder === undefined ? await makeTemporaryFolder(closers) : join(dataFolder, 'blobs');
  if (bucket === undefined) return await openFolderBlobs(folder, nowMilliseconds, logger);
  // The client takes a fifth of a second to load, and memory.
  const { openBucketBlobs } = await import('../uploads/blobs/bucket.ts');
  const partialFolder = join(folder, 'partial');
  const blobs = await openBucketBlobs({ address: bucket, redirects, partialFolder, nowMilliseconds, logger });
  closers.push(async () => blobs[Symbol.dispose]());
  return blobs;
}

async function makeTemporaryFolder(closers: (() => Promise<void>)[]): Promise<string> {
  const path = await mkdtemp(join(tmpdir(), 'tideline-blobs-'));
  closers.push(() => rm(path, { recursive: true, force: true }));
  return path;
}
