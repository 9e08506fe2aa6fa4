/** The limits of jobs, which work outside of requests. */
export const jobLimits = {
  /** A replica that is silent for longer has lost its jobs (O30). Another replica then takes them within 5 s. */
  jobLeaseMilliseconds: 3_000,
  /** How often a holder renews a lease, and the other replicas try to take it. */
  jobLeaseLookMilliseconds: 500,
  /** How long a job that has to end may take to record what it has done. A job that hangs delays a stop no longer. */
  jobStopMilliseconds: 1_000,
} as const;

/** The limits of schedules. */
export const scheduleLimits = {
  /** Each has its own lease. */
  count: 100,
  /** Long enough for a nightly report. All attempts must end within the day for which their keys last. */
  usualTimeoutSeconds: 600,
  longestTimeoutSeconds: 4 * 60 * 60,
  /**
   * The attempts for one due time at one replica. With these delays, they bridge an outage of two and a half minutes.
   */
  attempts: 5,
  retryMilliseconds: [10_000, 80_000],
  /** Timers do not follow a wall clock that is set, or a machine that sleeps. */
  lookMilliseconds: 10_000,
} as const;

/** The limits of the expiry of documents. */
export const expiryLimits = {
  /**
   * How long an expired document stays, so that a write that postpones its expiry can reach the log, also from a
   * replica whose clock is somewhat behind.
   */
  graceMilliseconds: 10_000,
  /** A look costs one search in an index. */
  lookMilliseconds: 2_000,
  /** Documents of one transaction, and its writes by `onRemove`: other commits wait some milliseconds. */
  batch: 200,
  steps: 1_000,
  /**
   * How soon a refused removal is tried again. Documents that get an expiry time before the place that the job has
   * reached wait as long.
   */
  retryMilliseconds: 30_000,
} as const;

/** The limits of a removal whose dependents do not fit into its transaction. */
export const removalLimits = {
  /** Dependents that one transaction of the job removes or clears: other commits wait some milliseconds. */
  batch: 500,
  /** Of each of Better Auth's own references, so many dependents go at once: more than a person has teams. */
  urgentDependents: 500,
  /** Dependents are hidden up to so many references from the removed document. Each level adds a join to their rule. */
  hiddenLevels: 4,
  /** How far a batch descends, which bounds the stack. Below that, a dependent gets a note of its own. */
  depth: 100,
  /** How soon a batch that `beforeCommit` has refused is tried again. */
  retryMilliseconds: 30_000,
} as const;
