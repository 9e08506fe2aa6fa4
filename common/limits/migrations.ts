/** The limits of `migrate`. */
export const migrationLimits = {
  /** Documents in one request of `tideline migrate`. Each has a condition, and a void batch runs again. */
  migratedDocuments: 200,
  /** Calls of `migrate` for one document: enough for a step from each of many releases, and it ends an endless one. */
  migrateRounds: 32,
  /** The fields, and the members, of a document whose results are traced. Each costs further calls of the function. */
  migrateTrials: 256,
  /** The removals that wait to follow a moved value. Each holds a document, so the log only names further removals. */
  lateRemovals: 10_000,
  /** Of what `migrate` throws for one document: a message, not a dump. */
  migrateProblemCharacters: 500,
} as const;
