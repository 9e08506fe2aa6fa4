/** The kept queries whose values may have to be fetched again. They gather here until the sync is live. */
import type { AutoSync } from '../auto-sync/auto-sync.ts';

export class RefreshQueue {
  /** The keys of queries, in the order in which they are due. */
  readonly outdated = new Set<string>();
  /** The keys of queries whose rows or stored values have changed. */
  readonly changed = new Set<string>();
  readonly #autoSync: AutoSync;
  readonly #added: () => void;

  constructor(autoSync: AutoSync, added: () => void) {
    this.#autoSync = autoSync;
    this.#added = added;
    autoSync.onChange((key) => this.check([key]));
  }

  /** Has these queries checked, and refreshed if they turn out to lack values. */
  check(keys: readonly string[]): void {
    for (const key of keys) this.changed.add(key);
    this.#added();
  }

  outdateAll(): void {
    const latestFirst = [...this.#autoSync.queries].sort(([, a], [, b]) => b.usedAt - a.usedAt);
    this.outdate(latestFirst.map(([key]) => key));
  }

  outdate(keys: Iterable<string>): void {
    for (const key of keys) this.outdated.add(key);
    this.#added();
  }
}
