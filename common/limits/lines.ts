import { kibibyte, mebibyte } from './units.ts';

/** How long a client waits on a slow or dead line. */
export const lineLimits = {
  /** A request that is silent for so long gets a probe beside it. */
  quietMilliseconds: 2_000,
  /** Between probes that get no answer. A write then arrives within 5 seconds of the network's return. */
  searchMilliseconds: 2_000,
  /** The longest time between probes that are answered. */
  restMilliseconds: 10_000,
  /** A probe may wait so long in the queue of a busy line. */
  queueMilliseconds: 30_000,
  /** An idle line that brings no byte for so long counts as offline. */
  offlineMilliseconds: 5_000,
  /** The server's time for a request that is costly to repeat. */
  answerMilliseconds: 60_000,
  /** Half of 32 kbit/s, as requests share the line. */
  slowestBytesPerSecond: 2_000,
  /** React Native shows an answer only once it is whole, so its deadlines allow for an answer of this size. */
  unseenAnswerBytes: mebibyte,
  /** Takes 4 seconds at 32 kbit/s. */
  firstBatchBytes: 16 * kibibyte,
  /** Proxies refuse more than a megabyte by default. */
  batchBytes: 512 * kibibyte,
  /** A batch should take so long: several round trips, and little to lose at a cut. */
  batchMilliseconds: 6_000,
  /** The status reports a mutation that has had no answer for so long. */
  overdueMilliseconds: 30_000,
  /** A mutation is refused as blocked no sooner, so that a proxy's passing fault can end. */
  blockedMilliseconds: 20_000,
  /** A new device waits so long to learn which claim names its user. A page waits two seconds for its user. */
  subjectMilliseconds: 1_500,
  /** How long a visitor's device waits to learn whose cookie it has: some round trips on a poor network. */
  cookieUserMilliseconds: 3_000,
  /**
   * A device that has a user waits longer, because the cookie may be another's by now. Only a server that is silent for
   * so long counts as absent. It is below `cookieRetryMilliseconds`, after which the question is replaced.
   */
  absentServerMilliseconds: 14_000,
  /**
   * If the server has not said whose cookie it is, the device asks again after this time, because an idle tab makes no
   * other request.
   */
  cookieRetryMilliseconds: 15_000,
} as const;
