/** The clock and timers that the replica is given: tests and the simulation pass virtual ones. */
import type { Steps } from './turns.ts';

export interface Timers {
  /** Wall-clock milliseconds since 1970. */
  now(): number;
  /** Calls once after the delay, unless disposed before. The timer alone does not keep the process alive. */
  after(milliseconds: number, call: () => void): Disposable;
}

export const pause = (timers: Timers, milliseconds: number): Promise<void> =>
  new Promise((resolve) => {
    timers.after(milliseconds, resolve);
  });

/**
 * Waits for the next turn of the event loop. Long work calls it between its steps, so that requests are answered in the
 * meantime.
 */
export const turn = (timers: Timers): Promise<void> => pause(timers, 0);

/** Does the first step now, and each further one in a turn of its own. */
export async function inTurns<Result>(steps: Steps<Result>, timers: Timers): Promise<Result> {
  for (let step = steps.next(); ; step = steps.next()) {
    if (step.done) return step.value;
    await turn(timers);
  }
}

/** The same work in longer steps, each of about so many milliseconds. */
export function* joinedSteps<Result>(steps: Steps<Result>, timers: Timers, milliseconds: number): Steps<Result> {
  for (let begun = timers.now(), step = steps.next(); ; step = steps.next()) {
    if (step.done) return step.value;
    // The clock may be set back.
    if (Math.abs(timers.now() - begun) < milliseconds) continue;
    yield;
    begun = timers.now();
  }
}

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
