/** Finds the lists to which the app adds rows. Any other list keeps its size, like the top ten of a table. */
import { idOf, partsOf } from '../libraries/data.ts';
import type { LiveQueries } from '../libraries/live-queries.ts';
import { identityOf, isRows, resized, rowsAt, type Size, sizesOf } from '../libraries/sizes.ts';
import type { LiveCache } from './live-cache.ts';
import type { ApolloQuery, ApolloRequest } from './requests.ts';

/** Those that keep their size so far. */
function closedListsOf(query: ApolloQuery): Size[] {
  if (query.pages.length > 1) return [];
  const { query: document, variables } = query.request;
  return sizesOf({ document, variables }).filter((size) => !query.keepsRows(size));
}

export class OpenLists {
  readonly #queries: LiveQueries<ApolloRequest>;
  readonly #cache: LiveCache;
  /** The data of the mutations and events that the app is told in this task. */
  readonly #news: unknown[] = [];

  constructor(queries: LiveQueries<ApolloRequest>, cache: LiveCache) {
    this.#queries = queries;
    this.#cache = cache;
  }

  /** With `@connection` or `keyArgs`, the cache gives the whole list for a smaller size too. */
  noteShown(query: ApolloQuery): void {
    const { query: document, variables } = query.request;
    for (const size of closedListsOf(query)) {
      if (rowsAt(query.shown[0]?.result.data, size)?.length !== size.count) continue;
      const smaller = resized({ document, variables }, size, size.count - 1);
      const { result } = this.#cache.stored({ query: smaller.document, variables: smaller.variables });
      if (rowsAt(result, size)?.length === size.count) this.#queries.keepRows(query, size);
    }
  }

  /** The app has made a list longer than its size, perhaps in an optimistic layer. */
  noteChange(query: ApolloQuery): void {
    for (const size of closedListsOf(query)) {
      const rows = rowsAt(this.#cache.stored(query.request, true).result, size) ?? [];
      if (rows.length > size.count) this.#queries.keepRows(query, size);
    }
  }

  noteNews(data: unknown): void {
    if (this.#news.push(data) === 1) setTimeout(() => this.#news.splice(0), 0);
  }

  /** After the live result, code that adds only a missing row writes nothing. But it reads the list. */
  noteRead(data: unknown): void {
    if (this.#news.length === 0) return;
    const told = new Set(partsOf(this.#news).map(({ value }) => idOf(value)));
    const read = new Set(
      partsOf(data, 'skip lists').flatMap(({ value }) => (isRows(value) ? value.map(identityOf) : [])),
    );
    for (const query of this.#queries.all()) {
      for (const size of closedListsOf(query)) {
        const rows = rowsAt(query.shown[0]?.result.data, size) ?? [];
        const former = new Set(rowsAt(query.formerFirst?.result.data, size));
        const hasNewRow = query.formerFirst !== undefined && rows.some((row) => told.has(row) && !former.has(row));
        if (hasNewRow && rows.every((row) => read.has(row))) this.#queries.keepRows(query, size);
      }
    }
  }
}
