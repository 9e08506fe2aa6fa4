/**
 * Detects whether the client of a WebSocket is still there. Any progress is a sign of life: each byte that it sends,
 * and each unsent byte that it accepts. A client is pinged only if nothing is unsent, because the ping would have to
 * wait. The answer may take as long as a slow network needs for the bytes that the operating system may have buffered
 * before it.
 */
import { socketLimits } from '../../common/limits/sockets.ts';

/** The observable state of a connection. Bytes are counted from its beginning, except the unsent ones. */
export interface Line {
  readonly receivedBytes: number;
  /** Bytes accepted by the operating system. */
  readonly takenBytes: number;
  readonly unsentBytes: number;
  /** Whether a client that gets messages in pieces has much to read that it has not confirmed. */
  readonly isReadingPieces?: boolean;
}

export class SignsOfLife {
  readonly #line: Line;
  readonly #elapsed: () => number;
  #received = 0;
  /** The value of takenBytes at the last ping, and at the last one that was followed by a sign of life. */
  #takenAtPing = 0;
  #takenAtAnsweredPing = 0;
  #askedAt: number;
  #isAwaited = false;

  /** @param elapsed a monotonic clock, in milliseconds */
  constructor(line: Line, elapsed: () => number) {
    this.#line = line;
    this.#elapsed = elapsed;
    this.#askedAt = elapsed();
  }

  /** Called at intervals. @returns 'ask' to send a ping; 'leave' if the client is gone */
  look(): 'wait' | 'ask' | 'leave' {
    const { receivedBytes, takenBytes, unsentBytes } = this.#line;
    if (receivedBytes !== this.#received) {
      this.#received = receivedBytes;
      this.#takenAtAnsweredPing = this.#takenAtPing;
      this.#isAwaited = false;
    }
    if (unsentBytes > 0) {
      // The connection closes itself if the client accepts none of the unsent bytes.
      this.#isAwaited = false;
      return 'wait';
    }
    const since = this.#elapsed() - this.#askedAt;
    if (this.#isAwaited) return since > this.#allowedMilliseconds() ? 'leave' : 'wait';
    if (since < socketLimits.signOfLifeMilliseconds) return 'wait';
    this.#askedAt += since;
    this.#takenAtPing = takenBytes;
    this.#isAwaited = true;
    return 'ask';
  }

  #allowedMilliseconds(): number {
    // What follows the ping does not delay it. Counting that would keep a dead client for as long as it gets events.
    const onTheWay = Math.min(this.#takenAtPing - this.#takenAtAnsweredPing, socketLimits.systemBufferBytes);
    const forReport = this.#line.isReadingPieces ? socketLimits.reportMilliseconds : 0;
    return socketLimits.unreadMilliseconds + forReport + (onTheWay * 1_000) / socketLimits.slowestBytesPerSecond;
  }
}
