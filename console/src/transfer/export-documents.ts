/** Exports documents to a file, with the writers of `tideline export`. */

import type { PageReader } from '../../../cli/client/fitting-page.ts';
import { csvOf } from '../../../cli/export/csv-export.ts';
import { exportPages } from '../../../cli/export/export-collection.ts';
import type { Api } from '../api/client.ts';
import { operation } from '../api/operation.ts';
import { chunksOf } from './chunks.ts';
import { fieldsOf } from './fields.ts';

/** The arguments of `documents`; with `ids`, only these documents of its result. */
export interface Selection {
  readonly collection: string;
  readonly where?: object | undefined;
  readonly search?: string | undefined;
  readonly orderBy?: readonly object[] | undefined;
  readonly ids?: readonly string[] | undefined;
}

export type Format = 'csv' | 'json' | 'jsonl';

const pageQuery = operation<Record<string, unknown>, object>(`
  query ConsoleExport(
    $collection: String!, $where: Filter, $search: String, $orderBy: [Order!], $first: Int!, $after: String
    $isFirst: Boolean!
  ) {
    documents(collection: $collection, where: $where, search: $search, orderBy: $orderBy, first: $first, after: $after) {
      nodes { value }
      pageInfo { hasNextPage endCursor }
      totalCount @include(if: $isFirst)
    }
  }
`);

export interface Export {
  readonly api: Api;
  readonly selection: Selection;
  readonly format: Format;
  readonly signal: AbortSignal;
  onProgress(documents: number, total: number): void;
}

export function pageReader(api: Api, { ids, ...query }: Selection, signal: AbortSignal): PageReader {
  const where = ids ? { and: [{ path: '_id', in: ids }, ...(query.where ? [query.where] : [])] } : query.where;
  // A count may read the whole collection, so only the first page asks for it.
  return (page) => api.request(pageQuery, { ...query, where, ...page, isFirst: page.after === undefined }, { signal });
}

/** Each page becomes a blob at once, which the browser may move to its disk. */
export async function exportDocuments({ api, selection, format, signal, onProgress }: Export): Promise<Blob> {
  const read = pageReader(api, selection, signal);
  const definition = await fieldsOf(api, selection.collection, signal);
  let total: number | undefined;
  const onPage = ({ documents }: { readonly documents: number }, counted: number) => {
    total ??= counted;
    onProgress(documents, total);
  };
  const pages = exportPages(read, signal, onPage, definition);
  const spooled: Blob[] = [];
  const spool = {
    append: async (text: string) => void spooled.push(new Blob([text])),
    read: () => chunksOf(new Blob(spooled), () => signal.throwIfAborted()),
  };
  const texts = format === 'csv' ? csvOf(pages, definition, spool) : format === 'json' ? asArray(pages) : pages;
  const parts: Blob[] = [];
  for await (const text of texts) parts.push(new Blob([text]));
  return new Blob(parts, { type: 'application/octet-stream' });
}

/** @param pages JSON Lines */
async function* asArray(pages: AsyncIterable<string>): AsyncGenerator<string> {
  let before = '';
  yield '[';
  for await (const page of pages) {
    if (page === '') continue;
    yield `${before}\n${page.slice(0, -1).replaceAll('\n', ',\n')}`;
    before = ',';
  }
  yield '\n]\n';
}
