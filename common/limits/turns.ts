import { kibibyte } from './units.ts';

/** The limits of the work in one turn of the event loop. */
export const turnLimits = {
  /** The time for all long work in one turn of the event loop: small requests wait about so long. */
  turnMilliseconds: 5,
  /**
   * The most time for long work in one turn, on a server whose small requests take many times as long between two
   * turns.
   */
  busyTurnMilliseconds: 250,
  /**
   * While requests keep arriving, handshakes and new subscriptions wait this many times as long as they have worked, up
   * to a limit.
   */
  joinYieldFactor: 4,
  longestJoinYieldMilliseconds: 1_000,
  /** The items of long lists that all operations together may leave for later turns. Each takes some two kilobytes. */
  promisedItems: 25_000,
  /**
   * A small heap allows one such item for this many bytes. An item whose reads a live query records takes about an
   * eighth of this.
   */
  heapBytesPerPromisedItem: 40 * kibibyte,
  /** Keys or records that one step reads, writes or deletes when all are walked through. */
  keysPerTurn: 2_000,
  /** Entries of the log that are encoded for the disk in one step: some hundred small ones, or one large one. */
  entryBytesPerTurn: 128 * kibibyte,
} as const;
