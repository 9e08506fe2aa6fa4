/** Says how far a long load is: in the log, and in the answer about readiness. A short load says nothing. */
import { snapshotLimits } from '../../../common/limits/snapshots.ts';
import type { Logger } from '../../../common/logger.ts';
import type { Timers } from '../../environment/timers.ts';

/** Call it as a step of a load advances. @param line makes a line for people from the seconds since the step began */
export type Advanced = (line: (seconds: number) => string) => void;

export class LoadProgress {
  readonly #timers: Pick<Timers, 'now'>;
  readonly #logger: Logger;
  readonly #told: (line: string) => void;

  /** @param told gets each line that the log gets */
  constructor(timers: Pick<Timers, 'now'>, logger: Logger, told: (line: string) => void) {
    this.#timers = timers;
    this.#logger = logger;
    this.#told = told;
  }

  beginStep(): Advanced {
    const begunAt = this.#timers.now();
    let toldAt = begunAt;
    return (line) => {
      const now = this.#timers.now();
      if (now - toldAt < snapshotLimits.loadProgressMilliseconds) return;
      toldAt = now;
      const text = line((now - begunAt) / 1_000);
      this.#logger.info({}, text);
      this.#told(text);
    };
  }
}
