/**
 * Reads one page of a query: filter, sort, cut by cursors. Pages follow Relay:
 * https://relay.dev/graphql/connections.htm#sec-Pagination-algorithm. `offset` skips matches after the cursors have
 * been applied, and before `first` is. The total counts all matches, whatever the page.
 *
 * If an index has the order, a page costs its length, plus the non-matching entries among its matches. It costs at most
 * twice the documents that the filter's own indexes find. The total and the page's flags are computed on demand.
 */

import { indexLimits } from '../../../common/limits/indexes.ts';
import type { Steps } from '../../environment/turns.ts';
import type { DocumentReader } from '../indexes/document-reader.ts';
import { countMatches } from '../plans/matching.ts';
import { orderedPlan, orderedPlannerFor } from '../plans/ordered-plan.ts';
import { plannerFor } from '../plans/searching-planner.ts';
import { collectedPage } from './collected-page.ts';
import { orderedPage } from './ordered-page.ts';
import { answer, cutOf, type DocumentOf, type Page, type PageCut, type PageRequest } from './page-request.ts';

/**
 * @param documentOf finds the document of a cursor; undefined if the reader of the page may not know its values
 * @throws {BadUserInputError} if `after` or `before` is not a cursor of this order, a number is below 0, `offset` comes
 * with `last`, or it is too large to sort for
 */
export function* readPage(
  reader: DocumentReader,
  request: PageRequest,
  documentOf: DocumentOf = (id) => reader.get(request.collection, id),
): Steps<Page> {
  const cut = cutOf(request, documentOf);
  return (cut.first ?? cut.last) === 0 ? emptyPage(reader, request, cut) : yield* plannedPage(reader, request, cut);
}

function* plannedPage(reader: DocumentReader, request: PageRequest, cut: PageCut): Steps<Page> {
  const { collection, filter, order, masks = [] } = request;
  const { first, last, offset } = cut;
  const wanted =
    offset > indexLimits.sortedOffset ? undefined : offset + (first ?? last ?? Number.POSITIVE_INFINITY) + 1;
  if (masks.length > 0) return yield* collectedPage(yield* plannerFor(reader, collection, filter), order, cut, masks);
  const planner = yield* orderedPlannerFor(reader, collection, filter, order, wanted);
  const plan = orderedPlan(planner, order, wanted);
  return yield* plan === undefined ? collectedPage(planner, order, cut) : orderedPage(plan, order, cut);
}

/** Nearly always, the caller only wants the count, which needs no order. */
function emptyPage(reader: DocumentReader, request: PageRequest, cut: PageCut): Page {
  return {
    documents: [],
    order: request.order,
    hasNextPage: () => answer(plannedPage(reader, request, cut), 'hasNextPage'),
    hasPreviousPage: () => answer(plannedPage(reader, request, cut), 'hasPreviousPage'),
    totalCount: () => countMatches(reader, request.collection, request.filter),
  };
}
