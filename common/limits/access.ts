import { kibibyte } from './units.ts';

/** The limits of tokens, rules and the audit log. */
export const accessLimits = {
  /** Compiled rights in the cache: enough for all principals that are active at once, at some kibibytes each. */
  rightsKept: 10_000,
  /**
   * Verified tokens that are remembered, as verifying one takes as long as answering a request. With tokens of 1 kB,
   * this is 20 MB.
   */
  verifiedTokens: 20_000,
  /** A longer header is verified each time: few issuers write tokens beyond 4 kB. */
  verifiedTokenCharacters: 8 * kibibyte,
  /** A secret that signs tokens, or is one: as long as its SHA-256 (RFC 7518, section 3.2), so nobody can guess it. */
  secretBytes: 32,
  /** A JWKS: a key takes less than 4 kB, with a certificate, and issuers have a handful. */
  keySetBytes: 256 * kibibyte,
  keySetMilliseconds: 5_000,
  /** Keys that an issuer has withdrawn are refused after this time. */
  keySetAgeMilliseconds: 5 * 60 * 1_000,
  /** The shortest time between two reads of a JWKS: anybody can send tokens of unknown keys. */
  keySetPauseMilliseconds: 10_000,
  /** The interval at which the tokens of open connections are checked for their expiry. */
  tokenLookMilliseconds: 500,
  /** How long `authenticate` may take: longer than a slow database, and shorter than clients wait. */
  authenticateMilliseconds: 10_000,
  /** The cookie of an open connection is checked again after this time, so a sign-out ends it soon. */
  cookieAgeMilliseconds: 5_000,
  /** Such checks at each look. The application gets at most 200 a second, so 10,000 sockets take 50 s. */
  cookieChecksAtOnce: 100,
  /** Connections outlast a failing `authenticate` so long, as all would come back at once. */
  cookieGraceMilliseconds: 60_000,
  /** The shortest time between two lines about a failing `authenticate`, which fails for every request. */
  cookieLogMilliseconds: 10_000,
  /** One line of the audit log: documents that it lists, and characters of a name that a client chose. */
  auditedDocuments: 100,
  auditedNameCharacters: 200,
  /** Entries of `extensions.access`: more than a person reads, and about 50 kB. */
  accessDecisions: 100,
  /** The time between two attempts to record the guarded fields: well within the time between two deploys. */
  guardedFieldsRetryMilliseconds: 5_000,
} as const;

/** How exactly a server keeps MAX_CUT_OFF_SECONDS. */
export const cutOffLimits = {
  /** Each look reads the end of the log, as each heartbeat does. A short limit needs more looks. */
  lookMilliseconds: 1_000,
  looksInLimit: 4,
  /** After a crash, a server may count so much too much. Each save flushes a small file. */
  saveMilliseconds: 10_000,
  savesInLimit: 10,
} as const;
