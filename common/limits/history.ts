import { mebibyte } from './units.ts';

/** The limits of undo. */
export const undoLimits = {
  /**
   * An undo of up to this many documents requires them to be unchanged. It takes milliseconds, and so finds a moment in
   * which nobody writes them.
   */
  requiredDocuments: 100,
  /**
   * How long a hub keeps the claim that stops a spoke from undoing the same increment again. Far longer than a replica
   * of a hub can lag and still append what a spoke sent.
   */
  claimMilliseconds: 600_000,
  /** More than a person reads, in about 100 kB. */
  listedSkips: 1_000,
  /** The documents of a preview: about one screen. */
  samples: 10,
  /** A page of transactions ends with the transaction that passes so many versions: some tens of milliseconds. */
  searchedVersions: 2_000,
  /**
   * The versions of a document that are searched for the original of a restored value (H24). An offline write reads
   * this many without a pause.
   */
  versionsWithOriginals: 32,
  /**
   * The time between two searches for removals that were concurrent with an undo (H35). Each costs one lookup in an
   * index.
   */
  lookMilliseconds: 500,
} as const;

/** The limits of the history of documents. */
export const historyLimits = {
  /** The default bound: about half a million versions of small documents, in each data folder and each snapshot. */
  keptBytes: 256 * mebibyte,
  /** Less is surely meant in another unit. */
  leastBytes: mebibyte,
  /** The versions of a document with more text store only what a write replaces. */
  wholeTextBytes: 1_024,
  /** On average, one in so many of those versions is whole all the same: a reader goes through the others. */
  wholeEvery: 64,
  /** Ten years. */
  mostDays: 3_660,
  /** A page without `first`: each version has two whole documents. */
  pageSize: 100,
  /** Of the argument `paths`: each is compared with each written keypath. */
  paths: 100,
} as const;
