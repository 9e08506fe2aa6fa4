import { kibibyte, mebibyte } from './units.ts';

/** What a site stores for its sinks. All replicas derive it from the log, so these belong to the site's format. */
export const eventLimits = {
  /** Delivered events can be replayed for so long. */
  keptMilliseconds: 24 * 60 * 60 * 1_000,
  /** Of one sink: some hundred thousand events. They are in each data folder, and in each snapshot. */
  keptBytes: 256 * mebibyte,
  /** The documents of one event, and its paths: enough for a batch of an import. */
  valueBytes: 4 * mebibyte,
  /** A selection that no replica has had for so long is dropped. A deployment by mistake is undone sooner. */
  undeclaredMilliseconds: 24 * 60 * 60 * 1_000,
  /** How often a selection is confirmed: a transaction each time. */
  confirmMilliseconds: 60 * 60 * 1_000,
  /** How often a replica looks for what is too old, and how many events one transaction drops: a few milliseconds. */
  tidyMilliseconds: 60_000,
  droppedAtOnce: 256,
} as const;

/** The limits of the delivery of events. */
export const sinkLimits = {
  /** Each sink has its own copy of its events, and its own lease. */
  count: 100,
  /** The events of one attempt, and their stored bytes: most receivers take a body of a megabyte. */
  usualBatch: 100,
  largestBatch: 1_000,
  batchBytes: 512 * kibibyte,
  /** Standard Webhooks recommends 15 to 30 s. */
  usualTimeoutSeconds: 30,
  longestTimeoutSeconds: 3_600,
  /** The first and the longest delay after a failure. One request a minute burdens no receiver. */
  backoffMilliseconds: [500, 60_000],
  /** A wrong `Retry-After` stops a sink for no longer. */
  retryAfterMilliseconds: 60 * 60 * 1_000,
  /** The cursor is moved by a transaction, so not for each event. */
  saveMilliseconds: 1_000,
  /** How soon a sink notices the commands of an operator. */
  lookMilliseconds: 500,
  /** What is read of a receiver's answer, and what is kept of it or of an error's message. */
  answerBytes: 64 * kibibyte,
  problemCharacters: 500,
  /** The dead letters of one sink. More than these mean an outage, not bad events, so the sink waits. */
  deadLetters: 1_000,
  /** Writes of handlers, each caused by the one before. A longer chain is a loop. */
  chain: 8,
  /** The events of one page of a feed, and the open streams of one replica and of one client there. */
  feedEvents: 1_000,
  feedStreams: 1_000,
  feedStreamsOfClient: 16,
} as const;
