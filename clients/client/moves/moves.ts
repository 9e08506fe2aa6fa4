/** Tracks the accepted operations that the device's current site lacks, because only a linked site has them (V172). */
import { moveLimits } from '../../../common/limits/moves.ts';
import type { OutboxWrite } from '../../outbox/outbox-write.ts';
import { type Awaiting, type MoveTracker, siteOf } from '../queue/awaited.ts';
import type { OperationQueue, OperationWrite } from '../queue/operation-queue.ts';
import type { RecentOperations } from './recent-operations.ts';
import { Resends } from './resends.ts';

export class Moves implements MoveTracker {
  readonly #recent: RecentOperations | undefined;
  readonly #resends: Resends;
  /** Of the last whole version; undefined if there is none. */
  #site: string | undefined;
  /** True from the first event of another site until its first whole version. */
  #isMoving = false;
  #replayed: readonly OperationWrite[] = [];

  /** @param recent undefined for a client with one address @param version of the stored rows */
  constructor(queue: OperationQueue, recent: RecentOperations | undefined, version: string | undefined) {
    this.#recent = recent;
    this.#resends = new Resends(queue);
    this.#site = version ? siteOf(version) : undefined;
  }

  get loaded(): Promise<void> | undefined {
    return this.#recent?.loaded;
  }

  /** The operations about which the sync must ask, although the outbox may lack them. */
  get recalled(): readonly OperationWrite[] {
    return this.#isMoving ? [...(this.#recent?.writes ?? []), ...this.#replayed] : this.#replayed;
  }

  /** @param version of the first event of a sync @returns false if that sync has not asked about `recalled` */
  opened(version: string): boolean {
    if (this.#isMoving || siteOf(version) === this.#site) return true;
    this.#isMoving = true;
    return !this.#recent?.writes.length;
  }

  /** The site has lost these operations. */
  forget(writes: readonly OutboxWrite[]): void {
    for (const { key } of writes) this.#recent?.forget(key);
  }

  /**
   * Call it for each whole version.
   * @param absent the accepted operations that only another site has, in their order
   * @param included those that the version adds
   */
  take(version: string, absent: readonly OperationWrite[], included: readonly OperationWrite[]): Awaiting {
    const isNewSite = this.#isMoving && siteOf(version) !== this.#site;
    if (isNewSite) this.#site = siteOf(version);
    this.#isMoving = false;
    const awaiting = this.#sorted(absent, included);
    this.#replayed = awaiting.replayed;
    this.#resends.follow(awaiting.replayed, isNewSite);
    return awaiting;
  }

  close(): void {
    this.#resends.close();
  }

  #sorted(absent: readonly OperationWrite[], included: readonly OperationWrite[]): Awaiting {
    const lastWritten = new Map<string, number>();
    for (const { footprint, made } of absent.length === 0 ? [] : included)
      for (const row of footprint?.changes ?? []) lastWritten.set(row, Math.max(made.last, lastWritten.get(row) ?? 0));
    const replayed: OperationWrite[] = [];
    const covered: OperationWrite[] = [];
    const overdue: OperationWrite[] = [];
    for (const write of absent) {
      const { footprint, made, awaitedSince = Date.now() } = write;
      // An increment covers no value, so its place among the operations does not matter.
      const isCovering = (row: string) => (lastWritten.get(row) ?? 0) > made.last && !footprint?.counts?.includes(row);
      if (footprint?.changes.some(isCovering)) covered.push(write);
      else if (Date.now() - awaitedSince > moveLimits.keptMilliseconds) overdue.push(write);
      else replayed.push(write);
    }
    return { replayed, covered, overdue };
  }
}
