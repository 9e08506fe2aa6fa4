import { kibibyte } from './units.ts';

/** The limits of the connections to Redis. */
export const redisLimits = {
  /** The arguments of one request to Redis. Longer ones go in pieces: an operator or a host may allow only 1 MiB. */
  redisRequestBytes: 960 * kibibyte,
  /** Pieces of a sender that has ended expire, later than the largest transaction takes at each piece's deadline. */
  redisPieceMilliseconds: 5 * 60 * 1_000,
  /** Sentinels that each connection listens to for a new master: deployments have three or five. */
  watchedSentinels: 10,
  /** The interval of pings to Redis, and the silence after which a connection counts as lost. */
  redisProbeMilliseconds: 250,
  redisSilenceMilliseconds: 1_250,
  /** The longest pause between two attempts to reconnect. It is short, so that a replica soon notices Redis again. */
  redisRetryMilliseconds: 500,
  /** The interval at which a replica reads the settings of Redis again, which an operator may change while it runs. */
  durabilityMilliseconds: 10_000,
  /** Positions that one script trims from the log, as all clients wait for it. */
  trimmedPositions: 10_000,
  /**
   * Commands for chunks of a snapshot in flight at once. Made in one turn, they block other work no longer than one
   * chunk does.
   */
  chunkCommandsAtOnce: 64,
} as const;
