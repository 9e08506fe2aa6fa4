/** Does one round of some work at a time, and rests after it, so that requests coalesce. */

import { TidelineError } from '../../../common/errors.ts';
import { forgettingLimits } from '../../../common/limits/erasure.ts';
import type { Logger } from '../../../common/logger.ts';
import { ageOf, type Timers } from '../../environment/timers.ts';
import { GivenUp } from '../snapshots/renewing.ts';

export interface RoundsOptions {
  readonly timers: Timers;
  readonly logger: Logger;
  readonly heartbeatMilliseconds: number;
  /** Aborted once the replica is closed. */
  readonly signal: AbortSignal;
}

/** A load or a short outage fails a round or two, and is nobody's problem. */
const quietFailures = 2;

export class Rounds {
  readonly #options: RoundsOptions;
  #restingHeartbeats = 0;
  #waitedMilliseconds = 0;
  #failures = 0;
  #wake: (() => void) | undefined;
  /** Never rejects. */
  working: Promise<void> | undefined;
  /** Why the rounds keep failing. */
  problem: string | undefined;

  constructor(options: RoundsOptions) {
    this.#options = options;
    options.signal.addEventListener('abort', () => this.#wake?.());
  }

  /** Call it at each heartbeat. @param round does nothing if nothing is due */
  beat(round: () => Promise<void>): void {
    this.#wake?.();
    this.#restingHeartbeats -= 1;
    if (this.working || this.#restingHeartbeats > 0 || this.#options.signal.aborted) return;
    this.working = this.#run(round).finally(() => {
      this.working = undefined;
    });
  }

  /** Lets the round wait for a condition, for `forgettingLimits.patientHeartbeats` at most. */
  async until(isMet: () => boolean): Promise<void> {
    const { timers, signal } = this.#options;
    const begun = timers.now();
    for (let left = forgettingLimits.patientHeartbeats; left > 0 && !signal.aborted && !isMet(); left -= 1)
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    this.#waitedMilliseconds += ageOf(begun, timers);
    signal.throwIfAborted();
  }

  async #run(round: () => Promise<void>): Promise<void> {
    const { timers, heartbeatMilliseconds } = this.#options;
    const { restFactor, restMilliseconds } = forgettingLimits;
    const begun = timers.now();
    this.#waitedMilliseconds = 0;
    try {
      await round();
      [this.problem, this.#failures] = [undefined, 0];
    } catch (error) {
      this.#failures += 1;
      this.problem = this.#reported(error);
    }
    const rest = restFactor * (ageOf(begun, timers) - this.#waitedMilliseconds);
    this.#restingHeartbeats = Math.min(rest, restMilliseconds) / heartbeatMilliseconds;
  }

  #reported(error: unknown): string | undefined {
    const { logger, signal } = this.#options;
    const isExpected = error instanceof TidelineError || error instanceof GivenUp;
    if (signal.aborted || (isExpected && this.#failures <= quietFailures)) return undefined;
    const problem = error instanceof Error ? error.message : String(error);
    if (problem !== this.problem)
      logger[isExpected ? 'warn' : 'error']({ err: error }, 'erased bytes cannot be forgotten yet');
    return problem;
  }
}
