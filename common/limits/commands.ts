import { kibibyte, mebibyte } from './units.ts';

/** The limits of imports, exports and other commands that are clients of a server. */
export const commandLimits = {
  /** Documents, and bytes of JSON, in one import request. Each is a transaction, small enough not to block others. */
  importDocuments: 500,
  importBytes: 4 * mebibyte,
  /** A file of this size is sorted by `_id`. A smaller one is written in a second or two in any order. */
  importSortedBytes: 4 * mebibyte,
  /** The documents that the sort keeps in memory, as JSON. It puts more into a temporary file. */
  importRunBytes: 48 * mebibyte,
  /** The target size of a page of an export. The server retains the version of its documents meanwhile. */
  exportPageBytes: 4 * mebibyte,
  /** The requests in which an export must bring its collections to one version. A few suffice, even under load. */
  exportRounds: 1_000,
  /** The beginning of a file in which an import looks for its format, and for the header of a table. */
  importPeekBytes: 64 * kibibyte,
  /** The ids that an import keeps to notice one that comes again: about 100 MB. */
  importIdsKept: 1_000_000,
  /** The attachments of a server among which an import looks for one that has another id in the file: about 50 MB. */
  importAttachmentsKept: 20_000,
  /** The rejected documents that an import prints, for one cause and in all: about a screen. */
  rejectionsPerCause: 5,
  rejectionsPrinted: 50,
  /** The rows of a table that show its separator, and those of them that may be its header. */
  csvSampleRows: 200,
  csvTitleRows: 30,
  /** The columns of a table, as in Excel. */
  csvColumns: 16_384,
  /** A workbook's file, and its XML once unpacked. An import holds all of it in memory, several times over. */
  workbookBytes: 100 * mebibyte,
  /** The rows times the columns of a workbook's sheets: an empty cell between values takes memory too. */
  workbookCells: 10_000_000,
  /** The keys up to which an exported object gets a column for each. One with more has data as keys. */
  csvObjectColumns: 50,
  /** The name of an exported file without its extension: file systems allow 255 bytes with all suffixes. */
  exportNameBytes: 200,
  /** How long a client waits for a response, and how long it retries without one: a server restarts in less. */
  clientRequestMilliseconds: 30_000,
  clientPatienceMilliseconds: 60_000,
} as const;

/** The limits of `tideline dev`. */
export const devLimits = {
  /** From the first change of a file to the load: editors write a file in several steps, and "save all" writes many. */
  settleMilliseconds: 40,
  /** A server that is not ready by then, such as one that waits for Redis, counts as started. */
  readyMilliseconds: 10_000,
  /** The changes of the schema that a save prints, and those of them that break clients: about half a screen. */
  changeLines: 8,
  breakingLines: 3,
} as const;

/** What `tideline infer` and the console propose. */
export const inferLimits = {
  /** Of a collection, with those of its maps. Each adds to several types of the schema. */
  fields: 2_000,
  /** An object with more keys has data as keys, and becomes `json`. */
  mapFields: 50,
  /** Texts are an enumeration if there are at most so many, and each comes so often on average. */
  enumerationValues: 12,
  enumerationRepeats: 4,
  /** A first column that is not called an id is none if it has fewer rows: they may differ by chance. */
  unnamedIds: 20,
  /** Of one file of a GraphQL schema, whose syntax tree is kept in memory. GitHub's has 1.4 million. */
  schemaCharacters: 5_000_000,
  /** Embedded types of a schema that are nested deeper become `json`. */
  schemaDepth: 6,
  /** The `reserve` of a proposed sequence: the documents that a device can number while it is offline. */
  reservedNumbers: 20,
  /** How long the console waits for the server's restart after it has saved a definition. */
  restartMilliseconds: 120_000,
} as const;
