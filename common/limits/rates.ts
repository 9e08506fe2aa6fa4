import { mebibyte } from './units.ts';

/** The limits of what one client may use. */
export const rateLimits = {
  /**
   * The cost of one client's operations in a minute: 10,000 objects or 1,000 writes a second. Half of it, which a
   * client may use at once, is an import of 25,000 rows, or a first sync of 100,000.
   */
  clientCostPerMinute: 600_000,
  /** The part of it that a client may use at once, as for an import: the rest becomes available evenly. */
  clientCostBurst: 1 / 2,
  /** The smallest operation takes as long as ten objects of a page. */
  costOfOperation: 10,
  /** The processor time that a client gets at each replica in a minute: a tenth. */
  clientMillisecondsPerMinute: 6_000,
  /** With less, a client that has used up its reserve would wait for more than a minute. */
  leastClientMillisecondsPerMinute: 1_000,
  /** The time that a client may use at once: dozens of screens, even with cold code on a slow machine. */
  clientReserveMilliseconds: 10_000,
  /** The time that its short operations may take beyond that, before it is refused. */
  clientDebtMilliseconds: 500,
  /** Its operations that wait for time: each holds a view. The screens of several tabs have fewer. */
  clientWaitingOperations: 64,
  /** A client that was refused in the last second waits this long for each of its open requests. */
  slowdownMilliseconds: 250,
  /** No request waits longer for it: clients and proxies must see the refusal before they time out. */
  longestSlowdownMilliseconds: 5_000,
  /** The requests that wait for it at once, of all clients: some megabytes. */
  slowedRequests: 1_000,
  /**
   * The bytes that one client may upload in a day: several films, but too few to fill a disk before an operator
   * notices.
   */
  clientUploadBytesPerDay: 10 * 1024 * mebibyte,
  /** The part of all sockets, subscriptions and bytes in flight that one client may hold. */
  clientShare: 1 / 4,
} as const;
