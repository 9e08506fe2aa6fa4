/**
 * After a restore of the site, finds the rows that a batch drops or changes. These suspects are stored in the batch's
 * transaction, so that no crash loses them before the server has judged them. Their number needs no limit, because
 * the device has held them as rows already.
 */
import { each, type Steps } from '../../../replica/environment/turns.ts';
import type { SyncRow } from '../../../resolvers/sync/rows.ts';
import { sameJson } from '../../device/results.ts';
import type { SyncBatch } from '../../sync/batch.ts';
import { idOf } from '../../sync/row-changes.ts';
import type { ConfirmedCopy } from '../rows/confirmed-copy.ts';
import { applyBatch } from '../rows/copy-changes.ts';
import { pagesOf } from '../rows/lost-pages.ts';
import type { LostStore } from '../rows/lost-store.ts';

/** This many rows are compared in about a millisecond. */
const rowsAtOnce = 256;

/** By collection, the rows that the device had before the restore, and the token of that state. */
type RowsBeforeRestore = ReadonlyMap<string, { readonly token: string; readonly rowsById: Map<string, SyncRow> }>;

/** Applies a batch to the copy, and keeps its suspects. Call it in a task of the `DeviceStore`. */
export function* applyKeepingSuspects(batch: SyncBatch, copy: ConfirmedCopy, lost: LostStore): Steps<void> {
  const formers = yield* rowsBeforeRestore(copy, batch);
  yield* applyBatch(copy, batch);
  for (const [collection, { token, rowsById }] of formers) {
    const recounted = new Set(batch.changes.flatMap((change) => change.recounted ?? []));
    const forgetIfSame = (row: SyncRow) => {
      // Later increments may have brought a counter back to the device's value, and so hide a lost increment.
      if (recounted.has(idOf(row))) return;
      if (sameJson(rowsById.get(idOf(row))?.value, row.value)) rowsById.delete(idOf(row));
    };
    for (const scope of copy.scopes)
      if (scope.collection === collection) yield* each(copy.rowsOf(scope.key), forgetIfSame, rowsAtOnce);
    lost.add(yield* pagesOf(collection, token, rowsById.values()));
  }
}

function* rowsBeforeRestore(copy: ConfirmedCopy, { changes, scopes }: SyncBatch): Steps<RowsBeforeRestore> {
  const formers = new Map<string, { token: string; rowsById: Map<string, SyncRow> }>();
  const tokensByScope = new Map(changes.flatMap(({ scope, lostToken }) => (lostToken ? [[scope, lostToken]] : [])));
  for (const { key, collection } of scopes) {
    const token = tokensByScope.get(key);
    if (token === undefined) continue;
    const former = formers.get(collection) ?? { token, rowsById: new Map() };
    formers.set(collection, former);
    yield* each(copy.rowsOf(key), (row) => void former.rowsById.set(idOf(row), row), rowsAtOnce);
  }
  return formers;
}
