/** Finds and counts all matches of a filter, in any order, by the search that the planner chooses. */

import type { Steps } from '../../environment/turns.ts';
import type { Path } from '../../values/keypath.ts';
import { compileFilter, type Filter } from '../filters/filter.ts';
import { type Selection, selectionOf } from '../filters/selection.ts';
import type { DocumentReader } from '../indexes/document-reader.ts';
import { scanned, selected } from '../indexes/scan.ts';
import type { StoredDocument } from '../stored-document.ts';
import { Batch } from './batch.ts';
import { alikeEntries, entriesAtOnce, type IndexRanges, passingEntries } from './index-ranges.ts';
import { type NeededIndex, neededForMatches } from './needed-index.ts';
import { isExact, Planner, type Search } from './planner.ts';
import { plannerFor } from './searching-planner.ts';

/** Documents in batches, some empty. The caller may pause after each. */
export type Batches = Generator<readonly StoredDocument[], void, undefined>;

/** Does steps within a search, whose caller may pause after each batch. */
export function* asEmptyBatches<Result>(steps: Steps<Result>): Generator<readonly never[], Result, undefined> {
  let step = steps.next();
  for (; !step.done; step = steps.next()) yield [];
  return step.value;
}

/**
 * All matches in a collection.
 * @param paths all that the caller reads in them besides their ids. If given, a match may lack its other fields.
 */
export function* matching(
  reader: DocumentReader,
  collection: string,
  filter: Filter | undefined,
  paths?: readonly Path[],
): Batches {
  const planner = yield* asEmptyBatches(plannerFor(reader, collection, filter));
  yield* matchesBy(planner, planner.search(), paths);
}

/** Like `matching`. @param search of `Planner.search` */
export function* matchesBy(planner: Planner, search: Search | undefined, paths?: readonly Path[]): Batches {
  const { reader, collection, filter } = planner;
  if (search === undefined) yield* scanned(reader, collection, selectionOf(filter, paths));
  else yield* found(planner, search, selectionOf(search.kind === 'ranges' ? restOf(search) : filter, paths));
}

/** What the documents of the entries that pass must fulfil; undefined if they all match. */
export const restOf = ({ rest }: IndexRanges): Filter | undefined =>
  rest.length === 0 ? undefined : { kind: 'and', filters: rest.map(({ filter }) => filter) };

function* found(planner: Planner, search: Search, selection: Selection): Batches {
  const { reader, collection } = planner;
  if (search.kind === 'union') {
    const members = search.branches.map(({ filter }) => compileFilter(filter));
    // A document may fulfil several members. The first one's search delivers it.
    for (const [place, branch] of search.branches.entries())
      for (const matches of found(planner, branch.search, selection))
        yield matches.filter((document) => members.findIndex((holds) => holds(document)) === place);
    return;
  }
  const batch = new Batch();
  for (const ids of idsOf(search)) {
    for (const id of ids) {
      const document = selected(reader, collection, id, selection);
      if (document !== undefined) batch.add(document);
      if (batch.isFull) yield batch.take();
    }
    yield batch.take();
  }
}

function* idsOf(search: Exclude<Search, { readonly kind: 'union' }>): Generator<readonly string[], void, undefined> {
  if (search.kind === 'ranges') for (const entries of passingEntries(search)) yield entries.map(({ id }) => id);
  else for (let at = 0; at < search.ids.length; at += entriesAtOnce) yield search.ids.slice(at, at + entriesAtOnce);
}

const noPaths: readonly Path[] = [];
const neededForIds: NeededIndex = (planner) => neededForMatches(planner, noPaths);

/** The ids of all matches, in batches. Like a count, it reads no document if an index decides the filter. */
export function* matchingIds(
  reader: DocumentReader,
  collection: string,
  filter: Filter | undefined,
): Generator<readonly string[], void, undefined> {
  const planner = yield* asEmptyBatches(plannerFor(reader, collection, filter, neededForIds));
  const search = planner.search(noPaths);
  if (planner.isFromKeys(search, noPaths)) yield* idsOf(search);
  else for (const matches of matchesBy(planner, search, noPaths)) yield matches.map(({ id }) => id);
}

/** The number of matches. It reads no document if the fields of one index decide the filter. */
export function* countMatches(reader: DocumentReader, collection: string, filter: Filter | undefined): Steps<number> {
  const planner = yield* plannerFor(reader, collection, filter, neededForIds);
  const search = planner.search(noPaths);
  if (search?.kind === 'ranges' && isExact(search)) return search.length;
  let count = 0;
  if (planner.isFromKeys(search, noPaths))
    for (const batch of alikeEntries(search, 0)) {
      for (const alike of batch) count += alike.count;
      yield;
    }
  else
    for (const matches of matchesBy(planner, search, noPaths)) {
      count += matches.length;
      yield;
    }
  return count;
}

export interface SearchCost {
  /** At most how many documents `matching` reads, besides unsettled ones. */
  readonly documents: number;
  /** Whether all of them match. */
  readonly isExact: boolean;
}

export function costOfMatching(reader: DocumentReader, collection: string, filter: Filter | undefined): SearchCost {
  const planner = new Planner(reader, collection, filter);
  const search = planner.cheapest();
  const conditions = planner.conjunction?.conditions ?? [];
  if (search === undefined) return { documents: reader.count(collection), isExact: conditions.length === 0 };
  const isListed = search.kind === 'ids' && conditions.length <= 1 && conditions.every(({ exactly }) => exactly);
  return { documents: candidatesOf(search), isExact: search.kind === 'ranges' ? isExact(search) : isListed };
}

export function candidatesOf(search: Search): number {
  if (search.kind === 'union') return search.branches.reduce((sum, branch) => sum + candidatesOf(branch.search), 0);
  return search.kind === 'ids' ? search.ids.length : search.length;
}
