/** Loads and saves the progress of a replication. */

import {
  isOfFirstFormat,
  migrateFirstFormat,
  presentFormat,
  presentMembersOf,
  type StoredProgress,
} from '../migrations/rxdb-progress.ts';
import type { Standing } from './edits.ts';
import type { LocalCopy } from './local-copy.ts';
import { begun, newRound, type Progress } from './progress.ts';

export interface LedgerOptions {
  readonly copy: LocalCopy;
  readonly schemaVersion: number;
  load(): Promise<{ readonly stored: StoredProgress; readonly savedAt: number } | undefined>;
  /** @throws if the replication has ended: nothing more may be sent */
  save(stored: StoredProgress): Promise<void>;
}

export class Ledger {
  readonly #options: LedgerOptions;
  #progress = begun();

  constructor(options: LedgerOptions) {
    this.#options = options;
  }

  get progress(): Progress {
    return this.#progress;
  }

  get standing(): Standing {
    const { tokens, round } = this.#progress;
    return { token: tokens?.oldest ?? tokens?.newest, round };
  }

  /** Another tab may have been at work meanwhile. @param takeovers how often the collection has changed hands */
  async load(takeovers: number): Promise<void> {
    const { load, schemaVersion, copy } = this.#options;
    const found = await load();
    if (found === undefined || (found.stored.takeovers ?? 0) !== takeovers) {
      this.#progress = { ...begun(), hasKnownOwner: true, takeovers, written: undefined, schemaVersion };
      return await this.save({});
    }
    const { stored, savedAt } = found;
    this.#progress = { ...begun(), ...(await presentMembersOf(stored, savedAt, copy)) };
    // A migration changes documents, and leaves them in their places in the storage.
    if (stored.schemaVersion !== schemaVersion) this.#progress = { ...this.#progress, sentUpTo: null, schemaVersion };
    if (isOfFirstFormat(stored))
      await this.save({ ...(await migrateFirstFormat(stored, this.#progress, copy)), round: newRound() });
  }

  async save(change: Partial<Progress>): Promise<void> {
    this.#progress = { ...this.#progress, ...change };
    await this.#options.save({ ...this.#progress, ...presentFormat });
  }
}
