/** A null that only says "the device lacks this value" must not replace a value in Apollo's cache. */
import type { ApolloCache, StoreObject } from '@apollo/client';
import { type DocumentNode, Kind, OperationTypeNode, visit } from 'graphql';
import { memoized } from '../../common/memoized.ts';
import type { Result } from '../client/api/types.ts';
import { isContainer, valueAt } from '../libraries/data.ts';
import { type ErrorPath, withKnownValues } from '../libraries/holes.ts';
import { isHole, type PageResult } from '../libraries/results.ts';
import type { Selection } from './requests.ts';

/** By response key, a query for each field of a document. */
const fieldQueriesOf = memoized((document: DocumentNode) => {
  const queriesByKey = new Map<unknown, DocumentNode[]>();
  const fragments = document.definitions.filter(({ kind }) => kind === Kind.FRAGMENT_DEFINITION);
  visit(document, {
    Field(field) {
      const key = (field.alias ?? field.name).value;
      const selectionSet = { kind: Kind.SELECTION_SET, selections: [field] } as const;
      const operation = { kind: Kind.OPERATION_DEFINITION, operation: OperationTypeNode.QUERY, selectionSet } as const;
      const queries = queriesByKey.get(key) ?? [];
      queries.push({ kind: Kind.DOCUMENT, definitions: [operation, ...fragments] });
      queriesByKey.set(key, queries);
    },
  });
  return queriesByKey;
});

/** Whether the device lacks an object outside all rows, such as the list of a page. */
export function lacksObject({ query }: Selection, result: Result): boolean {
  const holes = (result.errors ?? []).filter((error) => isHole(error, result));
  const keys = holes.flatMap(({ path = [] }) => (path.every((step) => typeof step === 'string') ? path.slice(-1) : []));
  let lacks = false;
  if (keys.length === 0) return false;
  visit(query, {
    Field({ alias, name, selectionSet }) {
      lacks ||= selectionSet !== undefined && keys.includes((alias ?? name).value);
    },
  });
  return lacks;
}

export function withCachedValues(cache: ApolloCache, { query, variables }: Selection, result: PageResult): PageResult {
  /** Reads from the nearest object with an identity. A place in a list may hold another item by now. */
  function cachedAt(path: ErrorPath): unknown {
    for (let depth = path.length - 1; typeof path[depth] === 'string'; depth -= 1) {
      const parent = valueAt(result.data, path.slice(0, depth));
      const id = depth === 0 ? 'ROOT_QUERY' : isContainer(parent) && cache.identify(parent as StoreObject);
      if (!id) continue;
      const fields = fieldQueriesOf(query).get(path[depth]) ?? [];
      const values = fields.map((query) => valueAt(cache.readQuery({ id, query, variables }), path.slice(depth)));
      return values.find((value) => value != null);
    }
    return undefined;
  }
  return withKnownValues(result, cachedAt);
}
