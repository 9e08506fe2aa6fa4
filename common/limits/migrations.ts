/** The limits of `migrate`. */
export const migrationLimits = {
  /** Documents in one request of `tideline migrate`. Each has a condition, and a void batch runs again. */
  migratedDocuments: 200,
  /** Calls of `migrate` for one document: enough for a step from each of many releases, and it ends an endless one. */
  migrateRounds: 32,
  /** The fields, and the members, of a document whose results are traced. Each costs further calls of the function. */
  migrateTrials: 256,
  /** The fields of a site from which values have moved. A replica forgets the oldest: a schema has far fewer. */
  vacatedFields: 1024,
  /** The note of a removal that waits to follow a moved value: its keypaths. A longer note only names its document. */
  lateRemovalBytes: 64 * 1024,
  /** All such notes, which a replica holds in memory too: some 15,000 removals. */
  allLateRemovalBytes: 8 * 1024 * 1024,
  /** A note in which `migrate` finds no move waits so long for a newer function: a deploy may be rolled back. */
  shelvedRemovalMilliseconds: 30 * 86_400_000,
  /** Of what `migrate` throws for one document: a message, not a dump. */
  migrateProblemCharacters: 500,
} as const;
