/** The unsent writes that a collection shows over the server's rows while their TanStack DB transactions are open. */

import type { Collection, Transaction } from '@tanstack/db';
import { type Renamed, renamedRow } from '../connection/renamed.ts';
import { repeat, rowOf } from './changes.ts';
import type { Unsent } from './collection-writes.ts';
import type { Seen } from './seen.ts';
import type { Identified, Write } from './write.ts';

export class Overlay<Row extends Identified> {
  /** Each has the write that it shows, and a subscription to keep its collection in use. */
  readonly #open = new Map<Transaction<Row>, { readonly unsent: Unsent<Row>; readonly release: () => void }>();
  /** By the metadata of their mutations. */
  readonly #repeated = new WeakMap<object, Unsent<Row>>();
  readonly #seen: Seen;
  readonly #counters: readonly string[];
  readonly #renamed: Renamed | undefined;

  constructor(seen: Seen, counters: readonly string[] = [], renamed?: Renamed) {
    this.#seen = seen;
    this.#counters = counters;
    this.#renamed = renamed;
  }

  /**
   * Shows a transaction until the server has answered it.
   * @param add puts a new write into the outbox
   */
  async hold(transaction: Transaction<Row>, add: () => Unsent<Row>) {
    const [mutation] = transaction.mutations;
    const unsent = this.#repeated.get(Object(mutation?.metadata)) ?? add();
    // TanStack DB cleans up a collection that nobody has used for some minutes, which would stop its outbox.
    const use = mutation?.collection.subscribeChanges(() => undefined);
    const shown = { unsent, release: () => use?.unsubscribe() };
    this.#open.set(transaction, shown);
    try {
      await unsent.sent;
      if (!this.#open.has(transaction)) {
        transaction.setState('completed');
        transaction.isPersisted.resolve(transaction);
      }
    } catch (error) {
      if (!this.#open.has(transaction)) transaction.isPersisted.reject(error);
      throw error;
    } finally {
      if (this.#open.delete(transaction)) shown.release();
      if (this.#open.size === 0) this.#seen.uncover();
    }
  }

  /** Shows those of the writes that it does not show yet. */
  show(collection: Collection<Row, string>, writes: readonly Unsent<Row>[]): void {
    const shown = new Set([...this.#open.values()].map(({ unsent }) => unsent.write.key));
    for (const unsent of writes) {
      if (shown.has(unsent.write.key)) continue;
      const write = this.#withNewNames(unsent.write);
      this.#seen.cover(write, (id) => rowOf(collection, id));
      this.#seen.settling(write, unsent.sent);
      const metadata = {};
      this.#repeated.set(metadata, unsent);
      try {
        repeat(collection, write, this.#counters, metadata);
      } catch {
        // The collection is in error, or the app's schema refuses the row. The write is sent all the same.
      }
    }
  }

  /** A page from before a rename may have left the write. */
  #withNewNames(write: Write<Row>): Write<Row> {
    if (this.#renamed === undefined) return write;
    const rows = write.rows.map((row) => ({
      ...row,
      assumedMasterState: row.assumedMasterState && renamedRow(row.assumedMasterState, this.#renamed),
      newDocumentState: renamedRow(row.newDocumentState, this.#renamed),
    }));
    return { ...write, rows };
  }

  /** TanStack DB holds back the server's changes during a transaction. Deferred writes let them through. */
  letThrough(collection: Collection<Row, string>): void {
    const shown = [...this.#open.values()];
    if (!shown.every(({ unsent }) => unsent.isDeferred())) return;
    this.clear();
    this.show(collection, [...new Set(shown.map(({ unsent }) => unsent))]);
  }

  /** Shows none of the writes any more. Their `isPersisted` still settles with the server's answer. */
  clear(): void {
    const open = [...this.#open];
    this.#open.clear();
    this.#seen.uncover();
    for (const [transaction, { release }] of open) {
      const { isPersisted } = transaction;
      transaction.isPersisted = { ...isPersisted, reject: () => undefined };
      if (transaction.state === 'persisting') transaction.rollback({ isSecondaryRollback: true });
      transaction.isPersisted = isPersisted;
      release();
    }
  }
}
