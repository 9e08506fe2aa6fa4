/** C60. What an app's own code has read in one run of a transaction. The commit makes these reads its conditions. */
import type { Filter } from './query/filters/filter.ts';
import type { DocumentReader } from './query/indexes/document-reader.ts';
import type { StoredDocument } from './query/stored-document.ts';
import type { Path } from './values/keypath.ts';

export interface CheckedQuery {
  readonly collection: string;
  readonly filter: Filter | undefined;
  /**
   * What was read of the matches: their number, their values at some keypaths, or anything. The fields that `readField`
   * reports for the collection count too.
   */
  readonly reads: 'count' | readonly Path[] | 'all';
}

export interface Checks {
  /** Whether this run, or an earlier one, has made a check. All its writes then show, even if it is backdated (C61). */
  readonly isChecked: boolean;
  /** Reads the run's view for a query that `readQuery` reports. An undecided write delays it only if it is a match. */
  readonly reader: DocumentReader;
  /** Call it before the document is read. Whether it exists must hold at the commit. */
  readDocument(collection: string, id: string): void;
  /** A top-level field of a document that the run has read or written. A value that the run has set is no check. */
  readField(document: StoredDocument, key: string): void;
  /**
   * Like `readField`, for a `beforeCommit` that validates its own document. The value must hold, but that is no check
   * of other writes, so a backdated one merges as ever.
   */
  validateField(document: StoredDocument, key: string): void;
  readQuery(query: CheckedQuery): void;
}
