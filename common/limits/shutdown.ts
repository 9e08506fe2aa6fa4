/** The limits of a shutdown. */
export const shutdownLimits = {
  /** A signal this soon after the first is the same Ctrl-C, passed on by npm; a person who presses twice is slower. */
  sameSignalMilliseconds: 500,
  /** From SIGTERM, or from the end of SHUTDOWN_DELAY_SECONDS, to exit. */
  shutdownMilliseconds: 5_000,
  /** The part of it for running requests: longer than an append that ends in the journal. */
  settleMilliseconds: 2_500,
  /** The part of it for clients to read the last responses and to close. */
  goodbyeMilliseconds: 500,
  /** The longest wait for an empty backlog of connections, before the port closes. */
  lullMilliseconds: 500,
} as const;

/** The limits of the drain before a shutdown. */
export const drainLimits = {
  /** The part of the delay in which sockets stay: a load balancer would still send their clients back. */
  noticeShare: 1 / 4,
  /** How often some sockets are dismissed, and a dismissed one is checked for running operations. */
  stepMilliseconds: 20,
  /** After the port is closed, the connections that it has just accepted may still bring a request. */
  lingerMilliseconds: 250,
} as const;
