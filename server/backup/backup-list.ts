/**
 * The backups in a place. Each has a store and a description, which is written last; they share `blobs/`. The first
 * one that the command writes to a folder is at its top, where every release finds it. All others are in folders that
 * are named by their time.
 */
import { text } from 'node:stream/consumers';
import * as z from 'zod';
import { ConfigurationError } from '../../common/errors.ts';
import type { Place } from '../../server/backup/place-port.ts';
import type { Sha256 } from '../../uploads/blobs/blobs.ts';

export const descriptionFile = 'backup.json';
export const blobsFolder = 'blobs';
export const blobAt = (sha256: Sha256): string => `${blobsFolder}/${sha256.slice(0, 2)}/${sha256}`;

const descriptionType = z.object({
  format: z.literal(1),
  storage: z.enum(['EMBEDDED', 'REDIS']),
  namespace: z.string(),
  /** The SHA-256 of the store. */
  sha256: z.string(),
  /** A hash of the definitions, as far as clients see them. */
  definitions: z.string(),
  /** Earlier versions write none of the following. */
  name: z.string().optional(),
  isComplete: z.boolean().optional(),
  /** The hashes of the files that its attachments have. */
  files: z.array(z.string()).optional(),
  /** Backups with the same hash have the same erasures. */
  erasures: z.string().optional(),
  /** The same in all backups that the schedule of one site has made. Those of the command have none. */
  series: z.string().optional(),
});

export type Description = z.output<typeof descriptionType>;

export interface Backup {
  readonly name: string;
  /** What the paths of its store and its description begin with. */
  readonly prefix: string;
}

export const isBackupName = (name: string): boolean => /^\d{4}-\d\d-\d\dT\d\d-\d\d-\d\dZ-[0-9a-f]{4}$/.test(name);

/** It sorts after the newest one, even if this machine's clock is behind. */
export function nameAfter(newest: Backup | undefined, now: number, random: string): string {
  const before = Date.parse(newest?.name.replace(/T(\d\d)-(\d\d)-(\d\d)Z.*/, 'T$1:$2:$3Z') ?? '') || 0;
  const time = new Date(Math.max(now, before + 1_000)).toISOString();
  return `${time.slice(0, 19).replaceAll(':', '-')}Z-${random}`;
}

/** The finished ones, oldest first. */
export async function backupsIn(place: Place): Promise<readonly Backup[]> {
  const names = await place.names();
  const backups: Backup[] = [];
  if (names.includes(descriptionFile))
    backups.push({ name: (await descriptionIn(place, ''))?.name ?? 'first', prefix: '' });
  for (const name of names.filter(isBackupName).sort())
    for await (const { path } of place.list(name))
      if (path === `${name}/${descriptionFile}`) backups.push({ name, prefix: `${name}/` });
  return backups;
}

/** Undefined if it is missing or damaged. */
export async function descriptionIn(place: Place, prefix: string): Promise<Description | undefined> {
  const bytes = await place.open(`${prefix}${descriptionFile}`);
  const json = bytes === undefined ? '' : await text(bytes);
  try {
    return descriptionType.safeParse(JSON.parse(json)).data;
  } catch {
    return undefined;
  }
}

export interface DescribedBackup extends Backup {
  readonly description: Description;
}

/** @param beginning of its name @returns the newest that fits @throws {ConfigurationError} */
export async function findBackup(place: Place, beginning = ''): Promise<DescribedBackup> {
  const backups = await backupsIn(place);
  const backup = backups.findLast(({ name }) => name.startsWith(beginning));
  if (backup === undefined && backups.length > 0)
    throw new ConfigurationError([
      `--name: ${place.locate('')} has no backup ${beginning}: see tideline backup --list`,
    ]);
  const description = backup && (await descriptionIn(place, backup.prefix));
  if (backup && description) return { ...backup, description };
  throw new ConfigurationError([
    `${place.locate(backup?.prefix ?? '')} has no complete backup that this version can read: see ${descriptionFile}`,
  ]);
}
