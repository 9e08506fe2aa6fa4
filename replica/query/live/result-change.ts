/** Live query definitions, and the changes of their results. */

import { PayloadTooLargeError } from '../../../common/errors.ts';
import type { Path } from '../../values/keypath.ts';
import type { Filter, Mask } from '../filters/filter.ts';
import type { OrderField } from '../filters/order.ts';
import type { StoredDocument } from '../stored-document.ts';
import type { DocumentList } from './document-list.ts';
import type { RemovalReason } from './removal-reason.ts';

/** The documents that a live query follows. */
export interface Watched {
  readonly collection: string;
  readonly filter: Filter | undefined;
  /** The result is made of what these leave of the matches. The filter reads whole documents. */
  readonly masks?: readonly Mask[] | undefined;
  /**
   * Given if the filter depends on other documents. The query is reopened within one turn when these change, and this
   * limits how many documents it may then count or find.
   */
  readonly most?: number | undefined;
}

/** @throws {PayloadTooLargeError} more documents match than the definition allows */
export function checkMatches({ most = Number.POSITIVE_INFINITY }: Watched, matches: number): void {
  if (matches <= most) return;
  const what = 'a live count or aggregate whose filter or access rule follows references';
  throw new PayloadTooLargeError(what, undefined, most, 'filter more narrowly', 'documents');
}

/** A result that follows the changes of documents. */
export interface LiveQuery<Result = DocumentList, Change = ResultChange> {
  /** A new one after each change: an old one stays an old result. */
  readonly result: Result;
  /** Applies all changes of one turn (usually of one transaction) at once. Undefined if the result is the same. */
  apply(changes: readonly DocumentChange[]): Change | undefined;
  /**
   * The change from the result before `changes`, which have been applied, to the present result; empty if these are
   * equal.
   */
  since(changes: readonly DocumentChange[]): Change;
  /** Whether an index gives the result without a search. The query then lacks the matches past its window. */
  readonly isServedByIndex: boolean;
  /**
   * The same query with other filters. This query stays as it is, and must not be served by an index.
   * @param documents at least those for which one filter or mask holds and the other does not, each once
   * @throws {PayloadTooLargeError} more documents are counted than the definition allows, or groups take too much
   * memory
   * @throws {BadUserInputError} there are too many groups
   */
  refiltered(filters: Filters, documents: readonly StoredDocument[]): LiveQuery<Result, Change>;
}

export type Filters = Pick<LiveQueryDefinition, 'filter' | 'visible' | 'masks'>;

/** The documents as changes that take them out of a result (`before`), or put them into it (`after`). */
export const asChanges = (documents: readonly StoredDocument[], side: 'before' | 'after'): readonly DocumentChange[] =>
  documents.map((document) => {
    const { collection, id } = document;
    return { collection, id, before: undefined, after: undefined, evicted: false, [side]: document };
  });

export interface LiveQueryDefinition extends Watched {
  readonly order: readonly OrderField[];
  readonly first: number | undefined;
  /**
   * True: it is a change, too, if only the number of documents past `first` is another one. False: nobody reads the
   * `total` of a result, so it may be wrong.
   */
  readonly isCounted?: boolean;
  /**
   * The condition under which the reader sees a document at all, which `filter` contains: a document that no longer
   * meets it leaves with ACCESS_LOST.
   */
  readonly visible?: Filter | undefined;
  /** The fields that the reader does not see. The order and the filter of the reader do not name them. */
  readonly hidden?: readonly Path[];
}

/** The change of one document in one turn, in the durable state. */
export interface DocumentChange {
  readonly collection: string;
  readonly id: string;
  readonly before: StoredDocument | undefined;
  readonly after: StoredDocument | undefined;
  /** If the document changed several times: its states in between, oldest first; undefined where it did not exist. */
  readonly between?: readonly (StoredDocument | undefined)[];
  /** True if `after` is undefined because the document was evicted here. */
  readonly evicted: boolean;
}

export const statesOf = ({ before, between = [], after }: DocumentChange) => [before, ...between, after];

/** Merges the changes of each document into one: from its state before the first to its state after the last. */
export function changesById(
  changes: readonly DocumentChange[],
  collection: string,
): ReadonlyMap<string, DocumentChange> {
  const byId = new Map<string, DocumentChange>();
  for (const change of changes) {
    if (change.collection !== collection) continue;
    const earlier = byId.get(change.id);
    byId.set(change.id, earlier === undefined ? change : merged(earlier, change));
  }
  return byId;
}

const merged = (earlier: DocumentChange, later: DocumentChange): DocumentChange => ({
  ...later,
  before: earlier.before,
  between: [...statesOf(earlier).slice(1), ...(later.between ?? [])],
});

/**
 * As the schema's LiveDocuments documents it. The indexes of `removed` and `moved.from` refer to `before`, all others
 * to `after`.
 */
export interface ResultChange {
  readonly before: DocumentList;
  readonly after: DocumentList;
  readonly inserted: readonly { readonly index: number; readonly document: StoredDocument }[];
  readonly updated: readonly { readonly index: number; readonly document: StoredDocument }[];
  readonly removed: readonly { readonly index: number; readonly id: string; readonly reason: RemovalReason }[];
  readonly moved: readonly { readonly id: string; readonly from: number; readonly to: number }[];
}
