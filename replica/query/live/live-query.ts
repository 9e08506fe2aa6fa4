/**
 * One live query: the sorted result of (collection, filter, order, first). Pure: no clock, no I/O.
 *
 * L1. After `apply`, `result` equals a fresh query over the same state. The change leads from the result before to the
 * result after, and is undefined if these are equal. A document leaves a result with a reason: it was removed, was
 * evicted here, or still exists but no longer belongs to the result.
 */

import { memoized } from '../../../common/memoized.ts';
import type { Steps } from '../../environment/turns.ts';
import { compileFilter, type Predicate } from '../filters/filter.ts';
import type { DocumentReader } from '../indexes/document-reader.ts';
import { checkCount } from '../pages/page-request.ts';
import type { StoredDocument } from '../stored-document.ts';
import { DocumentList } from './document-list.ts';
import { Matches } from './matches.ts';
import type { FirstVersion } from './missed-changes.ts';
import { type RemovalReason, removalReason } from './removal-reason.ts';
import {
  changesById,
  type DocumentChange,
  type Filters,
  type LiveQuery,
  type LiveQueryDefinition,
  type ResultChange,
  statesOf,
} from './result-change.ts';
import { differenceOf } from './result-difference.ts';

/** Reading so many matches takes less than a millisecond, and is necessary only after as many have left. */
const usualSlack = 64;

/**
 * @param reader shows the changes when `apply` gets them
 * @param slack how many matches past `first` are in memory, if an index has the others
 * @throws {BadUserInputError} if `first` is below 0 @throws {PayloadTooLargeError} too many matches would be in memory
 */
export function* openLiveQuery(
  definition: LiveQueryDefinition,
  reader: DocumentReader,
  first: FirstVersion,
  slack = usualSlack,
): Steps<LiveQuery> {
  checkCount(definition.first, 'first');
  return new SortedResult(definition, yield* Matches.read(definition, reader, slack, first));
}

/** The whole result as a change from nothing: a reader's first event. It costs nothing until `inserted` is read. */
export const wholeResult = memoized((result: DocumentList): ResultChange => {
  let inserted: ResultChange['inserted'] | undefined;
  return {
    before: DocumentList.of([]),
    after: result,
    get inserted() {
      inserted ??= Array.from(result, (document, index) => ({ index, document }));
      return inserted;
    },
    updated: [],
    removed: [],
    moved: [],
  };
});

/** A change of the number of matches alone; undefined if it is the same, or if nobody asked for it. */
export const countChange = (
  { isCounted }: LiveQueryDefinition,
  before: DocumentList,
  after: DocumentList,
): ResultChange | undefined =>
  isCounted && before.total !== after.total ? { before, after, ...nothingElse } : undefined;

const nothingElse = { inserted: [], updated: [], removed: [], moved: [] } as const;

class SortedResult implements LiveQuery {
  readonly #definition: LiveQueryDefinition;
  readonly #isVisible: Predicate;
  readonly #matches: Matches;
  #result: DocumentList;

  constructor(definition: LiveQueryDefinition, matches: Matches) {
    this.#definition = definition;
    this.#isVisible = compileFilter(definition.visible);
    this.#matches = matches;
    this.#result = matches.result();
  }

  get result(): DocumentList {
    return this.#result;
  }

  apply(changes: readonly DocumentChange[]): ResultChange | undefined {
    const byId = changesById(changes, this.#definition.collection);
    const isPastEnd = this.#matches.apply(byId.values()) >= (this.#definition.first ?? Number.POSITIVE_INFINITY);
    if (isPastEnd && !this.#definition.isCounted) return undefined;
    const before = this.#result;
    this.#result = this.#matches.result();
    const change = differenceOf(
      before,
      this.#result,
      (id) => byId.has(id),
      (id) => this.#reasonOf(byId.get(id)),
    );
    return change ?? countChange(this.#definition, before, this.#result);
  }

  since(changes: readonly DocumentChange[]): ResultChange {
    const byId = changesById(changes, this.#definition.collection);
    const before = this.#matches.resultBefore([...byId.values()]);
    const after = this.#result;
    const change = differenceOf(
      before,
      after,
      (id) => byId.has(id),
      (id) => this.#reasonOf(byId.get(id)),
    );
    return change ?? { before, after, ...nothingElse };
  }

  get isServedByIndex(): boolean {
    return this.#matches.isIndexed;
  }

  refiltered({ filter, visible, masks }: Filters, documents: readonly StoredDocument[]): LiveQuery {
    const definition = { ...this.#definition, filter, visible, masks };
    return new SortedResult(definition, this.#matches.refiltered(definition, documents));
  }

  /** A document that did not change fell past `first`. */
  #reasonOf(change: DocumentChange | undefined): RemovalReason {
    return change === undefined ? 'LEFT_RESULT' : removalReason(statesOf(change), this.#isVisible, change.evicted);
  }
}
