/**
 * Gives requests precedence over joining: the handshakes of sockets and the starts of subscriptions. A write takes
 * several turns of the event loop, and a new connection takes one turn for each connection ahead of it. So joining
 * skips the turns in which a request or a socket has arrived, which keeps those short. It still gets a share of the
 * time if these never stop arriving.
 */
import { socketLimits } from '../../common/limits/sockets.ts';
import { turnLimits } from '../../common/limits/turns.ts';

/** Counts what the server has received. */
export class Arrivals {
  /** HTTP requests, and messages on sockets. */
  requests = 0;
  /** Each socket is counted twice: for its upgrade request, and for its handshake. */
  sockets = 0;

  noteRequest(): void {
    this.requests += 1;
  }

  noteSocket(): void {
    this.sockets += 1;
  }
}

/** Decides in which turns one stage of joining, such as the handshakes, may go on. */
export class Precedence {
  readonly #arrivals: Arrivals;
  readonly #elapsed: () => number;
  #seenRequests = 0;
  #seenSockets = 0;
  #workingSince = 0;
  #dueAt = 0;
  #socketsGoFirstUntil = 0;

  /** @param elapsed a monotonic clock, in milliseconds */
  constructor(arrivals: Arrivals, elapsed: () => number) {
    this.#arrivals = arrivals;
    this.#elapsed = elapsed;
  }

  /**
   * The stage has got work after it had none. If that is the front of a crowd, the rest is in the system's backlog, and
   * any work would delay the requests behind it. So for a while the stage leaves every turn to sockets that arrive.
   */
  wake(): void {
    this.begin();
    this.#socketsGoFirstUntil = this.#workingSince + socketLimits.handshakeWaitMilliseconds;
  }

  /** The stage begins to work. */
  begin(): void {
    this.#workingSince = this.#elapsed();
  }

  /** The stage begins to wait. The longer it has worked, the longer requests may now go first. */
  pause(): void {
    const { turnMilliseconds, joinYieldFactor, longestJoinYieldMilliseconds } = turnLimits;
    const now = this.#elapsed();
    const worked = Math.max(turnMilliseconds, now - this.#workingSince);
    this.#dueAt = now + Math.min(joinYieldFactor * worked, longestJoinYieldMilliseconds);
    this.#seeArrivals();
  }

  /** Whether a waiting stage must leave this turn to others. It asks once in each turn. */
  mustYield(): boolean {
    const hasRequest = this.#seenRequests !== this.#arrivals.requests;
    const hasSocket = this.#seenSockets !== this.#arrivals.sockets;
    this.#seeArrivals();
    if (hasSocket) return this.#elapsed() < Math.max(this.#dueAt, this.#socketsGoFirstUntil);
    return hasRequest && this.#elapsed() < this.#dueAt;
  }

  #seeArrivals(): void {
    this.#seenRequests = this.#arrivals.requests;
    this.#seenSockets = this.#arrivals.sockets;
  }
}
