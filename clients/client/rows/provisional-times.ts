/**
 * The times with which the device replays its unconfirmed writes (V4). Without them, a list that is sorted by an
 * `onCreate: now` field would shuffle while the outbox drains:
 * 1. Offline, the user creates A at 10:00 and B at 10:01.
 * 2. At 11:00 the server commits A, and stamps it with that time.
 * 3. B still shows 10:01, so it jumps ahead of A.
 * So once a write is confirmed, those that still wait get times after the present.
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

  /** Returns the time with which to replay a write. Call it in the order of the writes. */
  next(writtenAt: number): number {
    if (writtenAt > this.#earliest) return writtenAt;
    this.#earliest += 1;
    return this.#earliest;
  }
}
