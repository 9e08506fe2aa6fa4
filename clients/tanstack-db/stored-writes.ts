/** The writes of a collection that the server has not answered, in IndexedDB. All tabs and users share them. */
import { committed, resultOf } from '../connection/indexed-db.ts';
import type { User } from '../connection/users.ts';
import type { Write } from './write.ts';

/** A write in the order in which it was made. */
export interface StoredWrite<Row> extends Write<Row> {
  readonly id: number;
}

export class StoredWrites<Row> {
  readonly #database: IDBDatabase;

  constructor(database: IDBDatabase) {
    this.#database = database;
  }

  all(): Promise<StoredWrite<Row>[]> {
    return resultOf(this.#database.transaction('writes').objectStore('writes').getAll());
  }

  async add(write: Write<Row>): Promise<StoredWrite<Row>> {
    const transaction = this.#database.transaction('writes', 'readwrite');
    const added = resultOf(transaction.objectStore('writes').add(write));
    const [id] = await Promise.all([added, committed(transaction)]);
    return { ...write, id: Number(id) };
  }

  /** Stores a write in the place of those that it contains. */
  async replace(contained: readonly StoredWrite<Row>[], write: StoredWrite<Row>): Promise<void> {
    const writes = this.#database.transaction('writes', 'readwrite').objectStore('writes');
    for (const { id } of contained) writes.delete(id);
    await resultOf(writes.put(write));
  }

  /** Gives the writes that have no user to this one. */
  async adopt(user: User): Promise<void> {
    const writes = this.#database.transaction('writes', 'readwrite').objectStore('writes');
    const ownerless = (await resultOf<StoredWrite<Row>[]>(writes.getAll())).filter((write) => write.user == null);
    await Promise.all(ownerless.map((write) => resultOf(writes.put({ ...write, user }))));
  }

  async remove({ id }: StoredWrite<Row>): Promise<void> {
    await resultOf(this.#database.transaction('writes', 'readwrite').objectStore('writes').delete(id));
  }
}
