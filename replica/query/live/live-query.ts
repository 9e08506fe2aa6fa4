/**
 * One live query: the sorted result of (collection, filter, order, first). Pure: no clock, no I/O.
 * docs/internals/live-queries.md.
 * L1. After `apply`, `result` equals a fresh query over the same state.
 * L2. The change leads from the result before to the result after; undefined if these are equal.
 * L5. A document leaves a result with the reason that its last change gives: it was removed, was evicted here, or still
 *      exists but no longer belongs to the result.
 */

import type { Steps } from '../../environment/turns.ts';
import { compileFilter, type Predicate } from '../filters/filter.ts';
import type { DocumentReader } from '../indexes/document-reader.ts';
import { checkCount } from '../pages/page.ts';
import type { StoredDocument } from '../stored-document.ts';
import { DocumentList } from './document-list.ts';
import { Matches } from './matches.ts';
import type { FirstVersion } from './missed-changes.ts';
import { type RemovalReason, removalReason } from './removal-reason.ts';
import type { DocumentChange, Filters, LiveQuery, LiveQueryDefinition, ResultChange } from './result-change.ts';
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
export function wholeResult(result: DocumentList): ResultChange {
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
}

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
    const changesById = this.#byId(changes);
    const isPastEnd = this.#matches.apply(changesById.values()) >= (this.#definition.first ?? Number.POSITIVE_INFINITY);
    if (isPastEnd && !this.#definition.isCounted) return undefined;
    const before = this.#result;
    this.#result = this.#matches.result();
    const change = differenceOf(
      before,
      this.#result,
      (id) => changesById.has(id),
      (id) => this.#reasonOf(changesById.get(id)),
    );
    return change ?? countChange(this.#definition, before, this.#result);
  }

  since(changes: readonly DocumentChange[]): ResultChange {
    const changesById = this.#byId(changes);
    const before = this.#matches.resultBefore([...changesById.values()]);
    const after = this.#result;
    const change = differenceOf(
      before,
      after,
      (id) => changesById.has(id),
      (id) => this.#reasonOf(changesById.get(id)),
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

  /** Merges the changes of each document into one: from its state before the first to its state after the last. */
  #byId(changes: readonly DocumentChange[]): ReadonlyMap<string, DocumentChange> {
    const changesById = new Map<string, DocumentChange>();
    for (const change of changes) {
      if (change.collection !== this.#definition.collection) continue;
      const earlier = changesById.get(change.id);
      changesById.set(change.id, earlier === undefined ? change : merged(earlier, change));
    }
    return changesById;
  }

  /** A document that did not change fell past `first`. */
  #reasonOf(change: DocumentChange | undefined): RemovalReason {
    return change === undefined ? 'LEFT_RESULT' : removalReason(statesOf(change), this.#isVisible, change.evicted);
  }
}

const statesOf = ({ before, between = [], after }: DocumentChange) => [before, ...between, after];

const merged = (earlier: DocumentChange, later: DocumentChange): DocumentChange => ({
  ...later,
  before: earlier.before,
  between: [...statesOf(earlier).slice(1), ...(later.between ?? [])],
});
