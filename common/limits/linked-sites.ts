import { kibibyte, mebibyte } from './units.ts';

/** The limits of what a hub and its spokes exchange. */
export const siteLimits = {
  /** The writes that a spoke keeps for its hub, as a journal does. Their index takes some 100 bytes for each. */
  backlogBytes: 1024 * mebibyte,
  backlogTransactions: 1_000_000,
  /** How long a confirmed write stays, for a hub that is restored from a backup. */
  confirmedMilliseconds: 7 * 24 * 60 * 60 * 1_000,
  /** S12. With more unconfirmed writes, refreshes wait: each would replay them. */
  replayedTransactions: 10_000,
  /** One message of writes, and the messages that may be unanswered. A larger transaction goes alone. */
  pushTransactions: 1_000,
  pushBytes: mebibyte,
  pushesAtOnce: 32,
  unansweredBytes: 4 * mebibyte,
  /** S22. What a replica of a hub takes from one spoke in a second. Further messages wait. */
  transactionsPerSecond: 10_000,
  bytesPerSecond: 8 * mebibyte,
  /** S22. A message of writes, any other message to a hub, and the items of a list in one. */
  pushMessageBytes: 33 * mebibyte,
  messageBytes: 4 * mebibyte,
  messageItems: 10_000,
  /** S22. The origins of one spoke: each stays in every replica of the hub for ever. */
  origins: 20_000,
  /** S22. The refused writes that a hub keeps of one spoke. A further one ends the connection. */
  refusedWrites: 100_000,
  refusedCharacters: 256 * mebibyte,
  /** The connections of one spoke at one replica. A further one ends the oldest. */
  connections: 2,
  /** S10. A page of documents, and the pages that the spoke has not taken yet. */
  pageDocuments: 1_000,
  pageBytes: mebibyte,
  unreadMessages: 1_000,
  unreadBytes: 8 * mebibyte,
  /**
   * The changed documents that may wait for a slow spoke. With more, the hub disconnects it, and the sites run a
   * comparison (S10).
   */
  waitingDocuments: 200_000,
  /** S10. The documents of a range with one digest, and the ranges of one request. */
  rangeDocuments: 32,
  ranges: 256,
  /** S10. How often the cursor of an idle spoke moves, and how often a spoke compares in any case. */
  idleMilliseconds: 30_000,
  comparisonMilliseconds: 7 * 24 * 60 * 60 * 1_000,
  /** The documents of a refresh that one transaction has, and the memory that they take. */
  refreshDocuments: 10_000,
  refreshBytes: 8 * mebibyte,
  /** How long other replicas wait before they continue a large refresh that the connected replica has begun. */
  placingMilliseconds: 5_000,
  /**
   * How long a client that has changed sites waits for a token of the other site. A working link needs one round trip.
   * After a second, a device would suspect that the network blocks its mutation.
   */
  otherSiteMilliseconds: 750,
  /**
   * For a write that replaces what its user saw at a spoke: how many of that spoke's origins, and how many paths of a
   * document, it records.
   */
  seenOrigins: 16,
  seenPaths: 64,
  /** S19. The origins whose unconfirmed writes a token names: some 50 characters each. */
  tokenOrigins: 4,
  /** S19. The tokens that a replica asks its hub about at once, and the characters of each. */
  questions: 32,
  questionCharacters: 2 * kibibyte,
  /** S19. The least time between two rounds of questions, and between two about one token: each is a log entry. */
  questionMilliseconds: 20,
  questionAgainMilliseconds: 1_000,
  /** S19. The questions of one connection that wait at the hub, and the answers that a spoke keeps. */
  openQuestions: 1_000,
  answers: 128,
  /** The hub's positions whose chain hashes a spoke keeps, and those that one page brings: up to 4 bytes each (S19). */
  keptMarks: 1_000_000,
  pageMarks: 100_000,
  /** The documents of which a replica remembers that they left the scope, and were not removed. */
  departures: 20_000,
  /** How long a hub knows that a document was in a scope, beyond the lag of its slowest spoke. */
  departureMilliseconds: 7 * 24 * 60 * 60 * 1_000,
  departureSweepMilliseconds: 60 * 60 * 1_000,
  /** The previous values that a hub keeps of one document, and the characters that they may add to one transaction. */
  departureNotes: 256,
  departureCharacters: 8 * mebibyte,
  /**
   * The dependents of a spoke's removal that the hub handles in one transaction. Each may leave a note for its own
   * dependents.
   */
  cascadeDocuments: 500,
  /** How often a spoke checks whether a collection that it keeps local can be shared. */
  obstacleMilliseconds: 10_000,
  /** S15. How long an operator's acceptance of a loss holds, or the request for a spoke's copies. */
  acceptanceMilliseconds: 60 * 60 * 1_000,
} as const;

/** The limits of the status of a link. */
export const linkStatusLimits = {
  /** How often a replica looks at its links, and so the most transactions that their status takes. */
  lookMilliseconds: 1_000,
  /** How often a hub asks a spoke that follows for its figures, and how often changed figures are stored. */
  figuresMilliseconds: 10_000,
  /** How often a link that stays as it is gets stored again. After a crash, `since` may be so much too early. */
  renewalMilliseconds: 5 * 60_000,
  /** The spokes that have time series of their own, and those that one finding of `doctor` names. */
  spokeSeries: 250,
  namedSpokes: 5,
  /** The documents that a paused spoke names. Once the operator has mended them, it names the next. */
  namedDocuments: 5,
  /** The refused writes of one page, as each may have half a document of values; and those of one dismissal. */
  refusedPage: 100,
  dismissals: 1_000,
  /** How long one request applies refused writes: well within the time-outs of clients and proxies. */
  applyingMilliseconds: 10_000,
} as const;

/** S22. The WebSocket between a spoke and its hub. */
export const linkLimits = {
  /** How often each end sends a ping, and after how many without a byte from the other it gives the link up. */
  pingMilliseconds: 5_000,
  silentPings: 4,
  handshakeMilliseconds: 10_000,
  /** The wait before a spoke connects again doubles from the first to the longest; after a refusal, to the last. */
  firstRetryMilliseconds: 100,
  longestRetryMilliseconds: 3_000,
  refusedRetryMilliseconds: 10_000,
  /** The failed attempts after which a replica of a spoke lets another one try. */
  attemptsOfReplica: 8,
  /** A link that has lasted for so long counts as working, whatever ends it. */
  steadyMilliseconds: 5_000,
  /** The different lines that are logged about a link until it is steady again. */
  loggedProblems: 20,
  /** How often a new spoke looks whether its first refresh is there. */
  refreshLookMilliseconds: 20,
  /** The links at one replica of a hub, and how often one spoke may connect: each time may cost a comparison. */
  spokes: 2_000,
  connectionsPerMinute: 120,
  /** What a hub reads from one link in a second, after decompression. Writes have a lower limit in `sites`. */
  messagesPerSecond: 5_000,
  bytesPerSecond: 16 * mebibyte,
  /** The longest message of a hub, and what either end keeps for a link that is not read. Credit allows far less. */
  hubMessageBytes: 256 * mebibyte,
  unsentBytes: 160 * mebibyte,
} as const;

/** S21. The bytes of attachments between a spoke and its hub. */
export const linkedFileLimits = {
  /** The documents with an attachment among which a hub looks for one in a scope, if the spoke names none there. */
  documentsSearched: 1_000,
  /** The files that a spoke sends at once, the connections of each of its replicas, and its requests at the hub's. */
  sentAtOnce: 4,
  connections: 16,
  requestsAtOnce: 64,
  /** The most bytes of a file in one request, and the least to which a spoke halves that for a proxy. */
  pieceBytes: 64 * mebibyte,
  leastPieceBytes: 32 * kibibyte,
  /** The least after a cut, which may as well come from a bad line: each piece costs a round trip. */
  leastCutPieceBytes: 512 * kibibyte,
  /** How often a piece seeks the hub's replica that has the pieces before it: more than a hub has replicas. */
  pieceOffers: 8,
  /** A question of which files the hub has: its size, and how long `state` waits for the answer. */
  questionBytes: mebibyte,
  questionMilliseconds: 3_000,
  /** How long a request may go without a byte. */
  silenceMilliseconds: 20_000,
  /** The pause after a failed connection, and how often in a row a fetch that has begun tries again. */
  retryMilliseconds: 1_000,
  fetchRetries: 30,
  /** The first and the longest pause before a file is sent again that the hub has refused, or no replica has. */
  refusedRetryMilliseconds: [1_000, 5 * 60_000],
} as const;
