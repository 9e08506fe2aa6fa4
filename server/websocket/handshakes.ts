/**
 * Node accepts one connection in a turn, and a socket's handshake, token and subscriptions make that turn long. When
 * all clients return at once, the connection of a write would time out behind them in the system's backlog. So
 * handshakes wait for a turn in which neither a socket nor a request has arrived.
 */
import type { Turns } from '../../replica/environment/turns.ts';
import { type Arrivals, Precedence } from '../traffic/precedence.ts';

/** More than one, so that handshakes keep up with sockets that arrive in most turns. */
const fewestAnswered = 4;
/** A busy server has few turns, so a turn answers one handshake for this many of its milliseconds, up to a limit. */
const millisecondsEach = 5;
const mostAnswered = 32;

export class Handshakes {
  readonly #elapsed: () => number;
  readonly #turns: Pick<Turns, 'inNextTurn'>;
  readonly #arrivals: Arrivals;
  readonly #precedence: Precedence;
  /** Oldest first. */
  readonly #waiting = new Set<() => void>();
  #turnBegun = 0;

  /** @param elapsed a monotonic clock, in milliseconds */
  constructor(elapsed: () => number, turns: Pick<Turns, 'inNextTurn'>, arrivals: Arrivals) {
    this.#elapsed = elapsed;
    this.#turns = turns;
    this.#arrivals = arrivals;
    this.#precedence = new Precedence(arrivals, elapsed);
  }

  get waiting(): number {
    return this.#waiting.size;
  }

  /** @param answer is called in a later turn */
  add(answer: () => void): void {
    if (this.#waiting.size === 0) {
      this.#precedence.wake();
      this.#precedence.pause();
      this.#awaitTurn();
    }
    this.#waiting.add(answer);
    this.#arrivals.noteSocket();
  }

  #awaitTurn(): void {
    this.#turnBegun = this.#elapsed();
    this.#turns.inNextTurn(() => (this.#precedence.mustYield() ? this.#awaitTurn() : this.#answerSome()));
  }

  #answerSome(): void {
    this.#precedence.begin();
    const share = Math.floor((this.#elapsed() - this.#turnBegun) / millisecondsEach);
    let left = Math.min(Math.max(share, fewestAnswered), mostAnswered);
    for (const answer of this.#waiting) {
      if (left-- === 0) break;
      this.#waiting.delete(answer);
      this.#arrivals.noteSocket();
      answer();
    }
    if (this.#waiting.size === 0) return;
    this.#precedence.pause();
    this.#awaitTurn();
  }
}
