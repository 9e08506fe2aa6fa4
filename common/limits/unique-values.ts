/** The limits of unique keys. */
export const uniqueLimits = {
  /** Documents that a write scans while the index of a unique key is built: tens of milliseconds in one turn. */
  documentsScannedForKey: 10_000,
  /** Values of a unique key that a report names as duplicates, and documents that it names for each. */
  duplicatesNamed: 10,
  /** Duplicates that a replica keeps in memory and lists. It looks for further ones when these are settled. */
  duplicatesListed: 100,
} as const;

/** How linked sites ask the decider of a unique key. */
export const deciderLimits = {
  /** How long a write waits for a link that counts as down: the status of a link lags by a second. */
  linkMilliseconds: 2_000,
  /** How long a write waits for the next answer. A way from one spoke to another and back passes six commits. */
  answerMilliseconds: 8_000,
  /** The age at which a site removes a request that its replica has left behind. No commit waits for so long. */
  requestMilliseconds: 60_000,
  /** Between two looks for work that no change has announced. */
  lookMilliseconds: 1_000,
  /** Requests or answers in one transaction: far fewer documents than a hub takes. */
  batchRecords: 500,
} as const;

/** The numbers that devices hold in advance, by `sequence({ reserve })`. */
export const reserveLimits = {
  /** The greatest `reserve`. Each refill looks up all numbers of its block in the index: a few milliseconds. */
  blockNumbers: 1_000,
  /** Blocks of one user in one sequence. Each cleared storage and each private window leaves one behind. */
  blocksPerUser: 32,
  /** How long a block stays with its device at least, after that has last connected. */
  keptMilliseconds: 7 * 86_400_000,
  /** A request that changes no number notes its time only this often. */
  renewalMilliseconds: 86_400_000,
  /** Numbers that a block remembers after a spoke has used them, so that the mutation can be sent again. */
  lentNumbers: 100,
  /** Reserved numbers in one mutation. Its further documents get their numbers from the server. */
  operationNumbers: 1_000,
} as const;
