/**
 * W11. Former releases stored a write without what its user had seen, and without saying whether it was ever sent. It
 * must neither erase a newer edit nor count twice.
 */
import type { Tokens } from '../connection/reader.ts';
import { stampFrom } from '../connection/site-clock.ts';
import { changesOf } from './changes.ts';
import { type Identified, noBasis, type Write } from './write.ts';

/** @param tokens of the stored rows, before this release has changed them */
export function upgraded<Stored extends Write<Identified>>(
  writes: readonly Stored[],
  tokens: Tokens | undefined,
): readonly Stored[] {
  const lastByUser = new Map<unknown, string>();
  return writes.map((write) => {
    const follows = lastByUser.get(write.user);
    lastByUser.set(write.user, write.key);
    if (write.follows !== undefined) return write;
    // A write with a time replaces what is older. The first release stored no time, but its rows are nearly as old.
    const basis = write.made === undefined && { basis: { ...noBasis, ...(tokens && { token: tokens.newest }) } };
    // Writes are sent one after the other, so only the first can have arrived.
    const stamp = follows === undefined && mayCount(write) && { since: stampFrom(write.made?.first) };
    return { ...write, follows: follows ?? null, ...basis, ...stamp };
  });
}

/** Only the server knows which numbers are counters. */
const mayCount = ({ rows }: Write<Identified>): boolean =>
  rows.some((row) => changesOf(row.assumedMasterState, row.newDocumentState).some(({ is }) => typeof is === 'number'));
