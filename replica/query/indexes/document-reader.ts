/** Reads documents at one version. Queries use it, views overlay one with another, and the folders above receive it. */

import type { Path } from '../../values/keypath.ts';
import type { StoredDocument } from '../stored-document.ts';
import type { SortedIndex } from './sorted-index.ts';

export type DocumentKey = Pick<StoredDocument, 'collection' | 'id'>;

/** Shows only documents that exist and are not evicted. */
export interface DocumentReader {
  get(collection: string, id: string): StoredDocument | undefined;
  /** All documents of a collection, in arbitrary order. In a view, an iteration may go on in later turns. */
  all(collection: string): Iterable<StoredDocument>;
  /** The names of all non-empty collections, including system collections (`__…`), in arbitrary order. */
  collections(): Iterable<string>;
  count(collection: string): number;
  /**
   * The sorted index on a keypath, as of this version; undefined if there is none. It may be read only in the turn in
   * which it was asked for. In a view, its places are the same in every turn.
   */
  index(collection: string, path: Path): SortedIndex | undefined;
  /**
   * All documents that contain an attachment in the present version, and perhaps others: the caller checks what
   * it needs to know. It may be read only in the turn in which it was asked for. Undefined as long as their
   * index is not whole.
   */
  documentsWith(attachment: string): Iterable<DocumentKey> | undefined;
  /** Called once per query, for metrics: says whether it used an index or scanned the collection. */
  noteQuery(how: 'index' | 'scan'): void;
}
