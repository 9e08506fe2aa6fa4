/** One index of a prefix: its header and its pages, at consecutive numbers among the records of all indexes. */
import { isUndecodable, MalformedBytesError } from '../../../common/errors.ts';
import { type IndexHeader, type IndexPage, type IndexProgress, isPage } from '../../codec/index-codec.ts';
import type { Steps } from '../../environment/turns.ts';
import { isIdPath } from '../../query/filters/fields.ts';
import { emptyPage, sliceOf } from '../../query/indexes/index-pages.ts';
import type { IndexShape } from '../../query/indexes/index-shape.ts';
import { PagedIndex, type Pages, rootPage } from '../../query/indexes/paged-index.ts';
import type { StoredDocument } from '../../query/stored-document.ts';
import { compareStrings } from '../../values/value.ts';
import type { Records } from './index-records.ts';

/** The numbers that each index has for its records. The first is the header's. */
export const recordsOfIndex = 2 ** 32;

/** The progress of an index that has no document yet. */
export const atStart: IndexProgress = { upTo: '', documents: 0 };

export interface NewIndex {
  readonly collection: string;
  readonly shape: IndexShape;
  /** Undefined: the index is whole without any entries. */
  readonly progress: IndexProgress | undefined;
}

export class StoredIndex implements Pages {
  /** Of this index among all. */
  readonly number: number;
  readonly collection: string;
  readonly shape: IndexShape;
  readonly entries: PagedIndex;
  readonly #records: Records;
  readonly #pageEntries: number | undefined;
  #header: IndexHeader;
  /** Whether a page did not decode, or lacked an entry. */
  isDamaged = false;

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
    { collection, shape, progress }: NewIndex,
    pageEntries?: number,
  ): StoredIndex {
    const header = { collection, path: shape.path, progress, nextPage: rootPage + 1 };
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
    for (const document of documents)
      for (const entry of this.shape.changes(undefined, document).come) this.entries.add(entry);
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

  /** A document is another one now. @throws {MalformedBytesError} @throws {UnknownFormatError} */
  change(before: StoredDocument | undefined, after: StoredDocument | undefined): void {
    const document = after ?? before;
    if (document === undefined || (this.progress !== undefined && !this.reaches(this.shape.idOf(document)))) return;
    const { gone, come } = this.shape.changes(before, after);
    for (const entry of gone) this.entries.delete(entry);
    for (const entry of come) this.entries.add(entry);
  }

  /** Q80. Gives the pages their pending changes. Afterwards, `isDamaged` says whether it has to be begun again. */
  *settle(): Steps<void> {
    try {
      yield* this.entries.settle();
    } catch (error) {
      if (!isUndecodable(error)) throw error;
    }
  }

  /** Without its header, the table's records of it are nobody's. */
  lose(): void {
    this.isDamaged = true;
    this.#records.set(this.#numberOf(0), undefined);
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

  set(page: number, content: IndexPage | undefined): void {
    this.#records.set(this.#numberOf(page), content);
  }

  add(content: IndexPage): number {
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
    this.#records.set(this.#numberOf(0), this.#header);
  }

  malformed(problem: string): MalformedBytesError {
    this.isDamaged = true;
    const { collection, path } = this.#header;
    return new MalformedBytesError(
      `the index on ${JSON.stringify(path)} of collection ${JSON.stringify(collection)} ${problem}`,
    );
  }
}
