/**
 * W55. Takes operations out of the outbox at the app's wish. Any tab marks them, and the tab that sends does the rest.
 *
 *   queued ─────────────────────────────────▶ refused as CANCELLED ──▶ (deleted, with a receipt)
 *   sent ──▶ isCancelling ──its fence counts──▶ ┘
 *                 └─────────its key is taken──▶ accepted
 *
 * As a refusal, a cancellation takes back the operation's effects, releases its files and hands back its dependents.
 */
import { fenceDocument } from '../../../common/fence-document.ts';
import { RequestError } from '../../connection/request-error.ts';
import { idempotencyKeyOf, isJudged, type OutboxWrite } from '../../outbox/outbox-write.ts';
import { afterFence, isCancelled } from '../../outbox/transitions.ts';
import type { WriteChanges } from '../../outbox/write-store.ts';
import type { OperationQueue } from './operation-queue.ts';

export const receiptOfCancelled = (key: string): string => `cancelled ${key}`;

export class Cancellations {
  readonly #queue: OperationQueue;
  readonly #signal: AbortSignal;
  /** The keys of the operations whose fence is due or on its way. */
  readonly #fencing = new Set<string>();
  #fences = Promise.resolve();

  constructor(queue: OperationQueue, signal: AbortSignal) {
    this.#queue = queue;
    this.#signal = signal;
  }

  /** A tab that takes the lead reads all operations again, and so goes on where another has ended. */
  follow(): void {
    this.#queue.store.subscribe((changes) => this.#queue.isReady() && this.#notice(changes));
  }

  #notice(changes: WriteChanges): void {
    const cancelled: string[] = [];
    for (const [key, write] of changes) {
      if (write && isCancelled(write)) cancelled.push(key);
      if (!write?.isCancelling || isJudged(write) || this.#fencing.has(key)) continue;
      this.#fencing.add(key);
      this.#fences = this.#fences.then(() => this.#fence(key)).finally(() => this.#fencing.delete(key));
    }
    // What a failing storage leaves, the next start deletes.
    if (cancelled.length > 0) this.#delete(cancelled).catch(() => undefined);
  }

  async #delete(keys: readonly string[]): Promise<void> {
    const { store } = this.#queue;
    // V24. The refusals of the dependents are stored first.
    await store.saved();
    if (!this.#signal.aborted && store.error.get() === undefined)
      await store.removeWithReceipts(keys, receiptOfCancelled);
  }

  async #fence(key: string): Promise<void> {
    const { outbox, store, user } = this.#queue;
    const write = store.writes.get(key);
    if (write === undefined || isJudged(write)) return;
    const options = {
      user,
      signal: this.#signal,
      isPrompt: true,
      idempotencyKey: idempotencyKeyOf(write),
      idempotencySince: () => write.since,
      waiting: (error: RequestError) => this.#queue.waiting(user, error),
    };
    let refusal: RequestError | undefined;
    try {
      await outbox.connection.request(fenceDocument, {}, options);
    } catch (error) {
      if (!(error instanceof RequestError)) return;
      refusal = error;
    }
    this.#queue.waiting(user, undefined);
    const settle = (writes: readonly OutboxWrite[]) => new Map(writes.map((one) => [key, afterFence(one, refusal)]));
    await store.update([key], settle);
  }
}
