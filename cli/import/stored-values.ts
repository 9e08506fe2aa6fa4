/** Asks a server what a collection holds, so that an import neither mixes kinds in a field nor blanks values. */
import { commandLimits } from '../../common/limits/commands.ts';
import { formatKeypath, type Path } from '../../replica/values/keypath.ts';
import type { Document, StoredValues } from '../client/reading.ts';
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
    async idWithValueAt(path, ids) {
      const nodes = await filled(path, 1, { path: '_id', in: ids });
      return nodes === undefined ? ids[0] : nodes.map(({ _id }) => String(_id))[0];
    },
  };
}
