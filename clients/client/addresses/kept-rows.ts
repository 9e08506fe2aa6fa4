/**
 * At a spoke that holds only a part of a scope, rewrites the sync's changes so that the device keeps the other rows.
 */
import type { OrderField } from '../../../replica/query/filters/order.ts';
import { compileCursorOrder, decodeCursor } from '../../../replica/query/pages/cursor.ts';
import type { ScopeChange, SyncRow } from '../../../resolvers/sync/rows.ts';
import type { KeyedScope } from '../rows/scopes.ts';

export interface StoredScope {
  readonly scope: KeyedScope;
  readonly order: readonly OrderField[];
  /** The ids of the rows that the spoke holds. */
  heldIds(): readonly string[];
  /** Whether the device has this row, and the spoke does not hold it. */
  isKept(id: string): boolean;
}

/** @param changes those of one scope in one batch */
export function keepingOthers(changes: readonly ScopeChange[], stored: StoredScope): readonly ScopeChange[] {
  const arrived = new Set<string>();
  const kept = changes.map(({ initial, edge: _edge, edges: _edges, ...change }): ScopeChange => {
    const removed = [...(initial ? [...stored.heldIds(), ...arrived] : []), ...(change.removed ?? [])];
    const result = { ...change, removed: removed.filter((id) => arrived.has(id) || !stored.isKept(id)) };
    for (const id of idsOf(change.rows)) arrived.add(id);
    return result;
  });
  return [...kept, ...nearerEdges(changes, stored)];
}

export const idsOf = (rows: readonly SyncRow[] = []): readonly string[] => rows.map(({ value }) => String(value._id));

/** A window lacks the hub's rows beyond its stored edge, and the spoke's rows beyond the spoke's edge. */
function nearerEdges(changes: readonly ScopeChange[], { scope, order }: StoredScope): readonly ScopeChange[] {
  const edge = changes.findLast((change) => change.edge !== undefined)?.edge;
  const given = new Map(changes.flatMap((change) => Object.entries(change.edges ?? {})));
  const edges = [...given].filter(([place, one]) => isNearer(one, scope.edges?.[Number(place)], order));
  return [
    ...(edge && isNearer(edge, scope.edge, order) ? [{ scope: scope.key, edge }] : []),
    ...(edges.length > 0 ? [{ scope: scope.key, edges: Object.fromEntries(edges) }] : []),
  ];
}

function isNearer(edge: string | null, former: string | undefined, order: readonly OrderField[]): boolean {
  if (edge === null || former === undefined) return edge !== null;
  const cursor = decodeCursor(edge, order, 'edge');
  const ranked = { document: cursor, keys: cursor.keys.map(({ value }) => value) };
  return (compileCursorOrder(order)(ranked, decodeCursor(former, order, 'edge')) ?? -1) < 0;
}
