/**
 * Reads one page of a query: filter, sort, cut by cursors.
 * L9. Pages follow Relay: https://relay.dev/graphql/connections.htm#sec-Pagination-algorithm. The total counts all
 *      matches, whatever the page.
 * L22. If an index has the order, a page costs its length, plus the entries that do not match among as many matches;
 *      but at most twice the documents that the filter's own indexes find. The properties beside the page are
 *      computed on demand.
 */

import { BadUserInputError } from '../../../common/errors.ts';
import type { Steps } from '../../environment/turns.ts';
import type { DocumentReader } from '../indexes/document-reader.ts';
import { orderedPlan } from '../indexes/query-plan.ts';
import type { StoredDocument } from '../stored-document.ts';
import { collectedPage } from './collected-page.ts';
import { type Cursor, completeCursor, decodeCursor } from './cursor.ts';
import { orderedPage } from './ordered-page.ts';
import type { Page, PageRequest } from './page-request.ts';

/**
 * @param documentOf finds the document of a cursor; undefined if the reader of the page may not know its values
 * @throws {BadUserInputError} if `after` or `before` is not a cursor of this order, or `first` or `last` is below 0
 */
export function* readPage(
  reader: DocumentReader,
  request: PageRequest,
  documentOf: DocumentOf = (id) => reader.get(request.collection, id),
): Steps<Page> {
  const { collection, filter, order, first, last } = request;
  checkCount(first, 'first');
  checkCount(last, 'last');
  const after = cursorGiven(documentOf, request, 'after');
  const before = cursorGiven(documentOf, request, 'before');
  const cut = { first, last, after, before };
  const plan = orderedPlan(reader, collection, filter, order, (first ?? last ?? Number.POSITIVE_INFINITY) + 1);
  return yield* plan === undefined ? collectedPage(reader, request, cut) : orderedPage(reader, request, cut, plan);
}

/** @throws {BadUserInputError} */
export function checkCount(count: number | undefined, argument: 'first' | 'last'): void {
  if (count !== undefined && count < 0) throw new BadUserInputError(argument, `must be 0 or more, not ${count}`);
}

type DocumentOf = (id: string) => StoredDocument | undefined;

function cursorGiven(documentOf: DocumentOf, request: PageRequest, argument: 'after' | 'before'): Cursor | undefined {
  const text = request[argument];
  if (text === undefined) return undefined;
  const cursor = decodeCursor(text, request.order, argument);
  return completeCursor(cursor, documentOf(cursor.id), request.order);
}
