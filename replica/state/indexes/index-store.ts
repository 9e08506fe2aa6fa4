/** Keeps a prefix's indexes in its table: numbers them, deletes the records of dropped ones, and takes over drafts. */
import { isUndecodable } from '../../../common/errors.ts';
import { turnLimits } from '../../../common/limits/turns.ts';
import { type IndexHeader, isBlock, isPage } from '../../codec/index-codec.ts';
import { atOnce, type Steps } from '../../environment/turns.ts';
import type { IndexShape } from '../../query/indexes/index-shape.ts';
import type { IndexedPath } from '../../query/indexes/sorted-index.ts';
import type { DocumentTable } from '../../table/table.ts';
import { IndexDraft } from './index-draft.ts';
import { type ChangedRecord, IndexRecords } from './index-records.ts';
import { type NewIndex, recordsOfIndex, StoredIndex } from './stored-index.ts';

export interface IndexStoreOptions {
  /** What pages of indexes may take in memory: those that did not change, and about as much again that did. */
  readonly recentBytes: number;
  /** The most entries of a page. */
  readonly pageEntries?: number | undefined;
}

/** About the memory of a page of short texts. */
const pageBytes = 12 * 1024;
/** About the memory of a pending change with its key. */
const pendingBytes = 128;
/**
 * The size of a sorted run, which is sorted in one step of some milliseconds. Each deferred index has the memory for
 * one.
 */
const mostRunBytes = 1024 * 1024;
const runsInMemory = 32;

export class IndexStore {
  readonly #table: DocumentTable;
  readonly #options: IndexStoreOptions;
  readonly #records: IndexRecords;
  /** Numbers of indexes whose records have to be deleted, and numbers that a new index may have. */
  readonly #dropped: number[] = [];
  readonly #free: number[] = [];
  readonly #byNumber = new Map<number, StoredIndex>();
  readonly #damaged: IndexedPath[] = [];
  /** The indexes with changes that are not in their pages yet, and the approximate number of these changes. */
  readonly #unsettled = new Set<StoredIndex>();
  #pendingCount = 0;
  #nextNumber = 1;
  /** See IndexDraft; undefined if no draft may fit. */
  #version: object | undefined;

  constructor(table: DocumentTable, options: IndexStoreOptions) {
    this.#table = table;
    this.#options = options;
    this.#records = new IndexRecords(table, options.recentBytes);
  }

  /**
   * The indexes that the table has. Read all of them before you begin another one.
   * @param shapeOf undefined for an index that nobody asks for: it is dropped
   */
  *load(shapeOf: (index: IndexedPath) => IndexShape | undefined): Generator<StoredIndex> {
    for (;;) {
      const [record] = this.#table.indexRecords(this.#nextNumber * recordsOfIndex, 1);
      if (record === undefined) return;
      const number = Math.floor(record / recordsOfIndex);
      this.#nextNumber = number + 1;
      const header = this.#headerOf(number);
      const shape = header && shapeOf(header);
      if (header === undefined || shape === undefined) this.#drop(number);
      else yield this.#noted(new StoredIndex(this.#records, number, header, shape, this.#options.pageEntries));
    }
  }

  #noted(index: StoredIndex): StoredIndex {
    this.#byNumber.set(index.number, index);
    return index;
  }

  /** Begins an index without entries. */
  begin(index: NewIndex): StoredIndex {
    const number = this.#free.pop() ?? this.#nextNumber++;
    return this.#noted(StoredIndex.begin(this.#records, number, index, this.#options.pageEntries));
  }

  /**
   * Changes an index. Afterwards, `isDamaged` says whether it has to be begun again.
   * @param draft takes the change in place of the index
   */
  change(index: StoredIndex, change: (index: StoredIndex) => void, draft?: IndexDraft): void {
    if (index.isDamaged) index.lose();
    if (index.isDamaged || draft?.isFailed) return;
    try {
      if (draft) change(draft.copyOf(index));
      else this.#changeNow(index, change);
    } catch (error) {
      if (!isUndecodable(error)) throw error;
      if (draft) draft.isFailed = true;
      else index.isDamaged = true;
    }
  }

  #changeNow(index: StoredIndex, change: (index: StoredIndex) => void): void {
    this.#version = undefined;
    const { entries } = index;
    const { pendingCount } = entries;
    change(index);
    if (entries.pendingCount === pendingCount) return;
    this.#unsettled.add(index);
    this.#pendingCount += entries.pendingCount - pendingCount;
    // Settling in steps has not kept up.
    if (this.#pendingCount > 2 * this.#mostPending) atOnce(this.settle());
  }

  /** Whether an index has no entries; false if it turns out to be damaged. */
  isEmpty(index: StoredIndex): boolean {
    return this.lengthOf(index) === 0;
  }

  /** Undefined if the index turns out to be damaged. */
  lengthOf(index: StoredIndex): number | undefined {
    atOnce(index.settle());
    try {
      return index.isDamaged ? undefined : index.entries.length;
    } catch (error) {
      if (!isUndecodable(error)) throw error;
      return undefined;
    }
  }

  /**
   * Applies the pending changes of all indexes to their pages. Changes that arrive between its steps may stay pending.
   */
  *settle(): Steps<void> {
    this.#pendingCount = 0;
    for (const index of [...this.#unsettled]) {
      yield* index.settle();
      if (index.entries.isSettled) this.#unsettled.delete(index);
    }
  }

  /** About the number of pending changes. */
  get pendingCount(): number {
    return this.#pendingCount;
  }

  /** Whether pending changes take too much memory. */
  get isCrowded(): boolean {
    return this.#pendingCount > this.#mostPending;
  }

  get #mostPending(): number {
    return this.#options.recentBytes / pendingBytes;
  }

  /** Collects the changes of an index in sorted runs, so that one later merge writes each page once. */
  defer(index: StoredIndex): void {
    if (index.isDeferred || index.isDamaged) return;
    this.#version = undefined;
    index.defer(Math.min(mostRunBytes, Math.ceil(this.#options.recentBytes / runsInMemory)));
  }

  /** One step of the merge of a deferred index, which leaves drafts alone. Afterwards, see `isDamaged`. */
  mergeSome(index: StoredIndex): void {
    try {
      this.#records.pass(() => index.mergeSome());
    } catch (error) {
      if (!isUndecodable(error)) throw error;
    }
  }

  /** Takes deleted keys out of all pages. */
  *purge(): Steps<void> {
    for (const index of [...this.#byNumber.values()]) {
      const isInUse = () => this.#byNumber.get(index.number) === index;
      // Sorted runs have deleted keys, too.
      for (; isInUse() && index.isDeferred; yield) this.mergeSome(index);
      const steps = index.entries.purge();
      for (let isDone = false; !isDone && isInUse() && !index.isDamaged; yield)
        this.change(index, () => {
          isDone = steps.next().done === true;
        });
      // Its owner drops a damaged index later, and its number is not free until then.
      if (isInUse() && index.isDamaged) yield* index.clear(isInUse);
    }
  }

  /** Whether the table may still have records of dropped indexes. */
  get isDropping(): boolean {
    return this.#dropped.length > 0;
  }

  drop(index: StoredIndex): void {
    const { number, collection, shape, isDamaged } = index;
    this.#byNumber.delete(number);
    if (isDamaged) this.#damaged.push({ collection, path: shape.path });
    index.abandon();
    this.#drop(number);
  }

  /** Takes note of the indexes that were dropped since the last call because they were damaged. */
  takeDamaged(): readonly IndexedPath[] {
    return this.#damaged.splice(0);
  }

  /**
   * Begins a draft of the changes that a transaction makes. It fits until the indexes change otherwise.
   * @param earlier the draft of the transaction before, unless that is applied
   */
  draft(earlier: IndexDraft | undefined): IndexDraft {
    this.#version ??= {};
    return new IndexDraft(this.#records, this.#version, earlier);
  }

  /** Takes over a draft. @returns false if it does not fit any more, and was not taken */
  take(draft: IndexDraft): boolean {
    if (this.#version !== draft.from || draft.deferred.some(([index]) => !index.isDeferred)) return false;
    atOnce(draft.settle());
    if (draft.isFailed) return false;
    for (const [number, record] of draft.records) this.#records.set(number, record);
    for (const [index, changed] of draft.indexes) index.become(changed);
    for (const [index, changes] of draft.deferred) this.change(index, () => index.change(changes));
    this.#version = draft.to;
    return true;
  }

  /** Whether records changed since they were last given to the table. */
  get hasChanged(): boolean {
    return this.changedCount > 0 || this.#unsettled.size > 0 || this.#dropped.length > 0;
  }

  /** How many records changed since they were last given to the table. */
  get changedCount(): number {
    return this.#records.changedCount;
  }

  /** How many of these are too many in memory. */
  get excess(): number {
    return Math.max(0, this.changedCount - Math.floor(this.#options.recentBytes / pageBytes));
  }

  /**
   * Gives the table changed records. Call `written` or `notWritten` before calling this again.
   * @param limit undefined: all, with every change that was pending
   */
  give(limit?: number): readonly ChangedRecord[] {
    if (limit === undefined) atOnce(this.settle());
    return [...this.#records.give(limit ?? Number.POSITIVE_INFINITY), ...this.#deletions()];
  }

  /** The table shows what was given. */
  written(): void {
    this.#records.written();
  }

  /** The table did not take what was given. */
  notWritten(): void {
    this.#records.notWritten();
  }

  /** Some records of dropped indexes that the table still has. */
  #deletions(): readonly ChangedRecord[] {
    const [number] = this.#dropped;
    if (number === undefined) return [];
    const end = (number + 1) * recordsOfIndex;
    const records = this.#table
      .indexRecords(number * recordsOfIndex, turnLimits.keysPerTurn)
      .filter((one) => one < end);
    if (records.length === 0) {
      this.#dropped.shift();
      this.#free.push(number);
    }
    return records.map((record) => [record, undefined]);
  }

  #headerOf(number: number): IndexHeader | undefined {
    try {
      const record = this.#records.get(number * recordsOfIndex);
      return record === undefined || isPage(record) || isBlock(record) ? undefined : record;
    } catch (error) {
      // A newer version may have written it. An index can be built again.
      if (!isUndecodable(error)) throw error;
      return undefined;
    }
  }

  #drop(number: number): void {
    this.#version = undefined;
    this.#records.forget(number * recordsOfIndex, (number + 1) * recordsOfIndex);
    // Its other records may be deleted later: without a header they are nobody's.
    this.#records.set(number * recordsOfIndex, undefined);
    this.#dropped.push(number);
  }
}
