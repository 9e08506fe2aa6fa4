/**
 * Rules and the reads of custom resolvers cannot pause. If one needs an unfinished index, the operation is abandoned
 * without a commit, and runs again once the index is whole.
 */

import { indexLimits } from '../../common/limits/indexes.ts';
import { operationLimits } from '../../common/limits/operations.ts';
import type { Turns } from '../../replica/environment/turns.ts';
import type { DocumentReader } from '../../replica/query/indexes/document-reader.ts';
import type { LateIndexes } from '../../replica/query/indexes/late-indexes.ts';
import type { Replica } from '../../replica/replica.ts';

interface Services {
  readonly replica: Replica;
  readonly turns: Turns;
  /** A monotonic clock, in milliseconds. */
  readonly elapsed: () => number;
}

/** The runs of one operation. */
export class IndexPatience {
  readonly #services: Services;
  #late: LateIndexes | undefined;
  /** When its first run was abandoned. */
  #since: number | undefined;

  constructor(services: Services) {
    this.#services = services;
  }

  /** Begins a run over a new view. An operation that has waited for too long scans instead. */
  begin({ lateIndexes }: DocumentReader): void {
    const waited = this.#since === undefined ? 0 : this.#services.elapsed() - this.#since;
    this.#late = lateIndexes;
    if (lateIndexes) lateIndexes.isRepeatable = waited < indexLimits.waitMilliseconds;
  }

  /** Ends the run. @returns undefined if its result counts; otherwise resolves when the next run may begin */
  end(): Promise<void> | undefined {
    const late = this.#late;
    this.#late = undefined;
    if (!late?.isRepeatable) return undefined;
    late.isRepeatable = false;
    return late.missed && this.#nextRun(late.missed);
  }

  /** @throws {TidelineError} a spoke is still in the middle of a refresh */
  async #nextRun(indexed: Promise<void>): Promise<void> {
    const { replica, turns, elapsed } = this.#services;
    this.#since ??= elapsed();
    await indexed;
    // Many operations may wait for one index, and must not all run in one turn.
    await turns.later();
    // Halfway through a large refresh, a spoke has parts of transactions.
    if (!replica.isWhole) await replica.waitFor(replica.token, operationLimits.tokenWaitMilliseconds);
  }
}

/**
 * A mutation with resolvers that only the server has never starts over, as they may have charged a card. So its first
 * request scans for lack of an index, and the later ones wait for that index before they begin.
 */
export class MissedIndexes {
  readonly #byOperation = new WeakMap<object, Promise<void>>();

  /** @param reader of a run that has ended */
  note(operation: object, { lateIndexes }: DocumentReader): void {
    const built = lateIndexes?.missed?.then(() => void this.#byOperation.delete(operation));
    if (built) this.#byOperation.set(operation, built);
  }

  waitOf(operation: object): Promise<void> | undefined {
    return this.#byOperation.get(operation);
  }
}
