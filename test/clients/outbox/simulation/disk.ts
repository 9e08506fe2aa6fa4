/** fake-indexeddb in virtual time, with a quota, closed connections, and pages that end within a transaction. */

import type { Scheduler } from '../../../simulation/scheduler.ts';
import { bundle } from '../../../world/platform/bundles.ts';
import type { Page } from '../../../world/platform/page.ts';

/** The private parts of fake-indexeddb that faults need. */
interface Transaction extends IDBTransaction {
  readonly db: Connection;
  readonly _requests: readonly unknown[];
  readonly _state: string;
  listeners: unknown[];
  _start(): void;
  _abort(name: string): void;
}

interface Connection extends IDBDatabase {
  readonly _rawDatabase: { readonly transactions: readonly Transaction[]; processTransactions(): void };
}

type Fake = Pick<typeof globalThis, 'indexedDB' | 'IDBObjectStore' | 'IDBRequest'> & {
  readonly IDBTransaction: { readonly prototype: Transaction };
  forceCloseDatabase(connection: Connection): void;
};

const load = await bundle<Fake>('fake-indexeddb');

const runningIn = (connection: Connection) =>
  connection._rawDatabase.transactions.filter(({ db, _state }) => db === connection && _state !== 'finished');

/** RxDB's own storage does not fail. */
const isOurs = ({ name }: IDBDatabase) => name.startsWith('tideline ');

export class Disk {
  /** How many connections are being opened. */
  opening = 0;
  /** The marks of the edits that an outbox has ever committed. */
  readonly committed = new Set<string>();
  readonly #fake: Fake;
  readonly #pages = new Map<IDBDatabase | undefined, Page>();
  readonly #open = new Set<Connection>();

  constructor(scheduler: Scheduler, taskMilliseconds: number, isFull: () => boolean) {
    this.#fake = load({ setImmediate: (call: () => void) => scheduler.after(taskMilliseconds, call) });
    const { IDBObjectStore, IDBTransaction, IDBRequest } = this.#fake;
    const [{ put }, { _start }, { dispatchEvent }] = [
      IDBObjectStore.prototype,
      IDBTransaction.prototype,
      IDBRequest.prototype,
    ];
    const [pages, committed, values] = [this.#pages, this.committed, new WeakMap<IDBTransaction, unknown[]>()];
    IDBObjectStore.prototype.put = function (value, key) {
      if (isOurs(this.transaction.db)) values.set(this.transaction, [...(values.get(this.transaction) ?? []), value]);
      return put.call(this, value, key);
    };
    IDBTransaction.prototype._start = function () {
      const written = this._requests.length === 0 && this._state !== 'finished' && values.get(this);
      if (written && isFull()) return this._abort('QuotaExceededError');
      for (const value of written || [])
        for (const { newDocumentState: row } of Object(value).request?.body.rows ?? [])
          for (const mark of marksIn(row.mark ?? atob(row.update))) committed.add(mark);
      _start.call(this);
    };
    IDBRequest.prototype.dispatchEvent = function (event) {
      return pages.get(this.transaction?.db)?.process.isAlive === false || dispatchEvent.call(this, event);
    };
  }

  globalsOf(page: Page): object {
    const { indexedDB } = this.#fake;
    const open = (name: string, version?: number) => {
      const request = indexedDB.open(name, version);
      this.opening += 1;
      request.addEventListener('success', () => {
        this.opening -= 1;
        this.#pages.set(request.result, page);
        this.#open.add(request.result as Connection);
      });
      return request;
    };
    const databases = () =>
      new Promise((resolve) => page.process.timers.after(1, () => resolve(indexedDB.databases())));
    return { ...this.#fake, indexedDB: { open, databases, cmp: indexedDB.cmp } };
  }

  /** As iOS does to a tab in the background. */
  closeConnections(page: Page): void {
    for (const connection of this.#open) {
      if (this.#pages.get(connection) !== page || !isOurs(connection)) continue;
      for (const transaction of runningIn(connection)) transaction._abort('AbortError');
      this.#fake.forceCloseDatabase(connection);
      this.#open.delete(connection);
      connection._rawDatabase.processTransactions();
    }
  }

  /** @param commits whether transactions that have asked for their commit still get it */
  end(page: Page, commits: boolean): void {
    for (const connection of this.#open) {
      if (this.#pages.get(connection) !== page) continue;
      const { processTransactions: next } = connection._rawDatabase;
      for (const transaction of runningIn(connection)) {
        Object.assign(transaction, { listeners: [], onerror: null, onabort: next, oncomplete: next });
        if (!commits || transaction._state !== 'committing') transaction._abort('AbortError');
      }
      connection.close();
      this.#open.delete(connection);
    }
  }
}

/** Each edit has a mark such as `<e7>`. */
export const marksIn = (text: string): string[] => text.match(/<e\d+>/g) ?? [];
