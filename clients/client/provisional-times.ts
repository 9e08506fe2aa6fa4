/**
 * V4. The server gives a write the time at which it arrives. So once one write is confirmed, the later ones get times
 * after that, or a list in the order of `onCreate: now` would shuffle while the outbox drains.
 */
import { precision } from '../connection/moments.ts';
import type { SiteClock } from '../connection/site-clock.ts';

export class ProvisionalTimes {
  readonly #clock: SiteClock;
  #earliest = Number.NEGATIVE_INFINITY;

  constructor(clock: SiteClock) {
    this.#clock = clock;
  }

  confirmed(): void {
    this.#earliest = this.#clock.corrected(Date.now()) + 2 * precision;
  }

  /** Call it in the order of the writes. */
  next(writtenAt: number): number {
    return writtenAt > this.#earliest ? writtenAt : ++this.#earliest;
  }
}
