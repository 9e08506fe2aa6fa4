/** Where the pages of the log wait that were read ahead (log-ahead.ts). */
import { invariant } from '../../../common/invariant.ts';
import { bucketLimits } from '../../../common/limits/snapshots.ts';
import type { LogEntry } from '../../log/log.ts';
import { decodeRun, encodeRun } from '../../log/run.ts';
import type { PrefixDocuments } from '../../state/prefix/prefix-documents.ts';
import { logAheadCollection as collection } from '../../values/collections.ts';

type Page = readonly [LogEntry, ...LogEntry[]];

/** A queue of pages. */
export interface SavedPages {
  readonly isEmpty: boolean;
  readonly isFull: boolean;
  /** @throws {StoreUnavailableError} */
  push(page: Page): Promise<void>;
  /** Removes the oldest page. Call it only if there is one. */
  shift(): readonly LogEntry[];
  clear(): void;
}

/** Keeps pages in the table that a load fills. They must leave it before it becomes whole. */
export class PagesInTable implements SavedPages {
  readonly #documents: PrefixDocuments;
  readonly #mostBytes: number;
  #stored = 0;
  #taken = 0;
  #bytes = 0;

  constructor(documents: PrefixDocuments, mostBytes: number) {
    this.#documents = documents;
    this.#mostBytes = mostBytes;
  }

  get isEmpty(): boolean {
    return this.#taken === this.#stored;
  }

  get isFull(): boolean {
    return this.#bytes >= this.#mostBytes;
  }

  async push(page: Page): Promise<void> {
    const state = encodeRun(page);
    const record = { collection, id: `${this.#stored}`, state, removed: undefined };
    await this.#documents.table.write({ documents: [record], origins: new Map(), runs: [], whole: undefined });
    this.#stored += 1;
    this.#bytes += state.length;
  }

  shift(): readonly LogEntry[] {
    const bytes = this.#documents.table.get(collection, `${this.#taken}`);
    invariant(bytes !== undefined, 'a table shows each write that has settled');
    // Entries are views of their bytes, which the table reuses.
    const page = decodeRun(Buffer.from(bytes));
    this.#drop();
    return page;
  }

  clear(): void {
    while (!this.isEmpty) this.#drop();
  }

  #drop(): void {
    this.#documents.set(collection, `${this.#taken++}`, undefined);
  }
}

/** Keeps the pages that follow a loaded state, whose table must not change while it is compared and read. */
export class PagesInMemory implements SavedPages {
  readonly #pages: Page[] = [];
  #bytes = 0;

  get isEmpty(): boolean {
    return this.#pages.length === 0;
  }

  get isFull(): boolean {
    return this.#bytes >= bucketLimits.logAheadBytes.inMemory;
  }

  async push(page: Page): Promise<void> {
    this.#pages.push(page);
    for (const { body } of page) this.#bytes += body.length;
  }

  shift(): readonly LogEntry[] {
    const page = this.#pages.shift();
    invariant(page !== undefined, 'a page is taken only if there is one');
    return page;
  }

  clear(): void {
    this.#pages.length = 0;
  }
}
