/** SQLite's own WebAssembly build, behind the methods of each driver. The drivers need a compiler, or a phone. */
import loadSqlite, { type Database } from '@sqlite.org/sqlite-wasm';
import { onTestFinished } from 'vitest';
import type { SqliteHandle } from '../../../clients/client/sqlite.ts';
import type { Parameter } from '../../../clients/storage/sqlite-handle.ts';

const sqlite = await loadSqlite();

export function newDatabase(): Database {
  const database = new sqlite.oo1.DB();
  onTestFinished(() => database.close());
  return database;
}

export const bytesOf = (database: Database): Buffer => Buffer.from(sqlite.capi.sqlite3_js_db_export(database));

/** @param bytes makes what the driver gives for a BLOB */
const running =
  (database: Database, bytes: (blob: Uint8Array) => unknown) =>
  (sql: string, values: Parameter[]): unknown[] =>
    database
      // The bytes may be of another realm.
      .selectObjects(
        sql,
        values.length > 0 ? values.map((one) => (typeof one === 'string' ? one : new Uint8Array(one))) : undefined,
      )
      .map((row) => (row.value instanceof Uint8Array ? { ...row, value: bytes(row.value) } : row));

export const drivers = {
  'better-sqlite3'(database) {
    const run = running(database, (blob) => Buffer.from(blob));
    return { prepare: (sql) => ({ run: (...values) => run(sql, values), all: (...values) => run(sql, values) }) };
  },
  'expo-sqlite'(database) {
    const run = running(database, (blob) => blob);
    return { runSync: run, getAllSync: run };
  },
  'op-sqlite'(database) {
    const run = running(database, (blob) => blob.slice().buffer);
    return { executeSync: (sql, values) => ({ rows: run(sql, values) }) };
  },
} satisfies Record<string, (database: Database) => SqliteHandle>;
