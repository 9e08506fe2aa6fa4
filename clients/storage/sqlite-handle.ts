/** The handles of SQLite drivers, as one. Only synchronous methods, so that the app's code cannot run in between. */
import { finalErrors, RequestError } from '../connection/request-error.ts';

export type Parameter = string | Uint8Array;
export type Row = Readonly<Record<string, unknown>>;

/** Of better-sqlite3 or node:sqlite, of expo-sqlite, or of op-sqlite. */
export type SqliteHandle =
  | { prepare(sql: string): { run(...values: Parameter[]): unknown; all(...values: Parameter[]): unknown[] } }
  | { runSync(sql: string, values: Parameter[]): unknown; getAllSync(sql: string, values: Parameter[]): unknown[] }
  | { executeSync(sql: string, values: Parameter[]): { readonly rows: unknown[] } };

export interface Statement {
  run(...values: Parameter[]): unknown;
  all(...values: Parameter[]): unknown[];
}

export type Prepare = (sql: string) => Statement;

/** @throws {RequestError} it is no such handle */
export function preparerOf(handle: SqliteHandle): Prepare {
  if (Object(handle) !== handle || 'then' in handle) throw unknownHandle();
  if ('getAllSync' in handle)
    return (sql) => ({
      run: (...values) => handle.runSync(sql, values),
      all: (...values) => handle.getAllSync(sql, values),
    });
  if ('executeSync' in handle)
    return (sql) => {
      const all = (...values: Parameter[]) => handle.executeSync(sql, values).rows;
      return { run: all, all };
    };
  if ('prepare' in handle && !isOfAnotherDriver(handle)) return (sql) => handle.prepare(sql);
  throw unknownHandle();
}

/** sqlite3 and sql.js have `prepare`, too. */
function isOfAnotherDriver(handle: { prepare: Prepare }): boolean {
  try {
    return !Array.isArray(handle.prepare('SELECT 1').all?.());
  } catch {
    // The handle may open later. Until then, each use fails with the driver's reason.
    return false;
  }
}

const unknownHandle = (): RequestError =>
  new RequestError(
    finalErrors(
      'BAD_USER_INPUT',
      'sqliteStorage: handle must be an open database of expo-sqlite, op-sqlite, better-sqlite3 or node:sqlite. Await it if it is a promise. For another driver, pass { executeSync: (sql, values) => ({ rows }) }',
    ),
  );
