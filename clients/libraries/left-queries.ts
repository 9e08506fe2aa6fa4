/**
 * A library keeps the last result of a query that is no longer used, and shows it at the next mount. A null that
 * stands for a missing value would then show although the server has the value. So such a query keeps its watch until
 * the value has come.
 */
import { libraryLimits } from '../../common/limits/libraries.ts';
import type { LiveQuery } from './live-query.ts';
import type { Request } from './page.ts';

/** The queries that have waited longest, if there are too many. Each of them costs a watch. */
export const beyondLimit = <Left>(left: Iterable<Left>): Left[] => [...left].slice(0, -libraryLimits.leftQueries);

export class LeftQueries<Sent extends Request> {
  readonly #queriesByKey = new Map<string, LiveQuery<Sent>>();
  readonly #putAway: (key: string, query: LiveQuery<Sent>) => void;

  /** @param putAway is called once for each query, when it needs its watch no longer */
  constructor(putAway: (key: string, query: LiveQuery<Sent>) => void) {
    this.#putAway = putAway;
  }

  add(key: string, query: LiveQuery<Sent>): void {
    this.#queriesByKey.set(key, query);
    if (query.loading > 0 || !query.hasHole) this.end(key);
    for (const old of beyondLimit(this.#queriesByKey.keys())) this.end(old);
  }

  /** @param fill gets each query whose values have come */
  follow(fill: (query: LiveQuery<Sent>) => void): void {
    for (const [key, query] of this.#queriesByKey) {
      query.follow();
      if (!query.advance() || query.hasHole) continue;
      if (query.shown.every(({ result }) => result.data && !result.errors)) fill(query);
      this.end(key);
    }
  }

  /** @returns the query, if it was waiting */
  end(key: string): LiveQuery<Sent> | undefined {
    const query = this.#queriesByKey.get(key);
    this.#queriesByKey.delete(key);
    if (query) this.#putAway(key, query);
    return query;
  }

  clear(): void {
    for (const key of this.#queriesByKey.keys()) this.end(key);
  }
}
