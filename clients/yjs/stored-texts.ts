/** What an app keeps in IndexedDB of the texts of one collection: for each user a copy of each opened text. */

import { unwrap } from 'idb';
import type { Tokens } from '../connection/reader.ts';
import { isSomebody, type User } from '../connection/users.ts';
import { CacheDatabase, type StorageReport } from '../storage/cache-database.ts';
import { SharedMark } from '../storage/shared-mark.ts';

export interface Copy {
  /** How far the documents are; undefined if the text was never loaded. */
  readonly position: Tokens | undefined;
  /** The field `update` of the server's documents, by `_id`. */
  readonly documents: ReadonlyMap<string, unknown>;
  /** What the server has taken, and has perhaps not delivered yet, by `_id`. */
  readonly sent: ReadonlyMap<string, Uint8Array>;
}

/** The keys of `documents` and `sent` are `[user, text, _id]`. A list is greater than any string. */
const allOf = (user: User, text: string) => IDBKeyRange.bound([user, text], [user, text, []]);

/** Only released adapters add to `edits`. */
const layout = { edits: {}, sent: {}, documents: {}, state: {} };

/** In their order, beginning after one of them. */
export function afterLast(texts: readonly string[], last: string): readonly string[] {
  const sorted = [...new Set(texts)].sort();
  return [...sorted.filter((text) => text > last), ...sorted.filter((text) => text <= last)];
}

/** What the provider needs, of plain and of encrypted copies. */
export type TextStore = Omit<StoredTexts, 'mark' | 'places' | 'clear'>;

export class StoredTexts {
  readonly database: CacheDatabase;
  readonly mark: SharedMark;

  constructor(name: string, report: StorageReport) {
    this.database = new CacheDatabase(name, layout, report);
    this.mark = new SharedMark(name, this.database.deleted);
  }

  /** The user of a page that starts without a token. Null if several have used the name. */
  async resident(): Promise<User | null | undefined> {
    const resident: User | null | undefined = await this.database.transact('readonly', (transaction) =>
      transaction.objectStore('state').get('resident'),
    );
    this.mark.meet(resident ?? undefined);
    return this.mark.isSet ? null : resident;
  }

  async claim(user: User): Promise<void> {
    this.mark.meet(user);
    const isShared = await this.database.transact('readwrite', async (transaction) => {
      const state = transaction.objectStore('state');
      const resident: User | null | undefined = await state.get('resident');
      if (!isSomebody(user) || resident === user) return false;
      await state.put(resident === undefined ? user : null, 'resident');
      return resident !== undefined;
    });
    if (isShared) this.mark.remove();
  }

  /** Keeps a document that the server has taken, until a copy has it. */
  async keepSent(user: User, text: string, id: string, update: Uint8Array): Promise<void> {
    await this.database.transact('readwrite', (transaction) =>
      transaction.objectStore('sent').put(update, [user, text, id]),
    );
  }

  /** The texts of a user, beginning after the one that was swept last. */
  toSweep(user: User): Promise<readonly string[] | undefined> {
    return this.database.transact('readonly', async (transaction) => {
      const keysOf = (name: string) => transaction.objectStore(name).getAllKeys(IDBKeyRange.bound([user], [user, []]));
      const keys = [...(await keysOf('state')), ...(await keysOf('sent'))];
      const texts = keys.flatMap((key) => (Array.isArray(key) ? [String(key[1])] : []));
      const last: string = (await transaction.objectStore('state').get(`swept ${user}`)) ?? '';
      return afterLast(texts, last);
    });
  }

  /** The texts of all users, each once. */
  places(): Promise<readonly (readonly [user: User, text: string])[] | undefined> {
    return this.database.transact('readonly', async (transaction) => {
      const keys = await Promise.all(['state', 'sent'].map((name) => transaction.objectStore(name).getAllKeys()));
      const all = keys.flat().flatMap((key) => (Array.isArray(key) ? [[String(key[0]), String(key[1])] as const] : []));
      return [...new Map(all.map((place) => [JSON.stringify(place), place])).values()];
    });
  }

  /** Deletes the copies of some users, and no edit. */
  async forget(isForgotten: (user: User) => boolean): Promise<void> {
    const users = new Set((await this.places())?.map(([user]) => user).filter(isForgotten));
    for (const user of users)
      await this.database.transact('readwrite', async (transaction) => {
        const range = IDBKeyRange.bound([user], [user, []]);
        for (const name of ['documents', 'sent', 'state']) await transaction.objectStore(name).delete(range);
        await transaction.objectStore('state').delete(`swept ${user}`);
      });
  }

  /** Deletes the copies of all users, and no edit. */
  async clear(): Promise<void> {
    await this.database.transact('readwrite', (transaction) =>
      Promise.all(['documents', 'sent', 'state'].map((name) => transaction.objectStore(name).clear())),
    );
  }

  /**
   * Deletes a text unless it is readable.
   * @param isReadable gets the token of the copy, as a replica may be behind it @returns whether any content stays
   */
  async sweep(user: User, text: string, isReadable: (token: string | undefined) => Promise<boolean>): Promise<boolean> {
    const found = await this.database.transact('readonly', async (transaction) => {
      const count = (name: string) => transaction.objectStore(name).count(allOf(user, text));
      const position: Tokens | undefined = await transaction.objectStore('state').get([user, text]);
      return { token: position?.newest, size: (await count('documents')) + (await count('sent')) };
    });
    if (!found?.size) return false;
    const isKept = await isReadable(found.token);
    await this.database.transact('readwrite', async (transaction) => {
      const state = transaction.objectStore('state');
      await state.put(text, `swept ${user}`);
      const position: Tokens | undefined = await state.get([user, text]);
      // An open text may have stored a newer state meanwhile.
      if (isKept || position?.newest !== found.token) return;
      for (const name of ['documents', 'sent', 'state']) await transaction.objectStore(name).delete(allOf(user, text));
    });
    return isKept;
  }

  read(user: User, text: string): Promise<Copy | undefined> {
    return this.database.transact('readonly', async (transaction) => {
      const entriesOf = async <Value>(name: string) => {
        const [store, range] = [transaction.objectStore(name), allOf(user, text)];
        const [keys, values] = await Promise.all([store.getAllKeys(range), store.getAll(range)]);
        return new Map<string, Value>(keys.map((key, at) => [idIn(key), values[at]]));
      };
      const [position, documents, sent] = await Promise.all([
        transaction.objectStore('state').get([user, text]),
        entriesOf<unknown>('documents'),
        entriesOf<Uint8Array>('sent'),
      ]);
      return { position, documents, sent };
    });
  }

  /**
   * Stores a state of a text. Another tab may have stored an older or a newer one, so it compares the ids.
   * @param changed ids of documents to store even if they are there
   * @param delivered ids of sent documents whose content this state has, whether or not it has them
   */
  async save(
    user: User,
    text: string,
    { position, documents }: Omit<Copy, 'sent'>,
    changed: ReadonlySet<string>,
    delivered: ReadonlySet<string>,
  ): Promise<void> {
    await this.database.transact('readwrite', async (transaction) => {
      const idsOf = async (name: string) =>
        (await transaction.objectStore(name).getAllKeys(allOf(user, text))).map(idIn);
      const [storedIds, sentIds] = await Promise.all([idsOf('documents'), idsOf('sent')]);
      const [stored, sent] = [unwrap(transaction.objectStore('documents')), unwrap(transaction.objectStore('sent'))];
      const known = new Set(storedIds);
      for (const id of storedIds) if (!documents.has(id)) stored.delete([user, text, id]);
      for (const [id, update] of documents) if (changed.has(id) || !known.has(id)) stored.put(update, [user, text, id]);
      for (const id of sentIds)
        if (documents.has(id) || known.has(id) || delivered.has(id)) sent.delete([user, text, id]);
      unwrap(transaction.objectStore('state')).put(position, [user, text]);
    });
  }
}

const idIn = (key: IDBValidKey): string => String(Array.isArray(key) ? key.at(-1) : key);
