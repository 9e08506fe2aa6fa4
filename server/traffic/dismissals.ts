/**
 * The connections that stay open for long: WebSockets and streams of events. A server that drains sends them away one
 * after another, so that the other replicas do not get all their clients at once.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { drainLimits } from '../../common/limits/shutdown.ts';

export interface Dismissible {
  /** Ends the connection so that its client reconnects. Called at most once; never rejects. */
  dismiss(): Promise<void>;
}

export class Dismissals {
  /** Oldest first. */
  readonly #open = new Set<Dismissible>();
  /** The fraction of a connection that was due, and could not be dismissed yet. */
  #owed = 0;

  add(connection: Dismissible): void {
    this.#open.add(connection);
  }

  delete(connection: Dismissible): void {
    this.#open.delete(connection);
  }

  /** Dismisses this share of the open connections, the oldest first. @param share from 0 to 1 */
  dismiss(share: number): void {
    this.#owed += share * this.#open.size;
    for (const connection of this.#open) {
      if (this.#owed < 1) return;
      this.#owed -= 1;
      this.#open.delete(connection);
      void connection.dismiss();
    }
  }
}

/** Resolves once a connection that is being dismissed has nothing left to say. It looks first in a later turn. */
export async function untilIdle(isBusy: () => boolean): Promise<void> {
  do await sleep(drainLimits.stepMilliseconds);
  while (isBusy());
}
