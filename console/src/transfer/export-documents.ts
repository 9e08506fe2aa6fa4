/** Exports documents to a file, with the writers of `tideline export`. */

import type { Field } from '../../../cli/client/fields.ts';
import type { PageReader } from '../../../cli/client/fitting-page.ts';
import { csvOf } from '../../../cli/export/csv-export.ts';
import { type Exported, exportPages, jsonWriterOf } from '../../../cli/export/export-collection.ts';
import type { Api } from '../api/client.ts';
import { operation } from '../api/operation.ts';
import { chunksOf } from './chunks.ts';
import { correctionsOf } from './corrections.ts';
import { fieldsOf } from './fields.ts';
import { OrderedRequests } from './ordered-requests.ts';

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

const filterOf = ({ ids, where }: Selection) =>
  ids ? { and: [{ path: '_id', in: ids }, ...(where ? [where] : [])] } : where;

export function pageReader(requests: OrderedRequests, selection: Selection): PageReader {
  const { collection, search, orderBy } = selection;
  const query = { collection, search, orderBy, where: filterOf(selection) };
  // A count may read the whole collection, so only the first page asks for it.
  return (page) => requests.ask(pageQuery, { ...query, ...page, isFirst: page.after === undefined });
}

/** The file shows one version. Each page becomes a blob at once, which the browser may move to its disk. */
export async function exportDocuments(job: Export): Promise<Blob> {
  const { api, selection, format, signal } = job;
  const definition = await fieldsOf(api, selection.collection, signal);
  const pages = snapshotPages(job, definition);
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

/**
 * JSON Lines. A document that is written during the export stays where a page first had it, or else comes at the end.
 */
async function* snapshotPages(
  { api, selection, signal, onProgress }: Export,
  definition: Field | undefined,
): AsyncGenerator<string> {
  const requests = new OrderedRequests(api, signal);
  let total: number | undefined;
  const onPage = ({ documents }: Exported, counted: number) => {
    total ??= counted;
    onProgress(documents, total);
  };
  const pages: Blob[] = [];
  for await (const page of exportPages(pageReader(requests, selection), signal, onPage, definition))
    pages.push(new Blob([page]));
  const corrections = await correctionsOf(requests, { ...selection, where: filterOf(selection) });
  const jsonOf = jsonWriterOf(definition);
  const written = new Set<string>();
  const lineOf = (id: string, read?: string) => {
    const value = corrections.values.get(id);
    const json = corrections.isEverything || corrections.values.has(id) ? value && jsonOf(value) : read;
    if (json === undefined || written.has(id)) return '';
    written.add(id);
    return `${json}\n`;
  };
  for (const page of pages) {
    const lines = (await page.text()).split('\n').slice(0, -1);
    signal.throwIfAborted();
    yield lines.map((line) => lineOf(JSON.parse(line)._id, line)).join('');
  }
  for (const ids of batchesOf([...corrections.values.keys()])) yield ids.map((id) => lineOf(id)).join('');
  onProgress(written.size, written.size);
}

/** The text of all corrections may be longer than a string can be. */
function* batchesOf(ids: readonly string[], size = 100): Generator<readonly string[]> {
  for (let start = 0; start < ids.length; start += size) yield ids.slice(start, start + size);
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
