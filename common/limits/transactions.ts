import { kibibyte, mebibyte } from './units.ts';

/** The limits of transactions and their idempotency keys. */
export const transactionLimits = {
  /** One encoded transaction. Redis runs its append in one go, during which all other clients wait. */
  transactionBytes: 32 * mebibyte,
  /** The most documents that are committed or applied without a pause: some ten milliseconds. */
  appliedDocuments: 1_000,
  /**
   * The most differing documents that a replica lists as changes when it swaps its state for a loaded one. They take
   * one turn, of up to half a second, and some 40 MB. A swap without such a list ends the operations that are reading.
   */
  swappedDocuments: 20_000,
  /** One transaction in memory, in its wire form: several documents of the maximum size. */
  transactionMemoryBytes: 256 * mebibyte,
  /**
   * A document decoded from bytes may take this many times documentMemoryBytes. Replicas that are cut off may each
   * extend a document up to its limit; the merged document has the sum, and must not be refused.
   */
  mergedMemoryFactor: 4,
  /** Of the heap beyond fixedHeapBytes, a decoded document or transaction may take this share, if that is more. */
  decodedHeapShare: 2 / 3,
  /** What one write may add to a document that is already too large: enough for the stamps of changed values. */
  oversizedGrowthBytes: 4 * kibibyte,
  /** A transaction decoded from bytes: twice what a replica writes, as a later version may estimate differently. */
  foreignTransactionMemoryBytes: 512 * mebibyte,
  /** Idempotency keys: clients that were offline resend within a day. All replicas of a site need the same values. */
  keyMilliseconds: 24 * 60 * 60 * 1_000,
  /** Keys take 64 MiB at most, in blocks that are written to the disk while they fill up. */
  keyBlockBytes: 16 * kibibyte,
  keyBlocks: 4_096,
  /** Ids and collection names that are recorded with a key: enough for the results of ten requests. */
  recordedResultBytes: 256,
  /**
   * C60. The most documents that a check hashes because its filter cannot be logged exactly: about a millisecond. With
   * more, it conflicts with any write to them.
   */
  hashedNearMatches: 200,
  /** The runs of a commit in a row, while all others wait. Three suffice unless the state changes during each. */
  runsInLine: 8,
  /** How long a write waits for an index, or competes for what it requires. Less than a view lives. */
  contentionMilliseconds: 30_000,
  /**
   * Turns at a contested document. `milliseconds`: how long others hold back for a replica whose write was void, at
   * first and at most. `documents`: so many lines are remembered. `ofOne`: so many of one transaction's conditions.
   */
  documentTurns: { milliseconds: [50, 2_000], documents: 1_000, ofOne: 16 },
  /** The rulings on conditional transactions: those of 16 million positions, in at most 7 MB. */
  rulings: { positions: 1_024, documents: 16_384 },
} as const;

/** S60. What a hub keeps about requests that a device may have sent to several sites. */
export const requestRecordLimits = {
  /** How long a record stays beyond the lag of the slowest spoke: longer than a stamp for a key is in use. */
  keptMilliseconds: 2 * 24 * 60 * 60 * 1_000,
  /** Past this age or count, the hub drops records that an absent spoke may still need, and logs a warning. */
  longestMilliseconds: 90 * 24 * 60 * 60 * 1_000,
  records: 2_000_000,
  sweepMilliseconds: 60 * 60 * 1_000,
  /** The fields by which a record finds its spokes. With more, it goes to all spokes that have its collections. */
  placeCharacters: 16 * kibibyte,
  /** The notes about one document: on the writes of one client, or on the second runs of one spoke. */
  notes: 256,
} as const;
