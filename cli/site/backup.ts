/** Writes a backup that has every write that was answered before it began, and every file. docs/guide/backup.md. */
import { createReadStream } from 'node:fs';
import { chmod, mkdtemp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { ConfigurationError } from '../../common/errors.ts';
import type { Head } from '../../replica/crdt/version.ts';
import { storeFile } from '../../replica/lmdb/store.ts';
import { isSecretCollection } from '../../replica/values/collections.ts';
import {
  backupsIn,
  blobAt,
  blobsFolder,
  type Description,
  descriptionFile,
  descriptionIn,
} from '../../server/backup/backup-list.ts';
import { hashOf, saveAndHash } from '../../server/backup/hashes.ts';
import { openPlace } from '../../server/backup/place.ts';
import { type Contents, checkComplete, contentsOf, forEachFile } from './backup-folder.ts';
import { BackupRun } from './backup-run.ts';
import { FileNotSent } from './backup-source.ts';
import { prune } from './prune.ts';
import { copyFromServer, notWritten, type ServerCopyOptions } from './server-copy.ts';
import { verifyIn } from './verify.ts';

export interface BackupOptions extends ServerCopyOptions {
  /** Whether to verify the new backup, before any other is deleted. */
  readonly verifies?: boolean;
  /** The number of the newest backups that stay; undefined for all. */
  readonly keep?: number | undefined;
}

export interface BackedUp {
  readonly name: string;
  readonly files: number;
  /** Those of the files that the place did not have yet. */
  readonly copied: number;
  /** A line for each thing that the backup lacks; none unless that was allowed. */
  readonly gaps: readonly string[];
  /** The names of older backups; undefined if none could be deleted, because another backup is running. */
  readonly deleted: readonly string[] | undefined;
}

/**
 * @param target a folder or `s3://bucket/prefix` that is new or empty, or has backups
 * @throws {ConfigurationError} earlier backups are as they were
 */
export async function backUp(target: string, options: BackupOptions): Promise<BackedUp> {
  const { keep, signal } = options;
  using place = await openPlace(target, options.environment);
  await using run = await BackupRun.begin(place, options.timers);
  const written = await write(run, options).catch(async (error: unknown) => {
    // Elsewhere the files stay for the next attempt. The first error says more than one of the cleaning would.
    if (run.isAtTop) await prune(run, Number.POSITIVE_INFINITY).catch(() => {});
    throw error;
  });
  if (options.verifies) await verifyIn(place, { ...options, name: run.name });
  return { ...written, name: run.name, deleted: keep === undefined ? [] : await prune(run, keep, signal) };
}

async function write(run: BackupRun, options: BackupOptions) {
  const { place, name } = run;
  // Only its owner can enter a folder of mkdtemp, so the copy is private until it is known to have no secrets.
  const work = await mkdtemp(join(run.work, 'store-'));
  const { definitions, gaps: lacking } = await copyFromServer(work, options);
  const contents = await contentsOf(work);
  const { head, kind, namespace, attachmentsByFile, damage } = contents;
  if (head === undefined) throw new ConfigurationError(['DATA_DIR: the server has no site yet: try again']);
  await checkSameSite(run, namespace);
  const { copied, absent, missing } = await copyFiles(run, contents, head, options);
  const gaps = [...lacking, ...damage, ...missing];
  checkComplete(gaps, options, notWritten);
  const sha256 = await hashOf(createReadStream(join(work, storeFile)), options.signal);
  const description: Description = {
    ...{ format: 1, storage: kind === 'EMBEDDED' ? kind : 'REDIS', namespace, sha256, definitions, name },
    isComplete: gaps.length === 0,
    files: [...attachmentsByFile.keys()],
    erasures: contents.erasuresHash,
  };
  const prefix = run.isAtTop ? '' : `${name}/`;
  if ([...contents.collections].some(isSecretCollection)) await chmod(join(work, storeFile), 0o600);
  await place.take(join(work, storeFile), `${prefix}${storeFile}`);
  options.signal.throwIfAborted();
  // The description comes last: without it, there is no backup.
  await run.write(`${prefix}${descriptionFile}`, `${JSON.stringify(description, undefined, 2)}\n`);
  return { files: attachmentsByFile.size - absent, copied, gaps };
}

/** @throws {ConfigurationError} `--keep` would delete the backups of another site */
async function checkSameSite({ place }: BackupRun, namespace: string): Promise<void> {
  const newest = (await backupsIn(place)).at(-1);
  const there = newest && (await descriptionIn(place, newest.prefix))?.namespace;
  if (there === undefined || there === namespace) return;
  throw new ConfigurationError([`${place.locate('')} has backups of namespace ${there}: give each site its own place`]);
}

/** Copies the files that the place lacks. @returns with a line for each that the server should have sent */
async function copyFiles(
  run: BackupRun,
  { attachmentsByFile, linkedFiles }: Contents,
  head: Head,
  { server, signal }: BackupOptions,
) {
  const wanted = new Map(attachmentsByFile);
  for await (const { path } of run.place.list(blobsFolder)) {
    const sha256 = path.slice(path.lastIndexOf('/') + 1);
    if (path === blobAt(sha256)) wanted.delete(sha256);
  }
  const missing: string[] = [];
  let absent = 0;
  await forEachFile(wanted, async (sha256, attachment) => {
    const file = run.newFile();
    try {
      if ((await saveAndHash(server.bytesOf(attachment, head), file, signal)) !== sha256)
        throw new FileNotSent('it is damaged');
      await run.place.take(file, blobAt(sha256));
    } catch (error) {
      if (!(error instanceof FileNotSent)) throw error;
      absent += 1;
      if (!linkedFiles.has(sha256))
        missing.push(`The file of ${attachment}, with the SHA-256 ${sha256}, is missing: ${error.message}`);
      await rm(file, { force: true });
    }
  });
  return { copied: wanted.size - absent, absent, missing: missing.sort() };
}
