/** Writes a backup that has every write that was answered before it began, and every file. docs/guide/backup.md. */
import { join } from 'node:path';
import { ConfigurationError, LogUnavailableError } from '../../common/errors.ts';
import { invariant } from '../../common/invariant.ts';
import { limits } from '../../common/limits.ts';
import type { Head } from '../../replica/crdt/version.ts';
import { pause } from '../../replica/environment/timers.ts';
import { copyStore, type FolderSummary, summaryOf } from '../../replica/lmdb/copy.ts';
import { storeFile } from '../../replica/lmdb/store.ts';
import type { Token } from '../../replica/token.ts';
import type { ProcessConfiguration } from '../../server/config/configuration.ts';
import { openFolderBlobs } from '../../uploads/blobs/folder.ts';
import {
  blobsFolder,
  type CopyOptions,
  checkComplete,
  contentsOf,
  definitionsKeyOf,
  descriptionFile,
  hashOfFile,
  keepIfWhole,
  writeDescription,
} from './backup-folder.ts';
import { type BackupSource, FileNotSent } from './backup-source.ts';
import { fillFolder } from './fill-folder.ts';
import { siteHead } from './site-head.ts';

export interface BackupOptions extends CopyOptions {
  readonly server: BackupSource;
  /** How long the data folder may take to have the newest writes. */
  readonly waitMilliseconds: number;
}

export interface BackedUp {
  readonly files: number;
  /** A line for each thing that the backup lacks; none unless that was allowed. */
  readonly gaps: readonly string[];
}

const refused = 'No backup was written. --allow-incomplete writes one of what there is.';

/**
 * @param target a folder that is created, or empty
 * @throws {ConfigurationError} nothing was written
 */
export async function backUp(
  configuration: ProcessConfiguration,
  target: string,
  options: BackupOptions,
): Promise<BackedUp> {
  const { dataFolder, redisUrl, namespace } = configuration;
  if (dataFolder === undefined)
    throw new ConfigurationError(['DATA_DIR: a backup copies the data folder of a replica']);
  checkSettings(configuration, await summaryOf(dataFolder));
  const definitions = await definitionsKeyOf(configuration);
  await options.server.checkAdmin();
  // The description comes last: a folder without it is no backup.
  return await fillFolder(target, 'the backup', [blobsFolder, storeFile, descriptionFile], async (folder) => {
    const gaps = await awaitWrites(configuration, dataFolder, options);
    checkComplete(gaps, options, refused);
    await copyStore(dataFolder, folder);
    const { head, attachmentsByFile, damage } = await contentsOf(folder);
    if (head === undefined) throw new ConfigurationError([`DATA_DIR: ${dataFolder} has no site yet: try again`]);
    const missing = await fetchFiles(join(folder, blobsFolder), attachmentsByFile, head, options);
    const all = [...gaps, ...damage, ...missing];
    checkComplete(all, options, refused);
    const sha256 = await hashOfFile(join(folder, storeFile), options.signal);
    invariant(sha256 !== undefined, 'the store was copied');
    const storage = redisUrl === undefined ? 'EMBEDDED' : 'REDIS';
    await writeDescription(folder, { format: 1, storage, namespace, sha256, definitions });
    return { files: attachmentsByFile.size - missing.length, gaps: all };
  });
}

/** @throws {ConfigurationError} the settings are not those of the folder's server */
function checkSettings({ dataFolder, redisUrl, namespace }: ProcessConfiguration, folder: FolderSummary): void {
  if (folder.namespace !== namespace) {
    throw new ConfigurationError([`NAMESPACE: ${dataFolder} belongs to namespace ${folder.namespace}: set that`]);
  }
  if ((folder.kind === 'EMBEDDED') === (redisUrl === undefined)) return;
  const problem = redisUrl === undefined ? 'belongs to a replica of a Redis: set it' : 'has an embedded site: unset it';
  throw new ConfigurationError([`REDIS_URL: ${dataFolder} ${problem}`]);
}

/**
 * Waits until the data folder has all writes that were answered so far. An embedded site has them there before it
 * answers. On Redis they are in the log, or in the journal of a replica that was cut off; the folder follows the
 * log by a second.
 * @returns a line for each reason why it may lack some
 */
async function awaitWrites(
  { redisUrl, namespace }: ProcessConfiguration,
  dataFolder: string,
  options: BackupOptions,
): Promise<readonly string[]> {
  const { server, timers } = options;
  const until = timers.now() + options.waitMilliseconds;
  const folderHead = async () => (await summaryOf(dataFolder)).head;
  const otherSite = new ConfigurationError([
    `--url: ${server.url} serves another site than that of DATA_DIR, ${dataFolder}: name the server of this folder`,
  ]);
  const version = async (): Promise<Token> => {
    const token = await server.version(await folderHead());
    if (token === undefined) throw otherSite;
    return token;
  };
  const first = await version();
  if (redisUrl === undefined) {
    if (!hasReached(await folderHead(), first)) throw otherSite;
    return [];
  }
  let end: Head | undefined;
  try {
    // Only when Redis answers can a journal be sent.
    await siteHead(redisUrl, namespace, options);
    if (!(await comesTrue(async () => (await version()).journaled.size === 0, until, options)))
      return [`${server.url} has writes in its journal that are not in Redis yet: see its /health/ready`];
    end = await siteHead(redisUrl, namespace, options);
  } catch (error) {
    if (!(error instanceof LogUnavailableError)) throw error;
    return [`REDIS_URL: the newest writes may be missing, as Redis cannot be asked for them (${error.message})`];
  }
  if (end === undefined) return [`REDIS_URL: that Redis has no site under the NAMESPACE ${namespace}`];
  if (await comesTrue(async () => hasReached(await folderHead(), end), until, options)) return [];
  return [gapBetween(await folderHead(), end, dataFolder)];
}

const hasReached = (head: Head | undefined, { log, position }: Pick<Head, 'log' | 'position'>): boolean =>
  head?.log === log && head.position >= position;

function gapBetween(head: Head | undefined, end: Head, dataFolder: string): string {
  const problem =
    head?.log === end.log
      ? `lacks the last ${end.position - head.position} transactions of the site`
      : 'does not have the log that is in REDIS_URL';
  return `DATA_DIR: ${dataFolder} ${problem}: see whether its replica runs and is connected, or give it more time with --wait`;
}

async function comesTrue(
  condition: () => Promise<boolean>,
  until: number,
  { timers, signal }: BackupOptions,
): Promise<boolean> {
  while (!(await condition())) {
    if (timers.now() >= until) return false;
    await pause(timers, limits.backupLookMilliseconds);
    signal.throwIfAborted();
  }
  return true;
}

/** @returns a line for each file that is missing */
async function fetchFiles(
  folder: string,
  attachmentsByFile: ReadonlyMap<string, string>,
  head: Head,
  { server, timers, logger }: BackupOptions,
): Promise<readonly string[]> {
  const blobs = await openFolderBlobs(folder, timers.now(), logger);
  const missing: string[] = [];
  for (const [sha256, attachment] of attachmentsByFile) {
    try {
      if (!(await keepIfWhole(blobs, sha256, server.bytesOf(attachment, head)))) throw new FileNotSent('it is damaged');
    } catch (error) {
      if (!(error instanceof FileNotSent)) throw error;
      missing.push(`The file of ${attachment}, with the SHA-256 ${sha256}, is missing: ${error.message}`);
    }
  }
  return missing;
}
