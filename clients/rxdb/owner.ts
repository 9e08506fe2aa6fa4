/**
 * The user to whom the documents of an RxDB collection belong: the first one who is signed in while it is replicated. RxDB shows
 * what it stores to whoever opens the database, so it must never get the documents or the edits of a second user.
 */
import {
  createRevision,
  getPrimaryKeyOfInternalDocument,
  getSingleDocument,
  now,
  type RxCollection,
  writeSingle,
} from 'rxdb';
import type { Connection } from '../connection/connection.ts';
import { BlockedError, finalErrors } from '../connection/request-error.ts';
import { isSomebody, type User } from '../connection/users.ts';

/** How many milliseconds an edit waits to learn who makes it. */
const longestLook = 100;

const context = 'OTHER';

export class Owner {
  readonly #collection: RxCollection;
  readonly #connection: Connection;
  readonly #key: string;
  /** The first user whom this tab has seen. */
  #seen: User | undefined;
  #stored: User | undefined;
  #checking: Promise<void> | undefined;

  /** @param closed ends its watch over the collection */
  constructor(collection: RxCollection, connection: Connection, closed: AbortSignal) {
    this.#collection = collection;
    this.#connection = connection;
    this.#key = `tideline owner ${collection.name}`;
    const meet = (user: User | undefined) => {
      if (!isSomebody(user) || closed.aborted) return;
      this.#seen ??= user;
      // Each step of the replication tries again, and reports the failure.
      this.load().catch(() => undefined);
    };
    connection.onUser(meet, closed);
    void connection.user().then(meet);
    const check = async () => {
      if (closed.aborted) return;
      // The documents of a bulk write share one look.
      this.#checking ??= this.#check().finally(() => {
        this.#checking = undefined;
      });
      await this.#checking;
    };
    collection.preInsert(check, false);
    collection.preSave(check, false);
    collection.preRemove(check, false);
    collection.onRemove.push(() => this.#forget());
  }

  /** Undefined while nobody has signed in. */
  get user(): User | undefined {
    return this.#stored ?? this.#seen;
  }

  /** Reads the stored owner. If there is none, the user whom this tab has seen becomes it. */
  async load(): Promise<void> {
    while (this.#stored === undefined) {
      const previous = await this.#read();
      const user = this.#seen;
      this.#stored = previous?.data.user;
      if (this.#stored !== undefined || user === undefined) return;
      const { internalStore, token } = this.#collection.database;
      const document = {
        id: getPrimaryKeyOfInternalDocument(this.#key, context),
        key: this.#key,
        context,
        data: { user },
        _deleted: false,
        _attachments: {},
        _meta: { lwt: now() },
        _rev: createRevision(token),
      };
      const { error } = await internalStore.bulkWrite([{ document }], 'tideline');
      // 409: another tab was first.
      if (error.some(({ status }) => status !== 409)) throw new Error('cannot store the user', { cause: error });
    }
  }

  async #check(): Promise<void> {
    const user = await this.#connection.user(longestLook);
    await this.load();
    if (!isSomebody(user) || this.user === undefined || user === this.user) return;
    const { database, name } = this.#collection;
    const problem = `the collection ${name} of the database ${database.name} belongs to another user`;
    throw new BlockedError(finalErrors('UNAUTHENTICATED', `${problem}: give each user a database of their own`));
  }

  async #forget(): Promise<void> {
    const { internalStore } = this.#collection.database;
    const previous = await this.#read();
    if (previous) await writeSingle(internalStore, { previous, document: { ...previous, _deleted: true } }, 'tideline');
  }

  #read() {
    const id = getPrimaryKeyOfInternalDocument(this.#key, context);
    return getSingleDocument(this.#collection.database.internalStore, id);
  }
}
