/**
 * What an app keeps in IndexedDB of the texts of one collection: the edits that the server does not have, and for each
 * user a copy of each text that they opened. The tabs of an app share it.
 */
import { committed, resultOf } from '../connection/indexed-db.ts';
import type { GraphQLAnswerError } from '../connection/request-error.ts';
import { isSomebody, type User } from '../connection/users.ts';

/** An update that the server does not have. */
export interface Edit {
  readonly key: string;
  readonly user: User;
  readonly text: string;
  readonly update: Uint8Array;
  /** The other fields of its document, as JSON. */
  readonly fields: Readonly<Record<string, unknown>>;
  /** When it was made, in milliseconds. */
  readonly time: number;
  /** Why the server has refused it. */
  readonly errors?: readonly GraphQLAnswerError[];
}

/** Edits go, and others take their place. */
export interface Replacement {
  readonly removed: readonly string[];
  readonly added: readonly Edit[];
  /** The document with which the server took the removed ones. Its key is the `_id`. */
  readonly sent?: Edit;
}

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

export class StoredTexts {
  readonly #database: IDBDatabase;

  private constructor(database: IDBDatabase, deleted: () => void) {
    this.#database = database;
    database.onversionchange = () => {
      database.close();
      deleted();
    };
  }

  /**
   * @param deleted is called if the app deletes the database, as it may when its user signs out
   * @returns undefined outside browsers, and where a browser refuses to store anything
   */
  static async open(name: string, deleted: () => void): Promise<StoredTexts | undefined> {
    try {
      const request = indexedDB.open(name, 1);
      request.onupgradeneeded = () => {
        for (const store of ['edits', 'sent', 'documents', 'state']) request.result.createObjectStore(store);
      };
      return new StoredTexts(await resultOf(request), deleted);
    } catch {
      return undefined;
    }
  }

  /** The user of a page that starts without a token. Undefined if several have used the name, or none. */
  async resident(): Promise<User | undefined> {
    const state = this.#database.transaction('state').objectStore('state');
    return (await resultOf<User | null | undefined>(state.get('resident'))) ?? undefined;
  }

  async claim(user: User): Promise<void> {
    const state = this.#database.transaction('state', 'readwrite').objectStore('state');
    const resident = await resultOf<User | null | undefined>(state.get('resident'));
    if (isSomebody(user) && resident !== user) state.put(resident === undefined ? user : null, 'resident');
  }

  async edits(): Promise<readonly Edit[]> {
    const edits = await resultOf<Edit[]>(this.#database.transaction('edits').objectStore('edits').getAll());
    return edits.sort((one, other) => one.time - other.time);
  }

  async replace({ removed, added, sent }: Replacement): Promise<void> {
    const transaction = this.#database.transaction(['edits', 'sent'], 'readwrite');
    const edits = transaction.objectStore('edits');
    for (const key of removed) edits.delete(key);
    for (const edit of added) edits.put(edit, edit.key);
    if (sent) transaction.objectStore('sent').put(sent.update, [sent.user, sent.text, sent.key]);
    await committed(transaction);
  }

  async read<Position>(user: User, text: string): Promise<Copy<Position>> {
    const transaction = this.#database.transaction(['sent', 'documents', 'state']);
    const entriesOf = async <Value>(name: string) => {
      const [store, range] = [transaction.objectStore(name), allOf(user, text)];
      const [ids, values] = await Promise.all([idsIn(store, range), resultOf<Value[]>(store.getAll(range))]);
      return new Map(values.map((value, at) => [String(ids[at]), value]));
    };
    const [position, documents, sent] = await Promise.all([
      resultOf<Position | undefined>(transaction.objectStore('state').get([user, text])),
      entriesOf<unknown>('documents'),
      entriesOf<Uint8Array>('sent'),
    ]);
    return { position, documents, sent };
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
    const transaction = this.#database.transaction(['sent', 'documents', 'state'], 'readwrite');
    const [stored, sent] = [transaction.objectStore('documents'), transaction.objectStore('sent')];
    const [storedIds, sentIds] = await Promise.all([idsIn(stored, allOf(user, text)), idsIn(sent, allOf(user, text))]);
    const known = new Set(storedIds);
    for (const id of storedIds) if (!documents.has(id)) stored.delete([user, text, id]);
    for (const [id, update] of documents) if (changed.has(id) || !known.has(id)) stored.put(update, [user, text, id]);
    for (const id of sentIds)
      if (documents.has(id) || known.has(id) || delivered.has(id)) sent.delete([user, text, id]);
    transaction.objectStore('state').put(position, [user, text]);
    await committed(transaction);
  }
}

async function idsIn(store: IDBObjectStore, range: IDBKeyRange): Promise<string[]> {
  return (await resultOf(store.getAllKeys(range))).map((key) => String(Array.isArray(key) ? key.at(-1) : key));
}
