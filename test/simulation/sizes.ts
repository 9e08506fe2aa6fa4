/**
 * The sizes of caches, pages and turns in a world. Most are so small that a few documents take the ways of millions.
 */
import { transactionLimits } from '../../common/limits/transactions.ts';
import type { ReplicaOptions, ReplicaTiming } from '../../replica/options.ts';

export interface Sizes {
  readonly documents: Pick<ReplicaOptions, 'recentDocumentBytes' | 'pageEntries'>;
  readonly timing: Pick<ReplicaTiming, 'appliedDocuments' | 'swappedDocuments'>;
  /** The steps of long work after which it pauses. */
  readonly stepsPerTurn: number;
  /** How long paused work waits for the next turn of the event loop. */
  readonly turnMilliseconds: number;
}

export const sizesOf = (seed: number): Sizes => ({
  documents: {
    // In half of all worlds, nearly every read is of the table.
    recentDocumentBytes: seed % 2 === 0 ? 0 : 1_000_000,
    // In two of five, indexes are deep.
    pageEntries: [3, 8][seed % 5],
  },
  timing: {
    // In two of three, entries of more than one or two documents are committed and applied in several turns.
    appliedDocuments: seed % 3 === 0 ? transactionLimits.appliedDocuments : seed % 3,
    // In three of seven, most swaps of the state have no list of changes.
    swappedDocuments: [0, 0, 5][seed % 7] ?? transactionLimits.swappedDocuments,
  },
  // In three of four, long work pauses after one step or a few.
  stepsPerTurn: [1, 2, 10][Math.floor(seed / 2) % 4] ?? 1_000,
  // In six of thirteen, answers, messages and faults arrive between the turns of such work.
  turnMilliseconds: [1, 1, 3, 3, 10, 10][seed % 13] ?? 0,
});
