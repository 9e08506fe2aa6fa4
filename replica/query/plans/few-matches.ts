/** Reads the matches of a filter at once if they are few, with one plan for the decision and the search. */
import { memoryLimits } from '../../../common/limits/memory.ts';
import { knownBytesOf } from '../../crdt/memory.ts';
import type { Filter } from '../filters/filter.ts';
import type { DocumentReader } from '../indexes/document-reader.ts';
import type { StoredDocument } from '../stored-document.ts';
import { candidatesOf, matchesBy } from './matching.ts';
import { Planner } from './planner.ts';

/** Undefined if the search would read more than `most` documents, besides unsettled ones, or if they are large. */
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
  let bytes = 0;
  // The planner keeps what it has measured, so this searches no index again.
  for (const matches of matchesBy(planner, planner.search())) {
    for (const match of matches) bytes += knownBytesOf(match.state);
    if (bytes > memoryLimits.readAheadBytes) return undefined;
    found.push(...matches);
  }
  return found;
}
