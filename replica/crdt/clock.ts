/**
 * Hybrid logical clock in one safe integer: milliseconds * 1024 + counter (good until the year 2248). Source: Kulkarni
 * et al., Logical Physical Clocks and Consistent Snapshots (2014).
 */
import type { Time } from './version.ts';

const counterRange = 1024;
/** Ticks may carry a time that was received at the greatest drift beyond it. */
const overflowMilliseconds = 1_000;

export const millisecondsOf = (time: Time): number => Math.floor(time / counterRange);

/** The first time of a millisecond. */
export const timeAt = (milliseconds: number): Time => Math.floor(milliseconds) * counterRange;

export class HybridClock {
  readonly #now: () => number;
  readonly #maximumDriftMilliseconds: number;
  #last: Time = 0;

  /** @param now wall-clock milliseconds since 1970 */
  constructor(now: () => number, maximumDriftMilliseconds: number) {
    this.#now = now;
    this.#maximumDriftMilliseconds = maximumDriftMilliseconds;
  }

  get last(): Time {
    return this.isWrong(millisecondsOf(this.#last)) ? 0 : this.#last;
  }

  /** Whether this time is so far in the future that only a wrong clock can have given it. */
  isWrong(milliseconds: number): boolean {
    return milliseconds > this.#now() + this.#maximumDriftMilliseconds + overflowMilliseconds;
  }

  /** Returns a time later than all that were issued or received, except those that have turned out wrong. */
  tick(): Time {
    this.#last = Math.max(this.last + 1, this.#now() * counterRange);
    return this.#last;
  }

  /**
   * Advances the clock to a remote time. Returns false, and leaves the clock alone, if that time is too far ahead of
   * this machine's.
   */
  receive(time: Time): boolean {
    if (millisecondsOf(time) > this.#now() + this.#maximumDriftMilliseconds) return false;
    if (time > this.last) this.#last = time;
    return true;
  }
}
