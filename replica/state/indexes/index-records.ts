/**
 * The records of a prefix's indexes. Those that changed since the last checkpoint are in memory, and so is a bounded
 * cache. All others are read from the table, as documents are.
 */
import { decodeIndexRecord, encodeIndexRecord, type IndexRecord, isBlock, isPage } from '../../codec/index-codec.ts';
import { bytesOfPage } from '../../query/indexes/index-pages.ts';
import type { DocumentTable } from '../../table/table.ts';

/** A record, or its bytes; undefined: it is not needed any more. */
type Content = IndexRecord | Uint8Array | undefined;

export type ChangedRecord = readonly [number: number, content: Content];

/** Where an index reads and writes its records. */
export interface Records {
  /** To read from. @throws {MalformedBytesError} @throws {UnknownFormatError} the table's record does not decode */
  get(number: number): IndexRecord | undefined;
  /** Whether a record may be written to. */
  isOwn(number: number): boolean;
  set(number: number, record: IndexRecord | undefined): void;
}

export class IndexRecords implements Records {
  readonly #table: DocumentTable;
  /** Changed since they were last given to the table. Only these may be written to. */
  #changed = new Map<number, Content>();
  /** Given to the table, which may not show them yet. */
  #given = new Map<number, Content>();
  readonly #recent: RecentRecords;
  /** The records that the current step of a pass has set, and those that the step before did. */
  #passing: Set<number> | undefined;
  #passed = new Set<number>();

  /** @param recentBytes what records may take in memory that did not change */
  constructor(table: DocumentTable, recentBytes: number) {
    this.#table = table;
    this.#recent = new RecentRecords(recentBytes);
  }

  get(number: number): IndexRecord | undefined {
    const changed = this.#changed.get(number);
    if (changed !== undefined || this.#changed.has(number)) return recordOf(changed);
    if (this.#given.has(number)) return recordOf(this.#given.get(number));
    const recent = this.#recent.get(number);
    if (recent !== undefined) return recent;
    const bytes = this.#table.indexRecord(number);
    const record = bytes && decodeIndexRecord(bytes);
    if (record !== undefined) this.#recent.set(number, record);
    return record;
  }

  isOwn(number: number): boolean {
    return this.#changed.has(number) && !(this.#changed.get(number) instanceof Uint8Array);
  }

  set(number: number, record: IndexRecord | undefined): void {
    this.#changed.set(number, record);
    this.#passing?.add(number);
  }

  /**
   * Does one step of a pass through an index, and encodes the leaves that the pass has finished. Their entries then die
   * young, which is far cheaper for the garbage collector, and they push no other page out of the cache.
   */
  pass(step: () => void): void {
    const passing = new Set<number>();
    this.#passing = passing;
    try {
      step();
    } finally {
      this.#passing = undefined;
    }
    for (const number of this.#passed) {
      const record = passing.has(number) || !this.isOwn(number) ? undefined : this.get(number);
      if (record && isPage(record) && record.below === undefined) this.#changed.set(number, encodeIndexRecord(record));
    }
    this.#passed = passing;
  }

  /** Forgets changes of the records in [from, to). */
  forget(from: number, to: number): void {
    for (const records of [this.#changed, this.#given])
      for (const number of records.keys()) if (number >= from && number < to) records.delete(number);
  }

  /** How many changed since they were last given to the table. */
  get changedCount(): number {
    return this.#changed.size;
  }

  /** As PrefixDocuments.give. */
  give(limit: number): readonly ChangedRecord[] {
    if (limit >= this.#changed.size) {
      this.#given = this.#changed;
      this.#changed = new Map();
    } else
      for (const [number, record] of this.#changed) {
        if (this.#given.size === limit) break;
        this.#given.set(number, record);
        this.#changed.delete(number);
      }
    return [...this.#given];
  }

  written(): void {
    for (const [number, content] of this.#given)
      this.#recent.set(number, content instanceof Uint8Array ? undefined : content);
    this.#given = new Map();
  }

  notWritten(): void {
    for (const [number, record] of this.#given) if (!this.#changed.has(number)) this.#changed.set(number, record);
    this.#given = new Map();
  }
}

const recordOf = (content: Content) => (content instanceof Uint8Array ? decodeIndexRecord(content) : content);

interface Recent {
  readonly record: IndexRecord;
  readonly memoryBytes: number;
  /** Whether it was read since it was put at the end. */
  isUsed: boolean;
}

/**
 * Forgets the oldest record, unless that was read meanwhile and gets a second chance. Two generations, as documents
 * have, would keep only half of the limit for an index that is read all over.
 */
class RecentRecords {
  readonly #maximumBytes: number;
  /** The oldest first. */
  readonly #byNumber = new Map<number, Recent>();
  #bytes = 0;

  constructor(maximumBytes: number) {
    this.#maximumBytes = maximumBytes;
  }

  get(number: number): IndexRecord | undefined {
    const recent = this.#byNumber.get(number);
    if (recent !== undefined) recent.isUsed = true;
    return recent?.record;
  }

  set(number: number, record: IndexRecord | undefined): void {
    this.#bytes -= this.#byNumber.get(number)?.memoryBytes ?? 0;
    this.#byNumber.delete(number);
    // A block is read once.
    if (record === undefined || isBlock(record)) return;
    const memoryBytes = bytesOf(record);
    this.#shrinkTo(this.#maximumBytes - memoryBytes);
    this.#byNumber.set(number, { record, memoryBytes, isUsed: false });
    this.#bytes += memoryBytes;
  }

  #shrinkTo(bytes: number): void {
    if (this.#bytes <= bytes) return;
    for (const [number, recent] of this.#byNumber) {
      this.#byNumber.delete(number);
      if (recent.isUsed) this.#byNumber.set(number, recent);
      else this.#bytes -= recent.memoryBytes;
      recent.isUsed = false;
      if (this.#bytes <= bytes) return;
    }
  }
}

/** A record with its places in these maps. */
const recordBytes = 500;

const bytesOf = (record: IndexRecord): number => recordBytes + (isPage(record) ? bytesOfPage(record) : 0);
