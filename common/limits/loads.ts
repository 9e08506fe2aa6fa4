import { kibibyte, mebibyte } from './units.ts';

/** The limits by which a server plans and shares the loads of devices. */
export const loadLimits = {
  /** Comparing one row by its digest takes as long as examining this many writes of other users. */
  writesPerComparedRow: 10,
  /**
   * The memory for the rows of first loads that are cached for other users: some 60,000 small rows. One scope may take
   * half.
   */
  keptLoadBytes: 48 * mebibyte,
  keptLoadNames: 10_000,
  /** The same for windows, whose documents it keeps, too. */
  keptWindowBytes: 16 * mebibyte,
  /** The filters and orders of scopes that are kept as GraphQL has read them. */
  keptFilterBytes: 8 * mebibyte,
  /**
   * The rows that a load reads again in one turn to adapt another user's cached rows. If more may differ, it reads all
   * rows in steps.
   */
  adaptedRows: 2_000,
  /** A LIVE sync leaves the rest of a larger version to a load, which is compressed. */
  liveBytes: 256 * kibibyte,
  liveRows: 1_000,
} as const;
