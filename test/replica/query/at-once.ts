/** Reads queries in one turn. */
import { atOnce } from '../../../replica/environment/turns.ts';
import type { Filter } from '../../../replica/query/filters/filter.ts';
import type { OrderField } from '../../../replica/query/filters/order.ts';
import type { DocumentReader } from '../../../replica/query/indexes/document-reader.ts';
import { openLiveQuery } from '../../../replica/query/live/live-query.ts';
import { MissedChanges } from '../../../replica/query/live/missed-changes.ts';
import type { LiveQuery, LiveQueryDefinition } from '../../../replica/query/live/result-change.ts';
import { readPage } from '../../../replica/query/pages/page.ts';
import type { PageRequest } from '../../../replica/query/pages/page-request.ts';
import { matching } from '../../../replica/query/plans/matching.ts';
import { sortedMatches } from '../../../replica/query/plans/ordered-plan.ts';

/** The page, whose other properties are computed when they are read. */
export function pageOf(reader: DocumentReader, request: PageRequest) {
  const page = atOnce(readPage(reader, request));
  return {
    documents: page.documents,
    get hasNextPage() {
      return atOnce(page.hasNextPage());
    },
    get hasPreviousPage() {
      return atOnce(page.hasPreviousPage());
    },
    get totalCount() {
      return atOnce(page.totalCount());
    },
  };
}

export const matchesOf = (reader: DocumentReader, collection: string, filter: Filter | undefined) =>
  [...matching(reader, collection, filter)].flat();

export const sortedMatchesOf = (
  reader: DocumentReader,
  collection: string,
  filter: Filter | undefined,
  order: readonly OrderField[],
) => atOnce(sortedMatches(reader, collection, filter, order));

export function openedLiveQuery(definition: LiveQueryDefinition, reader: DocumentReader, slack?: number): LiveQuery {
  const first = { reader, missed: new MissedChanges(), most: Number.POSITIVE_INFINITY };
  return atOnce(openLiveQuery(definition, reader, first, slack));
}
