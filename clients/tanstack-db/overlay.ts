/** The unsent writes that a collection shows over the server's rows: TanStack DB does so while their transactions are open. */
import type { Collection, Transaction } from '@tanstack/db';
import type { Unsent } from './outbox.ts';
import { type Identified, repeat } from './write.ts';

export class Overlay<Row extends Identified> {
  readonly #open = new Set<Transaction<Row>>();
  /** The keys of the writes that these transactions show. */
  readonly #keys = new Set<string>();
  /** By the metadata of their mutations. */
  readonly #repeated = new WeakMap<object, Unsent<Row>>();

  /**
   * Shows a transaction until the server has answered it.
   * @param add puts a new write into the outbox
   */
  async hold(transaction: Transaction<Row>, add: () => Promise<Unsent<Row>>) {
    const [mutation] = transaction.mutations;
    const repeated = this.#repeated.get(Object(mutation?.metadata));
    this.#open.add(transaction);
    // TanStack DB cleans up a collection that nobody has used for some minutes, which would stop its outbox.
    const use = mutation?.collection.subscribeChanges(() => undefined);
    let key: string | undefined;
    try {
      const { write, sent } = repeated ?? (await add());
      if (this.#open.has(transaction)) this.#keys.add(write.key);
      ({ key } = write);
      await sent;
      if (!this.#open.has(transaction)) {
        transaction.setState('completed');
        transaction.isPersisted.resolve(transaction);
      }
    } catch (error) {
      if (!this.#open.has(transaction)) transaction.isPersisted.reject(error);
      throw error;
    } finally {
      this.#open.delete(transaction);
      if (key !== undefined) this.#keys.delete(key);
      use?.unsubscribe();
    }
  }

  /** Shows those of the writes that it does not show yet. */
  show(collection: Collection<Row, string>, writes: readonly Unsent<Row>[]): void {
    for (const unsent of writes) {
      if (this.#keys.has(unsent.write.key)) continue;
      const metadata = {};
      this.#repeated.set(metadata, unsent);
      try {
        repeat(collection, unsent.write, metadata);
      } catch {
        // The collection is in error, or the app's schema refuses the row. The write is sent all the same.
      }
    }
  }

  /** Shows none of the writes any more. Their `isPersisted` still settles with the server's answer. */
  clear(): void {
    const open = [...this.#open];
    this.#open.clear();
    this.#keys.clear();
    for (const transaction of open) {
      const { isPersisted } = transaction;
      transaction.isPersisted = { ...isPersisted, reject: () => undefined };
      if (transaction.state === 'persisting') transaction.rollback({ isSecondaryRollback: true });
      transaction.isPersisted = isPersisted;
    }
  }
}
