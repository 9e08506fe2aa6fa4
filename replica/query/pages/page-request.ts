/** Page requests and pages: the arguments of a paginated query, and its result. */

import { BadUserInputError } from '../../../common/errors.ts';
import type { Steps } from '../../environment/turns.ts';
import type { Filter, Mask } from '../filters/filter.ts';
import type { OrderField } from '../filters/order.ts';
import type { Hold, StoredDocument } from '../stored-document.ts';
import { type Cursor, completeCursor, decodeCursor } from './cursor.ts';

export interface PageRequest {
  readonly collection: string;
  readonly filter: Filter | undefined;
  readonly order: readonly OrderField[];
  /** The documents are sorted without the fields that these masks hide. The page has the unmasked documents. */
  readonly masks?: readonly Mask[] | undefined;
  readonly first?: number | undefined;
  readonly after?: string | undefined;
  readonly last?: number | undefined;
  readonly before?: string | undefined;
  /** How many matches are left out at the start, or after the cursor `after`. It cannot be combined with `last`. */
  readonly offset?: number | undefined;
  readonly hold?: Hold | undefined;
}

/** What is beside `documents` may cost more than they do, so it is computed when it is asked for. */
export interface Page {
  readonly documents: readonly StoredDocument[];
  readonly order: readonly OrderField[];
  hasNextPage(): Steps<boolean>;
  hasPreviousPage(): Steps<boolean>;
  totalCount(): Steps<number>;
}

/** The limits of a page, with parsed cursors. */
export interface PageCut {
  readonly first: number | undefined;
  readonly last: number | undefined;
  readonly after: Cursor | undefined;
  readonly before: Cursor | undefined;
  readonly offset: number;
  readonly hold?: Hold | undefined;
}

/** Reads a page to learn one thing about it. */
export function* answer(page: Steps<Page>, question: 'hasNextPage' | 'hasPreviousPage'): Steps<boolean> {
  return yield* (yield* page)[question]();
}

/** @throws {BadUserInputError} */
export function cutOf(request: PageRequest, documentOf: DocumentOf): PageCut {
  const { first, last, offset = 0, hold } = request;
  checkCount(first, 'first');
  checkCount(last, 'last');
  checkOffset(offset, last);
  const after = cursorGiven(documentOf, request, 'after');
  const before = cursorGiven(documentOf, request, 'before');
  return { first, last, after, before, offset, hold };
}

/** @throws {BadUserInputError} */
export function checkCount(count: number | undefined, argument: 'first' | 'last' | 'offset'): void {
  if (count !== undefined && count < 0) throw new BadUserInputError(argument, `must be 0 or more, not ${count}`);
}

function checkOffset(offset: number, last: number | undefined): void {
  checkCount(offset, 'offset');
  if (!Number.isSafeInteger(offset)) throw new BadUserInputError('offset', `must be a whole number, not ${offset}`);
  if (offset > 0 && last !== undefined)
    throw new BadUserInputError(
      'offset',
      'counts from the start: give `first` instead of `last`, or reverse the order',
    );
}

export type DocumentOf = (id: string) => StoredDocument | undefined;

function cursorGiven(documentOf: DocumentOf, request: PageRequest, argument: 'after' | 'before'): Cursor | undefined {
  const text = request[argument];
  if (text === undefined) return undefined;
  const cursor = decodeCursor(text, request.order, argument);
  return completeCursor(cursor, documentOf(cursor.id), request.order);
}
