/** A device's data in one table of the app's SQLite database. The app opens and closes the handle. */

import { ignore } from '../../common/ignore.ts';
import { Lock } from '../connection/lock.ts';
import { offerKeys } from '../connection/random.ts';
import { Retry } from '../connection/retry.ts';
import { sleep } from '../connection/retry-after.ts';
import { migrateTable } from '../migrations/sqlite-table.ts';
import { type Prepare, preparerOf, type Row, type SqliteHandle } from './sqlite-handle.ts';
import { type DeviceStorage, type Entries, StorageError, storageErrorOf, withOwnBytes } from './storage.ts';
import { textOfValue, valueOfText } from './value-text.ts';

/**
 * A value is a BLOB if it is bytes, and otherwise text. A page of padding moves it out of the B-tree, where SQLite
 * leaves copies of the rows that it rearranges, even with `secure_delete`.
 */
const createTable =
  'CREATE TABLE IF NOT EXISTS tideline_entries (key TEXT PRIMARY KEY NOT NULL, padding BLOB, value BLOB)';

/** An app that awaits a mutation within its own transaction would otherwise wait for ever. */
const patienceMilliseconds = 5_000;
const retryMilliseconds = 10;

/** SQLite zeroes what a transaction deletes, and keeps no rollback journal after it. */
const overwriting = { 'main.secure_delete': 1, journal_size_limit: 0 };

/** Apps and drivers often choose NORMAL, with which a commit flushes no write-ahead log. 3 is EXTRA. */
const flushing = { ...overwriting, 'main.synchronous': 3, fullfsync: 1 };

/** A checkpoint flushes two files, so the changes of this time share it. */
const checkpointMilliseconds = 1_000;

/** SQLite's own words, which all drivers pass on. */
const taken = /(within|inside) a transaction|database (table )?is locked|connection is busy/;

/** The calls on one handle keep their order while one of them waits, even if several storages share the handle. */
const locks = new WeakMap<SqliteHandle, Lock>();

/** @throws {RequestError} the handle is of no known driver */
export function sqliteStorage(handle: SqliteHandle): DeviceStorage {
  const prepare = preparerOf(handle);
  offerKeys(() => String(Object(prepare('SELECT lower(hex(randomblob(16))) AS key').all()[0]).key));
  const lock = locks.get(handle) ?? new Lock();
  locks.set(handle, lock);
  const inTurn = <Result>(work: () => Result): Promise<Result> => {
    const until = performance.now() + patienceMilliseconds;
    return lock.run(() => onceFree(work, until));
  };
  const nextCheckpoint: Retry = new Retry(() => checkpoint(prepare) || nextCheckpoint.schedule(), {
    firstMilliseconds: checkpointMilliseconds,
  });
  return {
    read: (prefix) => inTurn(() => readRange(prepare, prefix)),
    update: (keys, change, options) =>
      inTurn(() => {
        const work = () => write(prepare, change(readKeys(prepare, keys)));
        const settings = options?.durability === 'relaxed' ? overwriting : flushing;
        withSettings(prepare, settings, () => transact(prepare, work));
        nextCheckpoint.schedule();
      }),
    listKeys: () => inTurn(() => listKeys(prepare)),
    onEnd: ignore,
    close: () =>
      inTurn(() => {
        if (nextCheckpoint.isPending) checkpoint(prepare);
        nextCheckpoint.cancel();
      }),
  };
}

/** Waits for the app's transaction. To join it would let the app's rollback undo a change that has resolved. */
async function onceFree<Result>(work: () => Result, until: number): Promise<Result> {
  for (;;) {
    try {
      return work();
    } catch (error) {
      if (!taken.test(Object(error).message)) throw storageErrorOf(error);
      const remedy = 'Another transaction holds the SQLite database: end it before you await the client';
      if (performance.now() > until) throw new StorageError(error, remedy);
    }
    await sleep(performance.now() + retryMilliseconds);
  }
}

const pragma = (prepare: Prepare, text: string): unknown =>
  Object.values(Object(prepare(`PRAGMA ${text}`).all()[0]))[0];

/** The handle is the app's, so its settings return afterwards. */
function withSettings<Result>(prepare: Prepare, settings: Record<string, number>, work: () => Result): Result {
  const former: string[] = [];
  try {
    for (const [name, value] of Object.entries(settings)) {
      // SQLite reports FAST as 2, but takes 2 for ON.
      const present = `${name} = ${pragma(prepare, name)}`.replace('delete = 2', 'delete = FAST');
      prepare(`PRAGMA ${name} = ${value}`).run();
      former.push(present);
    }
    return work();
  } finally {
    for (const setting of former) prepare(`PRAGMA ${setting}`).run();
  }
}

/** Empties the write-ahead log, unless the app makes its own checkpoints. @returns false if the log is in use */
function checkpoint(prepare: Prepare): boolean {
  try {
    if (Number(pragma(prepare, 'wal_autocheckpoint')) === 0) return true;
    const [row] = withSettings(prepare, { busy_timeout: 0 }, () =>
      prepare('PRAGMA main.wal_checkpoint(TRUNCATE)').all(),
    );
    return !Object(row).busy;
  } catch (error) {
    // The app may have closed the handle.
    return !taken.test(Object(error).message);
  }
}

function transact(prepare: Prepare, work: () => void): void {
  prepare('BEGIN IMMEDIATE').run();
  try {
    prepare(createTable).run();
    work();
    prepare('COMMIT').run();
  } catch (error) {
    try {
      prepare('ROLLBACK').run();
    } catch {
      // SQLite has rolled back already, as it does on a full disk.
    }
    throw error;
  }
}

/** Printable ASCII, as drivers cut a text at a zero and replace half a character. A prefix stays a prefix. */
const storedKeyOf = (key: string): string =>
  key.replace(/[^ -$&-~]/g, (unit) => `%${unit.charCodeAt(0).toString(16).padStart(4, '0')}`);

function entryOf(row: unknown): readonly [key: string, value: unknown] {
  const { key, value }: Row = Object(row);
  const name = String(key).replace(/%(.{4})/g, (_, digits) => String.fromCharCode(Number.parseInt(digits, 16)));
  // Drivers give a Buffer, a Uint8Array or an ArrayBuffer, and some give null for no bytes.
  return [name, typeof value === 'string' ? valueOfText(value) : new Uint8Array(Object(value))];
}

function readRange(prepare: Prepare, prefix: string): Entries {
  prepare(createTable).run();
  const start = storedKeyOf(prefix);
  const rows = prepare('SELECT key, value FROM tideline_entries WHERE key >= ? AND key < ?').all(start, `${start}\x7f`);
  return new Map(rows.map(entryOf).sort(([one], [other]) => (one < other ? -1 : 1)));
}

function listKeys(prepare: Prepare): readonly string[] {
  prepare(createTable).run();
  const rows = prepare('SELECT key FROM tideline_entries').all();
  return rows.map((row) => entryOf(row)[0]);
}

function readKeys(prepare: Prepare, keys: readonly string[]): Entries {
  const select = prepare('SELECT key, value FROM tideline_entries WHERE key = ?');
  return new Map(keys.flatMap((key) => select.all(storedKeyOf(key))).map(entryOf));
}

function write(prepare: Prepare, entries: Entries): void {
  const padding = `zeroblob(${pragma(prepare, 'page_size')})`;
  migrateTable(prepare, createTable, padding);
  const remove = prepare('DELETE FROM tideline_entries WHERE key = ?');
  const put = prepare(`INSERT OR REPLACE INTO tideline_entries VALUES (?, ${padding}, ?)`);
  for (const [key, value] of entries) {
    if (value === undefined) remove.run(storedKeyOf(key));
    else put.run(storedKeyOf(key), value instanceof Uint8Array ? withOwnBytes(value) : textOfValue(value));
  }
}
