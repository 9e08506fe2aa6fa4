/**
 * Reports the mutations that are called before the device can run them, which a reload would lose.
 * They cannot be stored sooner: only the engine and the schema tell an edit from a sign-in with a password.
 */
import type { Status } from '../../connection/status.ts';
import { LeaveGuard } from '../../storage/leave-guard.ts';

export class EarlyMutations {
  readonly #status: Status;
  readonly #leaving = new LeaveGuard();
  #count = 0;

  /** @param status a part of the client's status that nothing else writes to */
  constructor(status: Status) {
    this.#status = status;
  }

  /** Counts a mutation as waiting, and has the browser ask before the page is left, until the promise settles. */
  async report(stored: Promise<unknown>): Promise<void> {
    this.#change(1);
    await Promise.allSettled([stored]);
    this.#change(-1);
  }

  /** The status is the present user's alone. The browser still asks, as the mutations are still at risk. */
  userLeft(): void {
    this.#status.close();
  }

  #change(difference: number): void {
    this.#count += difference;
    this.#leaving.set(this.#count > 0);
    this.#status.set({ waiting: this.#count });
  }
}
