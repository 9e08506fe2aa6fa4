/**
 * The pages that continue one list of a query.
 *
 * Each page begins where the page before it now ends. If a page kept its first cursor, a new row in an earlier page
 * would push another row into the gap between the two.
 *
 * The rows that the list has shown stay. If new rows push them out of the last page, the list adds pages, and shows
 * those up to the last known row. A list that has reached its end keeps reaching it.
 */
import { libraryLimits } from '../../common/limits/libraries.ts';
import type { Result } from '../client/api/types.ts';
import type { Continuation } from './continuation.ts';
import { rearranged } from './holes.ts';
import { keyOf, type Page, type Request } from './page.ts';
import { isNotSynced, type PageResult } from './results.ts';
import { identityOf } from './sizes.ts';

export interface ShownPage<Sent extends Request> {
  readonly request: Sent;
  readonly result: PageResult;
}

export const shownOf = <Sent extends Request>({ request, result }: Page<Sent>): ShownPage<Sent>[] =>
  result === undefined ? [] : [{ request, result }];

export const loadedOf = ({ request, result }: Page<Request> | ShownPage<Request>) => ({
  variables: request.variables,
  data: result?.data,
});

export class PagedList<Sent extends Request> {
  /** Without the head. */
  readonly pages: Page<Sent>[] = [];
  readonly head: Page<Sent>;
  readonly #continuation: Continuation;
  readonly #newPage: (request: Sent) => Page<Sent>;
  /** How many pages the app has loaded. Those show whole. */
  #loaded = 0;
  /** With the head. */
  #shown: readonly ShownPage<Sent>[];
  /** The app may still render the list with this last page, and take its cursor from there. */
  #formerLast: ShownPage<Sent> | undefined;
  /** Positive if the next page goes on from a page's last row, negative if from its first row. */
  #direction = 0;

  constructor(head: Page<Sent>, continuation: Continuation, newPage: (request: Sent) => Page<Sent>) {
    this.head = head;
    this.#continuation = continuation;
    this.#newPage = newPage;
    this.#shown = shownOf(head);
  }

  isContinuedBy({ variables }: Request): boolean {
    const lasts = [this.#shown.at(-1), this.#formerLast];
    return lasts.some((last) => last && this.#continuation.leadsTo(variables, loadedOf(last)));
  }

  /** Takes a page that the library has loaded and shown. */
  add(page: Page<Sent>): void {
    this.pages.push(page);
    this.#loaded += 1;
    this.#shown = [...this.#shown, ...shownOf(page)];
    this.#formerLast = undefined;
  }

  /** Moves the first page that is out of place, or adds a page. */
  follow(): void {
    let before = this.head;
    for (const page of this.pages) {
      if (before.isPending) return;
      const request = this.#requestAfter(before, page.request);
      if (request === undefined) page.stop();
      else if (keyOf(request) !== page.key) page.start(request);
      before = page;
    }
    const request = !before.isPending && this.#lacksRows(before) && this.#requestAfter(before, before.request);
    if (!request) return;
    const added = this.#newPage(request);
    this.pages.push(added);
    added.start();
  }

  /** What to show behind the head, once no page is pending. Drops the added pages that have no row to show. */
  advance(): readonly ShownPage<Sent>[] {
    if (!this.head.result?.data || this.#lacksList(this.head.result)) return [];
    const former = this.#shown.at(-1);
    const kept = this.#keptOffline();
    if (kept) {
      this.#shown = kept;
      return kept.slice(1);
    }
    const known = this.#knownRows();
    const wasWhole = this.#continuation.isEnd(former?.result.data);
    const isKept = (row: unknown) => wasWhole || known.has(row);
    const needed = this.pages.findLastIndex((page) => this.#rowsOf(page).some(isKept)) + 1;
    for (const page of this.pages.splice(Math.max(this.#loaded, needed))) page.stop();
    const shown = [this.head, ...this.pages].flatMap(shownOf).filter(({ result }) => result.data);
    this.#learnDirection(shown);
    const last = this.pages.length > this.#loaded ? shown.pop() : undefined;
    if (last) shown.push(this.#cut(last, isKept, former));
    this.#formerLast = former;
    this.#shown = shown;
    return shown.slice(1);
  }

  /** If nobody can answer a page that has moved, the rows from there on stay as they were, in one page. */
  #keptOffline(): ShownPage<Sent>[] | undefined {
    const place = this.pages.findIndex(({ answer }) => this.#lacksList(answer));
    const failed = this.pages[place];
    const former = this.#shown.at(-1);
    if (failed === undefined || former === undefined) return undefined;
    const answered = [this.head, ...this.pages.slice(0, place)].flatMap(shownOf);
    const present = new Set(answered.flatMap((page) => this.#rowsOf(page)));
    const reached = this.#shown.findLastIndex((page) => this.#rowsOf(page).some((row) => present.has(row)));
    const pages = this.#shown.slice(Math.max(reached, 0)).map(({ result }) => this.#continuation.rowsIn(result.data));
    const isAbsent = (row: unknown) => !present.has(identityOf(row));
    const [split = []] = pages;
    this.#direction ||= Number(isAbsent(split.at(-1))) - Number(isAbsent(split[0]));
    const rows = (this.#direction < 0 ? pages.reverse() : pages).flat().filter(isAbsent);
    // Where a further row has moved up into the last page, the absent row was removed.
    const known = this.#knownRows();
    const hasMovedUp = this.#rowsOf(answered.at(-1) ?? former).some((row) => !known.has(row));
    if (rows.length === 0 || (place >= this.#loaded && hasMovedUp)) return undefined;
    const data = this.#continuation.withRows(former.result.data, rows);
    // Like a result of the server, these rows lack the writes that follow.
    const sources = this.#shown.map(({ result }) => result);
    const result = rearranged({ extensions: { source: 'server', stale: true } }, data, sources);
    return [...answered, { request: failed.request, result }];
  }

  /** Offline, a result has no data, or a null in the place of the list. */
  #lacksList(result: Result | undefined): boolean {
    return result?.errors?.some(isNotSynced) === true && this.#continuation.rowsIn(result.data).length === 0;
  }

  #requestAfter(page: Page<Sent>, template: Sent): Sent | undefined {
    const variables = this.#continuation.after(loadedOf(page), template.variables);
    return variables && { ...template, variables };
  }

  /** A missing row was removed or pushed out. Only the next pages can tell. */
  #lacksRows(last: Page<Sent>): boolean {
    const former = this.#shown.at(-1);
    const isFull = this.pages.length >= this.#loaded + libraryLimits.addedPages;
    if (former === undefined || isFull || this.#continuation.isEnd(last.result?.data)) return false;
    if (this.#continuation.isEnd(former.result.data)) return true;
    const present = new Set([this.head, ...this.pages].flatMap((page) => this.#rowsOf(page)));
    const missing = this.#rowsOf(former).filter((row) => !present.has(row));
    const known = this.#knownRows();
    const searched = this.pages.slice(this.#shown.length - 1);
    const inVain = searched.filter((page) => !this.#rowsOf(page).some((row) => known.has(row)));
    const lacking = [...known].filter((row) => !present.has(row));
    return missing.length > 0 && inVain.length < Math.min(lacking.length, libraryLimits.searchedPages);
  }

  /** A cursor is opaque, but neighbours that are now in different pages show which of them is further on. */
  #learnDirection(pages: readonly ShownPage<Sent>[]): void {
    const placesByRow = new Map(pages.flatMap((page, place) => this.#rowsOf(page).map((row) => [row, place] as const)));
    for (const [formerPlace, page] of this.#shown.entries()) {
      const places = this.#rowsOf(page).flatMap((row) => placesByRow.get(row) ?? []);
      // A row that an edit has moved to the front says nothing.
      const own = places.filter((place) => place >= formerPlace);
      this.#direction += Math.sign((own.at(-1) ?? 0) - (own[0] ?? 0));
    }
  }

  #cut(page: ShownPage<Sent>, isKept: (row: unknown) => boolean, former?: ShownPage<Sent>): ShownPage<Sent> {
    const rows = this.#rowsOf(page);
    const start = this.#direction < 0 ? rows.findIndex(isKept) : 0;
    const end = this.#direction > 0 ? rows.findLastIndex(isKept) + 1 : rows.length;
    if (end - start === rows.length) return page;
    const data = this.#continuation.cut(page.result.data, start, end, former?.result.data);
    return { ...page, result: rearranged(page.result, data) };
  }

  #knownRows(): ReadonlySet<unknown> {
    return new Set(this.#shown.flatMap((page) => this.#rowsOf(page)));
  }

  /** The identities of a page's rows. */
  #rowsOf({ result }: Page<Sent> | ShownPage<Sent>): unknown[] {
    return this.#continuation.rowsIn(result?.data).map(identityOf);
  }
}
