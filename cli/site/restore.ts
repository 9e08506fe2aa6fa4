/** Restores a backup, after checking all of it. A restored folder begins a new history: docs/guide/backup.md. */
import { createReadStream } from 'node:fs';
import { chmod, copyFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { ConfigurationError } from '../../common/errors.ts';
import type { FolderSummary } from '../../replica/lmdb/copy.ts';
import { storeFile } from '../../replica/lmdb/store.ts';
import { openParts } from '../../replica/store/closers.ts';
import { openBlobStore } from '../../server/blob-store.ts';
import type { ProcessConfiguration } from '../../server/config/configuration.ts';
import type { Sha256 } from '../../uploads/blobs/blobs.ts';
import { blobPath } from '../../uploads/blobs/folder.ts';
import { whereThere } from '../../uploads/blobs/partials.ts';
import {
  blobsFolder,
  type CopyOptions,
  checkComplete,
  contentsOf,
  definitionsKeyOf,
  hashOfFile,
  keepIfWhole,
  readDescription,
} from './backup-folder.ts';
import { fillFolder } from './fill-folder.ts';
import { siteHead } from './site-head.ts';

export interface Restored {
  /** Whether the definitions are those of the backup. */
  readonly hasSameDefinitions: boolean;
  /** A line for each thing that the backup lacks; none unless that was allowed. */
  readonly gaps: readonly string[];
}

/**
 * Copies a backup to where a server with this configuration looks for its data.
 * @throws {ConfigurationError} there is a site already, or the backup is incomplete or damaged; nothing was changed
 */
export async function restore(
  configuration: ProcessConfiguration,
  source: string,
  options: CopyOptions,
): Promise<Restored> {
  const { dataFolder, redisUrl, namespace } = configuration;
  if (dataFolder === undefined) throw new ConfigurationError(['DATA_DIR: name the folder to restore into']);
  const description = await readDescription(source);
  const hasSameDefinitions = (await definitionsKeyOf(configuration)) === description.definitions;
  if (redisUrl !== undefined && (await siteHead(redisUrl, namespace, options)) !== undefined) {
    throw new ConfigurationError([
      'REDIS_URL: that Redis has a site under this NAMESPACE already: stop its replicas and empty it, or name another Redis or database, as in redis://host:6379/1',
    ]);
  }
  // The store comes last: a server finds all of the site, or none.
  return await fillFolder(dataFolder, 'DATA_DIR', [blobsFolder, storeFile], async (folder) => {
    await copyStoreFile(source, folder, description.sha256, options.signal);
    const { attachmentsByFile, damage, ...summary } = await contentsOf(folder);
    checkSettings(configuration, summary);
    const pathsByFile = new Map<Sha256, string>();
    const gaps = [...damage];
    for (const [sha256, attachment] of attachmentsByFile) {
      const path = blobPath(join(source, blobsFolder), sha256);
      const found = await hashOfFile(path, options.signal);
      if (found === sha256) pathsByFile.set(sha256, path);
      else gaps.push(`${path}, the file of ${attachment}, is ${faultOf(found)}`);
    }
    checkComplete(gaps, options, 'Nothing was restored. --allow-incomplete restores what there is.');
    await copyFiles(pathsByFile, { ...configuration, dataFolder: folder }, options);
    return { hasSameDefinitions, gaps };
  });
}

const faultOf = (hash: Sha256 | undefined): string => (hash === undefined ? 'missing' : 'damaged');

/** @throws {ConfigurationError} the copy has another hash */
async function copyStoreFile(source: string, folder: string, sha256: string, signal: AbortSignal): Promise<void> {
  const [from, to] = [join(source, storeFile), join(folder, storeFile)];
  await whereThere(() => copyFile(from, to));
  const found = await hashOfFile(to, signal);
  if (found !== sha256) throw new ConfigurationError([`${from} is ${faultOf(found)}: restore another backup`]);
  // Backups are often made read-only.
  await chmod(to, (await stat(to)).mode | 0o600);
}

/** @throws {ConfigurationError} a server with these settings would not open the store */
function checkSettings({ namespace, redisUrl }: ProcessConfiguration, backup: FolderSummary): void {
  if (backup.namespace !== namespace) {
    throw new ConfigurationError([`NAMESPACE: the backup is of ${backup.namespace}: set this namespace`]);
  }
  if (backup.kind === 'REPLICA' && redisUrl === undefined) {
    throw new ConfigurationError(['REDIS_URL: the backup is of a site in Redis: set it to an empty one']);
  }
}

async function copyFiles(
  pathsByFile: ReadonlyMap<Sha256, string>,
  configuration: ProcessConfiguration,
  { timers, logger, signal }: CopyOptions,
): Promise<void> {
  const { blobs, close } = await openParts(async (closers) => ({
    blobs: await openBlobStore(configuration, timers.now(), logger, closers),
  }));
  try {
    for (const [sha256, path] of pathsByFile) {
      if (await keepIfWhole(blobs, sha256, createReadStream(path, { signal }))) continue;
      throw new ConfigurationError([`${path} changed while it was restored: try again`]);
    }
  } finally {
    await close();
  }
}
