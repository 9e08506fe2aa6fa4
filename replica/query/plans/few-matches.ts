/** Reads the matches of a filter at once if they are few, with one plan for the decision and the search. */
import type { Filter } from '../filters/filter.ts';
import type { DocumentReader } from '../indexes/document-reader.ts';
import type { StoredDocument } from '../stored-document.ts';
import { candidatesOf, matchesBy } from './matching.ts';
import { Planner } from './planner.ts';

/** Undefined if the search would read more than `most` documents, besides unsettled ones. */
export function fewMatches(
  reader: DocumentReader,
  collection: string,
  filter: Filter | undefined,
  most: number,
): readonly StoredDocument[] | undefined {
  const planner = new Planner(reader, collection, filter);
  const cheapest = planner.cheapest();
  if ((cheapest === undefined ? reader.count(collection) : candidatesOf(cheapest)) > most) return undefined;
  const found: StoredDocument[] = [];
  // The planner keeps what it has measured, so this searches no index again.
  for (const matches of matchesBy(planner, planner.search())) for (const match of matches) found.push(match);
  return found;
}
