/** Reads documents at one version. Queries use it, views overlay one with another, and the folders above receive it. */

import type { Path } from '../../values/keypath.ts';
import type { SelectingReader } from '../filters/selection.ts';
import type { StoredDocument } from '../stored-document.ts';
import type { IndexField } from './index-fields.ts';
import type { IndexShape } from './index-shape.ts';
import type { LateIndexes } from './late-indexes.ts';
import type { SortedIndex } from './sorted-index.ts';

export type DocumentKey = Pick<StoredDocument, 'collection' | 'id'>;

/** Shows only documents that exist and are not evicted. */
export interface DocumentReader extends Partial<SelectingReader> {
  get(collection: string, id: string): StoredDocument | undefined;
  /** All documents of a collection, in arbitrary order. In a view, an iteration may go on in later turns. */
  all(collection: string): Iterable<StoredDocument>;
  /** The names of all non-empty collections, including system collections (`__…`), in arbitrary order. */
  collections(): Iterable<string>;
  count(collection: string): number;
  /** @see indexesOf */
  indexes?(collection: string): readonly IndexShape[];
  /**
   * The sorted index on a keypath, or with the `path` of a shape, as of this version; undefined if there is none, or if
   * it is not whole. It may be read only in the turn in which it was asked for. In a view, its places are the same in
   * every turn.
   */
  index(collection: string, path: Path): SortedIndex | undefined;
  /** Undefined if nobody builds the unfinished indexes of this reader. */
  readonly lateIndexes?: LateIndexes | undefined;
  /**
   * All documents that contain an attachment in the present version, and perhaps others: the caller checks what
   * it needs to know. It may be read only in the turn in which it was asked for. Undefined as long as their
   * index is not whole.
   */
  documentsWith(attachment: string): Iterable<DocumentKey> | undefined;
  /** Called once per query, for metrics and `explain`: says whether it used an index or scanned the collection. */
  noteQuery(how: 'index' | 'scan', note?: QueryNote): void;
}

export interface QueryNote {
  readonly collection: string;
  /** Those that the query reads; none for a scan. */
  readonly indexes: readonly IndexShape[];
  /**
   * The fields of an index that would serve the query better; undefined if there is none. It may be called after the
   * reader is closed.
   * @param fieldFor what an index can have for a keypath of the query
   */
  readonly suggest: (fieldFor: (path: Path) => IndexField | undefined) => readonly IndexField[] | undefined;
}

const none: readonly IndexShape[] = [];

/** The indexes of a collection, whole or not, with that on `_id` first. The list is the same object each time. */
export const indexesOf = (reader: Pick<DocumentReader, 'indexes'>, collection: string): readonly IndexShape[] =>
  reader.indexes?.(collection) ?? none;
