/**
 * What an app keeps in IndexedDB to start without a network: the rows of a collection, how far they are, and the writes
 * that the server has not answered. The tabs of an app share it. One of them stores the rows, which are those of one
 * user. Each write names its own user.
 */
import { resultOf } from '../connection/indexed-db.ts';
import type { Tokens } from '../connection/reader.ts';
import type { Conflict } from '../connection/status.ts';
import type { User } from '../connection/users.ts';
import { StoredWrites } from './stored-writes.ts';
import type { Identified } from './write.ts';

export interface Kept<Row> {
  readonly tokens: Tokens;
  readonly rows: ReadonlyMap<string, Row>;
  /** Of the rows that have any. */
  readonly conflicts: ReadonlyMap<string, readonly Conflict[]>;
}

interface State<Row> extends Kept<Row> {
  /** The newest token before the change; undefined if there was none. */
  readonly before: string | undefined;
  /** The ids of rows that changed or went. */
  readonly changed: Iterable<string>;
}

/** Conflicts are in the store of the state: a new store needs a new version, which pages of a former release refuse. */
const conflictsKey = (id: string) => ['conflicts', id];
const allConflicts = () => IDBKeyRange.bound(['conflicts'], ['conflicts', []]);

export interface Owner {
  /** Whose rows are stored here. */
  readonly user: User;
  /** Whether the app has used the name for somebody else, too. */
  readonly isShared: boolean;
}

export class StoredCopy<Row extends Identified> {
  readonly #database: IDBDatabase;
  readonly writes: StoredWrites<Row>;
  /** Settles once this tab is the one that stores the rows. */
  readonly isKeeper: Promise<void>;
  #keeps = false;

  private constructor(database: IDBDatabase) {
    this.#database = database;
    this.writes = new StoredWrites(database);
    const keep = () => {
      this.#keeps = true;
    };
    // The app deletes the database, in this tab or another.
    const deleted = new Promise<void>((resolve) => {
      database.onversionchange = () => resolve(database.close());
    });
    // Browsers have locks only on pages that came over HTTPS. Without them, tabs take turns.
    if (typeof navigator === 'undefined' || !navigator.locks) this.isKeeper = Promise.resolve().then(keep);
    else {
      this.isKeeper = new Promise((resolve) => {
        void navigator.locks.request(database.name, () => {
          keep();
          resolve();
          // Or until the tab is closed.
          return deleted;
        });
      });
    }
  }

  /** @returns undefined outside browsers, and where a browser refuses to store anything */
  static async open<Row extends Identified>(name: string): Promise<StoredCopy<Row> | undefined> {
    try {
      const request = indexedDB.open(`tideline ${name}`, 1);
      request.onupgradeneeded = () => {
        request.result.createObjectStore('rows', { keyPath: '_id' });
        request.result.createObjectStore('state');
        request.result.createObjectStore('writes', { keyPath: 'id', autoIncrement: true });
      };
      return new StoredCopy<Row>(await resultOf(request));
    } catch {
      return undefined;
    }
  }

  /** Undefined until somebody has claimed the rows. */
  owner(): Promise<Owner | undefined> {
    return resultOf(this.#database.transaction('state').objectStore('state').get('owner'));
  }

  /** Gives the rows to a user, unless they are another's. @returns whether they are this user's */
  async claim(user: User): Promise<boolean> {
    const state = this.#database.transaction('state', 'readwrite').objectStore('state');
    const owner = await resultOf<Owner | undefined>(state.get('owner'));
    if (owner?.user === user) return true;
    await resultOf(state.put({ user: owner?.user ?? user, isShared: owner !== undefined } satisfies Owner, 'owner'));
    return owner === undefined;
  }

  async read(): Promise<Kept<Row> | undefined> {
    const transaction = this.#database.transaction(['rows', 'state']);
    const state = transaction.objectStore('state');
    const [rows, conflicts, tokens] = await Promise.all([
      resultOf<Row[]>(transaction.objectStore('rows').getAll()),
      resultOf<[string, readonly Conflict[]][]>(state.getAll(allConflicts())),
      resultOf<Tokens | undefined>(state.get('tokens')),
    ]);
    return tokens && { tokens, rows: new Map(rows.map((row) => [row._id, row])), conflicts: new Map(conflicts) };
  }

  /** Stores a state of the rows, if that is up to this tab. */
  async save({ before, tokens, rows, conflicts, changed }: State<Row>): Promise<void> {
    if (!this.#keeps) return;
    const transaction = this.#database.transaction(['rows', 'state'], 'readwrite');
    const [stored, state] = [transaction.objectStore('rows'), transaction.objectStore('state')];
    // Another tab stored rows before this one, and may have been behind or ahead.
    const known = await resultOf<Tokens | undefined>(state.get('tokens'));
    const isOther = known?.newest !== before;
    if (isOther) {
      stored.clear();
      state.delete(allConflicts());
    }
    for (const id of isOther ? rows.keys() : changed) {
      const row = rows.get(id);
      if (row === undefined) stored.delete(id);
      else stored.put(row);
      if (conflicts.has(id)) state.put([id, conflicts.get(id)], conflictsKey(id));
      else if (!isOther) state.delete(conflictsKey(id));
    }
    await resultOf(state.put(tokens, 'tokens'));
  }
}
