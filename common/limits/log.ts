import { kibibyte, mebibyte } from './units.ts';

/** The limits of the log, and of how replicas follow it. */
export const logLimits = {
  /** The maximum of one append. */
  appendBytes: mebibyte,
  /** An append without a reply by then counts as cut off, and writes go to the journal. */
  appendDeadlineMilliseconds: 2_000,
  /** Entries per read of the log. */
  readEntries: 500,
  /**
   * A read of the log stops at this many bytes, after at least one entry: it bounds the memory while a replica catches
   * up.
   */
  readBytes: 8 * mebibyte,
  /** A read of the log: the largest entry over a slow network. */
  readDeadlineMilliseconds: 10_000,
  /**
   * How long a transaction waits until the log contains everything that it saw. If a part is missing for a minute, its
   * replica is probably down. The log can do without that part, but the writes that wait behind the transaction cannot.
   */
  contextMilliseconds: 60_000,
  /** A heartbeat is a few hundred bytes; anything larger is not one. */
  heartbeatBytes: 64 * kibibyte,
  /** Entries buffered beyond a gap. More are dropped, as reading the log brings them. */
  waitingEntries: 10_000,
  heartbeatMilliseconds: 1_000,
  /** A replica that misses this many heartbeats is considered gone. */
  silentHeartbeats: 10,
  /**
   * P83. A replica that was heard within this many heartbeats, and did not say that it leaves, may come back. The site
   * only gets the next format if all of these read it.
   */
  formatHeartbeats: 60,
  /** Long enough for a new replica to hear every replica that runs and reaches the site. */
  listeningHeartbeats: 3,
  /** The newest entries, kept in memory to append again if the log is rolled back: a few minutes of a busy site. */
  keptEntryBytes: 32 * mebibyte,
  /** Chain hashes kept in memory to check tokens and messages. */
  knownMarks: 100_000,
  /** P100. The positions whose tokens a replica can tell from those of a lost history: at most 16 MB of a snapshot. */
  storedMarks: 4_000_000,
  /**
   * The recent history of the log: documents written, and about the bytes of their former states. A reader that resumes
   * within it gets the changes instead of the whole result.
   */
  recentHistory: { records: 100_000, bytes: 64 * mebibyte, collections: 100_000 },
  /**
   * Closed logs that are not ancestors, in a manifest. No dot refers to one, so old ones can be dropped; a replica that
   * followed one of these no longer finds it.
   */
  closedLogsBeside: 100,
  /**
   * Gaps in the numbers of origins that the log has passed over, kept in the snapshot: a line each. One appears when a
   * replica with a journal is away for long.
   */
  skippedNumbers: 1_000,
  /** Entries of the log that the journal records: more would have to be written at once when a replica is cut off. */
  journaledEntries: 10_000,
  /** A log begun on an empty Redis is not trimmed for a day, so that replicas of the former site can come back. */
  newLogKeepMilliseconds: 24 * 60 * 60 * 1_000,
  /** The record that a document was removed is kept for 30 days, by the newest time in the log. */
  removedMilliseconds: 30 * 24 * 60 * 60 * 1_000,
  /** How often older records are deleted, by the same clock: each time, all of them are read. */
  removedSweepMilliseconds: 24 * 60 * 60 * 1_000,
  /** The maximum size of the journal; above it, writes are refused. */
  journalBytes: 1024 * mebibyte,
  /** Bytes of log that an embedded store keeps for `transactions(after:)`. */
  embeddedLogBytes: 256 * mebibyte,
  /** A remote clock that is further ahead than this does not advance the local one. */
  clockDriftMilliseconds: 60_000,
} as const;
