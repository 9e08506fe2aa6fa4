/** The limits of the commands that are clients of a server, as a part of `limits`. */

const kibibyte = 1024;
const mebibyte = 1024 * kibibyte;

export const commandLimits = {
  /** Documents, and bytes of JSON, in one request of an import. Each is a transaction, small enough not to block others. */
  importDocuments: 500,
  importBytes: 4 * mebibyte,
  /** The target size of a page of an export. The server retains the version of its documents meanwhile. */
  exportPageBytes: 4 * mebibyte,
  /** Bytes read from the beginning of a file to detect its format. */
  importPeekBytes: 64 * kibibyte,
  /** The name of an exported file without its extension: file systems allow 255 bytes with all suffixes. */
  exportNameBytes: 200,
  /** How long a client waits for a response, and how long it retries without one: a server restarts in less. */
  clientRequestMilliseconds: 30_000,
  clientPatienceMilliseconds: 60_000,
} as const;
