/**
 * An index has exactly the matches of a rule only among settled documents (R1, R2). The others are few and have their
 * own index, so a plan tests them, leaves out the entries of those that fail, and still counts without reading.
 * D12. So it is with incomplete documents.
 */
import type { Path } from '../../values/keypath.ts';
import { compileFilter, type Filter, ifSettled } from '../filters/filter.ts';
import { unsettledPath } from '../filters/merge-paths.ts';
import type { DocumentReader } from '../indexes/document-reader.ts';
import { KeptIndex, LaidOverIndex, type SortedIndex } from '../indexes/sorted-index.ts';
import type { StoredDocument } from '../stored-document.ts';
import { type IndexRanges, rangesIn } from './index-ranges.ts';

/** A plan is made in one turn. So many documents are read and tested in some milliseconds. */
const mostUnsettled = 1_000;

/**
 * @param found the ranges of the filter as it holds for settled documents
 * @returns those of the filter itself
 */
export function settledRanges(
  reader: DocumentReader,
  collection: string,
  filter: Filter,
  found: IndexRanges,
): IndexRanges {
  if (found.length === 0) return found;
  const misses = unsettledMisses(reader, collection, filter, found.length);
  if (misses === undefined) return { ...found, rest: [{ filter, pieces: [], exactly: undefined }] };
  if (misses.length === 0) return found;
  const gone = new KeptIndex();
  for (const document of misses) for (const key of found.fit.shape.keysOf(document)) gone.add({ key, id: document.id });
  const without = (): SortedIndex => new LaidOverIndex(found.index(), gone, new KeptIndex());
  return rangesIn(without(), found.fit, without);
}

/** The indexes that have the key true for the documents in which `ifSettled` errs. */
export function indexesOfExceptions(filter: Filter): readonly Path[] {
  if (filter.kind === 'certain') return [unsettledPath];
  if (filter.kind === 'complete') return [filter.index];
  return 'filters' in filter ? filter.filters.flatMap(indexesOfExceptions) : [];
}

/**
 * The documents that would match if they were settled, and do not; undefined if the unsettled ones have no index, or
 * are too many to test.
 * @param candidates the number of documents that the plan would have to test otherwise
 */
function unsettledMisses(
  reader: DocumentReader,
  collection: string,
  filter: Filter,
  candidates: number,
): readonly StoredDocument[] | undefined {
  const ids = new Set<string>();
  for (const name of new Set(indexesOfExceptions(filter))) {
    const index = reader.index(collection, name);
    if (index === undefined) return undefined;
    const { length } = index;
    const settled = index.countWhile((key) => key !== true);
    if (length - settled > Math.min(candidates, mostUnsettled)) return undefined;
    if (settled < length) for (const id of index.ids(settled, length)) ids.add(id);
  }
  if (ids.size === 0) return [];
  const [wouldMatch, isMatch] = [compileFilter(ifSettled(filter)), compileFilter(filter)];
  const unsettled = [...ids].flatMap((id) => reader.get(collection, id) ?? []);
  return unsettled.filter((document) => wouldMatch(document) && !isMatch(document));
}
