/** Page requests and pages: the arguments of a paginated query, and its result. */

import type { Steps } from '../../environment/turns.ts';
import type { Filter, Mask } from '../filters/filter.ts';
import type { OrderField } from '../filters/order.ts';
import type { StoredDocument } from '../stored-document.ts';
import type { Cursor } from './cursor.ts';

export interface PageRequest {
  readonly collection: string;
  readonly filter: Filter | undefined;
  readonly order: readonly OrderField[];
  /** A17. The order reads what these leave of a document. The page has the whole documents. */
  readonly masks?: readonly Mask[] | undefined;
  readonly first?: number | undefined;
  readonly after?: string | undefined;
  readonly last?: number | undefined;
  readonly before?: string | undefined;
  /** How many matches are left out at the start, or after the cursor `after`. It cannot be combined with `last`. */
  readonly offset?: number | undefined;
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
}

/** Reads a page to learn one thing about it. */
export function* answer(page: Steps<Page>, question: 'hasNextPage' | 'hasPreviousPage'): Steps<boolean> {
  return yield* (yield* page)[question]();
}
