/**
 * L100. Joins get the time that requests leave. A write takes several turns of the event loop, and a new connection
 *       takes one turn for each connection ahead of it. So joins skip the turns in which a request has arrived, which
 *       keeps those short. They still get a share of the time when requests never stop arriving.
 */
import { turnLimits } from '../../common/limits/turns.ts';

/** Counts the HTTP requests and the messages on sockets. */
export class Arrivals {
  count = 0;

  note(): void {
    this.count += 1;
  }
}

/** Decides in which turns one stage of joining, such as the handshakes, may go on. */
export class Precedence {
  readonly #arrivals: Arrivals;
  readonly #elapsed: () => number;
  #seenArrivals = 0;
  #workingSince = 0;
  #dueAt = 0;

  /** @param elapsed a monotonic clock, in milliseconds */
  constructor(arrivals: Arrivals, elapsed: () => number) {
    this.#arrivals = arrivals;
    this.#elapsed = elapsed;
  }

  /** The stage begins to work, or has got work after it had none. */
  begin(): void {
    this.#workingSince = this.#elapsed();
  }

  /** The stage begins to wait. The longer it has worked, the longer requests may now go first. */
  pause(): void {
    const { turnMilliseconds, joinYieldFactor, longestJoinYieldMilliseconds } = turnLimits;
    const now = this.#elapsed();
    const worked = Math.max(turnMilliseconds, now - this.#workingSince);
    this.#dueAt = now + Math.min(joinYieldFactor * worked, longestJoinYieldMilliseconds);
    this.#seenArrivals = this.#arrivals.count;
  }

  /** Whether a waiting stage must leave this turn to requests. It asks once in each turn. */
  mustYield(): boolean {
    const hasArrival = this.#seenArrivals !== this.#arrivals.count;
    this.#seenArrivals = this.#arrivals.count;
    return hasArrival && this.#elapsed() < this.#dueAt;
  }
}
