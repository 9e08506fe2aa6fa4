/** The app's watches. They outlast a change of the user, and then run again for the next one. */
import { resultFrom } from '../api/results.ts';
import { cleared } from '../users/session-errors.ts';
import type { Queries } from '../watches/queries.ts';

export type Watch = Parameters<Queries['watch']>[0];

export class AppWatches {
  /** Each watch, with what ends its present run. */
  readonly #runs = new Map<Watch, AbortController | undefined>();
  #queries: Queries | undefined;

  /** Those with which the watches run now. */
  get queries(): Queries | undefined {
    return this.#queries;
  }

  /** The watch runs from the next call of `start` on. */
  add(watch: Watch): void {
    this.#runs.set(watch, undefined);
  }

  remove(watch: Watch): void {
    this.#runs.get(watch)?.abort();
    this.#runs.delete(watch);
  }

  start(watch: Watch): void {
    const isWaiting = this.#runs.has(watch) && this.#runs.get(watch) === undefined;
    if (this.#queries === undefined || !isWaiting) return;
    const ended = new AbortController();
    this.#runs.set(watch, ended);
    this.#queries.watch(watch, ended.signal);
  }

  /** Ends all runs, and starts them with other queries. @param queries undefined while nobody's can answer */
  moveTo(queries: Queries | undefined): void {
    if (queries === this.#queries) return;
    this.#queries = queries;
    for (const [watch, ended] of this.#runs) {
      ended?.abort();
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
