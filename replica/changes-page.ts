/** Pages of the changes of a collection, for clients that keep a copy. */

import type { Position } from './crdt/version.ts';
import type { Steps } from './environment/turns.ts';
import type { Filter, Mask } from './query/filters/filter.ts';
import type { DocumentReader } from './query/indexes/document-reader.ts';
import type { FieldsRead, Past, Timeline } from './query/past/timeline.ts';
import type { StoredDocument } from './query/stored-document.ts';
import type { Path } from './values/keypath.ts';

export interface ChangesRequest {
  readonly collection: string;
  readonly filter: Filter | undefined;
  /** The condition under which the reader sees a document at all, which `filter` contains. */
  readonly visible?: Filter | undefined;
  /** The reader gets what these leave of a document. `filter` reads whole documents. */
  readonly masks?: readonly Mask[] | undefined;
  /**
   * Stands in the place of `visible` and `masks` if they depend on other documents. `filter` does not contain it, and
   * reads what its masks leave.
   */
  readonly rule?: ReadRule | undefined;
  /** The fields that the reader does not see. */
  readonly hidden?: readonly Path[];
  /** The maximum number of documents on a page, removed ones included. */
  readonly first: number;
  /** A token; undefined to start from nothing. */
  readonly after: string | undefined;
  /** Asks for `tokenUpTo`. */
  readonly isSplit?: boolean;
}

/** The condition under which a reader sees the documents of a collection. */
export interface ReadRule {
  /** Equal for rules that ask the same. */
  readonly key: string;
  /** In the collection itself, and in those behind its references. */
  readonly fields: FieldsRead;
  /** The `unlogged` of the page that had the token. */
  readonly unlogged: string | undefined;
  over(past: Past): Steps<LoggedTimeline>;
  /** A filter for the documents that match another one and that the reader sees, at the reader's version. */
  restrict(reader: DocumentReader, filter: Filter | undefined): Steps<Filter | undefined>;
}

/**
 * A timeline in which journaled writes and evictions, which have no log position, count as if they had always been in
 * effect.
 */
export interface LoggedTimeline extends Timeline {
  /** A digest of what they do; undefined if they turn no condition. */
  readonly unlogged: string | undefined;
}

/** For a caller that has all documents of a new copy at one version: the tokens that `changes` would give its pages. */
export interface FirstPages {
  /** The log position of the last transaction that wrote to a document, by which `changes` orders it. */
  positionOf(document: StoredDocument): Position;
  /** For a client that has the documents up to this one. */
  upTo(place: { readonly position: Position; readonly id: string }): string;
  readonly last: string;
}

export interface ChangesPage {
  /** True if this page and those after it contain the whole collection, not only changes. */
  readonly initial: boolean;
  readonly documents: readonly StoredDocument[];
  /** The ids of documents that were removed or no longer match. */
  readonly removed: readonly string[];
  readonly token: string;
  readonly hasMore: boolean;
  /** The token for a client that has all removals, and the documents up to an id. Unlogged changes rule it out. */
  readonly tokenUpTo?: (id: string) => string | undefined;
  /** @see LoggedTimeline */
  readonly unlogged?: string | undefined;
}
