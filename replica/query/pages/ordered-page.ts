/** A page read from an index that has the order of the query, whether all entries match or each must be tested. */
import { done, type Steps } from '../../environment/turns.ts';
import type { OrderField } from '../filters/order.ts';
import { compileEntryKeys } from '../plans/index-order.ts';
import { countMatches } from '../plans/matching.ts';
import { inOrder, type OrderedPlan } from '../plans/ordered-plan.ts';
import type { StoredDocument } from '../stored-document.ts';
import { collectedPage } from './collected-page.ts';
import { type Cursor, compileCursorOrder } from './cursor.ts';
import { answer, type Page, type PageCut } from './page-request.ts';

type Places = readonly [from: number, to: number];

export function* orderedPage(plan: OrderedPlan, order: readonly OrderField[], cut: PageCut): Steps<Page> {
  const { planner, entries, isExact } = plan;
  const { first, last, offset, hold } = cut;
  const matches = new OrderedMatches(plan, order, cut);
  const [start, end] = placesBetween(plan, order, cut);
  const isFromEnd = first === undefined && last !== undefined;
  const size = first ?? last ?? Number.POSITIVE_INFINITY;
  // If the index decides the filter, its offsets show where the page begins, and whether another follows. Otherwise one
  // more match is read.
  const begin = isExact ? Math.min(end, start + offset) : start;
  const places: Places = isFromEnd ? [end, begin] : [begin, end];
  const keep = (document: StoredDocument, place: number) => {
    if (place < size) hold?.(document);
    return document;
  };
  const found = yield* isExact ? matches.read(places, size, keep) : matches.read(places, size + 1, keep, offset);
  if (found === undefined) return yield* collectedPage(planner, order, cut);
  planner.note(plan.ranges, order);
  const hasMore = isExact ? end - begin > size : found.length > size;
  if (found.length > size) found.pop();
  const documents = isFromEnd
    ? found.reverse()
    : found.slice(last === undefined ? 0 : Math.max(0, found.length - last));

  return {
    documents,
    order,
    hasNextPage: () =>
      first === undefined ? matches.areAtLeast(1, [end, entries.length], 'hasNextPage') : done(hasMore),
    hasPreviousPage() {
      if (isFromEnd) return done(hasMore);
      // An offset has skipped the first match before the end, if a cursor has not.
      if (offset > 0) return found.length > 0 ? done(true) : matches.areAtLeast(1, [end, 0], 'hasPreviousPage');
      if (last === undefined) return matches.areAtLeast(1, [start, 0], 'hasPreviousPage');
      if (found.length > last) return done(true);
      return hasMore ? matches.areAtLeast(last + 1, [start, end], 'hasPreviousPage') : done(false);
    },
    totalCount() {
      if (isExact) return done(entries.length);
      const hasAll = !hasMore && offset === 0 && end - start === entries.length;
      return hasAll ? done(found.length) : countMatches(planner.reader, planner.collection, planner.filter);
    },
  };
}

/**
 * The matching documents in the order of a plan. These generators must not be closures: V8 gives each new generator
 * function a hidden class in the old generation, which would keep the whole request alive until a full collection.
 */
class OrderedMatches {
  readonly #plan: OrderedPlan;
  readonly #order: readonly OrderField[];
  readonly #cut: PageCut;

  constructor(plan: OrderedPlan, order: readonly OrderField[], cut: PageCut) {
    this.#plan = plan;
    this.#order = order;
    this.#cut = cut;
  }

  /**
   * Reads up to `wanted` matches. Returns undefined if the plan's longest walk ends first, so that sorting is cheaper.
   * @param keep gives what the result has of a match
   */
  *read<Kept>(
    [from, to]: Places,
    wanted: number,
    keep: (document: StoredDocument, place: number) => Kept,
    skipped = 0,
  ): Steps<Kept[] | undefined> {
    const { longestWalk } = this.#plan;
    const end = from < to ? Math.min(to, from + longestWalk) : Math.max(to, from - longestWalk);
    const found: Kept[] = [];
    for (const matches of inOrder(this.#plan, [from, end], wanted, skipped)) {
      for (const document of matches) found.push(keep(document, found.length));
      if (found.length < wanted) yield;
    }
    return end === to || found.length === wanted ? found : undefined;
  }

  /**
   * Whether at least `count` documents match between two places.
   * @param question the property of the page that this answers
   */
  *areAtLeast(count: number, [from, to]: Places, question: 'hasNextPage' | 'hasPreviousPage'): Steps<boolean> {
    if (this.#plan.isExact) return Math.abs(to - from) >= count;
    const found = yield* this.read([from, to], count, ({ id }) => id);
    if (found !== undefined) return found.length === count;
    // These documents have been counted for the page itself.
    return yield* answer(collectedPage(this.#plan.planner, this.#order, { ...this.#cut, hold: undefined }), question);
  }
}

/** The range of places between the cursors. */
function placesBetween(plan: OrderedPlan, order: readonly OrderField[], { after, before }: PageCut): Places {
  const start = after === undefined ? 0 : placeOf(plan, order, after, (compared) => (compared ?? 1) <= 0);
  const end =
    before === undefined ? plan.entries.length : placeOf(plan, order, before, (compared) => (compared ?? -1) < 0);
  return [start, Math.max(start, end)];
}

/** The number of entries before a cursor, or up to it: `passes` decides by the comparison with the cursor. */
function placeOf(
  { planner, ranges, entries }: OrderedPlan,
  order: readonly OrderField[],
  cursor: Cursor,
  passes: (compared: number | undefined) => boolean,
): number {
  const compareToCursor = compileCursorOrder(order);
  const paths = order.map(({ path }) => path);
  const keysOf = compileEntryKeys(ranges.fit.shape, planner.conjunction, paths);
  return entries.countWhile((key, id) => passes(compareToCursor({ document: { id }, keys: keysOf(key, id) }, cursor)));
}
