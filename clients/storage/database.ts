/** An IndexedDB database that opens again after the browser has closed it, as iOS does to tabs in the background. */
import { type IDBPDatabase, type IDBPTransaction, openDB } from 'idb';
import { type ChangeOptions, type StorageEnd, StorageError } from './storage.ts';

/** The object stores by name. Pages of a released version refuse a higher version, so a layout never changes. */
export type Layout = Readonly<Record<string, IDBObjectStoreParameters>>;

export type Work<Mode extends IDBTransactionMode, Result> = (
  transaction: IDBPTransaction<unknown, string[], Mode>,
) => Result | Promise<Result>;

const namePrefix = 'tideline ';

/** How browsers say that a connection is gone. */
const closedErrors: ReadonlySet<unknown> = new Set(['AbortError', 'InvalidStateError', 'UnknownError']);

export function hasIndexedDb(): boolean {
  try {
    return typeof indexedDB !== 'undefined' && indexedDB !== null;
  } catch {
    // With blocked site data, even reading the global throws. A transaction then reports that cause.
    return true;
  }
}

export const noIndexedDb = (): StorageError => new StorageError('it has no IndexedDB: leave out the option offline');

export const fullNameOf = (name: string): string => namePrefix + name;

/** The names of Tideline's databases. @throws where the browser cannot list them */
export async function databaseNames(): Promise<readonly string[]> {
  const all = hasIndexedDb() ? await indexedDB.databases() : [];
  return all.flatMap(({ name }) => (name?.startsWith(namePrefix) ? [name.slice(namePrefix.length)] : []));
}

/** Requests that are blocked wait in the browser's queue, so there are only a few. */
const reopenings = { count: 4, firstMilliseconds: 2_000 };

/** Safari may never answer a request to open a database, but answers a later one. The first answer wins. */
function firstAnswerTo(open: () => Promise<IDBPDatabase>): Promise<IDBPDatabase> {
  let timer: ReturnType<typeof setTimeout> | undefined;
  const first: Promise<IDBPDatabase> = new Promise((resolve, reject) => {
    const take = async (database: IDBPDatabase) => {
      resolve(database);
      if ((await first.catch(() => undefined)) !== database) database.close();
    };
    const attempt = async (round: number) => {
      if (round < reopenings.count) timer = setTimeout(attempt, reopenings.firstMilliseconds * 2 ** round, round + 1);
      try {
        await take(await open());
      } catch (error) {
        reject(error);
      }
    };
    void attempt(0);
  });
  return first.finally(() => clearTimeout(timer));
}

export class Database {
  readonly name: string;
  readonly #layout: Layout;
  readonly #listeners = new Set<(end: StorageEnd) => void>();
  #connection: Promise<IDBPDatabase> | undefined;
  #exists = false;

  constructor(name: string, layout: Layout) {
    this.name = fullNameOf(name);
    this.#layout = layout;
  }

  /** After either end, the next transaction creates the database anew. */
  onEnd(listener: (end: StorageEnd) => void): void {
    this.#listeners.add(listener);
  }

  /** Resolves after the commit. @param work runs again if the connection was closed @throws {StorageError} */
  async transact<Mode extends IDBTransactionMode, Result>(
    mode: Mode,
    work: Work<Mode, Result>,
    { durability = 'strict' }: ChangeOptions = {},
  ): Promise<Result> {
    if (!hasIndexedDb()) throw noIndexedDb();
    for (let isFirst = true; ; isFirst = false) {
      const connection = this.#connect();
      try {
        const database = await connection;
        return await this.#run(database.transaction(Object.keys(this.#layout), mode, { durability }), work);
      } catch (error) {
        const isClosed = closedErrors.has(Object(error).name);
        if (isClosed) this.#disconnect(connection);
        if (!isClosed || !isFirst) throw new StorageError(error);
      }
    }
  }

  async #run<Mode extends IDBTransactionMode, Result>(
    transaction: IDBPTransaction<unknown, string[], Mode>,
    work: Work<Mode, Result>,
  ) {
    transaction.done.catch(() => undefined);
    try {
      const result = await work(transaction);
      // Otherwise the browser waits for the page, and drops the transaction if the page is left first.
      if (transaction.mode === 'readwrite') transaction.commit?.();
      await transaction.done;
      return result;
    } catch (error) {
      try {
        transaction.abort();
      } catch {
        // The browser has aborted it already.
      }
      throw transaction.error ?? error;
    }
  }

  #connect(): Promise<IDBPDatabase> {
    if (this.#connection !== undefined) return this.#connection;
    const end = (how: StorageEnd) => {
      this.#exists = false;
      for (const listener of this.#listeners) listener(how);
    };
    const open = async () => {
      const database = await openDB(this.name, 1, {
        upgrade: (created) => {
          for (const [name, options] of Object.entries(this.#layout)) created.createObjectStore(name, options);
          if (this.#exists) end('lost');
        },
        blocking: () => {
          this.#disconnect(connection);
          end('deleted');
        },
        terminated: () => {
          this.#disconnect(connection);
          void this.#connect();
        },
      });
      this.#exists = true;
      return database;
    };
    const connection = firstAnswerTo(open);
    connection.catch(() => this.#disconnect(connection));
    this.#connection = connection;
    return connection;
  }

  #disconnect(connection: Promise<IDBPDatabase>): void {
    if (this.#connection === connection) this.#connection = undefined;
    connection.then((database) => database.close()).catch(() => undefined);
  }
}
