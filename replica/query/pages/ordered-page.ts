/** A page read from an index that has the order of the query, whether all entries match or each must be tested. */
import { done, type Steps } from '../../environment/turns.ts';
import { compareValues } from '../../values/value.ts';
import type { OrderField } from '../filters/order.ts';
import type { DocumentReader } from '../indexes/document-reader.ts';
import type { OrderedEntries } from '../indexes/ordered-entries.ts';
import { inOrder, matching, type OrderedPlan } from '../indexes/query-plan.ts';
import type { StoredDocument } from '../stored-document.ts';
import { collectedPage } from './collected-page.ts';
import { type Cursor, compareToKey } from './cursor.ts';
import type { Page, PageCut, PageRequest } from './page-request.ts';

export function* orderedPage(
  reader: DocumentReader,
  request: PageRequest,
  cut: PageCut,
  plan: OrderedPlan,
): Steps<Page> {
  const { order } = request;
  const { first, last } = cut;
  reader.noteQuery('index');
  const matches = new OrderedMatches(reader, request, cut, plan);
  const { length } = plan.entries;
  const [start, end] = placesBetween(plan.entries, order, cut);
  const isFromEnd = first === undefined && last !== undefined;
  // One document more than wanted tells whether there is another page.
  const enough = (first ?? last ?? Number.POSITIVE_INFINITY) + 1;
  const found = yield* matches.read(isFromEnd ? [end, start] : [start, end], enough, plan.entries);
  if (found === undefined) return yield* collectedPage(reader, request, cut);
  const hasMore = found.length === enough;
  if (hasMore) found.pop();
  const documents = isFromEnd
    ? found.reverse()
    : found.slice(last === undefined ? 0 : Math.max(0, found.length - last));

  return {
    documents,
    order,
    hasNextPage: () => (first === undefined ? matches.areAtLeast(1, [end, length], 'hasNextPage') : done(hasMore)),
    hasPreviousPage() {
      if (isFromEnd) return done(hasMore);
      if (last === undefined) return matches.areAtLeast(1, [start, 0], 'hasPreviousPage');
      if (found.length > last) return done(true);
      return hasMore ? matches.areAtLeast(last + 1, [start, end], 'hasPreviousPage') : done(false);
    },
    totalCount: () => (plan.isMatch === undefined ? done(length) : matches.count()),
  };
}

/**
 * The matching documents in the order of a plan. These generators must not be closures: V8 gives each new generator
 * function a hidden class in the old generation, which would keep the whole request alive until a full collection.
 */
class OrderedMatches {
  readonly #reader: DocumentReader;
  readonly #request: PageRequest;
  readonly #cut: PageCut;
  readonly #plan: OrderedPlan;

  constructor(reader: DocumentReader, request: PageRequest, cut: PageCut, plan: OrderedPlan) {
    this.#reader = reader;
    this.#request = request;
    this.#cut = cut;
    this.#plan = plan;
  }

  /** As many as are wanted, if there are so many. L22: undefined if the plan's longest walk does not tell. */
  *read(
    [from, to]: readonly [from: number, to: number],
    wanted: number,
    entries?: OrderedEntries,
  ): Steps<StoredDocument[] | undefined> {
    const { longestWalk } = this.#plan;
    const end = from < to ? Math.min(to, from + longestWalk) : Math.max(to, from - longestWalk);
    const found: StoredDocument[] = [];
    for (const matches of inOrder(this.#reader, this.#request.collection, this.#plan, [from, end], wanted, entries)) {
      for (const document of matches) found.push(document);
      if (found.length < wanted) yield;
    }
    return end === to || found.length === wanted ? found : undefined;
  }

  /**
   * Whether at least `count` documents match between two places.
   * @param question the property of the page that this answers
   */
  *areAtLeast(
    count: number,
    [from, to]: readonly [from: number, to: number],
    question: 'hasNextPage' | 'hasPreviousPage',
  ): Steps<boolean> {
    if (this.#plan.isMatch === undefined) return Math.abs(to - from) >= count;
    const found = yield* this.read([from, to], count);
    if (found !== undefined) return found.length === count;
    const page = yield* collectedPage(this.#reader, this.#request, this.#cut);
    return yield* page[question]();
  }

  *count(): Steps<number> {
    const { collection, filter } = this.#request;
    let count = 0;
    for (const matches of matching(this.#reader, collection, filter)) {
      count += matches.length;
      yield;
    }
    return count;
  }
}

/** The range of places between the cursors. */
function placesBetween(
  entries: OrderedEntries,
  order: readonly OrderField[],
  { after, before }: PageCut,
): readonly [start: number, end: number] {
  const start = after === undefined ? 0 : placeOf(entries, order, after, (compared) => (compared ?? 1) <= 0);
  const end =
    before === undefined ? entries.length : placeOf(entries, order, before, (compared) => (compared ?? -1) < 0);
  return [start, Math.max(start, end)];
}

/** The number of entries before a cursor, or up to it: `passes` decides by the comparison with the cursor. */
function placeOf(
  entries: OrderedEntries,
  order: readonly OrderField[],
  { id: cursorId, keys: [cursorKey] }: Cursor,
  passes: (compared: number | undefined) => boolean,
): number {
  const sign = order[0]?.direction === 'DESC' ? -1 : 1;
  return entries.countWhile((key, id) => {
    const compared = cursorKey === undefined ? 0 : compareToKey(key, cursorKey);
    if (compared === 0) return passes(compareValues(id, cursorId));
    return passes(compared && compared * sign);
  });
}
