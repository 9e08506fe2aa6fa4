/** The reader of a query. For a partial answer, it takes the rows on the device for all that exist. */
import { atOnce, done, type Steps } from '../../../replica/environment/turns.ts';
import { idPath } from '../../../replica/query/filters/fields.ts';
import type { Filter } from '../../../replica/query/filters/filter.ts';
import type { Page, PageCut, PageRequest } from '../../../replica/query/pages/page-request.ts';
import { type CountCall, keyOfCount } from '../../../resolvers/counts.ts';
import type { LocalRequest } from '../engine-types.ts';
import { type Ground, LocalReader, type Shortage } from '../reader.ts';
import type { IdRead } from '../reads.ts';
import { NotSyncedError } from '../results.ts';
import { ConfirmedRow, type Row } from '../row.ts';
import { SortedView } from '../views.ts';
import { shortageOf } from '../window.ts';
import { countAnswers, countIn } from './counts.ts';
import type { ServerValues } from './server-values.ts';

/** A filter has the matches behind a reference as a list of ids. */
function negatesList(filter: Filter, isNegated = false): boolean {
  if ('filters' in filter) return filter.filters.some((part) => negatesList(part, isNegated));
  if (filter.kind === 'not') return negatesList(filter.filter, true);
  return isNegated && filter.kind === 'in';
}

interface Leniency extends Pick<LocalRequest, 'partial'> {
  /** Whether the field belongs to a document that an unsent mutation has created. */
  readonly isInNewRow: boolean;
  /** Whether the rows on the device stand in for a count that the server has not reported. */
  readonly guessesCounts: boolean;
}

/** A number of the server that a resolver has got from `count`. */
export interface ServedCount {
  readonly key: string;
  readonly value: number;
  /** Why the device could not count. */
  readonly reason: NotSyncedError;
}

const anyRows: Leniency = { partial: true, isInNewRow: false, guessesCounts: true };

export class QueryReader extends LocalReader {
  override shortages: Shortage[] = [];
  /** The document behind a reference that the device has lacked last. */
  missedTarget: IdRead | undefined;
  readonly servedCounts: ServedCount[] = [];
  readonly #values: ServerValues | undefined;
  #leniency: Leniency | undefined;
  /** Whether a lenient read has followed a filter's reference into rows that the device has completely. */
  #hasFollowed = false;
  /** Set once a lenient read has followed a filter's reference into rows that may be missing. */
  #guessedMatches: NotSyncedError | undefined;

  constructor(ground: Ground, values: ServerValues | undefined) {
    super(ground);
    this.#values = values;
    countAnswers.set(this.context, (call) => this.#count(call));
  }

  /**
   * Runs a resolver as if the device's rows were all that exist.
   * @throws {NotSyncedError} a missing row could cause a wrong match
   */
  leniently<Value>(leniency: Leniency, read: () => Value): Value {
    this.#leniency = leniency;
    try {
      return read();
    } finally {
      this.#leniency = undefined;
      this.#hasFollowed = false;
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
    if (this.#leniency && !this.#isInWindow(request)) return done(this.#presentPage(request));
    const page = atOnce(super.page(request));
    // A window may have all rows of a page, but not their number.
    const known = () => (this.#leniency ? this.#presentPage(request) : page);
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
    if (!this.#leniency) return;
    if (coverage.covers(collection, filter, this)) this.#hasFollowed = true;
    else this.#guessedMatches = coverage.missing(collection, filter);
  }

  override cover(collection: string, filter: Filter | undefined): void {
    if (!this.#leniency || this.#leniency.partial === 'ranges') super.cover(collection, filter);
    else if (this.#guessedMatches && filter && negatesList(filter)) this.miss(this.#guessedMatches);
  }

  /** Prefers the exact number, then the server's last, and then that of the rows which a lenient read may use. */
  #count(call: CountCall): number {
    const leniency = this.#leniency;
    const shortageCount = this.shortages.length;
    try {
      this.#leniency = undefined;
      return call.run();
    } catch (error) {
      if (!(error instanceof NotSyncedError)) throw error;
      // No larger window would help a count.
      this.shortages.length = shortageCount;
      const served = this.#servedCount(call, error);
      if (served !== undefined) return served;
      if (leniency === undefined) throw error;
      this.#leniency = leniency.guessesCounts ? anyRows : leniency;
      return call.run();
    } finally {
      this.#leniency = leniency;
    }
  }

  #servedCount(call: CountCall, miss: NotSyncedError): number | undefined {
    const key = keyOfCount(call);
    const value = countIn(this.#values, key);
    if (value === undefined) return undefined;
    const reason = new NotSyncedError(`count('${call.collection}') gives the server's last number, as ${miss.message}`);
    this.servedCounts.push({ key, value, reason });
    return value;
  }

  /** A resolver may read a page that the device has completely, beside one that it has only in part. */
  #isInWindow(request: PageRequest): boolean {
    if (this.#leniency?.partial !== 'ranges') return false;
    return [...this.windowReads(request, this.cutOf(request))].some((read) => shortageOf(read) === 0);
  }

  #presentPage(request: PageRequest): Page {
    const { collection, filter, order } = request;
    const { coverage } = this.ground;
    const cut = this.cutOf(request);
    const isCovered = coverage.covers(collection, filter, this);
    const miss = () => this.miss(coverage.missing(collection, filter));
    if (this.#leniency?.partial === 'ranges' && !isCovered) return this.#overlappingPage(request, cut) ?? miss();
    this.cover(collection, filter);
    const page = this.view(collection, SortedView, filter, order).page(cut);
    const isEmpty = page.documents.length === 0 && (cut.first ?? cut.last) !== 0;
    return isEmpty && !isCovered && !this.#mayShowEmpty() ? miss() : page;
  }

  /**
   * An empty list would tell the user that nothing exists, although the device may never have stored the list. So
   * unless the app has asked for partial results, it shows only within a new document, or if the device has the
   * rows behind its filter.
   */
  #mayShowEmpty(): boolean {
    return this.#leniency?.partial === true || this.#leniency?.isInNewRow === true || this.#hasFollowed;
  }

  /** The page among the user's unsent writes and the rows of overlapping ranges; undefined if these tell nothing. */
  #overlappingPage({ collection, filter, order }: PageRequest, cut: PageCut): Page | undefined {
    const overlaps = [...this.ground.coverage.overlaps(collection, filter, this)];
    if (overlaps.length === 0) return undefined;
    const isKnown = (row: Row) => !(row instanceof ConfirmedRow) || overlaps.some((overlap) => overlap.has(row));
    const values = this.present(collection, filter).flatMap((row) => (isKnown(row) ? row.id : []));
    const page = this.view(collection, SortedView, { kind: 'in', path: idPath, values }, order).page(cut);
    if (!overlaps.every(({ isTruncated }) => isTruncated)) return page;
    const outward = cut.first === undefined ? 'hasPreviousPage' : 'hasNextPage';
    return page.documents.length > 0 ? { ...page, [outward]: () => done(true) } : undefined;
  }
}
