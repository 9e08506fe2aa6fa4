import { kibibyte } from './units.ts';

/** The limits of filters, pages and searches, on servers and devices alike. */
export const queryLimits = {
  /** A filter's conditions, its depth, and the references it follows in a row: it must not cost more than reading. */
  filterNodes: 1_000,
  filterDepth: 32,
  referenceDepth: 2,
  /** The maximum of `first` and `last`, and of what a query gathers: groups, documents behind a reference. */
  pageSize: 10_000,
  orderFields: 16,
  /** Days of all time zones whose offsets from UTC are kept: nearly three centuries, in some 15 MB. */
  timeZoneDays: 100_000,
  /** Members of a list or keys of a map that a write may leave in one index: each is an entry, written in one turn. */
  indexEntries: 1_000,
  /** The text of a search, and its words: a long sentence. Each word is a range of the index to read. */
  searchCharacters: 1_000,
  searchWords: 32,
  /** Distinct words that a write may leave in one field of a text index: those of a short book, in 50 ms. */
  searchFieldWords: 10_000,
  /** Variants of these words that the index takes, such as `wifi`: pairs of 10,000 words could be millions. */
  searchFieldVariants: 20_000,
  /** The characters of ASCII that are split without a pause: some ten milliseconds. */
  longTextEffort: 128 * kibibyte,
  /** The words of long texts whose counts are kept: some 20 MB, enough for a document before and after a write. */
  keptWords: 330_000,
  /** A longer word counts as several, so that keys are short. It holds a SHA-256 in hexadecimal digits. */
  wordCharacters: 64,
  /** One sort value in a cursor; of a longer one only a prefix is kept, as every edge of a page has a cursor. */
  cursorValueCharacters: 256,
  /**
   * A cursor sent by a client: more than the largest can have, with all order fields at their limit and every character
   * escaped.
   */
  cursorCharacters: 64 * kibibyte,
} as const;
