/**
 * Separates the results for a write's own values from those for other writers' values in the same field. If the latter
 * got the write's time and context, they would conflict with their originals.
 */
import { isLive, nodeAt, sameNode, shownType } from '../replica/crdt/node.ts';
import { sameStamp } from '../replica/crdt/stamp.ts';
import type { UpdateOperation } from '../replica/crdt/writes.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import { formatKeypath, type Path } from '../replica/values/keypath.ts';
import { equalValues } from '../replica/values/value.ts';

/** Undefined for a removal. The `set` of a counter follows its removal, and so replaces it here. */
const valuesByKeypath = (operations: readonly UpdateOperation[]) =>
  new Map(
    operations.map((operation) => [
      formatKeypath(operation.path),
      operation.kind === 'set' ? operation.value : undefined,
    ]),
  );

/**
 * @param operations migrate a field after the write
 * @param overdue would have migrated the field before the write
 * @returns the operations that the write has not caused
 */
export function leftoversAmong(
  { before, after }: { readonly before: StoredDocument; readonly after: StoredDocument },
  operations: readonly UpdateOperation[],
  overdue: readonly UpdateOperation[],
): readonly UpdateOperation[] {
  const results = valuesByKeypath(operations);
  const formerResults = valuesByKeypath(overdue);
  const isOverdue = (path: Path) => {
    const keypath = formatKeypath(path);
    return formerResults.has(keypath) && equalValues(formerResults.get(keypath), results.get(keypath));
  };
  const isUntouched = (path: Path) => sameNode(nodeAt(before.state.root, path), nodeAt(after.state.root, path));
  // A new key may then come from the write, too.
  const repeatsOldKey = operations.some(({ kind, path }) => kind === 'remove' && isOverdue(path) && !isUntouched(path));

  return operations.filter(({ path }) => {
    const node = nodeAt(after.state.root, path);
    if (node === undefined || !isLive(node)) return isUntouched(path) && isOverdue(path) && !repeatsOldKey;
    if (isUntouched(path)) return isOverdue(path);
    // The write has lost to this value, or has uncovered it.
    const shown =
      results.get(formatKeypath(path)) !== undefined && shownType(node) === 'REGISTER' ? node.registers[0] : undefined;
    const former = nodeAt(before.state.root, path)?.registers ?? [];
    return (
      shown !== undefined &&
      former.some(({ stamp, value }) => sameStamp(stamp, shown.stamp) && equalValues(value, shown.value))
    );
  });
}
