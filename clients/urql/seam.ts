/**
 * In urql, each page of a list is a query, and the app keeps the cursors. So a page that has a next page shows all
 * rows up to that page, however many they have become, and keeps the cursor that leads there.
 */
import { libraryLimits } from '../../common/limits/libraries.ts';
import type { Result } from '../client/api/types.ts';
import { type Continuation, continuationOf } from '../libraries/continuation.ts';
import { idOf, jsonOf, partsOf, valueAt, withValueAt } from '../libraries/data.ts';
import { rearranged } from '../libraries/holes.ts';
import { keyOf, type Page, type Request } from '../libraries/page.ts';
import { loadedOf } from '../libraries/paged-list.ts';
import { syntaxOfRequest } from '../libraries/syntax.ts';

type Data = Result['data'];

export interface Link {
  readonly continuation: Continuation;
  /** The data from which the app took its cursor. */
  readonly data: Data;
  readonly isBackward: boolean;
}

/** The names of the arguments in which two requests of one document differ, other than their sizes. */
function boundsBetween({ text, variables }: Request, second: Request): (string | undefined)[] {
  if (text !== second.text) return [];
  const changed = partsOf(second.variables).filter(
    ({ path, value }) => typeof value !== 'object' && value !== valueAt(variables, path),
  );
  const names = changed.map(({ path }) => {
    const name = String(path.at(-1));
    return path.length > 1 ? name : syntaxOfRequest(second).namesByVariable.get(name)?.at(-1);
  });
  return names.filter((name = '') => !/^(first|last|limit)$/.test(name));
}

export function differByOffset(first: Request, second: Request): boolean {
  const bounds = boundsBetween(first, second);
  return bounds.length > 0 && bounds.every((name = '') => /^(skip|offset|from|start|page)$/.test(name));
}

/** Undefined unless the requests differ only by a bound that the data contain, and by their sizes. */
export function linkBetween(first: Request, data: Data, second: Request): Link | undefined {
  const { variables } = first;
  const bounds = boundsBetween(first, second);
  if (bounds.length === 0 || !bounds.every((name = '') => /^(after|before|cursor|[lg]t$)/.test(name))) return undefined;
  const continuation = continuationOf({ variables, data }, second);
  if (continuation === undefined) return undefined;
  const { length } = continuation.rowsIn(data);
  const leadsOn = (row: number) =>
    continuation.leadsTo(second.variables, { variables, data: continuation.cut(data, row, row + 1, data) });
  return { continuation, data, isBackward: leadsOn(0) && (!leadsOn(length - 1) || bounds.includes('before')) };
}

export class Seam {
  /** What the earlier page shows. Undefined until it is known. */
  result: Result | undefined;
  readonly #page: Page<Request>;
  readonly #next: Page<Request>;
  readonly #link: Link;
  readonly #newPage: (request: Request) => Page<Request>;
  /** Watch the rows that new rows have pushed out of the earlier page. */
  readonly #fillers: Page<Request>[] = [];
  /** The results from which `result` was made. */
  #sources: readonly (Result | undefined)[] = [];

  constructor(page: Page<Request>, next: Page<Request>, link: Link, newPage: (request: Request) => Page<Request>) {
    this.#page = page;
    this.#next = next;
    this.#link = link;
    this.#newPage = newPage;
  }

  /** Moves the fillers, and renews `result` once all have answered. */
  follow(): void {
    const beyond = new Set(this.#idsOf(this.#next));
    const pages = [this.#page];
    for (const [at, page] of pages.entries()) {
      if (page.isPending) return;
      const request = this.#fillerAfter(page, beyond);
      if (request === undefined || at === libraryLimits.addedPages) break;
      if (this.#next.isPending) return;
      if (!this.#next.result?.data) break;
      pages.push(this.#watchFiller(at, request));
    }
    for (const filler of this.#fillers.splice(pages.length - 1)) filler.stop();
    const sources = [this.#next, ...pages].map(({ result }) => result);
    if (sources.some((source, at) => source !== this.#sources[at])) this.result = this.#joined(pages, beyond);
    this.#sources = sources;
  }

  stop(): void {
    for (const filler of this.#fillers.splice(0)) filler.stop();
    this.result = undefined;
    this.#sources = [];
  }

  /** The request for the rows between a page and the next page. Undefined if there are none. */
  #fillerAfter(page: Page<Request>, beyond: ReadonlySet<unknown>): Request | undefined {
    const { continuation } = this.#link;
    const variables = continuation.after(loadedOf(page), this.#next.request.variables);
    const isReached = continuation.isEnd(page.result?.data) || this.#idsOf(page).some((id) => beyond.has(id));
    if (variables === undefined || isReached) return undefined;
    const request = { ...this.#next.request, variables };
    return keyOf(request) === this.#next.key ? undefined : request;
  }

  #watchFiller(at: number, request: Request): Page<Request> {
    const filler = this.#fillers[at] ?? this.#newPage(request);
    this.#fillers[at] = filler;
    if (filler.key !== keyOf(request)) filler.start(request);
    return filler;
  }

  #joined(pages: readonly Page<Request>[], beyond: ReadonlySet<unknown>): Result | undefined {
    const { continuation, isBackward } = this.#link;
    const { result } = this.#page;
    const rows = continuation.rowsIn(result?.data);
    const path = partsOf(result?.data).find(({ value }) => value === rows)?.path;
    if (result === undefined || path === undefined) return result;
    const ordered = isBackward ? [...pages].reverse() : pages;
    let { data } = result;
    for (const key of new Set([...path.slice(-1), 'edges', 'nodes'])) {
      const list = [...path.slice(0, -1), key];
      const all = ordered.flatMap((page) => valueAt(page.result?.data, list) ?? []);
      if (all.length > 0) data = withValueAt(data, list, all);
    }
    const areBeyond = ordered.flatMap((page) => this.#idsOf(page)).map((id) => beyond.has(id));
    const start = isBackward ? areBeyond.lastIndexOf(true) + 1 : 0;
    const end = !isBackward && areBeyond.includes(true) ? areBeyond.indexOf(true) : areBeyond.length;
    const sources = pages.flatMap((page) => (page.result?.data ? page.result : []));
    return rearranged(result, continuation.cut(data, start, end, this.#link.data), sources);
  }

  #idsOf({ result }: Page<Request>): unknown[] {
    return this.#link.continuation.rowsIn(result?.data).map((row) => idOf(row) ?? jsonOf(row));
  }
}
