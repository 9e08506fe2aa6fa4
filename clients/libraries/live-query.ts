/** A query that is in use, with the pages that the app has loaded for it. */
import type { Result } from '../client/api/types.ts';
import { continuationOf } from './continuation.ts';
import { GrowingPages } from './growing-pages.ts';
import { keyOf, type Page, type Request } from './page.ts';
import { loadedOf, PagedList, type ShownPage } from './paged-list.ts';
import { isHole, isLocal, isUnreachable, lacksNonNull } from './results.ts';
import type { Size } from './sizes.ts';

/** A later page may be new to the device, but it belongs to a list that is on the screen, and must not fail that. */
const asSeen = <Sent extends Request>(page: ShownPage<Sent>): ShownPage<Sent> =>
  lacksNonNull(page.result) ? { ...page, result: { seen: {}, ...page.result } } : page;

/** Whether the library has a hole after this result. It keeps its data if the server cannot be reached. */
export function leavesHole(result: Result, hadHole: boolean): boolean {
  if (isUnreachable(result)) return hadHole;
  return result.errors?.some((error) => isHole(error, result)) === true;
}

export class LiveQuery<Sent extends Request> {
  /** What the cache is to show, page by page. Empty before the first result. Each change makes a new array. */
  shown: readonly ShownPage<Sent>[] = [];
  /** The first page before the last change. The app may still render it, and take its cursor from there. */
  formerFirst: ShownPage<Sent> | undefined;
  users = 0;
  /** Whether the library's cache may have a null for a value that the device has lacked. */
  hasHole = false;
  readonly #first: Page<Sent>;
  readonly #newPage: (request: Sent) => Page<Sent>;
  /** A page that continues no list, such as a page with a higher limit, keeps its variables. */
  #later: (PagedList<Sent> | Page<Sent>)[] = [];
  readonly #loading = new Set<Page<Sent>>();
  /** The results from which `shown` was made. */
  #results: readonly (Result | undefined)[] = [];
  readonly #growing = new GrowingPages<Sent>();

  constructor(request: Sent, newPage: (request: Sent) => Page<Sent>) {
    this.#first = newPage(request);
    this.#newPage = newPage;
  }

  get request(): Sent {
    return this.#first.request;
  }

  get pages(): readonly Page<Sent>[] {
    const later = this.#later.flatMap((part) => (part instanceof PagedList ? part.pages : part));
    return [this.#first, ...later, ...this.#loading];
  }

  /** Whether the query shows more than its request names. */
  get isExtended(): boolean {
    return this.pages.length > 1 || this.#first.resized !== undefined;
  }

  /** How many pages the library is loading. It merges those itself, so the query is not written meanwhile. */
  get loading(): number {
    return this.#loading.size;
  }

  /** Whether a page has moved with a transaction, and the device is about to answer that page. */
  get isMoving(): boolean {
    const isOnDevice = this.shown.length > 0 && this.shown.every(({ result }) => isLocal(result));
    return isOnDevice && this.awaitsPage;
  }

  /** Whether a page has yet to be answered. Until then, `shown` stays as it is. */
  get awaitsPage(): boolean {
    return this.pages.some(({ isPending }) => isPending);
  }

  start(request: Sent): void {
    this.#first.start(request, request.options.fresh);
    for (const part of this.#later) if (!(part instanceof PagedList)) part.start();
  }

  stop(): void {
    for (const page of this.pages) page.stop();
    this.#loading.clear();
    this.shown = [];
    this.#results = [];
    this.formerFirst = undefined;
  }

  /** Begins again with only the first page. */
  reset(): void {
    this.stop();
    this.hasHole = false;
    this.#later = [];
    this.#growing.clear();
    this.#first.start();
  }

  /** For a library that does not say to which query a page belongs. The page's cursor does. */
  isContinuedBy(request: Request, needsCursor = true): boolean {
    return this.shown.some((page) => continuationOf(loadedOf(page), request, needsCursor));
  }

  /** @returns a function to call once the library has the page, or has failed */
  load(request: Sent): (isLoaded: boolean) => void {
    const page = this.#newPage(request);
    const isAmong = (pages: Iterable<Page<Sent>>) => [...pages].some(({ key }) => key === keyOf(request));
    const continued = this.#lists().find((list) => list.isContinuedBy(request));
    const isRepeated = isAmong(continued ? this.#loading : this.pages);
    const list = continued ?? this.#newList(request);
    this.#loading.add(page);
    if (!isRepeated) page.start();
    return (isLoaded) => {
      this.#results = [];
      if (!this.#loading.delete(page) || !isLoaded || isRepeated) return page.stop();
      list?.add(page);
      if (continued === undefined) this.#later.push(list ?? page);
      if (list === undefined) this.#growing.addLater(this.#first, page);
    };
  }

  keepsRows(size: Size): boolean {
    return this.#growing.has(this.#first, size);
  }

  /** The app may add a row only after the result in which that row has pushed another out. */
  keepRows(size: Size): void {
    this.#growing.add(this.#first, size, (this.formerFirst ?? this.shown[0])?.result.data);
    this.#results = [];
  }

  follow(): void {
    if (!this.#hasNews()) return;
    this.#growing.follow(this.#lists().map(({ head }) => head));
    for (const list of this.#lists()) list.follow();
  }

  /** Takes the results of the pages once all have one. @returns whether `shown` has changed */
  advance(): boolean {
    if (!this.#hasNews() || this.awaitsPage) return false;
    this.formerFirst = this.shown[0];
    const parts = [this.#first, ...this.#later];
    const shown = parts.flatMap((part) => (part instanceof PagedList ? part.advance() : this.#growing.shownOf(part)));
    this.shown = shown.map((page, at) => (at === 0 ? page : asSeen(page)));
    this.hasHole = shown.some(({ result }) => leavesHole(result, this.hasHole));
    this.#results = this.pages.map(({ result }) => result);
    return true;
  }

  #hasNews(): boolean {
    return this.pages.some(({ result }, at) => result !== this.#results[at]);
  }

  #lists(): PagedList<Sent>[] {
    return this.#later.filter((part) => part instanceof PagedList);
  }

  #newList(request: Sent): PagedList<Sent> | undefined {
    for (const head of this.pages) {
      const rendered = head === this.#first ? [this.shown[0], this.formerFirst] : [];
      for (const page of [head, ...rendered]) {
        const continuation = page && continuationOf(loadedOf(page), request);
        if (continuation) return new PagedList(head, continuation, this.#newPage);
      }
    }
    return undefined;
  }
}
