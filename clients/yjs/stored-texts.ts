/** What an app keeps in IndexedDB of the texts of one collection: for each user a copy of each text that they opened. */
import { unwrap } from 'idb';
import { isSomebody, type User } from '../connection/users.ts';
import { CacheDatabase, type StorageReport } from '../storage/cache-database.ts';

export interface Copy<Position> {
  /** How far the documents are; undefined if the text was never loaded. */
  readonly position: Position | undefined;
  /** The field `update` of the server's documents, by `_id`. */
  readonly documents: ReadonlyMap<string, unknown>;
  /** What the server has taken, and has perhaps not delivered yet, by `_id`. */
  readonly sent: ReadonlyMap<string, Uint8Array>;
}

/** The keys of `documents` and `sent` are `[user, text, _id]`. A list is greater than any string. */
const allOf = (user: User, text: string) => IDBKeyRange.bound([user, text], [user, text, []]);

/** Only released adapters add to `edits`. */
const layout = { edits: {}, sent: {}, documents: {}, state: {} };

export class StoredTexts {
  readonly database: CacheDatabase;

  constructor(name: string, report: StorageReport) {
    this.database = new CacheDatabase(name, layout, report);
  }

  /** The user of a page that starts without a token. Null if several have used the name. */
  resident(): Promise<User | null | undefined> {
    return this.database.transact('readonly', (transaction) => transaction.objectStore('state').get('resident'));
  }

  async claim(user: User): Promise<void> {
    await this.database.transact('readwrite', async (transaction) => {
      const state = transaction.objectStore('state');
      const resident: User | null | undefined = await state.get('resident');
      if (isSomebody(user) && resident !== user) await state.put(resident === undefined ? user : null, 'resident');
    });
  }

  /** Keeps a document that the server has taken, until a copy has it. */
  async keepSent(user: User, text: string, id: string, update: Uint8Array): Promise<void> {
    await this.database.transact('readwrite', (transaction) =>
      transaction.objectStore('sent').put(update, [user, text, id]),
    );
  }

  read<Position>(user: User, text: string): Promise<Copy<Position> | undefined> {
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
  async save<Position>(
    user: User,
    text: string,
    { position, documents }: Omit<Copy<Position>, 'sent'>,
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
