/** The documents of an import that wait to be sent in the order of their `_id`s. */
import { tmpdir } from 'node:os';
import { commandLimits } from '../../common/limits/commands.ts';
import { messageOf } from '../client/server.ts';
import { type Batch, type Batcher, type Outgoing, ownIdOf } from './batcher.ts';
import { DocumentSorter } from './document-sorter.ts';

export interface Sorting {
  /** The memory of the sort; undefined keeps the order of the file. */
  readonly sortBytes: number | undefined;
  readonly from: number;
  readonly fromId?: string | undefined;
  readonly warn: (topic: string, message: string) => void;
  /** @param share how much of the work is done on the part of the file that was read, from 0 to 1 */
  readonly onProgress: (share: number) => void;
}

/** About the part of an import's time that reading and sorting take. */
export const sortingShare = 0.25;

export class SortedPart implements AsyncDisposable {
  /** The first item that waits. Documents without an `_id` need not wait unless it comes before them. */
  first: number | undefined;
  readonly #sorting: Sorting;
  readonly #batcher: Batcher;
  readonly #sorter: DocumentSorter;
  #canSort: boolean;

  constructor(sorting: Sorting, batcher: Batcher) {
    this.#sorting = sorting;
    this.#batcher = batcher;
    this.#sorter = new DocumentSorter(sorting.sortBytes ?? 0);
    this.#canSort = sorting.sortBytes !== undefined;
  }

  /** @returns 'passed' if the document need not wait, and 'full' if `makeRoom` must come before the next one */
  offer(one: Outgoing): 'passed' | 'waiting' | 'full' {
    if (this.#canSort && ownIdOf(one) !== undefined) this.first ??= Math.max(this.#sorting.from, one.number);
    if (this.first === undefined) return 'passed';
    const isFull = this.#sorter.add(one);
    if (this.#sorter.count % commandLimits.importDocuments === 0) this.#sorting.onProgress(sortingShare);
    return isFull ? 'full' : 'waiting';
  }

  /** The sort only saves time, so without a temporary file it ends, and gives the batches of what it has. */
  async *makeRoom(): AsyncGenerator<Batch, void> {
    try {
      return await this.#sorter.putAway();
    } catch (error) {
      const problem = `the file cannot be sorted in ${tmpdir()} (${messageOf(error)})`;
      this.#sorting.warn('unsorted', `${problem}, so the import is slower: set TMPDIR to a folder with room for it`);
    }
    yield* this.batches(false);
    this.#canSort = false;
    this.first = undefined;
  }

  /** @param hasAll whether the rest of the file waits here: otherwise an unread document may have any `_id` */
  async *batches(hasAll: boolean): AsyncGenerator<Batch, void> {
    const { first } = this;
    if (first === undefined) return;
    let taken = 0;
    for await (const some of this.#sorter.sorted())
      for (const one of some) {
        if (this.#batcher.isFullBefore(one)) yield this.#batchBefore(one, first, hasAll, taken);
        this.#batcher.add(one);
        taken += 1;
      }
  }

  #batchBefore(next: Outgoing, first: number, hasAll: boolean, taken: number): Batch {
    const { fromId } = this.#sorting;
    const id = ownIdOf(next);
    const resumption = { number: id === undefined ? next.number : first, id: hasAll ? (id ?? fromId) : fromId };
    return this.#batcher.take(resumption, sortingShare + ((1 - sortingShare) * taken) / this.#sorter.count);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#sorter[Symbol.asyncDispose]();
  }
}
