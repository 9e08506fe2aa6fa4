/**
 * A page read without an index of its order: gathers the sort keys of all matches, and sorts them as far as the page
 * needs. The keys come from an index if it has them.
 */
import { BadUserInputError } from '../../../common/errors.ts';
import { indexLimits } from '../../../common/limits/indexes.ts';
import { knownBytesOf } from '../../crdt/memory.ts';
import { done, mapped, type Steps } from '../../environment/turns.ts';
import { compileMasks, type Mask } from '../filters/filter.ts';
import { compileKeys, compileRankedOrder, type OrderField, type Ranked } from '../filters/order.ts';
import { pathsUnder } from '../filters/selection.ts';
import { compileEntryKeys } from '../plans/index-order.ts';
import { entriesAtOnce, passingEntries } from '../plans/index-ranges.ts';
import { candidatesOf, matchesBy } from '../plans/matching.ts';
import type { Planner } from '../plans/planner.ts';
import type { StoredDocument } from '../stored-document.ts';
import { compileCursorOrder } from './cursor.ts';
import { Least } from './least.ts';
import type { Page, PageCut } from './page-request.ts';

/** @throws {BadUserInputError} the offset skips too many matches */
export function* collectedPage(
  planner: Planner,
  order: readonly OrderField[],
  { first, last, after, before, offset, hold }: PageCut,
  masks: readonly Mask[] = [],
): Steps<Page> {
  const compareToCursor = compileCursorOrder(order);
  const compare = compileRankedOrder(order);
  // Without `first`, the last documents are the least in the reverse order.
  const isFromEnd = first === undefined && last !== undefined;
  const size = first ?? last ?? Number.POSITIVE_INFINITY;
  const least = new Least(offset + size, isFromEnd ? (a, b) => compare(b, a) : compare);
  const whole = new Map<string, StoredDocument>();
  let totalCount = 0;
  let passedBefore = 0;
  let passedAfter = 0;
  let between = 0;
  for (const matches of rankedMatches(planner, order, masks, size, whole)) {
    totalCount += matches.length;
    for (const ranked of matches) {
      if (after !== undefined && (compareToCursor(ranked, after) ?? 1) <= 0) passedBefore += 1;
      else if (before !== undefined && (compareToCursor(ranked, before) ?? -1) >= 0) passedAfter += 1;
      else {
        between += 1;
        least.add(ranked);
      }
    }
    if (Math.min(between, offset) > indexLimits.sortedOffset) throw offsetTooLarge();
    if (least.isFull) yield* least.reduce();
    yield;
  }

  const cut = (yield* least.reduce()).slice(offset);
  if (isFromEnd) cut.reverse();
  else if (last !== undefined) cut.splice(0, cut.length - last);
  const { reader, collection } = planner;
  const read = ({ document: { id } }: Ranked) => {
    const document = whole.get(id) ?? reader.get(collection, id);
    if (document !== undefined) hold?.(document);
    return document;
  };
  const skipped = Math.min(between, offset);
  return {
    documents: (yield* mapped(cut, read, entriesAtOnce)).filter((document) => document !== undefined),
    order,
    hasNextPage: () => done(first === undefined ? passedAfter > 0 : between > offset + first),
    hasPreviousPage: () => done(last === undefined ? passedBefore + skipped > 0 : between > last),
    totalCount: () => done(totalCount),
  };
}

/**
 * @param size of the page
 * @param whole gets the small matches, if the page takes so many of them that a second reading would cost more
 */
function* rankedMatches(
  planner: Planner,
  order: readonly OrderField[],
  masks: readonly Mask[],
  size: number,
  whole: Map<string, StoredDocument>,
): Generator<readonly Ranked[], void, undefined> {
  const paths = pathsUnder(
    masks,
    order.map(({ path }) => path),
  );
  // No index would serve an order under masks, so none is suggested.
  const search = planner.search(paths, masks.length === 0 ? order : []);
  if (masks.length === 0 && planner.isFromKeys(search, paths)) {
    const keysOf = compileEntryKeys(search.fit.shape, planner.conjunction, paths);
    for (const entries of passingEntries(search))
      yield entries.map((entry) => ({ document: entry, keys: keysOf(entry.key, entry.id) }));
    return;
  }
  const [keysOf, shown] = [compileKeys(order), compileMasks(masks)];
  const candidates = search === undefined ? planner.reader.count(planner.collection) : candidatesOf(search);
  const isWhole = candidates <= 2 * size;
  for (const matches of matchesBy(planner, search, isWhole ? undefined : paths)) {
    if (isWhole)
      for (const document of matches) if (knownBytesOf(document.state) === 0) whole.set(document.id, document);
    yield matches.map((document) => ({ document: { id: document.id }, keys: keysOf(shown(document)) }));
  }
}

const offsetTooLarge = () =>
  new BadUserInputError(
    'offset',
    `may be at most ${indexLimits.sortedOffset} unless an index has the order: add one, or continue with a cursor`,
  );
