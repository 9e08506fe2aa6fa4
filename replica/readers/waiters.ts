/** Requests that wait until this replica shows the version of their token. */
import { asError } from '../../common/as-error.ts';
import { ReplicaBehindError } from '../../common/errors.ts';
import type { Timers } from '../environment/timers.ts';

interface Waiter {
  /** Whether the replica shows that version. @throws {TokenUnreachableError} */
  readonly isHere: () => boolean;
  readonly resolve: () => void;
  readonly reject: (error: Error) => void;
  readonly timer: Disposable;
}

export class Waiters {
  readonly #timers: Timers;
  readonly #waiters = new Set<Waiter>();

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  /** @param missing counts the transactions that the replica still lacks; called on timeout */
  wait(isHere: () => boolean, maximumMilliseconds: number, missing: () => number): Promise<void> {
    return new Promise((resolve, reject) => {
      const timer = this.#timers.after(maximumMilliseconds, () => {
        this.#waiters.delete(waiter);
        reject(new ReplicaBehindError(missing(), maximumMilliseconds));
      });
      const waiter: Waiter = { isHere, resolve, reject, timer };
      this.#waiters.add(waiter);
    });
  }

  /** Call it after each change of the state. */
  check(): void {
    if (this.#waiters.size === 0) return;
    for (const waiter of [...this.#waiters]) {
      try {
        if (!waiter.isHere()) continue;
        waiter.resolve();
      } catch (error) {
        waiter.reject(asError(error));
      }
      waiter.timer[Symbol.dispose]();
      this.#waiters.delete(waiter);
    }
  }
}
