/** What the commands that copy a site share: the contents of a copied store, and files that are checked by hash. */
import { createHash } from 'node:crypto';
import { everyRight } from '../../access/rules.ts';
import { ConfigurationError } from '../../common/errors.ts';
import { backupLimits } from '../../common/limits/backups.ts';
import { loadDefinitions } from '../../definitions/load.ts';
import { carriedCollection, erasuresCollection, tombstonesCollection } from '../../replica/erasure/tombstones.ts';
import { attachmentOfNote, owedCollection } from '../../replica/hub-records/owed-attachments.ts';
import { type CopyContents, readCopy, type WantedField } from '../../replica/lmdb/copy.ts';
import { turns } from '../../replica/store/machine.ts';
import { attachmentsCollection } from '../../replica/values/collections.ts';
import type { Value } from '../../replica/values/value.ts';
import { hashOf } from '../../server/backup/hashes.ts';
import type { System } from '../../server/system.ts';
import { type Blobs, isSha256, type Sha256 } from '../../uploads/blobs/blobs.ts';
import { isAttachmentId } from '../../uploads/records/attachments.ts';
import type { StorageConfiguration } from './settings.ts';

/** What both backup and restore are given. */
export interface CopyOptions extends Pick<System, 'timers' | 'logger' | 'environment'> {
  /** Whether to copy what there is, if something is missing. */
  readonly allowsIncomplete: boolean;
  /** Ends the work, and removes what it has written. */
  readonly signal: AbortSignal;
}

export async function definitionsKeyOf({ definitionsFile }: StorageConfiguration): Promise<string> {
  return everyRight(await loadDefinitions(definitionsFile)).key;
}

export interface Contents extends CopyContents {
  /** For each file, one of the attachments that have it. */
  readonly attachmentsByFile: ReadonlyMap<Sha256, string>;
  /** S21. Those of the files that may be at a linked site alone. A backup is complete without them. */
  readonly linkedFiles: ReadonlySet<Sha256>;
  /** By the id of each tombstone. */
  readonly tombstoneTimes: ReadonlyMap<string, Value>;
  /** Changes with each request for an erasure, and with each tombstone. */
  readonly erasuresHash: string;
}

/** @param folder has a copy of a store that no process uses */
export async function contentsOf(folder: string): Promise<Contents> {
  const wanted = (collection: string, field: string): WantedField => ({ collection, field, valuesById: new Map() });
  const hashes = wanted(attachmentsCollection, 'sha256');
  const receipts = wanted(attachmentsCollection, 'receipt');
  const notes = wanted(owedCollection, 'spoke');
  const tombstones = wanted(tombstonesCollection, 'time');
  const erasures = [tombstones, wanted(erasuresCollection, 'time'), wanted(carriedCollection, 'time')];
  const copy = await readCopy(folder, [hashes, receipts, notes, ...erasures], turns);
  const owed = new Set(Array.from(notes.valuesById.keys(), attachmentOfNote));
  const attachmentsByFile = new Map<Sha256, string>();
  const linkedFiles = new Set<Sha256>();
  for (const [id, sha256] of hashes.valuesById) {
    if (!isAttachmentId(id) || typeof sha256 !== 'string' || !isSha256(sha256)) continue;
    if (!owed.has(id) && !receipts.valuesById.has(id)) linkedFiles.delete(sha256);
    else if (!attachmentsByFile.has(sha256)) linkedFiles.add(sha256);
    attachmentsByFile.set(sha256, id);
  }
  return {
    ...copy,
    attachmentsByFile,
    linkedFiles,
    tombstoneTimes: tombstones.valuesById,
    erasuresHash: hashOfFields(erasures),
  };
}

function hashOfFields(fields: readonly WantedField[]): string {
  const hash = createHash('sha256');
  for (const { collection, valuesById } of fields)
    for (const id of [...valuesById.keys()].sort()) hash.update(`${collection} ${id} ${valuesById.get(id)}\n`);
  return hash.digest('hex');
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
  const others = gaps.length - backupLimits.backupGapLines;
  return others > 0 ? [...gaps.slice(0, backupLimits.backupGapLines), `and ${others} more`] : gaps;
}

/** @returns false if the bytes have another hash; they are not kept then */
export async function keepIfWhole(
  blobs: Blobs,
  sha256: Sha256,
  bytes: AsyncIterable<Uint8Array>,
  signal: AbortSignal,
): Promise<boolean> {
  await using partial = await blobs.createPartial();
  const isWhole = (await hashOf(bytes, signal, (chunk) => partial.append(chunk))) === sha256;
  if (isWhole) await partial.keep(sha256);
  return isWhole;
}

/** Works on several files at a time. After an error, it begins no more, and throws once the others have ended. */
export async function forEachFile(
  attachmentsByFile: ReadonlyMap<Sha256, string>,
  work: (sha256: Sha256, attachment: string) => Promise<void>,
): Promise<void> {
  const rest = attachmentsByFile.entries();
  const errors: unknown[] = [];
  const workOnSome = async () => {
    for (const [sha256, attachment] of rest) {
      await work(sha256, attachment).catch((error: unknown) => errors.push(error));
      if (errors.length > 0) return;
    }
  };
  await Promise.all(Array.from({ length: backupLimits.backupFilesAtOnce }, workOnSome));
  if (errors.length > 0) throw errors[0];
}

/** Says in plain words that a command was interrupted, or that a disk is full. */
export function explained(error: unknown, signal: AbortSignal, outcome: string): unknown {
  if (signal.aborted) return new ConfigurationError([`Interrupted. ${outcome}`]);
  const isFull = error instanceof Error && /ENOSPC|EDQUOT|No space left/.test(error.message);
  const remedy =
    'make room in the target folder, or in TMPDIR, where a bucket and --verify need a copy of the documents';
  return isFull ? new ConfigurationError([`The disk is full: ${remedy}. ${outcome}`]) : error;
}
