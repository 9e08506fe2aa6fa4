/** The limits of warnings, log lines and metrics. */
export const telemetryLimits = {
  /** `extensions.warnings` of one response: their number, and the documents and names that each looks at and lists. */
  warnings: 10,
  documentsPerWarning: 100,
  namesPerWarning: 20,
  /** Documents per collection that a start checks against the definition, in 100 ms. `tideline check` reads all. */
  documentsCheckedAtStart: 10_000,
  /** In development, a scan that reads so many documents is a warning: it begins to cost more than the request. */
  scanWarningDocuments: 1_000,
  /** Clients choose the shapes of queries, so the lines about them are limited: scans in all, slow ones per window. */
  scanWarningLines: 1_000,
  slowOperationLines: 20,
  slowOperationWindowMilliseconds: 60_000,
  /** The slowest fields that such a line names, and the length of a path or of the operation's name in it. */
  slowOperationFields: 5,
  loggedNameCharacters: 200,
  /** The positions by which a replica dates what a peer lacks: ten minutes of writes, far beyond any alert. */
  lagSamples: 600,
  /** The time series of `tideline_conflicts`: clients may make any number of collections. */
  conflictSeries: 100,
} as const;

/** The limits of traces. */
export const tracingLimits = {
  /** Of `graphql.document`. Each span of an operation repeats it. */
  documentCharacters: 2_000,
  /** The contexts of sampled writes that wait for the log, and as many for sinks: about 5 MB each. */
  contexts: 10_000,
  /** How long entries that were read wait for their contexts. A silent subscription must not stop the replica. */
  contextWaitMilliseconds: 100,
  /** The events of one write that get a span at one replica. A write may cause thousands. */
  deliveries: 10,
  /** How long a stop waits for the collector: a fraction of `shutdownMilliseconds`. */
  flushMilliseconds: 1_000,
} as const;
