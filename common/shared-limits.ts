/** The limits that a device needs too. They stand apart, so that its bundle lacks all others. limits.ts has both. */

const kibibyte = 1024;
const mebibyte = 1024 * kibibyte;

export const limits = {
  /** Part of the API: `_id`s are strings of 1 to 256 bytes. */
  idBytes: 256,
  /** Part of the API: collection names have 1 to 100 characters. */
  collectionCharacters: 100,
  /** Levels of maps, arrays and whole objects in a document. Recursion over them stays far from a stack overflow. */
  documentDepth: 64,
  /** One document as JSON. It travels whole in one delta, and is in memory several times over. */
  documentBytes: 16 * mebibyte,
  /**
   * One document in memory, as replica/crdt/memory.ts estimates it. It suffices for 16 MB of text or GeoJSON, or
   * 150,000 objects; 16 MB of empty objects would take a gigabyte, on each replica and at each start.
   */
  documentMemoryBytes: 64 * mebibyte,
  /** Documents that one transaction writes to. To put them in place takes one turn, of some tens of milliseconds. */
  transactionDocuments: 10_000,
  /**
   * The void amounts that one counter cell keeps: a few a day, until the counter is reset. Beyond that, the oldest are
   * merged. All replicas of a site need the same value.
   */
  voidsInCell: 32,
  /**
   * Concurrent writes of one field, beside which a write that was made earlier is refused (M34). Each write copies
   * them, and a client that never takes a newer token would add one for ever.
   */
  siblings: 256,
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
  /** Q69. The characters of ASCII that are split without a pause: some ten milliseconds. */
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
  /** Characters of a keypath. */
  keypathCharacters: 4 * kibibyte,
  /**
   * JSON values in a request, at all levels. An object takes some 64 bytes once it is parsed, and 192 as a part of a
   * document, so a request of nothing but objects takes at most a quarter of a gigabyte. Ordinary data reaches the
   * limit of bytes first, or nearly.
   */
  requestValues: 1_000_000,
  /** Levels of JSON in a request: the deepest document and its surroundings, far from a stack overflow. */
  requestDepth: 256,
  /** Characters of a JSON text that is parsed without checking the two limits above: it is too short to do harm. */
  smallJsonCharacters: 2 * kibibyte,
  sync: {
    /** Of one device. Each lengthens the token of each event. */
    scopes: 100,
    /** Of one device, which holds them all in memory. */
    rows: 500_000,
    /** Of one window, also once it has grown. The server looks at them all when one of them changes. */
    windowRows: 5_000,
    /** In the outbox of one device. */
    operations: 10_000,
    /** Mutations that failed without a token, and wait for their user. They share one stored entry. */
    tokenlessFailures: 100,
    /** Queued operations in one request: 1,000 take two round trips. */
    batchedOperations: 500,
    customMutations: 1_000,
    /** Documents that are read at once. */
    pageRows: 1_000,
    /** The memory of the documents of one event, but for the last. They are encoded in some milliseconds. */
    eventBytes: mebibyte,
  },
  deviceFiles: {
    /** Of one request and one stored entry. nginx takes a megabyte by default. */
    chunkBytes: 512 * kibibyte,
    /** By default: some 300 photos, and far below a browser's quota. */
    cacheBytes: 1024 * mebibyte,
    /** It travels in a header, of which proxies take 8 KiB. */
    metadataBytes: 4 * kibibyte,
    /** A device counts on an upload that no document contains for so long: well within the server's week. */
    uploadKeptMilliseconds: 3 * 24 * 3_600_000,
    /** The cache keeps an added file that no mutation names yet for so long after its last use. */
    draftMilliseconds: 24 * 3_600_000,
  },
  attachmentMetadataBytes: 16 * kibibyte,
  filenameBytes: 255,
  contentTypeCharacters: 127,
} as const;
