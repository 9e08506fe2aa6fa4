/**
 * Takes erased values out of a prefix's events and history, once for each request to forget: before its next snapshot
 * or the rewrite of its file, whichever comes first.
 */
import { snapshotLimits } from '../../../common/limits/snapshots.ts';
import type { Steps, Turns } from '../../environment/turns.ts';
import type { Prefix } from '../../state/prefix/prefix.ts';
import type { Tables } from '../../table/table.ts';
import { requestsIn } from '../forgetting-records.ts';
import { GivenUp } from '../snapshots/renewing.ts';
import type { TableWriter } from '../table-writer.ts';

export interface ScrubbingOptions {
  readonly state: { readonly prefix: Prefix };
  readonly tables: Pick<Tables, 'forgotten'>;
  readonly tableWriter: Pick<TableWriter, 'flush'>;
  readonly turns: Turns;
  readonly signal: AbortSignal;
}

export class Scrubbing {
  readonly #options: ScrubbingOptions;
  readonly #scrubbed = new WeakMap<Prefix, number>();

  constructor(options: ScrubbingOptions) {
    this.#options = options;
  }

  isDue(prefix: Prefix): boolean {
    return requestsIn(prefix) > (this.#scrubbed.get(prefix) ?? this.#options.tables.forgotten ?? 0);
  }

  async scrub(prefix: Prefix): Promise<void> {
    if (!this.isDue(prefix)) return;
    const request = requestsIn(prefix);
    await this.run(prefix, prefix.events.scrub());
    this.#scrubbed.set(prefix, request);
  }

  /** Does steps that change a prefix, and lets its table keep up. @throws as `check` does */
  async run(prefix: Prefix, steps: Steps<void>): Promise<void> {
    const { tableWriter, turns } = this.#options;
    const { documents } = prefix;
    do {
      if (turns.isOver) {
        const isCrowded =
          documents.changedCount >= snapshotLimits.checkpointDocuments || documents.indexes.store.excess > 0;
        if (isCrowded) await tableWriter.flush();
        await turns.later('background');
      }
      this.check(prefix);
    } while (!steps.next().done);
  }

  /** @throws {GivenUp} nobody may read the prefix any more */
  check(prefix: Prefix): void {
    if (this.#options.signal.aborted) throw new GivenUp('the replica stops');
    if (this.#options.state.prefix !== prefix) throw new GivenUp('the state was loaded anew');
  }
}
