/**
 * Writes a backup that has every write that was answered before it began, and every file. The command and the server's
 * schedule both use it. docs/guide/backup.md.
 */
import { createReadStream } from 'node:fs';
import { mkdtemp, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { ConfigurationError } from '../../common/errors.ts';
import type { Head } from '../../replica/crdt/version.ts';
import { storeFile } from '../../replica/lmdb/store.ts';
import { backupsIn, blobAt, blobsFolder, type Description, descriptionFile, descriptionIn } from './backup-list.ts';
import { type Contents, contentsOf, forEachFile } from './contents.ts';
import { checkComplete } from './gaps.ts';
import { hashOf, saveAndHash } from './hashes.ts';
import type { BackupRun } from './run.ts';

/** The server did not send the bytes of an attachment, or not all of them. */
export class FileNotSent extends Error {}

export interface CopiedStore {
  /** A hash of the definitions, as far as clients see them. */
  readonly definitions: string;
  /** A line for each reason why the copy may lack writes. */
  readonly gaps: readonly string[];
}

/** A running server, in this process or in another. */
export interface BackedUpSite {
  /** @param folder exists, and has no store */
  copyStore(folder: string): Promise<CopiedStore>;
  /** @param head a version that has the attachment @throws {FileNotSent} */
  bytesOf(attachment: string, head: Head): AsyncIterable<Uint8Array>;
}

export interface WriteOptions {
  /** Whether to copy what there is, if something is missing. */
  readonly allowsIncomplete: boolean;
  /** Ends the error about what is missing, and says how to go on. */
  readonly ifIncomplete: string;
  readonly signal: AbortSignal;
}

export interface Written {
  readonly name: string;
  /** The size of the store. */
  readonly bytes: number;
  readonly files: number;
  /** Those of the files that the place did not have yet. */
  readonly copied: number;
  /** A line for each thing that the backup lacks; none unless that was allowed. */
  readonly gaps: readonly string[];
}

/** @throws {ConfigurationError} earlier backups are as they were */
export async function writeBackup(run: BackupRun, site: BackedUpSite, options: WriteOptions): Promise<Written> {
  const { name, maker } = run;
  const { signal } = options;
  const work = await mkdtemp(join(run.work, 'store-'));
  const store = join(work, storeFile);
  const { definitions, gaps: lacking } = await site.copyStore(work);
  const contents = await contentsOf(work, signal);
  const { head, kind, namespace, attachmentsByFile, damage } = contents;
  if (head === undefined) throw new ConfigurationError(['DATA_DIR: the server has no site yet: try again']);
  await checkSameSite(run, namespace);
  const { copied, absent, missing } = await copyFiles(run, contents, (id) => site.bytesOf(id, head), signal);
  const gaps = [...lacking, ...damage, ...missing];
  checkComplete(gaps, options, options.ifIncomplete);
  const sha256 = await hashOf(createReadStream(store), signal);
  const description: Description = {
    ...{ format: 1, storage: kind === 'EMBEDDED' ? kind : 'REDIS', namespace, sha256, definitions, name },
    isComplete: gaps.length === 0,
    files: [...attachmentsByFile.keys()],
    erasures: contents.erasuresHash,
    ...(maker.kind === 'schedule' && { series: maker.series }),
  };
  const { size: bytes } = await stat(store);
  await finish(run, store, description, signal);
  return { name, bytes, files: attachmentsByFile.size - absent, copied, gaps };
}

/** The description comes last: without it, there is no backup. */
async function finish(run: BackupRun, store: string, description: Description, signal: AbortSignal): Promise<void> {
  const prefix = run.isAtTop ? '' : `${run.name}/`;
  await run.place.take(store, `${prefix}${storeFile}`);
  signal.throwIfAborted();
  await run.write(`${prefix}${descriptionFile}`, `${JSON.stringify(description, undefined, 2)}\n`);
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
  bytesOf: (attachment: string) => AsyncIterable<Uint8Array>,
  signal: AbortSignal,
) {
  const wanted = new Map(attachmentsByFile);
  for await (const { path } of run.place.list(blobsFolder)) {
    signal.throwIfAborted();
    const sha256 = path.slice(path.lastIndexOf('/') + 1);
    if (path === blobAt(sha256)) wanted.delete(sha256);
  }
  const missing: string[] = [];
  let absent = 0;
  await forEachFile(wanted, async (sha256, attachment) => {
    const file = run.newFile();
    try {
      if ((await saveAndHash(bytesOf(attachment), file, signal)) !== sha256) throw new FileNotSent('it is damaged');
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
