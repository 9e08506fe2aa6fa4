/**
 * A device's data in a folder: the keys in LMDB, and the values in a file beside it, because LMDB keeps the bytes of
 * deleted values. Each call is synchronous and holds LMDB's write lock, so calls keep their order among all who open
 * the folder. A value is on disk before its key is committed, and is overwritten with zeros once no key refers to it.
 */
import { createHash } from 'node:crypto';
import { closeSync, fsyncSync, mkdirSync, openSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { deserialize, serialize } from 'node:v8';
import { open, type RootDatabase } from 'lmdb';
import { checkLmdbFile } from '../../common/lmdb/check-file.ts';
import { LmdbGate, privateStore } from '../../common/lmdb/gate.ts';
import { migrateFolder } from '../migrations/file-folder.ts';
import { type DeviceStorage, type Entries, storageErrorOf, withOwnBytes } from './storage.ts';
import { allocate, type Extent, emptySpace, type Space, unusedIn, ValueFile } from './value-file.ts';

type Table = RootDatabase<Buffer, Buffer>;

interface Folder {
  /** The extent of each entry's record. */
  readonly table: Table;
  readonly values: ValueFile;
  readonly gate: LmdbGate;
}

/** The key of each entry begins with a zero. */
const spaceKey = Buffer.from('space');

/** A record has its whole key, as LMDB's key may be shortened. */
type Entry = readonly [key: string, value: unknown];

/** LMDB takes keys of up to 1,978 bytes. */
const longestStem = 400;

/** @param folder on a local disk. The first use creates it. */
export function fileStorage(folder: string): DeviceStorage {
  const path = resolve(folder);
  let opened: Folder | undefined;
  const withFolder = async <Result>(work: (folder: Folder) => Result): Promise<Result> => {
    try {
      opened ??= openFolder(path);
      const folder = opened;
      return folder.gate.hold(() => work(folder));
    } catch (error) {
      throw storageErrorOf(error);
    }
  };
  return {
    read: (prefix) => withFolder((folder) => folder.table.transactionSync(() => readRange(folder, prefix))),
    update: (keys, change) => withFolder((folder) => commit(folder, () => change(readKeys(folder, keys)))),
    listKeys: () => withFolder((folder) => folder.table.transactionSync(() => listKeys(folder))),
    onEnd: () => undefined,
    async close() {
      const folder = opened;
      opened = undefined;
      folder?.values.close();
      await Promise.all([folder?.table.close(), folder?.gate.close()]);
    },
  };
}

function openFolder(path: string): Folder {
  const firstMade = mkdirSync(path, { recursive: true, mode: 0o700 });
  const gate = new LmdbGate(path);
  const values = new ValueFile(join(path, 'values'));
  let table: Table | undefined;
  try {
    table = gate.hold(() => openTable(join(path, 'keys.mdb')));
    flushNames(path, firstMade === undefined ? path : dirname(firstMade));
    const folder = { table, values, gate };
    gate.hold(() => {
      // A killed process may have written values that no key names.
      wipe(folder, unusedIn);
      migrateFolder({
        path,
        table: folder.table,
        openTable,
        isEmpty: () => !folder.table.doesExist(spaceKey),
        write: (records) =>
          write(
            folder,
            records.map(({ value }) => entryOf(value)),
          ),
      });
    });
    return folder;
  } catch (error) {
    values.close();
    void table?.close();
    void gate.close();
    throw error;
  }
}

/**
 * Flushes the folders that lead to a new file, without which the file is not durable. Windows cannot flush a folder.
 */
function flushNames(path: string, top: string): void {
  if (process.platform === 'win32') return;
  const folder = openSync(path, 'r');
  try {
    fsyncSync(folder);
  } finally {
    closeSync(folder);
  }
  if (resolve(path).length > resolve(top).length) flushNames(resolve(path, '..'), top);
}

function openTable(path: string): Table {
  // A missing file is created for its owner alone.
  closeSync(openSync(path, 'a', 0o600));
  checkLmdbFile(path);
  // Without overlapping, a commit returns only once it is on disk.
  return open({ path, overlappingSync: false, encoding: 'binary', keyEncoding: 'binary', ...privateStore });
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

const extentOf = (stored: Buffer): Extent => JSON.parse(stored.toString());

function spaceIn(table: Table): Space {
  const stored = table.get(spaceKey);
  return stored ? deserialize(stored) : emptySpace;
}

function readRange({ table, values }: Folder, prefix: string): Entries {
  const start = stemOf(prefix);
  const entries: Entry[] = [];
  for (const { key, value } of table.getRange({ start })) {
    if (!start.equals(key.subarray(0, start.length))) break;
    const entry = entryOf(values.read(extentOf(value)));
    if (entry[0].startsWith(prefix)) entries.push(entry);
  }
  return new Map(entries.sort(([one], [other]) => (one < other ? -1 : 1)));
}

function listKeys({ table, values }: Folder): readonly string[] {
  return Array.from(table.getRange({ start: stemOf(''), end: spaceKey }), ({ key, value }) => {
    const stem = Buffer.from(key).swap16().toString('utf16le').slice(1);
    return stem.length > longestStem ? entryOf(values.read(extentOf(value)))[0] : stem;
  });
}

function readKeys({ table, values }: Folder, keys: readonly string[]): Entries {
  const extents = keys.flatMap((key) => table.get(bytesOf(key)) ?? []).map(extentOf);
  return new Map(extents.map((extent) => entryOf(values.read(extent))));
}

function commit(folder: Folder, change: () => Entries): void {
  try {
    const freed = folder.table.transactionSync(() => {
      const entries = change();
      return entries.size > 0 ? write(folder, entries) : [];
    });
    // Another process may have committed since, and has then wiped these extents.
    if (freed.length > 0) wipe(folder, (space) => space.freed);
  } catch (error) {
    wipe(folder, unusedIn);
    throw error;
  }
}

/** @returns the extents of the former values */
function write({ table, values }: Folder, entries: Iterable<Entry>): readonly Extent[] {
  const space = spaceIn(table);
  values.wipe(space.freed);
  const free = unusedIn(space);
  const freed: Extent[] = [];
  for (const [key, value] of entries) {
    const name = bytesOf(key);
    const former = table.get(name);
    if (former) freed.push(extentOf(former));
    if (value === undefined) table.removeSync(name);
    else {
      const record = serialize([key, value]);
      const extent = allocate(free, record.length);
      values.write(extent[0], record);
      table.putSync(name, Buffer.from(JSON.stringify(extent)));
    }
  }
  values.flush();
  table.putSync(spaceKey, serialize({ free, freed } satisfies Space));
  return freed;
}

function wipe({ table, values }: Folder, extentsOf: (space: Space) => readonly Extent[]): void {
  try {
    table.transactionSync(() => values.wipe(extentsOf(spaceIn(table))));
  } catch {
    // The data is whole and readable. The next change wipes again, and reports the failure.
  }
}
