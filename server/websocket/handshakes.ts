/**
 * L79. Node accepts one connection in a turn, and a socket's handshake, token and subscriptions make that turn long.
 *      When all clients return at once, the connection of a write would time out behind them in the system's backlog.
 *      So handshakes wait for a turn in which no socket has arrived, and they yield to requests (L100).
 */
import { socketLimits } from '../../common/limits/sockets.ts';
import type { Turns } from '../../replica/environment/turns.ts';
import type { Precedence } from '../traffic/precedence.ts';

/** More than one, so that handshakes keep up with sockets that arrive in most turns. */
const answeredInLull = 4;
/** L89. A busy server has few turns, so each answers a handshake for so many of its milliseconds, up to a limit. */
const millisecondsEach = 5;
const mostAnswered = 32;

export class Handshakes {
  readonly #elapsed: () => number;
  readonly #turns: Pick<Turns, 'inNextTurn'>;
  readonly #precedence: Precedence;
  /** Each with the time of its arrival, oldest first. */
  readonly #waiting = new Map<() => void, number>();
  #hasArrival = false;
  #turnBegun = 0;

  /** @param elapsed a monotonic clock, in milliseconds */
  constructor(elapsed: () => number, turns: Pick<Turns, 'inNextTurn'>, precedence: Precedence) {
    this.#elapsed = elapsed;
    this.#turns = turns;
    this.#precedence = precedence;
  }

  get waiting(): number {
    return this.#waiting.size;
  }

  /** @param answer is called in a later turn */
  add(answer: () => void): void {
    if (this.#waiting.size === 0) {
      this.#precedence.begin();
      this.#goOn();
    }
    this.#waiting.set(answer, this.#elapsed());
    this.#hasArrival = true;
  }

  #takeTurn(): void {
    if (this.#precedence.mustYield()) {
      this.#hasArrival = false;
      this.#turns.inNextTurn(() => this.#takeTurn());
    } else this.#answerSome();
  }

  #answerSome(): void {
    this.#precedence.begin();
    const [oldest = 0] = this.#waiting.values();
    const now = this.#elapsed();
    const isDue = !this.#hasArrival || now - oldest >= socketLimits.handshakeWaitMilliseconds;
    const share = Math.min(Math.floor((now - this.#turnBegun) / millisecondsEach), mostAnswered);
    let left = isDue ? Math.max(share, this.#hasArrival ? 1 : answeredInLull) : 0;
    this.#hasArrival = false;
    for (const answer of this.#waiting.keys()) {
      if (left-- === 0) break;
      this.#waiting.delete(answer);
      answer();
    }
    if (this.#waiting.size > 0) this.#goOn();
  }

  #goOn(): void {
    this.#turnBegun = this.#elapsed();
    this.#precedence.pause();
    this.#turns.inNextTurn(() => this.#takeTurn());
  }
}
