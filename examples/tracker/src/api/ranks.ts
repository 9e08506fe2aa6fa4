/**
 * A column is sorted by its cards' ranks. There is always a rank between two others, so a move writes only the card
 * that moved, and the moves of several people merge.
 */
import { generateKeyBetween } from 'fractional-indexing';

interface Ranked {
  readonly _id: string;
  readonly rank: string;
}

const compare = (a: string, b: string) => (a < b ? -1 : a > b ? 1 : 0);

export const byRank = (a: Ranked, b: Ranked) => compare(a.rank, b.rank) || compare(a._id, b._id);

/** The rank that puts a card at this index of a column. */
export function rankAt(column: readonly Ranked[], index: number): string {
  const before = column[index - 1]?.rank ?? null;
  // Two people can give their cards the same rank at the same moment. Nothing fits between these, so skip the tie.
  const after = column.slice(index).find(({ rank }) => rank !== before)?.rank ?? null;
  return generateKeyBetween(before, after);
}
