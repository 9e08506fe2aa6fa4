import { kibibyte, mebibyte } from './units.ts';

/** The limits of what a device syncs and queues. */
export const syncLimits = {
  /** The objects in one result of a device: about what a server has room for. */
  resultObjects: 1_000_000,
  /** Of one device. Each lengthens the token of each event. */
  scopes: 100,
  /** Of one device, which holds them all in memory. */
  rows: 500_000,
  /** Of one window, also once it has grown. The server looks at them all when one of them changes. */
  windowRows: 5_000,
  /** Of the `$each` of one scope. Each request of the sync names them all. */
  eachValues: 1_000,
  /** Of all scopes with `$each` and `first` in one sync. Each is a live list at the server. */
  windows: 2_000,
  /** The sum of the sizes of those windows. The server holds their rows in memory. */
  eachWindowRows: 100_000,
  /** The unsynced rows of which a tab remembers when its user saw them: some megabytes. It forgets the oldest first. */
  seenRows: 20_000,
  /** Of those, the latest that a mutation lists if it may write rows that it does not name: some kilobytes. */
  unnamedSeenRows: 200,
  /** The results of `client.basedOn()` for which a tab remembers the tokens of single rows. */
  seenSnapshots: 1_000,
  /** In the outbox of one device. */
  operations: 10_000,
  /** Mutations that failed without a token, and wait for their user. They share one stored entry. */
  tokenlessFailures: 100,
  /** Queued operations in one request: 1,000 take two round trips. */
  batchedOperations: 500,
  /** V39. The tokens of answers that a sync checks when it opens. A spoke may ask its hub about each. */
  answeredTokens: 100,
  customMutations: 1_000,
  /** V140. The rows whose effects one queued operation names. The server looks each up twice. */
  effectRows: 2_000,
  /** The size of that list. It passes 32 kbit/s in some 20 seconds. */
  effectCharacters: 64 * kibibyte,
  /** The changed values of one row that the server compares. With more, a skipped row counts as lost. */
  effectPaths: 32,
  /** The digests of replaced values in one queued operation: one for each field, and for each member of a map. */
  replacedDigests: 1_000,
  /** Documents that are read at once. */
  pageRows: 1_000,
  /** The memory of the documents of one event, but for the last. They are encoded in some milliseconds. */
  eventBytes: mebibyte,
  /** The same for the first events of a sync with a `mode`. They pass 32 kbit/s in some seconds. */
  firstEventBytes: 24 * kibibyte,
  /** The summaries of one request. As Base64, they pass a proxy that takes a megabyte. */
  summaryBytes: 512 * kibibyte,
} as const;

/** The limits of what `autoSync` keeps for one user. */
export const autoSyncLimits = {
  /** The default budget, in characters of stored JSON. Each tab holds the rows in memory. */
  bytes: 50 * mebibyte,
  queries: 1_000,
  /** The ids and parents of all derived scopes. Each connection names them all, in some 300 kB. */
  members: 8_000,
  /** These two leave room below those of `syncLimits` for a scope that replaces others. */
  windows: 1_500,
  windowRows: 80_000,
  /** Of one derived scope. */
  scopeRows: 50_000,
  /** A window doubles up to this size to reach a cursor beyond its edge. */
  cursorRows: 1_024,
  /**
   * This many variants of one query, such as the keystrokes of a search box, rank with other screens. Older ones are
   * evicted first.
   */
  variants: 8,
} as const;

/** The limits of the ended watches that a tab keeps in memory, for a return to their screens. */
export const leftWatchLimits = {
  watches: 100,
  /** For all ended watches together: result objects, and rows changed since. Each takes a few hundred bytes. */
  objects: 20_000,
} as const;

/** The limits of the rows that a device keeps after its site has lost them. */
export const lostRowLimits = {
  /** Of one request and one stored entry, unless a single row is longer: eight seconds on the slowest line. */
  pageCharacters: 32 * kibibyte,
  pageRows: 500,
} as const;

/** The limits of the files of a device. */
export const deviceFileLimits = {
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
  /** The files behind the URLs of `fileUrl` in one tab: some 80 photos. A browser may hold them in memory. */
  urlBytes: 256 * mebibyte,
  /** `fileUrl` downloads a picture up to this size, which fits any photo. A larger file gets the server's URL. */
  urlDownloadBytes: 32 * mebibyte,
  /** A query's first result waits so long for a download, so that a picture of the server's result does not blink. */
  urlDownloadWaitMilliseconds: 1_000,
  /** It waits at most so long in all, since the storage may hang. */
  urlWaitMilliseconds: 5_000,
  /** A live query with the server's URLs is renewed after this time. Such a URL is valid for at least ten minutes. */
  urlRenewalMilliseconds: 9 * 60_000,
} as const;

export const storageLimits = {
  /** After one call has had no answer for so long, the client goes on without the storage. A commit takes far less. */
  hangMilliseconds: 4_000,
  /** For so much longer, a call that only the storage can serve still waits, in case the disk is only slow. */
  longHangMilliseconds: 15_000,
} as const;
