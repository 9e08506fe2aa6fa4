/** Plans that read the matches of a query in its order, from an index that has this order. */

import { PayloadTooLargeError } from '../../../common/errors.ts';
import { indexLimits } from '../../../common/limits/indexes.ts';
import type { Steps } from '../../environment/turns.ts';
import type { Path } from '../../values/keypath.ts';
import type { Filter } from '../filters/filter.ts';
import { type OrderField, sortDocuments } from '../filters/order.ts';
import { selectionOf } from '../filters/selection.ts';
import type { DocumentReader } from '../indexes/document-reader.ts';
import { selected } from '../indexes/scan.ts';
import type { Hold, StoredDocument } from '../stored-document.ts';
import { Batch } from './batch.ts';
import { listedIds } from './conditions.ts';
import { type IndexFit, withLists } from './index-fit.ts';
import { orderIn, plainOrder } from './index-order.ts';
import { entriesAtOnce, type IndexRanges, prefixesIn } from './index-ranges.ts';
import { type Batches, candidatesOf, matchesBy, restOf } from './matching.ts';
import { neededForMatches, readsMuch } from './needed-index.ts';
import { type IndexOrder, OrderedEntries } from './ordered-entries.ts';
import { costOfEntry, costs, isExact, type Planner } from './planner.ts';
import { plannerFor } from './searching-planner.ts';

/** In a view, a plan holds in every turn. */
export interface OrderedPlan {
  readonly planner: Planner;
  readonly ranges: IndexRanges;
  readonly entries: OrderedEntries;
  /** Whether all entries match, so that places count matches. */
  readonly isExact: boolean;
  /** The most entries that a page tests. Beyond that, it is cheaper to find all matches and sort them. */
  readonly longestWalk: number;
}

interface Walk {
  readonly fit: IndexFit;
  readonly sorted: IndexOrder;
}

/** Enough for a status or a priority. To learn that a field has more keys costs as many searches. */
const mostPrefixes = 32;
/** Each run costs a search for a cursor, in one turn, and a read of a leaf. */
const mostRuns = 1_000;
/** A walk in vain adds a tenth to the scan that follows it, but it may always go so far. */
const shortWalk = 2_000;

/**
 * Undefined if no index has the order, or if the matches are so few that sorting them is cheaper.
 * @param wanted the most matches that the caller walks past; undefined if it takes any walk rather than a sort
 */
export function orderedPlan(
  planner: Planner,
  order: readonly OrderField[],
  wanted: number | undefined,
): OrderedPlan | undefined {
  const { conjunction } = planner;
  const plain = conjunction && plainOrder(order, conjunction);
  if (conjunction === undefined || plain === undefined) return undefined;
  // All of these documents would be read anyway, and reading by ids needs no index.
  const ids = listedIds(conjunction);
  if (ids !== undefined && ids.length <= (wanted ?? 0)) return undefined;
  const all = planner.fits.flatMap((fit): Walk | readonly [] => {
    const sorted = orderIn(fit.shape, plain);
    return sorted === undefined ? [] : { fit, sorted };
  });
  const walks = all.filter(canMerge);
  const exact = exactPlan(planner, walks);
  if (exact !== undefined || all.length === 0) return exact;
  // The keys of an index are worth a look only if it leaves less to test on documents than the others.
  const leastRest = Math.min(...walks.map(({ fit }) => fit.rest.length));
  const tighter = all.filter(({ fit }) => fit.rest.length < leastRest);
  const listed = tighter.flatMap((walk) => listedWalk(planner, walk) ?? []).filter(canMerge);
  return exactPlan(planner, listed) ?? testingPlan(planner, [...walks, ...listed], order, wanted);
}

const canMerge = ({ fit, sorted: { leading } }: Walk): boolean =>
  leading === 0 || (leading <= fit.equal && fit.rangeCount <= mostRuns);

/**
 * Tries a skip scan: takes the keys of the leading fields from the index. Returns undefined if the filter lists them
 * all, or if the index has too many.
 */
function listedWalk(planner: Planner, { fit, sorted }: Walk): Walk | undefined {
  const { shape, equal, levels, rangeCount } = fit;
  if (sorted.leading <= equal || (shape.several ?? -1) >= equal || rangeCount > mostPrefixes) return undefined;
  // An index that cuts nothing off and has none of the order's fields is no better than that on `_id`.
  if (levels.length === 0 && sorted.leading === shape.fields.length) return undefined;
  const ranges = planner.ranges(fit);
  const prefixes =
    ranges && ranges.length > mostPrefixes ? prefixesIn(ranges, sorted.leading, mostPrefixes) : undefined;
  return prefixes && { fit: withLists(fit, prefixes), sorted };
}

function exactPlan(planner: Planner, walks: readonly Walk[]): OrderedPlan | undefined {
  for (const { fit, sorted } of walks) {
    const ranges = fit.rest.length + fit.tests.length === 0 ? planner.ranges(fit) : undefined;
    if (ranges !== undefined && isExact(ranges)) return planOf(planner, ranges, sorted, ranges.length);
  }
  return undefined;
}

/** The cheapest walk that tests entries, if it should cost less than to find all matches and sort them. */
function testingPlan(
  planner: Planner,
  walks: readonly Walk[],
  order: readonly OrderField[],
  wanted: number | undefined,
): OrderedPlan | undefined {
  if (walks.length === 0) return undefined;
  const paths = order.map(({ path }) => path);
  const search = planner.cheapest(paths);
  const all = planner.reader.count(planner.collection);
  const searchCost = search === undefined ? all * costs.scanned : planner.costOf(search, paths);
  const matches = Math.min(planner.estimate(), search === undefined ? all : candidatesOf(search));
  let least = wanted === undefined ? Number.POSITIVE_INFINITY : searchCost + matches * costs.sorted;
  let best: { readonly ranges: IndexRanges; readonly sorted: IndexOrder; readonly each: number } | undefined;
  for (const { fit, sorted } of walks) {
    const ranges = fit.rangeCount * costs.range <= least ? planner.ranges(fit) : undefined;
    if (ranges === undefined) continue;
    const each = costOfEntry(ranges, ranges.rest.length > 0);
    // If the matches are spread evenly over the order, a share of them takes the same share of the entries.
    const share = Math.min(1, (wanted ?? matches) / matches || 1);
    const cost = fit.rangeCount * costs.range + share * ranges.length * each;
    if (cost <= least) [best, least] = [{ ranges, sorted, each }, cost];
  }
  if (best === undefined) return undefined;
  const { ranges, sorted, each } = best;
  if (wanted === undefined || ranges === search) return planOf(planner, ranges, sorted, ranges.length);
  const longestWalk = search === undefined ? Math.max(shortWalk, searchCost / each / 10) : searchCost / each;
  return planOf(planner, ranges, sorted, Math.floor(longestWalk));
}

function planOf(planner: Planner, found: IndexRanges, sorted: IndexOrder, longestWalk: number): OrderedPlan {
  const ranges = planner.settled(found);
  return { planner, ranges, entries: new OrderedEntries(ranges, sorted), isExact: isExact(ranges), longestWalk };
}

/**
 * The matches at the places between two: from the first up to the second, or down to it.
 * @param wanted at most so many documents
 * @param skipped so many matches are left out before these
 */
export function* inOrder(
  { planner: { reader, collection }, ranges, entries }: OrderedPlan,
  [from, to]: readonly [from: number, to: number],
  wanted: number,
  skipped = 0,
): Batches {
  const rest = restOf(ranges);
  const selection = rest && selectionOf(rest);
  let taken = 0;
  const matches = new Batch();
  for (const batch of entries.walk(from, to, skipped + wanted)) {
    for (const { key, id } of batch) {
      if (taken === skipped + wanted) break;
      if (matches.isFull) yield matches.take();
      if (!(ranges.passes?.(key) ?? true)) continue;
      if (selection === undefined && taken < skipped) {
        taken += 1;
        continue;
      }
      const document = selection ? selected(reader, collection, id, selection) : reader.get(collection, id);
      if (document === undefined) continue;
      if (taken >= skipped) matches.add(document);
      taken += 1;
    }
    yield matches.take();
    if (taken === skipped + wanted) return;
  }
}

/** Like `plannerFor`, for a query that may read its matches by `orderedPlan`. */
export const orderedPlannerFor = (
  reader: DocumentReader,
  collection: string,
  filter: Filter | undefined,
  order: readonly OrderField[],
  wanted: number | undefined,
): Steps<Planner> => plannerFor(reader, collection, filter, (trial) => neededForOrder(trial, order, wanted));

/** The unfinished index that serves a sorted query best; undefined if the others serve it well enough. */
function neededForOrder(planner: Planner, order: readonly OrderField[], wanted: number | undefined): Path | undefined {
  const plan = orderedPlan(planner, order, wanted);
  if (plan !== undefined && endsSoon(plan, wanted)) return undefined;
  const paths = order.map(({ path }) => path);
  if (!readsMuch(planner, planner.cheapest(paths))) return undefined;
  const plain = planner.conjunction && plainOrder(order, planner.conjunction);
  const ordering = planner.unfinishedFits().filter((fit) => {
    const sorted = plain && orderIn(fit.shape, plain);
    return sorted !== undefined && canMerge({ fit, sorted });
  });
  const exact = ordering.find(({ rest, tests }) => rest.length + tests.length === 0);
  return exact?.shape.path ?? neededForMatches(planner, paths) ?? ordering[0]?.shape.path;
}

/** Whether a plan reads little besides its matches. For one that tests entries, only a short trial can tell. */
function endsSoon(plan: OrderedPlan, wanted = Number.POSITIVE_INFINITY): boolean {
  if (plan.isExact) return true;
  if (wanted > indexLimits.readWithoutWait.documents) return false;
  const tried = entriesAtOnce + 2 * wanted;
  if (plan.entries.length <= tried) return true;
  return [...inOrder(plan, [0, tried], wanted)].flat().length === wanted;
}

/** All matching documents, sorted. @throws {PayloadTooLargeError} there are more than `most` */
export function* sortedMatches(
  reader: DocumentReader,
  collection: string,
  filter: Filter | undefined,
  order: readonly OrderField[],
  most = Number.POSITIVE_INFINITY,
  hold?: Hold,
): Steps<readonly StoredDocument[]> {
  const planner = yield* orderedPlannerFor(reader, collection, filter, order, Number.POSITIVE_INFINITY);
  const plan = orderedPlan(planner, order, Number.POSITIVE_INFINITY);
  if (plan !== undefined) planner.note(plan.ranges, order);
  const documents: StoredDocument[] = [];
  const batches = plan
    ? inOrder(plan, [0, plan.entries.length], Number.POSITIVE_INFINITY)
    : matchesBy(planner, planner.search(undefined, order));
  for (const matches of batches) {
    for (const document of matches) {
      hold?.(document);
      documents.push(document);
    }
    if (documents.length > most) throw tooManyMatches(most);
    yield;
  }
  return plan ? documents : yield* sortDocuments(documents, order);
}

const tooManyMatches = (most: number) =>
  new PayloadTooLargeError(
    'a live query that keeps all of its matches',
    undefined,
    most,
    'filter more narrowly, or give `first` and add an index of the fields of the filter, then those of the order; with `first: 0` it only counts',
    'documents',
  );
