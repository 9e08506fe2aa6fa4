/** Keeps the writes of a mutation's first run. If no row changes before it is queued, its first replay reuses them. */
import type { QueuedOperation, Trial } from './engine-types.ts';
import { sameJson } from './results.ts';
import type { Effect } from './store.ts';

/** What decides the writes of an operation, besides its document. */
const inputsOf = ({ operationName, variables, seed, writtenAt, matched, numbers, files }: QueuedOperation) => [
  operationName,
  variables,
  seed,
  writtenAt,
  matched,
  numbers,
  files,
];

export class LastTrial {
  readonly #operation: QueuedOperation;
  readonly #effect: Effect;

  constructor(tried: QueuedOperation, { matched, numbers }: Trial, effect: Effect) {
    this.#operation = { ...tried, matched, numbers };
    this.#effect = effect;
  }

  /** For a replay over the very rows of the trial. @returns undefined for another operation */
  effectOf(operation: QueuedOperation): Effect | undefined {
    const own = this.#operation;
    const isSame = operation.document === own.document && sameJson(inputsOf(operation), inputsOf(own));
    return isSame ? this.#effect : undefined;
  }
}
