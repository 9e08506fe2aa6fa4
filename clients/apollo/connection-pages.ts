/**
 * "Load more" without a field policy. Apollo stores each page under its own arguments, so `fetchMore` alone would show
 * nothing new. The adapter therefore supplies the `updateQuery` that joins the pages of a connection.
 * A field policy would not do: it needs the name of each field in advance, and it would also join the pages of an app
 * that shows one page at a time by changing its variable `after`.
 */
import type { ApolloCache, InMemoryCache } from '@apollo/client';
import { type DocumentNode, type FieldNode, valueFromASTUntyped, visit } from 'graphql';
import { memoized } from '../../common/memoized.ts';
import { idOf, isContainer, type Path, partsOf, valueAt, withValueAt } from '../libraries/data.ts';
import type { ApolloRequest, Selection } from './requests.ts';

type Direction = 'after' | 'before';
type Connection = Readonly<Record<string, unknown>>;

/** The name of a field, by its response key. */
type Names = ReadonlyMap<string, string>;

/** The fields of `pageInfo` that describe the end of the list at which a page is added. */
const movingFields = { after: ['endCursor', 'hasNextPage'], before: ['startCursor', 'hasPreviousPage'] };

const entriesOf = (value: unknown): [string, unknown][] => (isContainer(value) ? Object.entries(value) : []);

const keyOf = ({ alias, name }: FieldNode) => (alias ?? name).value;

const fieldsOf = memoized((document: DocumentNode) => {
  const fields: FieldNode[] = [];
  visit(document, { Field: (field) => void fields.push(field) });
  return fields;
});

function cursorOf(field: FieldNode, direction: Direction, { variables }: Selection): unknown {
  const argument = field.arguments?.find(({ name }) => name.value === direction);
  return argument && valueFromASTUntyped(argument.value, variables);
}

/** Undefined unless the page has a new cursor for this field. */
function directionOf(field: FieldNode, list: Selection, page: Selection): Direction | undefined {
  return (['after', 'before'] as const).find((direction) => {
    const cursor = cursorOf(field, direction, page);
    return Boolean(cursor) && cursor !== cursorOf(field, direction, list);
  });
}

/** Apollo's `relayStylePagination` has no mark, but only it makes an empty list of edges out of nothing. */
function isRelayStyle(merge: unknown): boolean {
  try {
    return typeof merge === 'function' && valueAt(merge(undefined, null, {}), ['edges', 'length']) === 0;
  } catch {
    // The app's own function need not expect these arguments.
    return false;
  }
}

const rowIdOf = (row: unknown) => idOf(row) ?? valueAt(row, ['cursor']);

function joinedRows(rows: unknown, added: readonly unknown[], direction: Direction): unknown[] {
  const former: readonly unknown[] = Array.isArray(rows) ? rows : [];
  const ids = new Set<unknown>(former.map(rowIdOf).filter((id) => id !== undefined));
  const fresh = added.filter((row) => !ids.has(rowIdOf(row)));
  return direction === 'after' ? [...former, ...fresh] : [...fresh, ...former];
}

function joined(list: Connection, page: Connection, direction: Direction, names: Names): Connection {
  // The cursors of an empty page are null, and must not replace those of the list.
  const moves = ([key, value]: [string, unknown]) =>
    value !== null && movingFields[direction].includes(names.get(key) ?? '');
  const members = Object.entries(page).map(([key, value]) => {
    const name = names.get(key);
    if (name === 'pageInfo') {
      const moved = entriesOf(value).filter(moves);
      return [key, Object.fromEntries([...entriesOf(list[key]), ...moved])];
    }
    const isRows = name === 'nodes' || name === 'edges';
    return [key, isRows && Array.isArray(value) ? joinedRows(list[key], value, direction) : value];
  });
  return { ...list, ...Object.fromEntries(members) };
}

interface Paging {
  /** Undefined for a query that bypasses the cache, to which no field policy applies. */
  readonly cache: (ApolloCache & Partial<Pick<InMemoryCache, 'policies'>>) | undefined;
  readonly list: Selection;
  readonly page: Selection;
  /** What the list shows now. */
  readonly data: unknown;
}

/**
 * An app tells the cache what to do with a page by giving all pages one key. `relayStylePagination` does so too, but it
 * joins only `edges`, and would replace the `nodes`.
 */
function policyOf(
  { cache, list, page, data }: Paging,
  field: FieldNode,
  path: Path,
  names: Names,
): 'none' | 'replacesNodes' | 'decides' {
  if (cache === undefined) return 'none';
  const { policies } = cache;
  if (policies === undefined) return 'decides';
  const parentType = valueAt(data, [...path.slice(0, -1), '__typename']);
  const typename = String(parentType ?? policies.rootTypenamesById.ROOT_QUERY);
  const fieldName = field.name.value;
  const keyFor = ({ variables }: Selection) => policies.getStoreFieldName({ typename, fieldName, field, variables });
  if (keyFor(list) !== keyFor(page)) return 'none';
  const hasNodes = entriesOf(valueAt(data, path)).some(([key]) => names.get(key) === 'nodes');
  const replacesNodes = hasNodes && isRelayStyle(policies.getMergeFunction(typename, fieldName, undefined));
  return replacesNodes ? 'replacesNodes' : 'decides';
}

export interface Joiner {
  /** The `updateQuery` for a call of `fetchMore` that has none. */
  readonly merge: NonNullable<ApolloRequest['merge']>;
  /** The paths of the page's lists that no policy asks to join. */
  readonly unasked: readonly Path[];
}

/** @returns undefined if the page continues no connection */
export function joinerOf(paging: Paging): Joiner | undefined {
  const fields = fieldsOf(paging.page.query);
  const names = new Map(fields.map((field) => [keyOf(field), field.name.value]));
  const isConnection = (value: unknown) =>
    isContainer(value) && Object.keys(value).some((key) => /^(nodes|edges)$/.test(names.get(key) ?? ''));
  const connections = fields.flatMap((field) => {
    const direction = directionOf(field, paging.list, paging.page);
    if (direction === undefined) return [];
    return partsOf(paging.data)
      .filter(({ path, value }) => path.at(-1) === keyOf(field) && isConnection(value))
      .map(({ path }) => ({ path, direction, policy: policyOf(paging, field, path, names) }))
      .filter(({ policy }) => policy !== 'decides');
  });
  if (connections.length === 0) return undefined;
  // Two fragments may select the same connection, which must get the page only once.
  const distinct = new Map(connections.map((connection) => [JSON.stringify(connection.path), connection]));
  const merge: Joiner['merge'] = (previous, { fetchMoreResult }) => {
    let data = previous;
    for (const { path, direction } of distinct.values()) {
      const list = valueAt(previous, path);
      const page = valueAt(fetchMoreResult, path);
      if (isContainer(list) && isContainer(page)) data = withValueAt(data, path, joined(list, page, direction, names));
    }
    return data;
  };
  const listKeys = [...names.keys()].filter((key) => /^(nodes|edges)$/.test(names.get(key) ?? ''));
  const unasked = connections.filter(({ policy }) => policy === 'none');
  return { merge, unasked: unasked.flatMap(({ path }) => listKeys.map((key) => [...path, key])) };
}

/**
 * Under Apollo alone, an app without a policy may take the rows from the result of `fetchMore`, and show them after
 * those of its query. If the adapter joined them too, that app would show each row twice.
 * @returns a copy of the page that calls `taken` when the app reads the first row of one of these lists
 */
export function reportingReads<Data>(page: Data, lists: readonly Path[], taken: () => void): Data {
  let data = page;
  for (const path of lists) {
    const rows = valueAt(page, path);
    if (!Array.isArray(rows) || rows.length === 0) continue;
    let [first] = rows;
    const get = () => {
      taken();
      return first;
    };
    const set = (row: unknown) => {
      first = row;
    };
    data = withValueAt(data, path, Object.defineProperty([...rows], 0, { get, set }));
  }
  return data;
}
