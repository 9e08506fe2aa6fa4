import { kibibyte, mebibyte } from './units.ts';

/** How a device moves files on a bad network. */
export const fileTransferLimits = {
  /** Browsers open six connections to a server, which the sync, mutations and probes need too. */
  requestsAtOnce: 2,
  /** A second at 32 kbit/s, and half of what strict firewalls take. */
  leastPieceBytes: 4 * kibibyte,
  /** More than twice the time that a piece should take. It grows by as much after each stall. */
  silenceMilliseconds: 15_000,
  /** Between the checks whether a failing transfer is blocked. About seven of them decide. */
  checkMilliseconds: 20_000,
  /** The server is silent while it hashes and stores a whole file, so a large file gets more time. */
  finishedBytesPerSecond: mebibyte,
} as const;

/** How a device hashes files. */
export const fileHashLimits = {
  /** Photos fit. WebCrypto takes only whole files, which are then in memory three times. */
  webCryptoBytes: 32 * mebibyte,
  /** For the app's own hash. Memory is the lesser cost there, as Hermes would need minutes. */
  appBytes: 128 * mebibyte,
  /** Between two looks at the clock. Hermes needs less than a turn for it. */
  sliceBytes: 4 * kibibyte,
  /** A hash in JavaScript pauses after half a frame. */
  turnMilliseconds: 8,
} as const;
