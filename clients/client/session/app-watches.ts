/** The app's watches. They outlast a change of the user, and then run again for the next one. */

import { plainAbort } from '../../connection/signals.ts';
import type { Operation } from '../api/operations.ts';
import { resultFrom } from '../api/results.ts';
import type { Result } from '../api/types.ts';
import { cleared } from '../users/session-errors.ts';

export interface AppWatch {
  readonly operation: Operation;
  next(result: Result): void;
  /** The server has ended a subscription. */
  ended(): void;
}

interface Watcher {
  watch(watch: AppWatch, signal: AbortSignal): void;
}

export class AppWatches {
  /** Each watch, with what ends its present run. */
  readonly #runs = new Map<AppWatch, AbortController | undefined>();
  #client: Watcher | undefined;

  /** The client with which the watches run now. */
  get client(): Watcher | undefined {
    return this.#client;
  }

  /** The watch runs from the next call of `start` on. */
  add(watch: AppWatch): void {
    this.#runs.set(watch, undefined);
  }

  remove(watch: AppWatch): void {
    this.#runs.get(watch)?.abort(plainAbort);
    this.#runs.delete(watch);
  }

  start(watch: AppWatch): void {
    const isWaiting = this.#runs.has(watch) && this.#runs.get(watch) === undefined;
    if (this.#client === undefined || !isWaiting) return;
    const ended = new AbortController();
    this.#runs.set(watch, ended);
    this.#client.watch(watch, ended.signal);
  }

  /** Ends all runs, and starts them with another client. @param client undefined while nobody's can answer */
  moveTo(client: Watcher | undefined): void {
    if (client === this.#client) return;
    this.#client = client;
    for (const [watch, ended] of this.#runs) {
      ended?.abort(plainAbort);
      this.#runs.set(watch, undefined);
    }
    for (const watch of [...this.#runs.keys()]) this.start(watch);
  }

  /** Takes the user's data off the screen, after the app has deleted it. */
  showCleared(): void {
    for (const { next } of [...this.#runs.keys()])
      next(resultFrom('device', { errors: cleared, extensions: { cleared: true } }));
  }

  clear(): void {
    this.#runs.clear();
  }
}
