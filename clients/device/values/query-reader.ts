/** The reader of a query. For a partial answer, it takes the rows on the device for all that exist. */
import { atOnce, done, type Steps } from '../../../replica/environment/turns.ts';
import type { Filter } from '../../../replica/query/filters/filter.ts';
import type { Page, PageRequest } from '../../../replica/query/pages/page-request.ts';
import { LocalReader, type Shortage } from '../reader.ts';
import type { IdRead } from '../reads.ts';
import type { NotSyncedError } from '../results.ts';
import type { Row } from '../row.ts';
import { SortedView } from '../views.ts';

/** A filter has the matches behind a reference as a list of ids. */
function negatesList(filter: Filter, isNegated = false): boolean {
  if ('filters' in filter) return filter.filters.some((part) => negatesList(part, isNegated));
  if (filter.kind === 'not') return negatesList(filter.filter, true);
  return isNegated && filter.kind === 'in';
}

export class QueryReader extends LocalReader {
  override shortages: Shortage[] = [];
  /** The document behind a reference that the device has lacked last. */
  missedTarget: IdRead | undefined;
  #isLenient = false;
  /** Set once a lenient read has followed a filter's reference into rows that may be missing. */
  #guessedMatches: NotSyncedError | undefined;

  /** V88. Runs a resolver over the rows that are there. @throws {NotSyncedError} a missing row could add a match */
  leniently<Value>(read: () => Value): Value {
    this.#isLenient = true;
    try {
      return read();
    } finally {
      this.#isLenient = false;
      this.#guessedMatches = undefined;
    }
  }

  override target(collection: string, id: string): Row | undefined {
    try {
      return super.target(collection, id);
    } catch (error) {
      this.missedTarget = { collection, id };
      throw error;
    }
  }

  override page(request: PageRequest): Steps<Page> {
    if (this.#isLenient) return done(this.#presentPage(request));
    const page = atOnce(super.page(request));
    // A window may have all rows of a page, but not their number.
    const known = () => (this.#isLenient ? this.#presentPage(request) : page);
    return done({
      ...page,
      totalCount: () => known().totalCount(),
      hasNextPage: () => known().hasNextPage(),
      hasPreviousPage: () => known().hasPreviousPage(),
    });
  }

  override *matching(collection: string, filter: Filter | undefined): Generator<readonly Row[], void, undefined> {
    const { coverage } = this.ground;
    yield* super.matching(collection, filter);
    if (this.#isLenient && !coverage.covers(collection, filter, this))
      this.#guessedMatches = coverage.missing(collection, filter);
  }

  override cover(collection: string, filter: Filter | undefined): void {
    if (!this.#isLenient) super.cover(collection, filter);
    else if (this.#guessedMatches && filter && negatesList(filter)) this.miss(this.#guessedMatches);
  }

  #presentPage(request: PageRequest): Page {
    const { collection, filter, order } = request;
    const cut = this.cutOf(request);
    this.cover(collection, filter);
    return this.view(collection, SortedView, filter, order).page(cut);
  }
}
