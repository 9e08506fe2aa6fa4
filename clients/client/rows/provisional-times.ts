/**
 * The times with which the device replays its unconfirmed writes (V4). Without them, a list that is sorted by an
 * `onCreate: now` field would shuffle while the outbox drains:
 * 1. Offline, the user creates A at 10:00 and B at 10:01.
 * 2. At 11:00 the server commits A, and stamps it with that time.
 * 3. B still shows 10:01, so it jumps ahead of A.
 * So once a write is confirmed, those that still wait get times after the present.
 *
 * All times are by the site's clock, because they are compared with the server's stamps. The device knows that clock
 * only to within seconds, so a write also comes after the stamps of the confirmed rows, and after the write before it.
 */
import type { Steps } from '../../../replica/environment/turns.ts';
import { type EditMoment, precision } from '../../connection/moments.ts';
import type { Engine } from '../../device/engine.ts';
import type { RowUpdate } from '../../device/engine-types.ts';
import { rowsPerStep } from '../../device/pace.ts';
import type { Outbox } from '../../outbox/outbox.ts';

export class ProvisionalTimes {
  readonly #outbox: Outbox;
  #lastWrite = Number.NEGATIVE_INFINITY;
  #lastStamp = Number.NEGATIVE_INFINITY;

  constructor(outbox: Outbox) {
    this.#outbox = outbox;
  }

  /** The latest time that the site's clock may show. */
  get #horizon(): number {
    const now = this.#outbox.moment();
    return this.#outbox.clock.corrected(now.date, now) + 2 * precision;
  }

  /** @param waiting how many writes are still unconfirmed */
  confirmed(waiting: number): void {
    this.#lastWrite = waiting > 0 ? this.#horizon : Number.NEGATIVE_INFINITY;
  }

  /** Notes the stamps of confirmed rows. A future one, which the admin may have given, tells nothing of the clock. */
  *noteStamps(rows: readonly RowUpdate[], engine: Engine): Steps<void> {
    const horizon = this.#horizon;
    for (const [index, row] of rows.entries()) {
      for (const stamp of engine.stampsOf(row))
        if (stamp <= horizon) this.#lastStamp = Math.max(this.#lastStamp, stamp);
      if ((index + 1) % rowsPerStep === 0) yield;
    }
  }

  /** Returns the time that the next write would get. @param writtenAt by the device's clock */
  peek(writtenAt: number, moment: EditMoment | undefined): number {
    return Math.max(this.#outbox.clock.corrected(writtenAt, moment), this.#lastWrite + 1, this.#lastStamp + 1);
  }

  /** Returns the time with which to replay a write. Call it in the order of the writes. */
  next(writtenAt: number, moment: EditMoment | undefined): number {
    this.#lastWrite = this.peek(writtenAt, moment);
    return this.#lastWrite;
  }
}
