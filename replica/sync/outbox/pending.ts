/**
 * Pending transactions, oldest first. Their numbers rise, so a search finds them.
 *
 * Why not a Map: transactions come and go all the time. When a Map of V8 outgrows its table, the old table keeps its
 * entries and a link to the new one. As soon as one table is in the old generation of the heap, it keeps every later
 * table alive with everything that was in it, and they move to the old generation as well. Source: V8,
 * src/objects/ordered-hash-table.h.
 */
import { Queue } from '../../values/queue.ts';
import type { Waiting } from './waiting.ts';

export class Pending implements Iterable<Waiting> {
  readonly #all = new Queue<Waiting>();

  get size(): number {
    return this.#all.size;
  }

  /** @param waiting has a higher number than all others */
  add(waiting: Waiting): void {
    this.#all.add(waiting);
  }

  get(number: number): Waiting | undefined {
    const found = this.#all.at(this.#indexOf(number));
    return found?.transaction.number === number ? found : undefined;
  }

  /** @returns whether the transaction was pending */
  delete(number: number): boolean {
    const index = this.#indexOf(number);
    if (this.#all.at(index)?.transaction.number !== number) return false;
    this.#all.removeAt(index);
    return true;
  }

  /** Keeps only the transactions for which `isKept` returns true. */
  filter(isKept: (waiting: Waiting) => boolean): void {
    const kept = this.#all.slice(0).filter(isKept);
    this.#all.clear();
    for (const waiting of kept) this.#all.add(waiting);
  }

  /** Do not add or delete while iterating. */
  [Symbol.iterator](): Iterator<Waiting> {
    return this.#all[Symbol.iterator]();
  }

  /** The index of the first transaction whose number is not lower. */
  #indexOf(number: number): number {
    return this.#all.partitionPoint(({ transaction }) => transaction.number < number);
  }
}
