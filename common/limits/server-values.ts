import { mebibyte } from './units.ts';

/** The limits of the server's values that a device keeps. */
export const serverValueLimits = {
  /** Of the stored values of one query, as JSON. Each change stores them all again. */
  characters: mebibyte,
  /** The different counts that the server reports for one query. Beyond them, a field that counts is stored whole. */
  counts: 10_000,
  /** The whole answers that a tab has in memory, because it cannot store them or has not yet. */
  answers: 50,
  /** The unmounted queries whose values a device keeps live. Each is a subscription at the server. */
  watches: 20,
  /** Between two refreshes of the values of the other queries. */
  refreshMilliseconds: 600_000,
  /** A user's memberships of one kind that `viewer.grants` lists. Beyond that, it has only their number. */
  grants: 1_000,
} as const;
