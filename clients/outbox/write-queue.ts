/**
 * The unsent writes of one user, in the order in which they were made. Pure.
 *
 * A write waits for all older writes, in any collection: a rule, a reference or a resolver may need them. It passes
 * only deferred writes, those that no tab sends, and operations that wait for an upload or for a document
 * that the site lacks.
 */
import type { OutboxWrite } from './outbox-write.ts';

export const inOrder = (one: OutboxWrite, other: OutboxWrite): number =>
  one.made.last - other.made.last || (one.key < other.key ? -1 : Number(one.key > other.key));

/** @param writes in their order @returns the place that the write has, or would get */
export function placeAmong(writes: readonly OutboxWrite[], write: OutboxWrite): number {
  let low = 0;
  let high = writes.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (inOrder(writes[middle] ?? write, write) < 0) low = middle + 1;
    else high = middle;
  }
  return low;
}

const documentsOf = ({ collection, ids }: OutboxWrite): string[] => ids.map((id) => `${collection} ${id}`);

export function shareDocuments(one: OutboxWrite, other: OutboxWrite): boolean {
  const ids = new Set(one.collection === other.collection ? one.ids : []);
  return other.ids.some((id) => ids.has(id));
}

const isRefusal = ({ deferral, user }: OutboxWrite): boolean =>
  deferral === 'overtook' || (deferral === 'anonymous' && user === null);

export class WriteQueue {
  readonly #writes: OutboxWrite[] = [];
  readonly #byKey = new Map<string, OutboxWrite>();
  /** Deferred writes that the server would refuse again: no write that they may need has ended since. */
  readonly #stillRefused = new Set<OutboxWrite>();

  get all(): readonly OutboxWrite[] {
    return this.#writes;
  }

  get(key: string): OutboxWrite | undefined {
    return this.#byKey.get(key);
  }

  /** @param write undefined if it has ended */
  set(key: string, write: OutboxWrite | undefined): void {
    const former = this.#byKey.get(key);
    const isJudged = former !== undefined && (this.#stillRefused.delete(former) || former.state !== 'deferred');
    if (former !== undefined) {
      this.#writes.splice(placeAmong(this.#writes, former), 1);
      this.#byKey.delete(key);
      if (write === undefined) this.progressed(former);
    }
    if (write === undefined) return;
    this.#writes.splice(placeAmong(this.#writes, write), 0, write);
    this.#byKey.set(key, write);
    if (isJudged && write.state === 'deferred' && isRefusal(write)) this.#stillRefused.add(write);
  }

  /** The server has judged the write, or a part of it. */
  progressed({ made }: OutboxWrite): void {
    for (const refused of this.#stillRefused) if (made.first < refused.made.last) this.#stillRefused.delete(refused);
  }

  /**
   * The writes whose turn it is, one after the other.
   * @param isPaused whether a deferred write waits for its next attempt
   * @param isPassed whether no tab sends a write for now
   */
  *due(isPaused: (write: OutboxWrite) => boolean, isPassed: (write: OutboxWrite) => boolean): Generator<OutboxWrite> {
    const blocked = new Set<string>();
    // One write finds out for its collection whether the replica is back.
    const probed = new Set<string>();
    const rests = (write: OutboxWrite) =>
      this.#stillRefused.has(write)
        ? write.deferral === 'anonymous' || this.overtakenBy(write) !== undefined
        : isPaused(write) || (write.deferral === 'unavailable' && probed.has(write.collection));
    for (const write of this.#writes) {
      if (isPassed(write)) continue;
      const documents = documentsOf(write);
      if ((write.state === 'deferred' && rests(write)) || documents.some((document) => blocked.has(document))) {
        for (const document of documents) blocked.add(document);
        if (write.deferral === 'unavailable') probed.add(write.collection);
      } else yield write;
    }
  }

  /**
   * Finds an unsent write that this write has overtaken, and may need. Two writes that each contain several edits may
   * need each other. If the other is refused too, only their first edits count, so that they do not wait for ever.
   */
  overtakenBy({ key, made }: OutboxWrite): OutboxWrite | undefined {
    const stuck = new Set<string>();
    return this.#writes.find((other) => {
      const documents = documentsOf(other);
      const isBehind = documents.some((document) => stuck.has(document));
      const isRefused = other.key === key || this.#stillRefused.has(other);
      if (isBehind || isRefused) for (const document of documents) stuck.add(document);
      // RxDB gives one time to a bulk write, and to the writes of two tabs in one millisecond.
      const isTied = other.made.first === made.last && other.deferral !== undefined && !isRefusal(other);
      return other.key !== key && !isBehind && (isTied || other.made.first < (isRefused ? made.first : made.last));
    });
  }
}
