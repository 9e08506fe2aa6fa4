/** The unsent writes that a collection shows over the server's rows while their TanStack DB transactions are open. */
import type { Collection, Transaction } from '@tanstack/db';
import type { Unsent } from './outbox.ts';
import { type Identified, repeat } from './write.ts';

export class Overlay<Row extends Identified> {
  /** Each has the write that it shows, once that is in the outbox, and a subscription to keep its collection in use. */
  readonly #open = new Map<Transaction<Row>, { unsent: Unsent<Row> | undefined; readonly release: () => void }>();
  /** By the metadata of their mutations. */
  readonly #repeated = new WeakMap<object, Unsent<Row>>();

  /**
   * Shows a transaction until the server has answered it.
   * @param add puts a new write into the outbox
   */
  async hold(transaction: Transaction<Row>, add: () => Promise<Unsent<Row>>) {
    const [mutation] = transaction.mutations;
    const repeated = this.#repeated.get(Object(mutation?.metadata));
    // TanStack DB cleans up a collection that nobody has used for some minutes, which would stop its outbox.
    const use = mutation?.collection.subscribeChanges(() => undefined);
    const shown = { unsent: repeated, release: () => use?.unsubscribe() };
    this.#open.set(transaction, shown);
    try {
      shown.unsent ??= await add();
      await shown.unsent.sent;
      if (!this.#open.has(transaction)) {
        transaction.setState('completed');
        transaction.isPersisted.resolve(transaction);
      }
    } catch (error) {
      if (!this.#open.has(transaction)) transaction.isPersisted.reject(error);
      throw error;
    } finally {
      if (this.#open.delete(transaction)) shown.release();
    }
  }

  /** Shows those of the writes that it does not show yet. */
  show(collection: Collection<Row, string>, writes: readonly Unsent<Row>[]): void {
    const shown = new Set([...this.#open.values()].map(({ unsent }) => unsent));
    for (const unsent of writes) {
      if (shown.has(unsent)) continue;
      const metadata = {};
      this.#repeated.set(metadata, unsent);
      try {
        repeat(collection, unsent.write, metadata);
      } catch {
        // The collection is in error, or the app's schema refuses the row. The write is sent all the same.
      }
    }
  }

  /** TanStack DB holds back the server's changes during a transaction. Writes that stand aside let them through. */
  letThrough(collection: Collection<Row, string>): void {
    const shown = [...this.#open.values()];
    if (!shown.every(({ unsent }) => unsent?.isAside())) return;
    this.clear();
    this.show(collection, [...new Set(shown.flatMap(({ unsent }) => unsent ?? []))]);
  }

  /** Shows none of the writes any more. Their `isPersisted` still settles with the server's answer. */
  clear(): void {
    const open = [...this.#open];
    this.#open.clear();
    for (const [transaction, { release }] of open) {
      const { isPersisted } = transaction;
      transaction.isPersisted = { ...isPersisted, reject: () => undefined };
      if (transaction.state === 'persisting') transaction.rollback({ isSecondaryRollback: true });
      transaction.isPersisted = isPersisted;
      release();
    }
  }
}
