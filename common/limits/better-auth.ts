/** The limits of `tideline/better-auth`. */
export const betterAuthLimits = {
  /** Sessions whose claims a replica remembers: as many as tokens, at less than a kibibyte each. */
  cachedSessions: 20_000,
  /** How long Better Auth waits for `createTideline`, as a plugin may read while the application starts. */
  attachMilliseconds: 10_000,
  /** Runs of a transaction. One rival wins each round, so this many can compete for one row. */
  transactionAttempts: 25,
  /** Rows that one transaction of `deleteMany` removes: it takes one turn, and has room for their dependents. */
  removedAtOnce: 500,
} as const;
