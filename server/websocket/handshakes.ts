/**
 * L79. Node accepts one connection in a turn, and a socket's handshake, token and subscriptions make that turn long.
 *      When all clients return at once, the connection of a write would time out behind them in the system's backlog.
 *      So handshakes wait for a turn in which no socket has arrived.
 */
import { socketLimits } from '../../common/limits/sockets.ts';
import type { Turns } from '../../replica/environment/turns.ts';

/** More than one, so that handshakes keep up with sockets that arrive in most turns. */
const answeredInLull = 4;

export class Handshakes {
  readonly #elapsed: () => number;
  readonly #turns: Pick<Turns, 'inNextTurn'>;
  /** Each with the time of its arrival, oldest first. */
  readonly #waiting = new Map<() => void, number>();
  #hasArrival = false;

  /** @param elapsed a monotonic clock, in milliseconds */
  constructor(elapsed: () => number, turns: Pick<Turns, 'inNextTurn'>) {
    this.#elapsed = elapsed;
    this.#turns = turns;
  }

  get waiting(): number {
    return this.#waiting.size;
  }

  /** @param answer is called in a later turn */
  add(answer: () => void): void {
    if (this.#waiting.size === 0) this.#turns.inNextTurn(() => this.#answerSome());
    this.#waiting.set(answer, this.#elapsed());
    this.#hasArrival = true;
  }

  #answerSome(): void {
    const [oldest = 0] = this.#waiting.values();
    const isOverdue = this.#elapsed() - oldest >= socketLimits.handshakeWaitMilliseconds;
    let left = this.#hasArrival ? Number(isOverdue) : answeredInLull;
    this.#hasArrival = false;
    for (const answer of this.#waiting.keys()) {
      if (left-- === 0) break;
      this.#waiting.delete(answer);
      answer();
    }
    if (this.#waiting.size > 0) this.#turns.inNextTurn(() => this.#answerSome());
  }
}
