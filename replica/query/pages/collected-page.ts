/** A page read without an index of its order: gathers all matches, and sorts them as far as the page needs. */
import { done, type Steps } from '../../environment/turns.ts';
import { compileKeys, compileRankedOrder } from '../filters/order.ts';
import type { DocumentReader } from '../indexes/document-reader.ts';
import { matching } from '../indexes/query-plan.ts';
import { compileCursorOrder } from './cursor.ts';
import { Least } from './least.ts';
import type { Page, PageCut, PageRequest } from './page-request.ts';

export function* collectedPage(
  reader: DocumentReader,
  request: PageRequest,
  { first, last, after, before }: PageCut,
): Steps<Page> {
  const { collection, filter, order } = request;
  const compareToCursor = compileCursorOrder(order);
  const keysOf = compileKeys(order);
  const compare = compileRankedOrder(order);
  // Without `first`, the last documents are the least in the reverse order.
  const isFromEnd = first === undefined && last !== undefined;
  const least = new Least(first ?? last ?? Number.POSITIVE_INFINITY, isFromEnd ? (a, b) => compare(b, a) : compare);
  let totalCount = 0;
  let passedBefore = 0;
  let passedAfter = 0;
  let between = 0;
  for (const matches of matching(reader, collection, filter)) {
    totalCount += matches.length;
    for (const document of matches) {
      const ranked = { document, keys: keysOf(document) };
      if (after !== undefined && (compareToCursor(ranked, after) ?? 1) <= 0) passedBefore += 1;
      else if (before !== undefined && (compareToCursor(ranked, before) ?? -1) >= 0) passedAfter += 1;
      else {
        between += 1;
        least.add(ranked);
      }
    }
    if (least.isFull) yield* least.reduce();
    yield;
  }

  const documents = (yield* least.reduce()).map(({ document }) => document);
  if (isFromEnd) documents.reverse();
  return {
    documents:
      first !== undefined && last !== undefined ? documents.slice(Math.max(0, documents.length - last)) : documents,
    order,
    hasNextPage: () => done(first === undefined ? passedAfter > 0 : between > first),
    hasPreviousPage: () => done(last === undefined ? passedBefore > 0 : between > last),
    totalCount: () => done(totalCount),
  };
}
