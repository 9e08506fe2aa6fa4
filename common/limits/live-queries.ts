import { kibibyte, mebibyte } from './units.ts';

/** The limits of live queries and pages of changes. */
export const liveLimits = {
  /** Writes that live events can name to their authors: those that a client may have missed while it reconnected. */
  recentWrites: 1_000,
  /** Keys under which one live query is filed. A query with more is notified of every change of its collection. */
  liveQueryKeys: 10_000,
  /** Part of the API: the `replica` subscription sends at most one event per second. */
  statusMilliseconds: 1_000,
  /**
   * Documents that a live query may find when it is opened, if it keeps all of them in memory: some 100 MB of small
   * ones. A rule may find as many behind a reference, as a live query watches them.
   */
  liveDocuments: 100_000,
  /**
   * Documents and lists that one live query shows behind references or through custom resolvers: it keeps them, some
   * 250 MB of small ones.
   */
  liveReads: 250_000,
  /**
   * A user's own documents behind one `some`, such as memberships, that are read in one turn and kept in memory. With
   * more, each write needs a lookup for this user.
   */
  grantDocuments: 2_000,
  /**
   * The JSON of a first event that is kept for other users who subscribe to the same. Its reads take several times as
   * much.
   */
  keptFirstCharacters: 256 * kibibyte,
  /** A live aggregate keeps its groups and all numbers behind a minimum or maximum: some four million fit. */
  liveAggregateBytes: 64 * mebibyte,
  /** Changes since a resuming reader's token, which are applied in one turn. After more, it gets the whole result. */
  resumedChanges: 4_000,
  /**
   * The recent writes that are indexed for reconnecting devices, for each form of rule: some 30 MB, and eight minutes
   * at 200 writes a second.
   */
  indexedWrites: 100_000,
  /** Writes to one collection that are checked for lost rights at a cache's hit. After more, the query is cheaper. */
  cachedResultChanges: 200,
  /** Documents that a page of `changes` tests before it takes a newer version: a fifth of a second, in turns. */
  changesLookedAt: 20_000,
  /** From a copy's last page until its replica builds the order of changes: that page and a live query go first. */
  changesOrderDelayMilliseconds: 2_000,
  /** The changes that pages of `changes` have found for the pages after them, of all clients together: some 20 MB. */
  keptListings: 200_000,
  /**
   * The history of the fields that rules read, for each collection that is synced under a rule: its records, the
   * bytes of one, and of all that a request reads. Most take under a hundred bytes; a map of some hundred members fits.
   */
  fieldHistory: { records: 100_000, bytes: 16 * kibibyte, readBytes: 8 * mebibyte },
} as const;

/** The limits of a watched query. */
export const watchedQueryLimits = {
  /** Of its result as JSON: two results are compared in one turn. */
  characters: 8 * mebibyte,
  /** It rests so many times as long as its execution took, and at most so many milliseconds. */
  restFactor: 3,
  restMilliseconds: 1_000,
  /** The first and the longest pause after an error that may pass without a write. */
  retryMilliseconds: [1_000, 60_000],
} as const;
