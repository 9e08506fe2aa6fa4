/**
 * S37. Numbers up to which a hub had all writes of an origin at a spoke's cursor. A spoke gets no dot of an entry that
 * came and went between two refreshes, so only these numbers show that such an entry is old.
 */
import type { Numbers } from '../crdt/delta.ts';
import type { Origin } from '../crdt/version.ts';
import { sha1 } from '../log/sealed.ts';

export interface CursorNumbers {
  /** Whether the numbers replace all earlier ones, which may be of a history that the hub has lost. */
  readonly isWhole: boolean;
  /** By `aliasOf`. */
  readonly numbers: Numbers;
}

const aliasDigits = 16;

/** An origin names its site and its replica, and a spoke must not learn who else is linked. */
export const aliasOf = (origin: Origin): string => sha1(origin).slice(0, aliasDigits);
