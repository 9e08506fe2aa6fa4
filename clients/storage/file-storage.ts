/** A device's data in an LMDB file. Transactions are synchronous, so they keep their order among all who open it. */
import { createHash } from 'node:crypto';
import { closeSync, mkdirSync, openSync, readSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { deserialize, serialize } from 'node:v8';
import { open, type RootDatabase } from 'lmdb';
import { type DeviceStorage, type Entries, storageErrorOf, withOwnBytes } from './storage.ts';

type Table = RootDatabase<Buffer, Buffer>;

/** A record has its whole key, as LMDB's key may be shortened. */
type Entry = readonly [key: string, value: unknown];

/** LMDB takes keys of up to 1,978 bytes. */
const longestStem = 400;

/** The magic number in LMDB's first page, after the page header. */
const magic = { at: 24, value: 0xbeefc0de };

/** @param folder on a local disk. The first use creates it. */
export function fileStorage(folder: string): DeviceStorage {
  const path = resolve(folder);
  let opened: Table | undefined;
  const withTable = async <Result>(work: (table: Table) => Result): Promise<Result> => {
    try {
      opened ??= openTable(path);
      return work(opened);
    } catch (error) {
      throw storageErrorOf(error);
    }
  };
  return {
    read: (prefix) => withTable((table) => readRange(table, prefix)),
    update: (keys, change) =>
      withTable((table) => table.transactionSync(() => write(table, change(readKeys(table, keys))))),
    onEnd: () => undefined,
    async close() {
      const table = opened;
      opened = undefined;
      await table?.close();
    },
  };
}

function openTable(folder: string): Table {
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  const path = join(folder, 'device.mdb');
  checkFile(path);
  // Without overlapping, a commit returns only once it is on disk.
  return open({ path, overlappingSync: false, encoding: 'binary', keyEncoding: 'binary' });
}

/** LMDB would crash the process over a file of another kind. A missing file is created, for its owner alone. */
function checkFile(path: string): void {
  const [file, head] = [openSync(path, 'a+', 0o600), Buffer.alloc(magic.at + 4)];
  try {
    const isEmpty = readSync(file, head, { position: 0 }) === 0;
    if (!isEmpty && head.readUInt32LE(magic.at) !== magic.value) throw storageErrorOf(`${path} is not an LMDB file`);
  } finally {
    closeSync(file);
  }
}

/** LMDB takes no empty key. UTF-16 keeps a prefix that ends within a character. */
const stemOf = (key: string): Buffer => Buffer.from(`/${key.slice(0, longestStem)}`, 'utf16le').swap16();

function bytesOf(key: string): Buffer {
  if (key.length <= longestStem) return stemOf(key);
  return Buffer.concat([stemOf(key), createHash('sha256').update(key, 'utf16le').digest()]);
}

function entryOf(record: Buffer): Entry {
  const [key, value]: Entry = deserialize(record);
  return [key, withOwnBytes(value)];
}

function readRange(table: Table, prefix: string): Entries {
  // LMDB keeps a snapshot for a while, which lacks what others have written since.
  table.resetReadTxn();
  const start = stemOf(prefix);
  const entries: Entry[] = [];
  for (const { key, value } of table.getRange({ start })) {
    if (!start.equals(key.subarray(0, start.length))) break;
    const entry = entryOf(value);
    if (entry[0].startsWith(prefix)) entries.push(entry);
  }
  return new Map(entries.sort(([one], [other]) => (one < other ? -1 : 1)));
}

function readKeys(table: Table, keys: readonly string[]): Entries {
  const records = keys.flatMap((key) => table.get(bytesOf(key)) ?? []);
  return new Map(records.map(entryOf));
}

function write(table: Table, entries: Entries): void {
  for (const [key, value] of entries) {
    if (value === undefined) table.removeSync(bytesOf(key));
    else table.putSync(bytesOf(key), serialize([key, value]));
  }
}
