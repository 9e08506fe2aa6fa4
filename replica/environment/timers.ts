/** The clock and timers that the replica is given: tests and the simulation pass virtual ones. */

export interface Timers {
  /** Wall-clock milliseconds since 1970. */
  now(): number;
  /** Calls once after the delay, unless disposed before. The timer alone does not keep the process alive. */
  after(milliseconds: number, call: () => void): Disposable;
}

/** The age of a time. One in the future comes from a clock that was set back since, and counts as just as old. */
export const ageOf = (milliseconds: number, timers: Pick<Timers, 'now'>): number =>
  Math.abs(timers.now() - milliseconds);

export const pause = (timers: Timers, milliseconds: number): Promise<void> =>
  new Promise((resolve) => {
    timers.after(milliseconds, resolve);
  });

/** Exponential backoff: the delay before the next attempt, doubled each time. */
export class Backoff {
  readonly #first: number;
  readonly #longest: number;
  #next: number;

  /** The first and the longest delay, in milliseconds. */
  constructor([first, longest]: readonly [first: number, longest: number]) {
    this.#first = first;
    this.#longest = longest;
    this.#next = first;
  }

  /** @returns the next delay in milliseconds */
  next(): number {
    const milliseconds = this.#next;
    this.#next = Math.min(2 * milliseconds, this.#longest);
    return milliseconds;
  }

  /** Must be called when an attempt has succeeded. */
  reset(): void {
    this.#next = this.#first;
  }
}
