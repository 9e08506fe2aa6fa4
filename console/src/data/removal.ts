/** Removes any number of documents, in as many transactions as it takes. */
import { queryLimits } from '../../../common/limits/queries.ts';
import type { Api } from '../api/client.ts';
import { RequestError } from '../api/errors.ts';
import { operation } from '../api/operation.ts';
import { allOf, type Filter, type TableQuery } from './query.ts';
import type { Selection } from './selection.ts';

type Matches = Omit<TableQuery, 'orderBy'>;

interface IdPage {
  readonly nodes: readonly { readonly _id: string }[];
  readonly pageInfo: { readonly endCursor: string | null };
}

const idPage = operation<{ documents: IdPage }, Matches & { first: number; after: string | null }>(`
  query ConsoleIds($collection: String!, $where: Filter, $search: String, $first: Int, $after: String) {
    documents(collection: $collection, where: $where, search: $search, orderBy: [{ path: "_id" }], first: $first, after: $after) {
      nodes { _id }
      pageInfo { endCursor }
    }
  }`);

const removeMany = operation<{ removeMany: { ids: readonly string[] } }, { collection: string; where?: Filter }>(`
  mutation ConsoleRemove($collection: String!, $where: Filter! = {}) {
    removeMany(collection: $collection, where: $where) { ids }
  }`);

const removedAtOnce = 1_000;

async function* selectedIds(api: Api, { collection, where, search }: Matches, { isAll, ids }: Selection) {
  if (!isAll) yield [...ids];
  for (let after: string | null = null, hasMore = isAll; hasMore;) {
    const variables: Matches & { first: number; after: string | null } = {
      collection,
      where,
      search,
      first: queryLimits.pageSize,
      after,
    };
    const { nodes, pageInfo } = (await api.request(idPage, variables)).documents;
    yield nodes.map(({ _id }) => _id).filter((id) => !ids.has(id));
    [after, hasMore] = [pageInfo.endCursor, nodes.length === queryLimits.pageSize];
  }
}

/**
 * A document stays if it does not pass the filter any more.
 * @param most the number that the user agreed to, although more may match by now
 * @yields how many a transaction has removed; the caller may stop there
 */
export async function* remove(api: Api, matches: Matches, selection: Selection, most: number): AsyncGenerator<number> {
  const { collection } = matches;
  let [left, size] = [most, removedAtOnce];
  for await (const ids of selectedIds(api, matches, selection)) {
    for (let from = 0; from < ids.length && left > 0;) {
      const some = ids.slice(from, from + Math.min(size, left));
      const where = allOf([{ path: '_id', in: some }, matches.where]);
      try {
        const { length } = (await api.request(removeMany, { collection, where })).removeMany.ids;
        [from, left] = [from + some.length, left - some.length];
        yield length;
      } catch (error) {
        // With what `onRemove` does to others, they are too many for one transaction.
        if (!(error instanceof RequestError) || error.code !== 'PAYLOAD_TOO_LARGE' || some.length === 1) throw error;
        size = Math.ceil(some.length / 4);
      }
    }
    if (left === 0) return;
  }
}
