/**
 * An index has exactly the matches of a rule only among settled documents (R1, R2). The others are few and have their
 * own index, so a plan tests them, leaves out the entries of those that fail, and still counts without reading.
 */
import type { Path } from '../../values/keypath.ts';
import { fieldReader } from '../filters/fields.ts';
import { compileFilter, type Filter } from '../filters/filter.ts';
import { unsettledPath } from '../filters/merge-paths.ts';
import type { StoredDocument } from '../stored-document.ts';
import type { DocumentReader } from './document-reader.ts';
import { KeptIndex, LaidOverIndex, type SortedIndex } from './sorted-index.ts';

/** A plan is made in one turn. So many documents are read and tested in some milliseconds. */
const mostUnsettled = 1_000;

/**
 * The unsettled documents that do not match; undefined if they have no index, or are too many to test.
 * @param candidates the number of documents that the plan would have to test otherwise
 */
export function unsettledMisses(
  reader: DocumentReader,
  collection: string,
  filter: Filter | undefined,
  candidates: number,
): readonly StoredDocument[] | undefined {
  const index = reader.index(collection, unsettledPath);
  if (index === undefined) return undefined;
  const settled = index.countWhile((key) => key !== true);
  if (settled === index.length) return [];
  if (index.length - settled > Math.min(candidates, mostUnsettled)) return undefined;
  const isMatch = compileFilter(filter);
  const unsettled = [...index.ids(settled, index.length)].flatMap((id) => reader.get(collection, id) ?? []);
  return unsettled.filter((document) => !isMatch(document));
}

/** @returns a function that leaves the documents out of the index on a keypath */
export function withoutEntries(documents: readonly StoredDocument[], path: Path): (index: SortedIndex) => SortedIndex {
  if (documents.length === 0) return (index) => index;
  const read = fieldReader(path);
  const gone = new KeptIndex();
  for (const document of documents) gone.add({ key: read(document), id: document.id });
  return (index) => new LaidOverIndex(index, gone, new KeptIndex());
}
