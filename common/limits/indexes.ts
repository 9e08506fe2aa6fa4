/** The limits of indexes, and of queries that lack an index. */
export const indexLimits = {
  /** The most matches that an `offset` skips if no index has the order: their keys are sorted in memory. */
  sortedOffset: 100_000,
  /** The fields of one index, and the indexes in a collection's option `indexes`: each costs every write. */
  indexFields: 8,
  indexesOfCollection: 32,
  /** Entries of its rarest word that a search gathers, at 100 bytes each. With more it reads the documents instead. */
  searchCandidates: 500_000,
  /** The fields of a text index: each adds a character to every key. */
  searchFields: 16,
  /** A query that reads at most so many documents, or this share of all, waits for no unfinished index. */
  readWithoutWait: { documents: 1_000, share: 0.1 },
  /** How long readers wait for one build of an index before they scan. Two such waits fit into a view's life. */
  waitMilliseconds: 20_000,
  /** The new documents of a burst that defers index updates: in all, and in each interval of `keepMilliseconds`. */
  burst: { least: 10_000, most: 2_000_000, perTick: 500 },
} as const;
