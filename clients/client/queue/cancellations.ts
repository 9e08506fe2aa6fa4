/**
 * Removes the operations that the app has cancelled. Any tab marks them, and the leader does the rest.
 * An operation that was sent may still arrive. So the leader first sends a _fence_: an empty mutation under the same
 * idempotency key. The server commits only one of the two.
 *
 *   queued ─────────────────────────────────▶ refused as CANCELLED ──▶ (deleted, with a receipt)
 *   sent ──▶ isCancelling ──fence committed───▶ ┘
 *                 └─────────key already used──▶ accepted
 *
 * A cancellation is stored as a refusal, which undoes the effects, releases the files and refuses the dependents.
 */
import { fenceDocument } from '../../../common/fence-document.ts';
import { ignore } from '../../../common/ignore.ts';
import { Lock } from '../../connection/lock.ts';
import { RequestError } from '../../connection/request-error.ts';
import { requireLogged } from '../../outbox/fence.ts';
import { idempotencyKeyOf, isJudged, type OutboxWrite } from '../../outbox/outbox-write.ts';
import { afterFence, isCancelled } from '../../outbox/transitions.ts';
import type { WriteChanges } from '../../outbox/write-store.ts';
import type { OperationQueue } from './operation-queue.ts';

export const receiptOfCancelled = (key: string): string => `cancelled ${key}`;

const needsFence = (write: OutboxWrite | undefined): write is OutboxWrite =>
  write?.isCancelling === true && !isJudged(write);

export class Cancellations {
  readonly #queue: OperationQueue;
  readonly #signal: AbortSignal;
  readonly #fences = new Lock();

  constructor(queue: OperationQueue, signal: AbortSignal) {
    this.#queue = queue;
    this.#signal = signal;
  }

  /** A new leader reads all operations again, and so finishes the cancellations of the former one. */
  follow(): void {
    this.#queue.store.subscribe((changes) => this.#queue.isReady() && this.#notice(changes));
  }

  #notice(changes: WriteChanges): void {
    const cancelled: string[] = [];
    for (const [key, write] of changes) {
      if (write && isCancelled(write)) cancelled.push(key);
      if (needsFence(write)) void this.#fences.run(() => this.#fence(key));
    }
    // If the storage fails, the next start deletes them.
    if (cancelled.length > 0) this.#delete(cancelled).catch(ignore);
  }

  async #delete(keys: readonly string[]): Promise<void> {
    const { store } = this.#queue;
    // The refusals of dependent operations must be stored first. After a reload, nothing else would show that they
    // depend on the cancelled one.
    await store.saved();
    if (!this.#signal.aborted && store.error.get() === undefined)
      await store.removeWithReceipts(keys, receiptOfCancelled);
  }

  async #fence(key: string): Promise<void> {
    const { outbox, store, user } = this.#queue;
    const write = store.writes.get(key);
    // Each change of the record asks for a fence, and an earlier one may have settled it.
    if (!needsFence(write)) return;
    const options = {
      user,
      signal: this.#signal,
      isPrompt: true,
      checkToken: requireLogged,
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
