/** The limits of the commands that are clients of a server, as a part of `limits`. */

const kibibyte = 1024;
const mebibyte = 1024 * kibibyte;

export const commandLimits = {
  /** Documents, and bytes of JSON, in one request of an import. Each is a transaction, small enough not to block others. */
  importDocuments: 500,
  importBytes: 4 * mebibyte,
  /** The target size of a page of an export. The server retains the version of its documents meanwhile. */
  exportPageBytes: 4 * mebibyte,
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
  /** The keys up to which an exported object gets a column for each. One with more has data as keys. */
  csvObjectColumns: 50,
  /** The name of an exported file without its extension: file systems allow 255 bytes with all suffixes. */
  exportNameBytes: 200,
  /** How long a client waits for a response, and how long it retries without one: a server restarts in less. */
  clientRequestMilliseconds: 30_000,
  clientPatienceMilliseconds: 60_000,
} as const;
