import { kibibyte } from './units.ts';

/** The limits of the work in one turn of the event loop. */
export const turnLimits = {
  /** L76. The time for all long work in one turn of the event loop: small requests wait about so long. */
  turnMilliseconds: 5,
  /** L89. The most on a server whose small requests take many times as long between two turns. */
  busyTurnMilliseconds: 250,
  /** L100. While requests keep arriving, joins wait so many times as long as they have worked, up to a limit. */
  joinYieldFactor: 4,
  longestJoinYieldMilliseconds: 1_000,
  /** L70. Items of lists that all operations together have promised for later turns; each takes some two kilobytes. */
  promisedItems: 25_000,
  /** L70. A small heap has fewer. An item whose reads a live query records takes about an eighth of this. */
  heapBytesPerPromisedItem: 40 * kibibyte,
  /** Keys or records that one step reads, writes or deletes when all are walked through. */
  keysPerTurn: 2_000,
  /** Entries of the log that are encoded for the disk in one step: some hundred small ones, or one large one. */
  entryBytesPerTurn: 128 * kibibyte,
} as const;
