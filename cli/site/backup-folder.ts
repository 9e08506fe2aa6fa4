/**
 * The folder of a backup: the store of a data folder, as of one version; the bytes of all attachments; and a
 * description with the hash of the store. The store says which files belong to the backup, and each file is named by
 * its hash. docs/guide/backup.md.
 */

import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { z } from 'zod';
import { everyRight } from '../../access/rules.ts';
import { ConfigurationError } from '../../common/errors.ts';
import { limits } from '../../common/limits.ts';
import { loadDefinitions } from '../../definitions/load.ts';
import { type FolderSummary, readCopy } from '../../replica/lmdb/copy.ts';
import { turns } from '../../replica/store/machine.ts';
import type { ProcessConfiguration } from '../../server/config/configuration.ts';
import type { System } from '../../server/system.ts';
import { type BlobStore, isSha256, type Sha256 } from '../../uploads/blobs/blobs.ts';
import { whereThere } from '../../uploads/blobs/partials.ts';
import { attachmentsCollection, isAttachmentId } from '../../uploads/records/attachments.ts';

export const descriptionFile = 'backup.json';
export const blobsFolder = 'blobs';

const descriptionType = z.object({
  format: z.literal(1),
  storage: z.enum(['EMBEDDED', 'REDIS']),
  namespace: z.string(),
  /** The SHA-256 of the store. */
  sha256: z.string(),
  /** A hash of the definitions, as far as clients see them. */
  definitions: z.string(),
});

type Description = z.output<typeof descriptionType>;

/** What both backup and restore are given. */
export interface CopyOptions extends Pick<System, 'timers' | 'logger'> {
  /** Whether to copy what there is, if something is missing. */
  readonly allowsIncomplete: boolean;
  /** Ends the work, and removes what it has written. */
  readonly signal: AbortSignal;
}

export async function writeDescription(folder: string, description: Description): Promise<void> {
  await writeFile(join(folder, descriptionFile), `${JSON.stringify(description, undefined, 2)}\n`);
}

/** @throws {ConfigurationError} */
export async function readDescription(folder: string): Promise<Description> {
  const json = readFile(join(folder, descriptionFile), 'utf8').then(JSON.parse);
  const { data } = descriptionType.safeParse(await json.catch(() => undefined));
  if (data !== undefined) return data;
  throw new ConfigurationError([`${folder} has no complete backup that this version can read: see ${descriptionFile}`]);
}

export async function definitionsKeyOf({ definitionsFile }: ProcessConfiguration): Promise<string> {
  return everyRight(await loadDefinitions(definitionsFile)).key;
}

export interface Contents extends FolderSummary {
  /** For each file, one of the attachments that have it. */
  readonly attachmentsByFile: ReadonlyMap<Sha256, string>;
  readonly damage: readonly string[];
}

/** @param folder has a copy of a store that no process uses */
export async function contentsOf(folder: string): Promise<Contents> {
  const { valuesById, ...copy } = await readCopy(folder, attachmentsCollection, 'sha256', turns);
  const attachmentsByFile = new Map<Sha256, string>();
  for (const [id, sha256] of valuesById) {
    if (isAttachmentId(id) && typeof sha256 === 'string' && isSha256(sha256)) attachmentsByFile.set(sha256, id);
  }
  return { ...copy, attachmentsByFile };
}

/**
 * @param gaps a line for each thing that is missing
 * @param outcome says what became of the command, and how to go on
 * @throws {ConfigurationError} something is missing, and that is not allowed
 */
export function checkComplete(gaps: readonly string[], { allowsIncomplete }: CopyOptions, outcome: string): void {
  if (gaps.length > 0 && !allowsIncomplete) throw new ConfigurationError([...linesOf(gaps), outcome]);
}

export function linesOf(gaps: readonly string[]): readonly string[] {
  const others = gaps.length - limits.backupGapLines;
  return others > 0 ? [...gaps.slice(0, limits.backupGapLines), `and ${others} more`] : gaps;
}

/** @returns false if the bytes have another hash; they are not kept then */
export async function keepIfWhole(
  blobs: BlobStore,
  sha256: Sha256,
  bytes: AsyncIterable<Uint8Array>,
): Promise<boolean> {
  await using partial = await blobs.createPartial();
  const hash = createHash('sha256');
  for await (const chunk of bytes) {
    hash.update(chunk);
    await partial.append(chunk);
  }
  const isWhole = hash.digest('hex') === sha256;
  if (isWhole) await partial.keep(sha256);
  return isWhole;
}

/** Undefined if there is no such file. */
export function hashOfFile(path: string, signal: AbortSignal): Promise<Sha256 | undefined> {
  return whereThere(async () => {
    const hash = createHash('sha256');
    for await (const chunk of createReadStream(path, { signal })) hash.update(chunk);
    return hash.digest('hex');
  });
}
