/** A database of copies of the server's data. An adapter goes on without it, so its failures are only reported. */
import { ignore } from '../../common/ignore.ts';
import { Retry } from '../connection/retry.ts';
import { Database, hasIndexedDb, type Layout, type Work } from './database.ts';
import { type StorageError, storageErrorOf } from './storage.ts';

/** @param error undefined once the storage takes changes again */
export type StorageReport = (error: StorageError | undefined) => void;

const retryMilliseconds = 10_000;

export class CacheDatabase {
  readonly name: string;
  /** Resolves if the app deletes the database, as it may when its user signs out. Nothing is stored afterwards. */
  readonly deleted: Promise<void>;
  readonly #database: Database;
  readonly #report: StorageReport;
  readonly #retry = new Retry(() => this.transact('readwrite', this.#workToRetry), {
    firstMilliseconds: retryMilliseconds,
  });
  #workToRetry: Work<'readwrite', unknown> = ignore;
  #isDeleted = false;

  constructor(name: string, layout: Layout, report: StorageReport) {
    this.#database = new Database(name, layout);
    this.name = this.#database.name;
    this.#report = report;
    this.deleted = new Promise((resolve) => {
      this.#database.onEnd((end) => {
        this.#isDeleted ||= end === 'deleted';
        if (this.#isDeleted) resolve();
      });
    });
  }

  /** @param work may run again after it has failed @returns undefined if it fails */
  async transact<Mode extends IDBTransactionMode, Result>(mode: Mode, work: Work<Mode, Result>) {
    // The store of the writes reports a missing IndexedDB.
    if (this.#isDeleted || !hasIndexedDb()) return undefined;
    try {
      const result = await this.#database.transact(mode, work, { durability: 'relaxed' });
      if (mode === 'readwrite') {
        this.#retry.cancel();
        this.#workToRetry = ignore;
        this.#report(undefined);
      }
      return result;
    } catch (error) {
      // Otherwise the error would stay until the data changes, long after the storage has recovered.
      this.#workToRetry = mode === 'readwrite' ? (work as Work<'readwrite', Result>) : ignore;
      this.#retry.cancel();
      this.#retry.schedule();
      return void this.#report(storageErrorOf(error));
    }
  }
}
