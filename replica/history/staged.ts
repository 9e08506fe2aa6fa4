/**
 * A transaction on its way into the log. This replica made it, took it from a journal, or applied it in a former log.
 */

import { decodeDelta, encodeDelta } from '../codec/delta-codec.ts';
import type { Delta } from '../crdt/delta.ts';
import { atOnce } from '../environment/turns.ts';
import type { JournaledTransaction } from '../log/journal.ts';
import type { CutContext } from './contexts.ts';
import type { KeptTransaction } from './kept-entries.ts';

/** `bytes` and `context` are as the transaction was made. The context in `delta` is cut for the next log. */
export interface StagedTransaction extends JournaledTransaction {
  readonly delta: Delta;
}

export const isConditional = ({ delta }: Pick<StagedTransaction, 'delta'>): boolean => delta.conditions !== undefined;

/** Stages a transaction that was applied here and that the new log lacks. */
export function stagedAgain({ delta, context }: KeptTransaction): StagedTransaction {
  const { origin, number } = delta;
  const { log, position, numberBefore } = delta.context;
  return {
    origin,
    number,
    numberBefore,
    bytes: atOnce(encodeDelta(delta)),
    context: context ?? { log, position, mark: '' },
    delta,
  };
}

/** Translates a transaction's original context for another history. */
export function recut(transaction: StagedTransaction, cut: CutContext): StagedTransaction {
  const { bytes, delta, context } = transaction;
  return { ...transaction, delta: { ...delta, context: cut(decodeDelta(bytes), context) } };
}
