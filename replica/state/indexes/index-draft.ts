/**
 * How a transaction changes indexes, worked out before it is applied. Nobody sees it until the indexes take it over,
 * which costs one step for each page that changes.
 */
import type { IndexRecord } from '../../codec/index-codec.ts';
import { atOnce, type Steps } from '../../environment/turns.ts';
import type { EntryChanges } from '../../query/indexes/index-shape.ts';
import type { Records } from './index-records.ts';
import type { StoredIndex } from './stored-index.ts';

export class IndexDraft implements Records {
  /** The version of the indexes that it changes, and the one it leads to: objects that equal only themselves. */
  readonly from: object;
  readonly to = {};
  readonly #earlier: IndexDraft | undefined;
  readonly #beneath: Records;
  readonly records = new Map<number, IndexRecord | undefined>();
  /** What becomes of each index that changes. */
  readonly indexes = new Map<StoredIndex, StoredIndex>();
  /** The changes of deferred indexes, which the draft does not copy. */
  readonly deferred: (readonly [StoredIndex, EntryChanges])[] = [];
  /** Collections of which documents are removed. */
  readonly shrunk = new Set<string>();
  /** Whether an index turned out to be damaged. */
  isFailed = false;

  /** @param earlier the draft of the transaction before */
  constructor(records: Records, version: object, earlier: IndexDraft | undefined) {
    this.from = earlier?.to ?? version;
    this.#earlier = earlier;
    this.#beneath = earlier ?? records;
  }

  get(number: number): IndexRecord | undefined {
    const own = this.records.get(number);
    return own !== undefined || this.records.has(number) ? own : this.#beneath.get(number);
  }

  isOwn(number: number): boolean {
    return this.records.has(number);
  }

  set(number: number, record: IndexRecord | undefined): void {
    this.records.set(number, record);
  }

  /** The copy of an index that takes the changes of this transaction. */
  copyOf(index: StoredIndex): StoredIndex {
    const known = this.indexes.get(index);
    if (known !== undefined) return known;
    const latest = this.#earlier?.latest(index) ?? index;
    atOnce(latest.settle());
    this.isFailed ||= latest.isDamaged;
    const copy = latest.over(this);
    this.indexes.set(index, copy);
    return copy;
  }

  /** Applies the pending changes of the copied indexes to their pages. */
  *settle(): Steps<void> {
    for (const copy of this.indexes.values()) {
      if (!this.isFailed) yield* copy.settle();
      this.isFailed ||= copy.isDamaged;
    }
  }

  /** An index after this transaction, if it or one before changes it. */
  latest(index: StoredIndex): StoredIndex | undefined {
    return this.indexes.get(index) ?? this.#earlier?.latest(index);
  }
}
