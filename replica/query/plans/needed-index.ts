/**
 * Decides whether a query must wait for an unfinished index, because it would read much of a large collection without
 * it. Other queries use the complete indexes.
 */
import { indexLimits } from '../../../common/limits/indexes.ts';
import type { Steps } from '../../environment/turns.ts';
import type { Path } from '../../values/keypath.ts';
import type { Filter } from '../filters/filter.ts';
import type { DocumentReader } from '../indexes/document-reader.ts';
import type { IndexFit } from './index-fit.ts';
import { Planner, type Search } from './planner.ts';
import { indexesOfExceptions } from './settled-entries.ts';

/** The name of an unfinished index that the query should wait for. It is asked only while the collection has one. */
export type NeededIndex = (planner: Planner) => Path | undefined;

/** Whether a reader of the collection, or of any, may have to wait. Almost no query gets past this test. */
export const hasLateIndexes = (reader: DocumentReader, collection?: string): boolean =>
  reader.lateIndexes?.builds.isBuilding(collection) ?? false;

/** Waits until the query needs no unfinished index, or has to do without. @throws {UnbuiltIndexError} */
export function* awaitIndexes(
  reader: DocumentReader,
  collection: string,
  filter: Filter | undefined,
  needed: NeededIndex = neededForMatches,
): Steps<void> {
  const { lateIndexes } = reader;
  while (lateIndexes?.builds.isBuilding(collection)) {
    const path = needed(new Planner(reader, collection, filter));
    if (path === undefined) return;
    if (!(yield* lateIndexes.waitFor({ collection, path }))) return;
  }
}

/** For a query that finds all its matches. @param paths as for `Planner.cheapest` */
export function neededForMatches(planner: Planner, paths?: readonly Path[]): Path | undefined {
  const search = planner.cheapest(paths);
  if (!readsMuch(planner, search)) return undefined;
  const unfinished = planner.unfinishedFits();
  if (search === undefined) return (unfinished.find(({ levels }) => levels.length > 0) ?? unfinished[0])?.shape.path;
  if (search.kind !== 'ranges') return undefined;
  const narrows = ({ levels, rest }: IndexFit) => levels.length > 0 && search.rest.some((one) => !rest.includes(one));
  const narrower = unfinished.find(narrows);
  return narrower?.shape.path ?? (planner.isFromKeys(search, paths) ? unfinishedExceptions(planner) : undefined);
}

/** Whether a search is a scan of a large collection, or little better. @param search undefined for a scan */
export function readsMuch(planner: Planner, search: Search | undefined): boolean {
  const { documents, share } = indexLimits.readWithoutWait;
  return documentsReadBy(planner, search) > Math.max(documents, share * planner.reader.count(planner.collection));
}

/** @param search undefined for a scan */
export const documentsReadBy = (planner: Planner, search: Search | undefined): number =>
  search === undefined ? planner.reader.count(planner.collection) : planner.costOf(search);

/** Without the index of the unsettled or incomplete documents, even a count has to read each candidate. */
function unfinishedExceptions({ reader, collection, filter }: Planner): Path | undefined {
  const names = filter === undefined ? [] : indexesOfExceptions(filter);
  return names.find((name) => reader.index(collection, name) === undefined);
}
