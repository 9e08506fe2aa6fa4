/** Applies the sync's batches to the confirmed copy. Only the sync needs this, so it is in the second chunk. */

import { each, mapped, type Steps } from '../../../replica/environment/turns.ts';
import type { ScopeChange, SyncRow } from '../../../resolvers/sync/rows.ts';
import { rowsPerStep } from '../../device/pace.ts';
import type { SyncBatch } from '../../sync/batch.ts';
import { patchedRow } from '../../sync/patched-row.ts';
import { idOf } from '../../sync/row-changes.ts';
import type { ConfirmedCopy } from './confirmed-copy.ts';
import type { KeyedScope } from './scopes.ts';

/** @throws {RangeError} if a patch does not fit its row. The copy is then partly changed. */
export function* applyBatch(copy: ConfirmedCopy, batch: SyncBatch): Steps<void> {
  const { scopes, changes } = batch;
  yield* copy.keepOnly(({ key }) => scopes.some((scope) => scope.key === key));
  let rowCount = 0;
  for (const change of changes) {
    const scope = scopes.find(({ key }) => key === change.scope);
    if (scope !== undefined) yield* applyChange(copy, scope, change);
    rowCount += (change.rows?.length ?? 0) + (change.patches?.length ?? 0) + (change.removed?.length ?? 0);
    if (rowCount < rowsPerStep) continue;
    rowCount = 0;
    yield;
  }
  for (const { key, size } of scopes) if (size !== copy.scopeOf(key)?.size) updateWindow(copy, key, { size });
  copy.token = batch.token;
  copy.basedOn = batch.version;
  copy.manifest = batch.manifest ?? copy.manifest;
  copy.syncedAt = batch.syncedAt ?? copy.syncedAt;
}

/** Gives the scope with the same key a narrower filter, and drops the rows that no longer match. */
export function* narrowScope(copy: ConfirmedCopy, scope: KeyedScope, isKept: (row: SyncRow) => boolean): Steps<void> {
  const removed: string[] = [];
  yield* each(copy.rowsOf(scope.key), (row) => isKept(row) || removed.push(idOf(row)), rowsPerStep);
  copy.setScope(scope);
  yield* applyChange(copy, scope, { scope: scope.key, removed });
}

function* applyChange(copy: ConfirmedCopy, scope: KeyedScope, change: ScopeChange): Steps<void> {
  const { initial, rows = [], patches = [], removed = [], edge, edges } = change;
  if (initial) yield* copy.keepOnly(({ key }) => key !== scope.key);
  const { rows: held, changed } = copy.edit(scope);
  if (edge !== undefined) updateWindow(copy, scope.key, { edge: edge ?? undefined });
  if (edges) updateWindow(copy, scope.key, { edges: withEdges(copy.scopeOf(scope.key)?.edges, edges) });
  const remove = (id: string) => {
    changed.add(id);
    held.delete(id);
  };
  yield* each(removed, remove, rowsPerStep);
  const edited = yield* mapped(patches, (patch) => patchedRow(held.get(patch._id), patch), rowsPerStep);
  const set = (row: SyncRow) => {
    changed.add(idOf(row));
    held.set(idOf(row), row);
  };
  yield* each(rows.concat(edited), set, rowsPerStep);
}

function updateWindow(copy: ConfirmedCopy, key: string, window: Pick<KeyedScope, 'edge' | 'edges' | 'size'>): void {
  const scope = copy.scopeOf(key);
  if (scope) copy.setScope({ ...scope, ...window });
}

function withEdges(former: KeyedScope['edges'], changed: NonNullable<ScopeChange['edges']>): KeyedScope['edges'] {
  const edges = { ...former };
  for (const [place, edge] of Object.entries(changed)) {
    if (edge === null) delete edges[Number(place)];
    else edges[Number(place)] = edge;
  }
  return edges;
}
