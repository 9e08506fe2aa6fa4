/**
 * Tells which documents of `changes` match a search, for which that query has no argument. The server can judge only
 * the present state of a document. Its verdict holds for every state with the same searched fields, so writes to other
 * fields do not hold an export up.
 */
import { fitting } from '../../../cli/client/fitting-page.ts';
import type { ShownDefinition } from '../../../definitions/shown-types.ts';
import { parseKeypath } from '../../../replica/values/keypath.ts';
import { operation } from '../api/operation.ts';
import type { OrderedRequests } from './ordered-requests.ts';

export interface Row {
  readonly _id: string;
  readonly value: Readonly<Record<string, unknown>>;
}

export interface Searched {
  readonly collection: string;
  readonly search?: string | undefined;
}

const fieldsQuery = operation<{
  readonly collections: readonly { readonly name: string; readonly definition: ShownDefinition | null }[];
}>('query ConsoleExportSearchedFields { collections(includeEmpty: true) { name definition } }');

/** Both fields read the same version. */
const verdictsQuery = operation<
  { readonly all: { readonly nodes: readonly Row[] }; readonly found: { readonly nodes: readonly Pick<Row, '_id'>[] } },
  object
>(`
  query ConsoleExportMatches($collection: String!, $where: Filter, $search: String, $first: Int!) {
    all: documents(collection: $collection, where: $where, first: $first) { nodes { _id value } }
    found: documents(collection: $collection, where: $where, search: $search, first: $first) { nodes { _id } }
  }
`);

/** Few enough that the longest ids fit into a request. */
const idsAtOnce = 500;

export class SearchMatches {
  readonly #requests: OrderedRequests;
  readonly #query: Searched;
  readonly #verdicts = new Map<string, boolean>();
  #fields: readonly string[] | undefined;

  constructor(requests: OrderedRequests, query: Searched) {
    this.#requests = requests;
    this.#query = query;
  }

  /** @returns the rows that the search does not find; undefined if a row changed while the server was asked about it */
  async missesAmong(rows: readonly Row[]): Promise<readonly Row[] | undefined> {
    if (!this.#query.search?.trim() || rows.length === 0) return [];
    this.#fields ??= await this.#searchedFields();
    const verdictOn = (row: Row) => this.#verdicts.get(this.#keyOf(row));
    const ids = rows.filter((row) => verdictOn(row) === undefined).map(({ _id }) => _id);
    for (let start = 0; start < ids.length;)
      start += await fitting((count) => this.#judge(ids.slice(start, start + count)), idsAtOnce);
    const misses = rows.filter((row) => verdictOn(row) !== true);
    return misses.every((row) => verdictOn(row) === false) ? misses : undefined;
  }

  /** @returns the number of ids */
  async #judge(ids: readonly string[]): Promise<number> {
    const variables = { ...this.#query, where: { path: '_id', in: ids }, first: ids.length };
    const { all, found } = await this.#requests.ask(verdictsQuery, variables);
    const matching = new Set(found.nodes.map(({ _id }) => _id));
    for (const row of all.nodes) this.#verdicts.set(this.#keyOf(row), matching.has(row._id));
    return ids.length;
  }

  #keyOf({ _id, value }: Row): string {
    return JSON.stringify([_id, this.#fields?.map((field) => value[field])]);
  }

  /** The top-level fields that have the text. Only the admin may read a definition. */
  async #searchedFields(): Promise<readonly string[]> {
    const { collections } = await this.#requests.ask(fieldsQuery, {}, { viewAs: undefined });
    const keypaths = collections.find(({ name }) => name === this.#query.collection)?.definition?.search ?? [];
    return keypaths.flatMap((keypath) => parseKeypath(keypath, 'search').slice(0, 1));
  }
}
