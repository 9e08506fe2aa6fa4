/** Reads a collection of a running server as NDJSON, page by page. snapshot.ts reads it at one version. */

import { isRecord } from '../../common/is-record.ts';
import { commandLimits } from '../../common/limits/commands.ts';
import { queryLimits } from '../../common/limits/queries.ts';
import { stringifyExactly } from '../client/exact-json.ts';
import { type Field, hasSets, withSetsAsLists } from '../client/fields.ts';
import { fittingPage, type PageReader } from '../client/fitting-page.ts';
import { notUnderstood, pageOf, type Server } from '../client/server.ts';

export interface Exported {
  readonly documents: number;
  /** The number of references to attachments, whose bytes are not in the export. */
  readonly attachments: number;
}

const collectionsQuery = /* GraphQL */ `
  query Collections { collections { name } }
`;

const pageQueryOf = (value: string) => /* GraphQL */ `
  query Export($collection: String!, $first: Int!, $after: String) {
    documents(collection: $collection, first: $first, after: $after) {
      nodes { ${value} }
      pageInfo { hasNextPage endCursor }
      totalCount
    }
  }
`;

export async function collectionsOf(server: Server): Promise<readonly string[]> {
  const { collections } = await server.ask(collectionsQuery, {});
  if (!Array.isArray(collections)) throw notUnderstood();
  return collections.map((collection: unknown) => {
    if (!isRecord(collection) || typeof collection.name !== 'string') throw notUnderstood();
    return collection.name;
  });
}

/**
 * Each page is read at one version, not older than that of the page before; each document is as it was when its page
 * was read.
 * @param onPage called with the progress so far and the total number of documents
 * @param definition with it, sets are lists; without it, as they are stored
 */
export async function* exportPages(
  read: PageReader,
  stopped: AbortSignal,
  onPage: (exported: Exported, total: number) => void,
  definition?: Field,
): AsyncGenerator<string> {
  const jsonOf = jsonWriterOf(definition);
  let exported: Exported = { documents: 0, attachments: 0 };
  let first = 50;
  let after: string | undefined;
  do {
    const page = await fittingPage(read, first, after);
    stopped.throwIfAborted();
    const text = page.nodes.map(({ value }) => `${jsonOf(value)}\n`).join('');
    yield text;
    exported = counted(exported, page.nodes.length, text);
    onPage(exported, page.total);
    first = nextPageSize(page.nodes.length, text.length);
    after = page.hasNextPage ? page.endCursor : undefined;
  } while (after !== undefined);
}

/** @param definition with it, sets are lists; without it, as they are stored */
export const jsonWriterOf = (definition: Field | undefined): ((value: unknown) => string) =>
  hasSets(definition) ? (value) => stringifyExactly(withSetsAsLists(definition, value)) : stringifyExactly;

/** Adds a page to what has been exported. */
export const counted = ({ documents, attachments }: Exported, further: number, text: string): Exported => ({
  documents: documents + further,
  attachments: attachments + (text.match(/\{"\$attachment":/g)?.length ?? 0),
});

export async function countOf(server: Server, collection: string): Promise<number> {
  return pageOf(await pageReaderOf(server, collection)({ first: 0, after: undefined })).total;
}

/** @param isAsStored whether to leave out the defaults that stand in for missing values */
export const pageReaderOf =
  (server: Server, collection: string, isAsStored = false): PageReader =>
  (page) =>
    server.ask(pageQueryOf(isAsStored ? 'value: storedValue' : 'value'), { collection, ...page });

/** Adapts the page size towards a constant number of bytes, whatever the size of documents. */
export function nextPageSize(size: number, bytes: number): number {
  const aim = Math.floor((size * commandLimits.exportPageBytes) / Math.max(bytes, 1));
  return Math.min(Math.max(aim, 1), size * 4, queryLimits.pageSize);
}
