/** Reads what changed on the server since a token: little after a short absence, and everything the first time. */
import type { Connection, RequestOptions } from '../connection/connection.ts';
import type { ResultChange } from './live-query.ts';
import type { Filter } from './selection.ts';
import type { Identified } from './write.ts';

export interface Source {
  readonly connection: Connection;
  readonly collection: string;
  readonly where?: Filter | undefined;
}

/** How far a copy is. */
export interface Tokens {
  /** Of the newest change. A replica that started later cannot tell what came after it. */
  readonly newest: string;
  /** Of the last page of `changes`. All replicas know it for 30 days. */
  readonly lasting: string;
}

const changesQuery = `query ($collection: String!, $where: Filter, $after: CausalToken, $first: Int) {
  changes(collection: $collection, where: $where, after: $after, first: $first) {
    initial documents { value } removed { _id } token hasMore
  }
}`;

interface Changes<Row> {
  readonly changes: {
    readonly initial: boolean;
    readonly documents: readonly { readonly value: Row }[];
    readonly removed: readonly Identified[];
    readonly token: string;
    readonly hasMore: boolean;
  };
}

/** @returns the change, and the token of the last page */
export async function changesSince<Row extends Identified>(
  { connection, collection, where }: Source,
  tokens: Tokens | undefined,
  options: RequestOptions,
): Promise<ResultChange<Row> & { readonly token: string }> {
  const read = async (after: string | undefined, first: number) => {
    const variables = { collection, where, after, first };
    return (await connection.request<Changes<Row>>(changesQuery, variables, options)).data.changes;
  };
  let page = await read(tokens?.newest, 500);
  if (page.initial && tokens && tokens.lasting !== tokens.newest) page = await read(tokens.lasting, 500);
  const rows = new Map<string, Row | undefined>();
  let isWhole = false;
  for (;;) {
    if (page.initial) {
      isWhole = true;
      rows.clear();
    }
    for (const { _id } of page.removed) rows.set(_id, undefined);
    for (const { value } of page.documents) rows.set(value._id, value);
    if (!page.hasMore) return { isWhole, rows, token: page.token };
    page = await read(page.token, 5_000);
  }
}
