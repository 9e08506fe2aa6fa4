/**
 * What an app keeps in IndexedDB to start without a network: the rows of a collection, and how far they are. The tabs
 * of an app share it. One of them stores the rows, which are those of one user.
 */
import { unwrap } from 'idb';
import type { Tokens } from '../connection/reader.ts';
import type { Conflict } from '../connection/status.ts';
import type { User } from '../connection/users.ts';
import { CacheDatabase, type StorageReport } from '../storage/cache-database.ts';
import { exclusively } from '../storage/tabs.ts';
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

/** Only released adapters add to `writes`. */
const layout = { rows: { keyPath: '_id' }, state: {}, writes: { keyPath: 'id', autoIncrement: true } };

export class StoredCopy<Row extends Identified> {
  readonly database: CacheDatabase;
  /** Settles once this tab is the one that stores the rows. Without locks, tabs take turns. */
  readonly isKeeper: Promise<void>;
  #keeps = false;

  constructor(name: string, report: StorageReport) {
    this.database = new CacheDatabase(name, layout, report);
    this.isKeeper = new Promise((resolve) => {
      const keep = () => {
        this.#keeps = true;
        resolve();
        // Or until the tab is closed.
        return this.database.deleted;
      };
      // A browser that refuses storage refuses locks too.
      exclusively(this.database.name, keep).catch(keep);
    });
  }

  /** Undefined until somebody has claimed the rows. */
  owner(): Promise<Owner | undefined> {
    return this.database.transact('readonly', (transaction) => transaction.objectStore('state').get('owner'));
  }

  /** Gives the rows to a user, unless they are another's. @returns whether they are known to be this user's */
  async claim(user: User): Promise<boolean | undefined> {
    if ((await this.owner())?.user === user) return true;
    return await this.database.transact('readwrite', async (transaction) => {
      const state = transaction.objectStore('state');
      const owner: Owner | undefined = await state.get('owner');
      if (owner?.user === user) return true;
      await state.put({ user: owner?.user ?? user, isShared: owner !== undefined } satisfies Owner, 'owner');
      return owner === undefined;
    });
  }

  read(): Promise<Kept<Row> | undefined> {
    return this.database.transact('readonly', async (transaction) => {
      const state = transaction.objectStore('state');
      const [rows, conflicts, tokens]: [Row[], [string, readonly Conflict[]][], Tokens | undefined] = await Promise.all(
        [transaction.objectStore('rows').getAll(), state.getAll(allConflicts()), state.get('tokens')],
      );
      return tokens && { tokens, rows: new Map(rows.map((row) => [row._id, row])), conflicts: new Map(conflicts) };
    });
  }

  /** Stores a state of the rows, if that is up to this tab. */
  async save({ before, tokens, rows, conflicts, changed }: State<Row>): Promise<void> {
    if (!this.#keeps) return;
    const ids = [...changed];
    await this.database.transact('readwrite', async (transaction) => {
      // Another tab stored rows before this one, and may have been behind or ahead.
      const known: Tokens | undefined = await transaction.objectStore('state').get('tokens');
      const [stored, state] = [unwrap(transaction.objectStore('rows')), unwrap(transaction.objectStore('state'))];
      const isOther = known?.newest !== before;
      if (isOther) {
        stored.clear();
        state.delete(allConflicts());
      }
      for (const id of isOther ? rows.keys() : ids) {
        const row = rows.get(id);
        if (row === undefined) stored.delete(id);
        else stored.put(row);
        if (conflicts.has(id)) state.put([id, conflicts.get(id)], conflictsKey(id));
        else if (!isOther) state.delete(conflictsKey(id));
      }
      state.put(tokens, 'tokens');
    });
  }
}
