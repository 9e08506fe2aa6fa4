/** Applies a patch of `sync` to a row. */
import { patched } from '../../common/json-patch.ts';
import type { RowPatch, SyncRow } from '../../resolvers/sync/rows.ts';

/** @throws {RangeError} the patch does not fit */
export function patchedRow(former: SyncRow | undefined, change: RowPatch): SyncRow {
  if (former === undefined) throw new RangeError(`there is no row ${change._id}`);
  const { patch, conflicts, attachments = former.attachments } = change;
  return { value: patched(former.value, patch), ...(conflicts && { conflicts }), ...(attachments && { attachments }) };
}
