/** What a server keeps for `Replica.inspection`. */
export const inspectionLimits = {
  /** The ids that a finding lists of a collection's incomplete documents: enough to begin with, and still a line. */
  incompleteIds: 10,
  /** One for each second: five minutes. */
  samples: 300,
  /** A quicker run costs one comparison. Below this, nobody would look for a remedy. */
  slowMilliseconds: 10,
  /** The slow operations that are kept, and the open subscriptions that are listed: more than anybody reads. */
  operations: 100,
  operationCharacters: 4_000,
  /** Otherwise the slow runs of one bad hour would keep all others out. */
  operationKeptMilliseconds: 24 * 60 * 60 * 1_000,
  /** Three heartbeats: one may be lost, or late. */
  silenceMilliseconds: 3_000,
  /** The most for `transactions(perSecond:)`, which holds as many back. More than anybody can watch. */
  transactionsPerSecond: 100,
} as const;

/** The failed and denied requests that each replica keeps for its admin. */
export const failureLimits = {
  /** Equal failures share one. More than anybody reads. */
  entries: 200,
  /** Of their JSON, which one write carries to the replica that asks. */
  bytes: 128 * 1_024,
  keptMilliseconds: 24 * 60 * 60 * 1_000,
  /** Clients choose their names, and how many root fields they ask for. Also for roles and rules. */
  nameCharacters: 200,
  names: 8,
  ruleCharacters: 400,
  /** An invalid operation is parsed once more, for its names. This much takes a fraction of a millisecond. */
  parsedCharacters: 4_000,
  /** Replicas look for a question once a second, and one look may be late. */
  waitMilliseconds: 4_000,
  lookMilliseconds: 50,
  /** Nobody waits for an older question, even if the clocks of replicas differ. */
  questionMilliseconds: 5 * 60 * 1_000,
} as const;

/** The limits of the records of who uses deprecated fields. */
export const deprecationLimits = {
  /** A crash loses the counts of this time. */
  storeMilliseconds: 60_000,
  /** Clients choose their names, so each field keeps only so many users, the latest. Its totals have all. */
  users: 20,
  nameCharacters: 100,
} as const;
