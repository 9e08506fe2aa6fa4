/** Brings a replica to the end of the log, for callers that have no causality token, such as a browser's navigation. */
import { operationLimits } from '../../common/limits/operations.ts';
import type { Timers } from '../../replica/environment/timers.ts';
import type { Replica } from '../../replica/replica.ts';

export class LogEnd {
  readonly #replica: Pick<Replica, 'catchUp'>;
  readonly #timers: Timers;
  /** How long a caller has waited in vain for an answer that Redis still owes. Only more patient ones wait again. */
  #waitedInVain = 0;

  constructor(replica: Pick<Replica, 'catchUp'>, timers: Timers) {
    this.#replica = replica;
    this.#timers = timers;
  }

  /** Waits for a limited time. @returns whether the replica has all that the log had */
  reach(milliseconds: number = operationLimits.catchUpMilliseconds): Promise<boolean> {
    if (milliseconds <= this.#waitedInVain) return Promise.resolve(false);
    return new Promise((resolve) => {
      const timer = this.#timers.after(milliseconds, () => {
        this.#waitedInVain = Math.max(this.#waitedInVain, milliseconds);
        resolve(false);
      });
      const end = (isCurrent: boolean) => {
        timer[Symbol.dispose]();
        this.#waitedInVain = 0;
        resolve(isCurrent);
      };
      this.#replica.catchUp().then(
        () => end(true),
        () => end(false),
      );
    });
  }
}
