/**
 * Decides which offered transactions a log admits now. All adapters share these rules, and Redis runs them in its
 * append script.
 * - A transaction whose number the log has is skipped, so an append can be repeated.
 * - The append stops before a transaction whose predecessor or dependency is missing, unless it is overdue (P41).
 * - Consecutive transactions of one origin share an entry.
 */
import type { Origin } from '../crdt/version.ts';
import type { OfferedTransaction } from './log.ts';

export type Group = readonly [OfferedTransaction, ...OfferedTransaction[]];

export interface Admission {
  /** Consecutive transactions of one origin, of which each names the one before it. Each group becomes an entry. */
  readonly groups: readonly Group[];
  /** The new last number of each origin whose number changes, including skipped ones. */
  readonly numbers: ReadonlyMap<Origin, number>;
}

/** @param lastNumber returns the last number of an origin in the log, or 0 */
export function admit(transactions: readonly OfferedTransaction[], lastNumber: (origin: Origin) => number): Admission {
  const groups: [OfferedTransaction, ...OfferedTransaction[]][] = [];
  const numbers = new Map<Origin, number>();
  const known = (origin: Origin): number => numbers.get(origin) ?? lastNumber(origin);
  let group: [OfferedTransaction, ...OfferedTransaction[]] | undefined;
  for (const transaction of transactions) {
    const { origin, number, numberBefore, isOverdue } = transaction;
    // The log already contains it, or has skipped it.
    if (number <= known(origin)) {
      group = undefined;
      continue;
    }
    const missing = missingOf(transaction, known);
    if (missing.length > 0 && !isOverdue) break;
    for (const [name, at] of missing) numbers.set(name, at);
    const last = group?.at(-1);
    if (group && last?.origin === origin && last.number === numberBefore) group.push(transaction);
    else {
      group = [transaction];
      groups.push(group);
    }
    numbers.set(origin, number);
  }
  return { groups, numbers };
}

/** The numbers that its context names and the log lacks. */
function missingOf(
  { origin, numberBefore, seen }: OfferedTransaction,
  known: (origin: Origin) => number,
): readonly (readonly [Origin, number])[] {
  const missing: (readonly [Origin, number])[] = numberBefore > known(origin) ? [[origin, numberBefore]] : [];
  for (const [name, number] of seen) if (name !== origin && number > known(name)) missing.push([name, number]);
  return missing;
}
