/**
 * The pages whose start stays fixed, and that keep their rows by their size: a first page to which the app adds
 * rows, and pages whose cursor the app computes.
 */
import { type DocumentNode, parse } from 'graphql';
import { GrowingList } from './growing-list.ts';
import { rearranged } from './holes.ts';
import type { Page, Request } from './page.ts';
import { type ShownPage, shownOf } from './paged-list.ts';
import { resized, rowsAt, type Size, sizesOf, withoutRows } from './sizes.ts';

function sizedOf({ request: { document, variables } }: Page<Request>) {
  const parsed: DocumentNode = typeof document === 'string' ? parse(document) : document;
  return { document: parsed, variables };
}

export class GrowingPages<Sent extends Request> {
  /** In the order in which the app has loaded them. */
  readonly #listsByPage = new Map<Page<Sent>, GrowingList[]>();

  has(page: Page<Sent>, { key }: Size): boolean {
    return this.#listsOf(page).some(({ size }) => size.key === key);
  }

  /** @param shown data with the rows that the list has shown */
  add(page: Page<Sent>, size: Size, shown: unknown = page.result?.data): void {
    if (!this.has(page, size)) this.#listsByPage.set(page, [...this.#listsOf(page), new GrowingList(size, shown)]);
  }

  /** A page with other rows goes on with a list of the first page. A page with a higher limit has the same rows. */
  addLater(first: Page<Sent>, page: Page<Sent>): void {
    for (const size of sizesOf(sizedOf(first))) {
      const own = sizesOf(sizedOf(page)).find(({ key }) => key === size.key);
      const known = new Set(rowsAt(first.result?.data, size));
      const rows = rowsAt(page.result?.data, size);
      if (own === undefined || rows === undefined || rows.some((row) => known.has(row))) continue;
      this.add(first, size);
      this.add(page, own);
    }
  }

  clear(): void {
    for (const page of this.#listsByPage.keys()) page.resized = undefined;
    this.#listsByPage.clear();
  }

  /** @param heads the pages whose rows a paged list keeps */
  follow(heads: readonly Page<Sent>[]): void {
    for (const [page, lists] of this.#listsByPage) {
      if (page.isPending) continue;
      const growing = lists.filter(({ isSearching }) => isSearching || !heads.includes(page));
      const changed = growing.filter((list) => list.take(page.result?.data));
      if (changed.length === 0) continue;
      const grown = lists.filter(({ size, count }) => count !== size.count);
      const larger = grown.reduce((sized, { size, count }) => resized(sized, size, count), sizedOf(page));
      page.resized = grown.length > 0 ? larger : undefined;
      page.start();
    }
  }

  /** After a removal, a page reaches into the next. The row shows only there. */
  shownOf(page: Page<Sent>): ShownPage<Sent>[] {
    const pages = [...this.#listsByPage.keys()];
    const later = pages.slice(pages.indexOf(page) + 1);
    if (!page.result?.data || !pages.includes(page) || later.length === 0) return shownOf(page);
    let { data } = page.result;
    for (const { size } of this.#listsOf(page)) {
      const continuing = later.filter((one) => this.has(one, size));
      data = withoutRows(data, size, new Set(continuing.flatMap(({ result }) => rowsAt(result?.data, size) ?? [])));
    }
    return [{ request: page.request, result: rearranged(page.result, data) }];
  }

  #listsOf(page: Page<Sent>): readonly GrowingList[] {
    return this.#listsByPage.get(page) ?? [];
  }
}
