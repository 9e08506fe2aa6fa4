/**
 * V4. The server gives a write the time at which it arrives. So once one write is confirmed, those that still wait get
 * times after that, or a list in the order of `onCreate: now` would shuffle while the outbox drains.
 */
import { precision } from '../../connection/moments.ts';
import type { Outbox } from '../../outbox/outbox.ts';

export class ProvisionalTimes {
  readonly #outbox: Outbox;
  #earliest = Number.NEGATIVE_INFINITY;

  constructor(outbox: Outbox) {
    this.#outbox = outbox;
  }

  /** @param waiting how many writes are still unconfirmed */
  confirmed(waiting: number): void {
    const now = this.#outbox.clock.corrected(this.#outbox.moment().date);
    this.#earliest = waiting > 0 ? now + 2 * precision : Number.NEGATIVE_INFINITY;
  }

  /** Call it in the order of the writes. */
  next(writtenAt: number): number {
    if (writtenAt > this.#earliest) return writtenAt;
    this.#earliest += 1;
    return this.#earliest;
  }
}
