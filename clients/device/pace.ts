/**
 * Resolvers are synchronous, and cannot pause. So a read that needs a long scan is aborted, the scan runs in steps, and
 * the read then runs again.
 *
 * Known limit: a mutation never pauses, and neither does a watch after its first result. If either needs a new index,
 * the scan blocks the page.
 *
 * Source: React's Suspense.
 */
import type { Steps } from '../../replica/environment/turns.ts';

/** Some tenths of a millisecond. */
export const rowsPerStep = 256;

/** Ends a read. Whoever catches it must finish the steps, which keep their result for the next run. */
export class Paused {
  readonly rest: Steps<unknown>;

  constructor(rest: Steps<unknown>) {
    this.rest = rest;
  }
}

export class Pace {
  #stepsLeft = Number.POSITIVE_INFINITY;

  /** Runs a read whose scans may take so many steps together. */
  within<Result>(steps: number, read: () => Result): Result | Paused {
    this.#stepsLeft = steps;
    try {
      return read();
    } catch (error) {
      if (error instanceof Paused) return error;
      throw error;
    } finally {
      this.#stepsLeft = Number.POSITIVE_INFINITY;
    }
  }

  /** @throws {Paused} only during `within`, and never before the first step */
  finish<Result>(steps: Steps<Result>): Result {
    for (;;) {
      const step = steps.next();
      if (step.done) return step.value;
      this.#stepsLeft -= 1;
      if (this.#stepsLeft < 0) throw new Paused(steps);
    }
  }
}
