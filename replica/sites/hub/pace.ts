/** S22. Spreads the work that one spoke asks of a replica over time, whichever of its connections asks. */
import { siteLimits } from '../../../common/limits/linked-sites.ts';
import { pause, type Timers } from '../../environment/timers.ts';

/** A spoke that was idle may do the work of so long at once. */
const burstMilliseconds = 1_000;
/** More than two of the largest messages take. A clock that is set back stops no spoke for longer. */
const longestMilliseconds = 10_000;

export class Pace {
  readonly #timers: Timers;
  #readyAt = 0;

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  get isIdle(): boolean {
    return this.#readyAt <= this.#timers.now();
  }

  /** Waits until the earlier messages have had their time. */
  async take(bytes: number, transactions: number): Promise<void> {
    const { bytesPerSecond, transactionsPerSecond } = siteLimits;
    const seconds = Math.max(bytes / bytesPerSecond, transactions / transactionsPerSecond);
    const now = this.#timers.now();
    const wait = Math.min(Math.max(this.#readyAt - now, -burstMilliseconds), longestMilliseconds);
    this.#readyAt = now + wait + 1_000 * seconds;
    if (wait >= 1) await pause(this.#timers, wait);
  }
}
