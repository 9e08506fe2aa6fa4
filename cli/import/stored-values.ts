/** Asks a server what a collection holds, so that an import neither mixes kinds in a field nor blanks values. */
import { commandLimits } from '../../common/limits/commands.ts';
import { formatKeypath, type Path } from '../../replica/values/keypath.ts';
import type { Document, KeyValues, StoredValues } from '../client/reading.ts';
import { pageOf, RefusedError, type Server } from '../client/server.ts';

const valuesQuery = /* GraphQL */ `
  query Stored($collection: String!, $where: Filter, $path: String!, $first: Int!) {
    documents(collection: $collection, where: $where, first: $first) {
      nodes { _id at(path: $path) }
      pageInfo { hasNextPage }
    }
  }
`;

const filledAt = (path: string): readonly Document[] => [
  { path, exists: true },
  { path, ne: null },
  { path, ne: '' },
];

const keyedQuery = (selections: readonly string[]) => `
  query Keyed($collection: String!, $where: Filter, $first: Int!, $after: String) {
    documents(collection: $collection, where: $where, first: $first, after: $after) {
      nodes { _id ${selections.join(' ')} }
      pageInfo { hasNextPage endCursor }
    }
  }
`;

async function documentsWith(server: Server, collection: string, conditions: readonly KeyValues[]) {
  const keypathOf = ({ key }: KeyValues) => formatKeypath([key]);
  const selections = conditions.map((one, at) => `key${at}: at(path: ${JSON.stringify(keypathOf(one))})`);
  const query = keyedQuery(selections);
  const and = conditions.map((one) => ({
    path: keypathOf(one),
    in: one.values,
    ...(one.ignoresCase && { mode: 'INSENSITIVE' }),
  }));
  const documents: Document[] = [];
  let after: string | undefined;
  do {
    const page = pageOf(
      await server.ask(query, { collection, where: { and }, first: commandLimits.importDocuments, after }),
    );
    for (const node of page.nodes)
      documents.push({
        ...Object.fromEntries(conditions.map(({ key }, at) => [key, node[`key${at}`]])),
        _id: node._id,
      });
    after = page.hasNextPage ? page.endCursor : undefined;
  } while (after !== undefined);
  return documents;
}

export function storedValuesOf(server: Server, collection: string): StoredValues {
  const nodesOf = async (where: Document | undefined, path: string, first: number) => {
    try {
      return pageOf(await server.ask(valuesQuery, { collection, where, path, first })).nodes;
    } catch (error) {
      if (error instanceof RefusedError) return undefined;
      throw error;
    }
  };
  const filled = (path: Path, first: number, ...conditions: readonly Document[]) => {
    const keypath = formatKeypath(path);
    return nodesOf({ and: [...conditions, ...filledAt(keypath)] }, keypath, first);
  };
  let first: ReturnType<typeof nodesOf> | undefined;
  return {
    async isEmpty() {
      first ??= nodesOf(undefined, '_id', 1);
      return (await first)?.length === 0;
    },
    async sampleAt(path) {
      const nodes = await filled(path, commandLimits.csvSampleRows);
      return nodes?.map(({ at }) => at) ?? [];
    },
    documentsWith: (conditions) => documentsWith(server, collection, conditions),
    async idWithValueAt(path, ids) {
      const nodes = await filled(path, 1, { path: '_id', in: ids });
      return nodes === undefined ? ids[0] : nodes.map(({ _id }) => String(_id))[0];
    },
  };
}
