/**
 * The matches of a live query, in its order. If the query has a `first`, and ranges of an index give its order,
 * these are a _window_: the matches up to some place, at least `first` of them. Otherwise they are all matches, also
 * those past `first`: when a document leaves a full result, the next one is known at once. With `first: 0` it only
 * counts.
 */

import { liveLimits } from '../../../common/limits/live-queries.ts';
import { memoryLimits } from '../../../common/limits/memory.ts';
import { knownBytesOf } from '../../crdt/memory.ts';
import { atOnce, mapped, type Steps } from '../../environment/turns.ts';
import { compileFilter, compileMasks, type Predicate } from '../filters/filter.ts';
import { masksOver } from '../filters/masks.ts';
import { compilePrecedes, type Precedes, sortDocuments } from '../filters/order.ts';
import type { DocumentReader } from '../indexes/document-reader.ts';
import { type Batches, costOfMatching, countMatches } from '../plans/matching.ts';
import { awaitIndexes } from '../plans/needed-index.ts';
import { inOrder, orderedPlan, orderedPlannerFor, sortedMatches } from '../plans/ordered-plan.ts';
import type { Hold, StoredDocument } from '../stored-document.ts';
import { CountedList } from '../structures/counted-list.ts';
import { DocumentList } from './document-list.ts';
import type { FirstVersion } from './missed-changes.ts';
import { asChanges, checkMatches, type DocumentChange, type LiveQueryDefinition } from './result-change.ts';

interface Window {
  readonly next: readonly StoredDocument[];
  /** The number of all matches, if it is known. */
  readonly total: number | undefined;
}

type Room = Pick<FirstVersion, 'most' | 'hold'>;

const anyRoom: Room = { most: Number.POSITIVE_INFINITY };

export class Matches {
  readonly #definition: LiveQueryDefinition;
  readonly #reader: DocumentReader;
  /** How many matches past `first` a window has when it is read, unless they are large. */
  readonly #slack: number;
  readonly #isMatch: Predicate;
  readonly #precedes: Precedes;
  /** The list has what this leaves of the matches, and the order reads that. */
  readonly #shown: (document: StoredDocument) => StoredDocument;
  #list = new CountedList<StoredDocument>([]);
  /** Of a window: the list has all matches up to this document, as it was then. Undefined: the list has all matches. */
  #end: StoredDocument | undefined;
  #isIndexed = false;
  /** How many matches there are, also those that are not in the list. Not kept if `isCounted` is false. */
  #total = 0;

  /**
   * Reads the matches of one version, and then applies what changed since.
   * @param reader shows the changes when `apply` gets them
   * @throws {PayloadTooLargeError} too many would be in memory
   */
  static *read(
    definition: LiveQueryDefinition,
    reader: DocumentReader,
    slack: number,
    version: FirstVersion,
  ): Steps<Matches> {
    const { missed, hasReaders } = version;
    const matches = new Matches(definition, reader, slack);
    yield* matches.#readFirst(version.reader, version);
    if (matches.#isCount && !matches.#isIndexed && !hasReaders) checkMatches(definition, matches.#total);
    const last = yield* missed.take((changes) => matches.#edit(changes));
    // Only now it may read more matches, because the reader shows all of these changes.
    matches.apply(last);
    return matches;
  }

  private constructor(definition: LiveQueryDefinition, reader: DocumentReader, slack: number) {
    this.#definition = definition;
    this.#reader = reader;
    this.#slack = slack;
    this.#isMatch = compileFilter(definition.filter);
    this.#precedes = compilePrecedes(definition.order);
    this.#shown = compileMasks(definition.masks, definition.hidden);
  }

  /** The present result of the query: a list that no later change alters. */
  result(): DocumentList {
    return new DocumentList(this.#list.freeze(), this.#definition.first, this.#total);
  }

  /** @returns the lowest index at which a document left or entered; infinite if none did */
  apply(changes: Iterable<DocumentChange>): number {
    const lowest = this.#edit(changes);
    if (this.#end !== undefined && this.#list.length < this.#first) this.#readNow(this.#first, this.#slack);
    if (this.#isIndexed && this.#list.length > this.#first + 2 * this.#slack) this.#cut(this.#first + this.#slack);
    return lowest;
  }

  /** The result before changes that were applied last. */
  resultBefore(changes: readonly DocumentChange[]): DocumentList {
    const former = this.#copy(this.#definition);
    // Without the documents that changed, there must still be `first`: others may have stood in their places.
    const isLeaving = ({ after }: DocumentChange) =>
      after !== undefined && this.#isMatch(after) && former.#isWithin(this.#shown(after));
    for (let leaving = -1; former.#end !== undefined;) {
      const now = changes.filter(isLeaving).length;
      if (now === leaving) break;
      leaving = now;
      former.#readNow(this.#first + leaving, 0);
    }
    former.#edit(changes.map((change) => ({ ...change, before: change.after, after: change.before })));
    return former.result();
  }

  /** Whether an index gave the window, or the count, when it was read. */
  get isIndexed(): boolean {
    return this.#isIndexed;
  }

  /** @see LiveQuery.refiltered */
  refiltered(definition: LiveQueryDefinition, documents: readonly StoredDocument[]): Matches {
    const without = this.#copy(this.#definition);
    without.#edit(asChanges(documents, 'before'));
    const matches = without.#copy(definition);
    matches.#edit(asChanges(documents, 'after'));
    if (matches.#isCount) checkMatches(definition, matches.#total);
    return matches;
  }

  #copy(definition: LiveQueryDefinition): Matches {
    const copy = new Matches(definition, this.#reader, this.#slack);
    copy.#list = this.#list.fork();
    copy.#end = this.#end;
    copy.#total = this.#total;
    return copy;
  }

  /** Whether the client gets no document, but perhaps their number. */
  get #isCount(): boolean {
    return this.#definition.first === 0;
  }

  /** At least one, so that a window has an end. */
  get #first(): number {
    return Math.max(1, this.#definition.first ?? Number.POSITIVE_INFINITY);
  }

  #readNow(needed: number, slack: number): void {
    atOnce(this.#read(this.#reader, needed, slack, anyRoom));
  }

  *#readFirst(reader: DocumentReader, room: Room): Steps<void> {
    const { collection, filter, isCounted } = this.#definition;
    if (this.#isCount) {
      yield* awaitIndexes(reader, collection, filter);
      this.#isIndexed = costOfMatching(reader, collection, filter).isExact;
    }
    const total = this.#isCount ? undefined : yield* this.#read(reader, this.#first, this.#slack, room);
    if (total !== undefined) this.#total = total;
    else if (this.#isCount || isCounted !== false) this.#total = yield* countMatches(reader, collection, filter);
  }

  /**
   * Adds matches that come next, so that there are `needed` and some slack; or all, if no index gives a window.
   * @returns the number of all matches, if this has shown it
   */
  *#read(reader: DocumentReader, needed: number, slack: number, { most, hold }: Room): Steps<number | undefined> {
    const { collection, filter, order, hidden = [], masks = [] } = this.#definition;
    const { length } = this.#list;
    if (length >= needed + slack) return undefined;
    // An index is sorted by unmasked values, so it cannot serve an order by a masked field. All matches are then read
    // at once.
    const isMasked = order.some(({ path }) => masksOver(masks, [path]).length > 0);
    const window =
      needed < Number.POSITIVE_INFINITY && !isMasked ? yield* this.#window(reader, needed, slack, hold) : undefined;
    const next =
      window?.next ??
      (yield* sortedMatches(reader, collection, filter, isMasked ? [] : order, most, hold)).slice(length);
    const parts = hidden.length + masks.length === 0 ? next : yield* mapped(next, this.#shown);
    const shown = isMasked ? yield* sortDocuments(parts, order) : parts;
    if (length === 0) this.#list = new CountedList(shown);
    else for (const document of shown) this.#list.insertAt(this.#list.length, document);
    const total = window === undefined ? this.#list.length : window.total;
    this.#isIndexed = window !== undefined;
    this.#end = total === this.#list.length ? undefined : shown.at(-1);
    return total;
  }

  /**
   * Reads from an index the needed matches that the list lacks, and the slack. Undefined if no index serves.
   * Ranges that also contain other documents serve too, if refilling the window in one turn is bounded.
   */
  *#window(reader: DocumentReader, needed: number, slack: number, hold: Hold | undefined): Steps<Window | undefined> {
    const wanted = needed + slack;
    const { collection, filter, order } = this.#definition;
    const plan = orderedPlan(yield* orderedPlannerFor(reader, collection, filter, order, wanted), order, wanted);
    if (plan === undefined) return undefined;
    const { isExact } = plan;
    const entries = plan.entries.length;
    const to = isExact ? entries : Math.min(entries, plan.longestWalk);
    // A walk that finds too little is followed by a search. A result over a newly loaded state begins with empty
    // ranges, whatever that state has.
    const mostRead = () => (to === entries ? to : Math.max(to, costOfMatching(reader, collection, filter).documents));
    if (!isExact && (entries === 0 || mostRead() > liveLimits.liveDocuments)) return undefined;
    // Only exact ranges tell at which place the list ends.
    const from = isExact ? this.#list.length : 0;
    const { found, isCut } = yield* gather(inOrder(plan, [from, to], wanted - from), needed - from, hold);
    const isFull = isCut || from + found.length === wanted;
    if (!isFull && to < entries) return undefined;
    plan.planner.note(plan.ranges, order);
    const next = found.slice(this.#list.length - from);
    return { next, total: isExact ? entries : isFull ? undefined : found.length };
  }

  /** Makes a window of the first `length` matches. */
  #cut(length: number): void {
    while (this.#list.length > length) this.#list.deleteAt(this.#list.length - 1);
    this.#end = this.#list.at(length - 1);
  }

  /** @returns as `apply` */
  #edit(changes: Iterable<DocumentChange>): number {
    let lowest = Number.POSITIVE_INFINITY;
    const arriving: StoredDocument[] = [];
    // A leaving document is found by binary search, which needs the old order: remove all before inserting any.
    for (const { before, after } of changes) {
      if (after !== undefined && this.#isMatch(after)) {
        this.#total += 1;
        const shown = this.#shown(after);
        if (this.#isWithin(shown)) arriving.push(shown);
      }
      if (before === undefined || !this.#isMatch(before)) continue;
      this.#total -= 1;
      const shown = this.#shown(before);
      if (!this.#isWithin(shown)) continue;
      const place = this.#placeOf(shown);
      this.#list.deleteAt(place);
      lowest = Math.min(lowest, place);
    }
    for (const document of arriving) {
      const place = this.#placeOf(document);
      this.#list.insertAt(place, document);
      lowest = Math.min(lowest, place);
    }
    return lowest;
  }

  /** Whether a match belongs to the list. */
  #isWithin(document: StoredDocument): boolean {
    return !this.#isCount && (this.#end === undefined || !this.#precedes(document)(this.#end));
  }

  #placeOf(document: StoredDocument): number {
    return this.#list.countWhile(this.#precedes(document));
  }
}

/** Takes the needed documents, and further ones until these take too much memory. */
function* gather(
  batches: Batches,
  needed: number,
  hold: Hold | undefined,
): Steps<{ readonly found: readonly StoredDocument[]; readonly isCut: boolean }> {
  const found: StoredDocument[] = [];
  let slackBytes = 0;
  for (const documents of batches) {
    for (const document of documents) {
      if (found.length < needed) hold?.(document);
      else slackBytes += knownBytesOf(document.state);
      if (slackBytes > memoryLimits.readAheadBytes) return { found, isCut: true };
      found.push(document);
    }
    yield;
  }
  return { found, isCut: false };
}
