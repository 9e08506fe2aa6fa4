/** Data folders for tests. */

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { open } from 'lmdb';
import { onTestFinished } from 'vitest';
import { z } from 'zod';
import { type DataFolder, type DataFolderOptions, openDataFolder } from '../../../replica/lmdb/folder.ts';
import type { Log } from '../../../replica/log/log.ts';
import { seal, unseal } from '../../../replica/log/sealed.ts';
import { turns } from '../../../replica/store/machine.ts';

export async function newPath(): Promise<string> {
  const path = await mkdtemp(join(tmpdir(), 'tideline-folder-'));
  onTestFinished(() => rm(path, { recursive: true, force: true }));
  return path;
}

export async function openFolder(path: string, options: Partial<DataFolderOptions> = {}): Promise<DataFolder> {
  const folder = await openDataFolder({ turns, path, kind: 'REPLICA', namespace: 'test', ...options });
  onTestFinished(() => folder.close());
  return folder;
}

export async function openEmbedded(
  path: string,
  options: Partial<DataFolderOptions> = {},
): Promise<DataFolder & { readonly log: Log }> {
  const { log, ...folder } = await openFolder(path, { ...options, kind: 'EMBEDDED' });
  if (log === undefined) throw new Error('an embedded folder has a log');
  return { log, ...folder };
}

const binary = { encoding: 'binary', keyEncoding: 'binary' } as const;

const openFile = (path: string) =>
  open<Buffer, Buffer>({ path: join(path, 'replica.mdb'), overlappingSync: false, maxDbs: 32, ...binary });

/** Replaces every value of a table in a closed folder, or removes it where `change` returns undefined. */
export async function damage(
  path: string,
  table: string,
  change: (value: Buffer, key: Buffer) => Buffer | undefined,
): Promise<void> {
  const root = openFile(path);
  const opened = root.openDB<Buffer, Buffer>(table, binary);
  for (const { key, value } of [...opened.getRange()]) {
    const changed = change(value, key);
    await (changed ? opened.put(key, changed) : opened.remove(key));
  }
  await root.close();
}

/** Leaves a closed folder as earlier versions did, which did not say which documents they know. */
export const forgetDocumentFormat = (path: string): Promise<void> =>
  damage(path, 'meta', (value) => {
    if (!value.includes('"documentFormat"')) return value;
    const { fields, body } = unseal('the whole', 3, 3, value);
    return seal(3, fields, Buffer.from(body.toString().replace(/,"documentFormat":\d+/, '')));
  });

/** A record of a folder as LMDB stores it. */
export interface RawRecord {
  readonly table: string;
  readonly key: Buffer;
  readonly value: Buffer;
}

/** All records of a folder. */
export async function rawRecords(path: string): Promise<readonly RawRecord[]> {
  const root = openFile(path);
  // LMDB ends the names of tables with a zero byte.
  const tables = Array.from(root.getKeys(), (name) => name.toString('latin1', 0, name.length - 1));
  const records = tables.flatMap((table) =>
    Array.from(root.openDB<Buffer, Buffer>(table, binary).getRange(), ({ key, value }) => ({
      table,
      key: Buffer.from(key),
      value: Buffer.from(value),
    })),
  );
  await root.close();
  return records;
}

/** Puts records into a closed or new folder, without the adapters. */
export async function putRaw(path: string, records: readonly RawRecord[]): Promise<void> {
  const root = openFile(path);
  for (const { table, key, value } of records) await root.openDB<Buffer, Buffer>(table, binary).put(key, value);
  await root.close();
}

/** The bytes of the pages that have the records of a table in a closed folder. */
export async function leafBytesOf(path: string, table: string): Promise<number> {
  const root = openFile(path);
  const statistics = root.openDB<Buffer, Buffer>(table, binary).getStats();
  await root.close();
  const { treeLeafPageCount, pageSize } = z
    .object({ treeLeafPageCount: z.number(), pageSize: z.number() })
    .parse(statistics);
  return treeLeafPageCount * pageSize;
}
