/** One index of a prefix: its header and its pages, at consecutive numbers among the records of all indexes. */
import { isUndecodable, MalformedBytesError } from '../../../common/errors.ts';
import {
  type EntryChange,
  type IndexHeader,
  type IndexPage,
  type IndexProgress,
  isBlock,
  isPage,
  type RunBlock,
} from '../../codec/index-codec.ts';
import { atOnce, type Steps } from '../../environment/turns.ts';
import { isIdPath } from '../../query/filters/fields.ts';
import { emptyPage, sliceOf } from '../../query/indexes/index-pages.ts';
import type { EntryChanges, IndexShape } from '../../query/indexes/index-shape.ts';
import { PagedIndex, type Pages, rootPage } from '../../query/indexes/paged-index.ts';
import type { StoredDocument } from '../../query/stored-document.ts';
import type { Path } from '../../values/keypath.ts';
import { compareStrings } from '../../values/value.ts';
import type { Records } from './index-records.ts';
import { type Blocks, SortedRuns } from './sorted-runs.ts';

/** The numbers that each index has for its records. The first is the header's. */
export const recordsOfIndex = 2 ** 32;

/** The progress of an index that has no document yet. */
export const atStart: IndexProgress = { upTo: '', documents: 0 };

export interface NewIndex {
  readonly collection: string;
  readonly shape: IndexShape;
  /** The name under which the table stores it; by default that of the shape. */
  readonly path?: Path;
  /** Undefined: the index is whole without any entries. */
  readonly progress: IndexProgress | undefined;
}

/** The changes of a deferred index, and the steps that merge them into its pages. */
interface Deferral {
  readonly runs: SortedRuns;
  readonly steps: Steps<void>;
}

export class StoredIndex implements Pages, Blocks {
  /** Of this index among all. */
  readonly number: number;
  readonly collection: string;
  readonly shape: IndexShape;
  readonly entries: PagedIndex;
  readonly #records: Records;
  readonly #pageEntries: number | undefined;
  #header: IndexHeader;
  #deferral: Deferral | undefined;
  /** Whether a page did not decode, or lacked an entry. */
  isDamaged = false;
  /** How many have read it. */
  queries = 0;

  constructor(records: Records, number: number, header: IndexHeader, shape: IndexShape, pageEntries?: number) {
    this.#records = records;
    this.#pageEntries = pageEntries;
    this.number = number;
    this.collection = header.collection;
    this.shape = shape;
    this.#header = header;
    this.entries = new PagedIndex(this, pageEntries);
  }

  static begin(
    records: Records,
    number: number,
    { collection, shape, path = shape.path, progress }: NewIndex,
    pageEntries?: number,
  ): StoredIndex {
    const header = { collection, path, progress, nextPage: rootPage + 1 };
    const index = new StoredIndex(records, number, header, shape, pageEntries);
    index.#setHeader({});
    index.set(rootPage, emptyPage(isIdPath(shape.path)));
    return index;
  }

  /** This index, with its further changes elsewhere. */
  over(records: Records): StoredIndex {
    return new StoredIndex(records, this.number, this.#header, this.shape, this.#pageEntries);
  }

  /** Its records are those of the other one now. */
  become(other: StoredIndex): void {
    this.#header = other.#header;
  }

  /** Undefined if the index is whole. */
  get progress(): IndexProgress | undefined {
    return this.#header.progress;
  }

  /** Takes the documents that come next. @throws {MalformedBytesError} @throws {UnknownFormatError} */
  take(documents: readonly StoredDocument[], progress: IndexProgress | undefined): void {
    for (const document of documents) this.change(this.shape.changes(undefined, document));
    this.advance(progress);
  }

  advance(progress: IndexProgress | undefined): void {
    this.#setHeader({ progress });
  }

  /** Whether the index is built up to a place in the order in which it takes documents. */
  reaches(place: string): boolean {
    const { progress } = this.#header;
    return progress === undefined || compareStrings(place, progress.upTo) <= 0;
  }

  /** What it means to this index that a document is another one now; undefined if nothing. */
  changesOf(before: StoredDocument | undefined, after: StoredDocument | undefined): EntryChanges | undefined {
    const document = after ?? before;
    if (document === undefined || (this.progress !== undefined && !this.reaches(this.shape.idOf(document)))) return;
    return this.shape.changes(before, after);
  }

  change({ gone, come }: EntryChanges): void {
    for (const { key, id } of gone) this.#pend({ key, id, isAdded: false });
    for (const { key, id } of come) this.#pend({ key, id, isAdded: true });
  }

  #pend(change: EntryChange): void {
    if (!this.#deferral?.runs.add(change)) this.entries.pend(change);
  }

  /**
   * Collects changes outside the pages until they are merged. Meanwhile the index has no stored header, so no start
   * loads it.
   */
  defer(runBytes: number): void {
    if (this.#deferral) return;
    const runs = new SortedRuns(this, runBytes);
    this.#deferral = { runs, steps: this.#merge(runs) };
    this.#records.set(this.#numberOf(0), undefined);
  }

  get isDeferred(): boolean {
    return this.#deferral !== undefined;
  }

  /** The part of its deferred changes that the pages lack: above 0 until they have all. */
  get unmergedShare(): number {
    const runs = this.#deferral?.runs;
    return runs ? 1 - runs.merged / (runs.added + 1) : 0;
  }

  /** One step towards the end of the deferral. @throws {MalformedBytesError} @throws {UnknownFormatError} */
  mergeSome(): void {
    try {
      this.#deferral?.steps.next();
    } catch (error) {
      this.lose();
      throw error;
    }
  }

  /** Only a reader who got the index before it was deferred needs this. */
  catchUp(): void {
    while (this.#deferral) this.mergeSome();
  }

  /** Writes go on during a round, and make up the next one. */
  *#merge(runs: SortedRuns): Steps<void> {
    yield* this.entries.settle();
    const take = (batch: readonly EntryChange[]) => this.entries.takeSorted(batch);
    while (!runs.areFew) yield* runs.merge(take);
    atOnce(runs.merge(take));
    this.#deferral = undefined;
    this.#setHeader({});
  }

  /** Forgets the changes that the pages lack, as these are given up. */
  abandon(): void {
    this.#deferral = undefined;
    this.entries.abandon();
  }

  /** Applies the pending changes to the pages. Afterwards, `isDamaged` says whether the index must be rebuilt. */
  *settle(): Steps<void> {
    try {
      yield* this.entries.settle();
    } catch (error) {
      if (!isUndecodable(error)) throw error;
    }
  }

  /** Without its header, the table's records of it are nobody's. */
  lose(): void {
    this.abandon();
    this.isDamaged = true;
    this.#records.set(this.#numberOf(0), undefined);
  }

  /** Deletes all records of a damaged index, as long as `isInUse`. */
  *clear(isInUse: () => boolean): Steps<void> {
    this.lose();
    for (let page = rootPage; page < this.#header.nextPage && isInUse(); page += 1) {
      this.set(page, undefined);
      yield;
    }
  }

  get(page: number): IndexPage {
    try {
      const record = this.#records.get(this.#numberOf(page));
      if (record === undefined || !isPage(record)) throw this.malformed(`has no page ${page}`);
      return record;
    } catch (error) {
      if (isUndecodable(error)) this.isDamaged = true;
      throw error;
    }
  }

  own(page: number): IndexPage {
    const content = this.get(page);
    if (this.#records.isOwn(this.#numberOf(page))) return content;
    const copy = sliceOf(content);
    this.set(page, copy);
    return copy;
  }

  set(page: number, content: IndexPage | RunBlock | undefined): void {
    this.#records.set(this.#numberOf(page), content);
  }

  addBlock(block: Uint8Array): number {
    return this.add({ block });
  }

  takeBlock(number: number): Uint8Array {
    const record = this.#records.get(this.#numberOf(number));
    if (record === undefined || !isBlock(record)) throw this.malformed(`has no block ${number}`);
    this.set(number, undefined);
    return record.block;
  }

  add(content: IndexPage | RunBlock): number {
    const { nextPage } = this.#header;
    this.set(nextPage, content);
    this.#setHeader({ nextPage: nextPage + 1 });
    return nextPage;
  }

  #numberOf(page: number): number {
    return this.number * recordsOfIndex + page;
  }

  #setHeader(changes: Partial<IndexHeader>): void {
    this.#header = { ...this.#header, ...changes };
    if (!this.#deferral) this.#records.set(this.#numberOf(0), this.#header);
  }

  malformed(problem: string): MalformedBytesError {
    this.isDamaged = true;
    const { collection, path } = this.#header;
    return new MalformedBytesError(
      `the index on ${JSON.stringify(path)} of collection ${JSON.stringify(collection)} ${problem}`,
    );
  }
}
