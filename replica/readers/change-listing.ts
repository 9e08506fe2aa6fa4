/**
 * Finds the changed documents for a page of `changes`, in the order of their last writes. It walks the index of that
 * order, or searches the user's documents by the indexes of the filter and the rule, whichever reads fewer documents.
 * Both ways list the same. A search also works while the index of last writes is being built.
 */

import { liveLimits } from '../../common/limits/live-queries.ts';
import type { Position } from '../crdt/version.ts';
import { each, type Steps } from '../environment/turns.ts';
import type { Filter } from '../query/filters/filter.ts';
import { addMatches, dependentsOf, judgedAtOnce, upToJudged } from '../query/past/timeline.ts';
import { costOfMatching } from '../query/plans/matching.ts';
import { awaitIndexes } from '../query/plans/needed-index.ts';
import type { Place } from '../state/indexes/touch-indexes.ts';
import { sorted } from '../values/merge-sort.ts';
import { compareStrings } from '../values/value.ts';
import type { LoggedPast } from './logged-past.ts';
import { isRestricted, type Listed, type ReaderChanges, ruleOf } from './reader-changes.ts';

export const endOf = (position: Position): Place => ({ position, id: undefined });

/** The changes between two places, as of one position. */
export interface Listing {
  readonly head: Position;
  readonly places: readonly Listed[];
  /** The first of them that no page had yet. */
  readonly start: number;
  /** Undefined if it ends with the head. */
  readonly end: Place | undefined;
}

/**
 * @param wanted a walk may stop after so many
 * @returns undefined if it has to walk, and the order of touches is not whole
 */
export function* listChanges(changes: ReaderChanges, after: Place, wanted: number): Steps<Listing | undefined> {
  const { past, timeline, copy } = changes;
  const { request } = copy;
  const { collection } = request;
  const found = new Map<string, Listed>();
  const judge = (id: string) => {
    const listed = found.has(id) ? undefined : changes.listed(id);
    if (listed !== undefined) found.set(id, listed);
  };
  // A reader of everything hears of each later write, as nobody knows whether the document matched before.
  const searchEnd = isRestricted(request) || copy.begun >= past.head ? undefined : endOf(copy.begun);
  const search = yield* cheaperSearch(changes, after, searchEnd);
  const ids = yield* dependentsOf(past, timeline, collection, after.position);
  if (search !== undefined || timeline.turnedFrom(after.position) !== undefined)
    yield* each(past.changedIds(collection), (id) => changes.mayHaveSeen(id) && ids.add(id), judgedAtOnce);
  let end = searchEnd;
  if (search !== undefined) yield* addMatches(ids, past.shown, collection, search);
  else {
    // Behind references, a round costs more than its walk. So it lists for many pages.
    const walked = yield* walk(changes, after, judge, () => request.rule === undefined && found.size >= wanted);
    if (walked === undefined) return undefined;
    end = walked.end;
    // The order shows the present, in which these have left their places.
    for (const id of past.shown.changedIds(collection)) ids.add(id);
  }
  yield* each(ids, judge, judgedAtOnce);
  const isWithin = (place: Place) => compare(after, place) < 0 && (end === undefined || compare(place, end) <= 0);
  return { head: past.head, places: yield* sorted([...found.values()].filter(isWithin), compare), start: 0, end };
}

/** The filter of a search that reads at most half of what a walk between the places does, if there is one. */
function* cheaperSearch(changes: ReaderChanges, after: Place, end: Place | undefined): Steps<Filter | undefined> {
  const { past, copy } = changes;
  const { collection, filter } = copy.request;
  const walked = costOfWalk(past, collection, after, end);
  if (walked <= judgedAtOnce) return undefined;
  // Without its former contents, each document in sight may have matched.
  const wanted = past.isWhole(collection) ? filter : undefined;
  const search = yield* upToJudged(() => walked, ruleOf(copy.request).restrict(past.shown, wanted));
  if (search !== undefined) yield* awaitIndexes(past.shown, collection, search);
  const most = Math.min(walked / 2, liveLimits.liveDocuments);
  return search && costOfMatching(past.shown, collection, search).documents <= most ? search : undefined;
}

/** How many documents a walk between the places reads: all of them, if it has to build the order first. */
function costOfWalk(past: LoggedPast, collection: string, after: Place, end: Place | undefined): number {
  const { touches } = past.prefix.documents.indexes;
  if (touches.buildSome(collection, past.prefix))
    return touches.countUpTo(collection, end ?? endOf(past.head)) - touches.countUpTo(collection, after);
  return end === undefined || compare(after, end) < 0 ? past.shown.count(collection) : 0;
}

/** @returns the last place, unless it got to the head; undefined if the order is not whole */
function* walk(
  { past, copy }: ReaderChanges,
  after: Place,
  judge: (id: string) => void,
  hasEnough: () => boolean,
): Steps<Pick<Listing, 'end'> | undefined> {
  const { collection } = copy.request;
  const { touches } = past.prefix.documents.indexes;
  let last = after;
  for (let lookedAt = 0; touches.buildSome(collection, past.prefix);) {
    const places = touches.after(collection, last, judgedAtOnce);
    for (const place of places) {
      if (place.position > past.head) return { end: undefined };
      if (lookedAt > 0 && (hasEnough() || lookedAt >= liveLimits.changesLookedAt)) return { end: last };
      judge(place.id);
      lookedAt += 1;
      last = place;
    }
    if (places.length < judgedAtOnce) return { end: undefined };
    yield;
  }
  return undefined;
}

function compare(one: Place, other: Place): number {
  if (one.position !== other.position) return one.position - other.position;
  if (one.id !== undefined && other.id !== undefined) return compareStrings(one.id, other.id);
  return Number(one.id === undefined) - Number(other.id === undefined);
}
