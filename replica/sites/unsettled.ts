/** S12. Finds the records of the backlog that write to a document, without reading the others. */
import { type DocumentName, keyOf } from '../crdt/delta.ts';
import type { Steps } from '../environment/turns.ts';
import type { HubRecords } from './records.ts';

/** A record, and the index of a document in its delta. */
export type Touch = readonly [count: number, index: number];

const nothing: readonly Touch[] = [];

/** A cache of one prefix. Records never change, so it is never wrong. */
export class UnsettledWrites {
  #touches = new Map<string, Touch[]>();
  /** The idempotency keys of the records, each with the count of its last one. */
  #countsByKey = new Map<string, number>();
  /** It has the records after one count, and up to the other. */
  #after = 0;
  #upTo = 0;

  /** Makes it have all records after a count. Several calls may overlap. */
  *reach(records: HubRecords, after: number): Steps<void> {
    // Once most of it is settled, reading the rest again costs less than reading those did.
    if (after < this.#after || after - this.#after > this.#upTo - after)
      [this.#touches, this.#countsByKey, this.#after, this.#upTo] = [new Map(), new Map(), after, after];
    while (this.#upTo < records.newest) {
      const count = ++this.#upTo;
      const delta = records.record(count)?.delta;
      if (delta?.idempotency) this.#countsByKey.set(delta.idempotency.key, count);
      for (const [index, touched] of delta?.operations.entries() ?? []) {
        const key = keyOf(touched);
        this.#touches.getOrInsert(key, []).push([count, index]);
      }
      yield;
    }
    if (after < this.#after) yield* this.reach(records, after);
  }

  /** The count of the last record with an idempotency key; 0 if there is none. It may be settled. */
  countOfKey(key: string): number {
    return this.#countsByKey.get(key) ?? 0;
  }

  /** The index as it is now. Its lists are oldest first, and may begin with records that are settled. */
  get touches(): (document: DocumentName) => readonly Touch[] {
    const touches = this.#touches;
    return (document) => touches.get(keyOf(document)) ?? nothing;
  }
}
