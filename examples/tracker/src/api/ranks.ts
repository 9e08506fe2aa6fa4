/**
 * A column is sorted by its cards' ranks. There is always a rank between two others, so a move writes only the card
 * that moved, and the moves of several people merge.
 */
import { generateKeyBetween } from 'fractional-indexing';

export interface Ranked {
  readonly rank: string | null;
}

/** The rank that puts a card at this index of a column. */
export function rankAt(column: readonly Ranked[], index: number): string {
  const before = column[index - 1]?.rank ?? null;
  // Two people can give their cards the same rank at the same moment. Nothing fits between these, so skip the tie.
  const after = column.slice(index).find(({ rank }) => rank !== before)?.rank ?? null;
  return generateKeyBetween(before, after);
}
