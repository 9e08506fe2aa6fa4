import { kibibyte, mebibyte } from './units.ts';

/** The limits of documents, on servers and devices alike. */
export const documentLimits = {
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
   * The most concurrent values of one field: a backdated write that would add another is refused. Each write copies
   * them, and a client that never takes a newer token would add one for ever.
   */
  siblings: 256,
  /** Characters of a keypath. */
  keypathCharacters: 4 * kibibyte,
  attachmentMetadataBytes: 16 * kibibyte,
  filenameBytes: 255,
  contentTypeCharacters: 127,
} as const;
