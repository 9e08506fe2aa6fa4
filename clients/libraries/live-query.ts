/** A query that is in use, with the pages that the app has loaded for it. */
import type { Result } from '../client/types.ts';
import { continuationOf } from './continuation.ts';
import { keyOf, type Page, type Request } from './page.ts';
import { loadedOf, PagedList, type ShownPage, shownOf } from './paged-list.ts';
import { isLocal } from './results.ts';

export class LiveQuery<Sent extends Request> {
  /** What the cache is to show, page by page. Empty before the first result. Each change makes a new array. */
  shown: readonly ShownPage<Sent>[] = [];
  users = 0;
  readonly #first: Page<Sent>;
  readonly #newPage: (request: Sent) => Page<Sent>;
  /** A page that continues no list, such as a page with a higher limit, keeps its variables. */
  #later: (PagedList<Sent> | Page<Sent>)[] = [];
  readonly #loading = new Set<Page<Sent>>();
  /** The results from which `shown` was made. */
  #results: readonly (Result | undefined)[] = [];
  /** The app may still render this first page, and take its cursor from there. */
  #formerFirst: ShownPage<Sent> | undefined;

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

  /** How many pages the library is loading. It merges those itself, so the query is not written meanwhile. */
  get loading(): number {
    return this.#loading.size;
  }

  /** Whether a page has moved with a transaction, and the device is about to answer that page. */
  get isMoving(): boolean {
    const isOnDevice = this.shown.length > 0 && this.shown.every(({ result }) => isLocal(result));
    return isOnDevice && this.pages.some(({ isPending }) => isPending);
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
    this.#formerFirst = undefined;
  }

  /** Begins again with only the first page. */
  reset(): void {
    this.stop();
    this.#later = [];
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
    };
  }

  follow(): void {
    if (this.#hasNews()) for (const list of this.#lists()) list.follow();
  }

  /** Takes the results of the pages once all have one. @returns whether `shown` has changed */
  advance(): boolean {
    if (!this.#hasNews() || this.pages.some(({ isPending }) => isPending)) return false;
    this.#formerFirst = this.shown[0];
    const parts = [this.#first, ...this.#later];
    this.shown = parts.flatMap((part) => (part instanceof PagedList ? part.advance() : shownOf(part)));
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
      const former = head === this.#first ? this.#formerFirst : undefined;
      const continuation =
        continuationOf(loadedOf(head), request) ?? (former && continuationOf(loadedOf(former), request));
      if (continuation) return new PagedList(head, continuation, this.#newPage);
    }
    return undefined;
  }
}
