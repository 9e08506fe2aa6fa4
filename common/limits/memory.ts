import { mebibyte } from './units.ts';

/** The limits of the heap and its caches. */
export const memoryLimits = {
  /** The part of the heap for the program, the recent history, the newest entries, idempotency keys and the like. */
  fixedHeapBytes: 256 * mebibyte,
  /**
   * The share of the rest for documents that did not change since they were written to the table: these need not be
   * decoded again. The other half is for indexes, live queries, requests and garbage.
   */
  recentDocumentShare: 0.5,
  /** Their limit in Node's default heap: some 200,000 small ones. They get their share of what an operator adds. */
  recentDocumentBytes: 256 * mebibyte,
  /** Their limit in the smallest heaps. Without a cache, an index decodes its pages again for each entry. */
  leastRecentDocumentBytes: 4 * mebibyte,
  largestDefaultHeapBytes: 4_144 * mebibyte,
  /**
   * The share of V8's heap limit that may be in use after a garbage collection. Above it, writes are refused: with less
   * to spare, V8 spends most of its time on collections, and then ends the process.
   */
  fullHeapShare: 0.8,
  /** What stays free of even the smallest V8 heap: a mutation that writes 50,000 values takes 30 MiB while it runs. */
  freeHeapBytes: 48 * mebibyte,
  /** What pages of indexes may take in memory, as a part of what documents may. */
  recentIndexShare: 0.25,
  /** A search hands over its matches once they take so much, so that its caller can refuse them or let them go. */
  batchBytes: 4 * mebibyte,
  /** A page of changes ends once its documents take so much, and a live query reads no further past its `first`. */
  readAheadBytes: 16 * mebibyte,
  /** The share of the heap for the whole documents that one result, live query or transaction keeps at once. */
  heldDocumentShare: 1 / 4,
} as const;
