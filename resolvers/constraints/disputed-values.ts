/**
 * A backdated write may not leave two values in a field of a unique key. The one that loses would have no claim, and
 * could be shown later.
 */
import { PreconditionFailedError } from '../../common/errors.ts';
import { memberAt } from '../../definitions/required.ts';
import type { UniqueKey } from '../../definitions/unique-keys.ts';
import type { DocumentNode } from '../../replica/crdt/document-node.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import { formatKeypath, type Path } from '../../replica/values/keypath.ts';
import { equalValues, type Value } from '../../replica/values/value.ts';

/** @throws {PreconditionFailedError} */
export function checkUndisputed(key: UniqueKey, before: StoredDocument | undefined, after: StoredDocument): void {
  for (const { path } of key.fields) {
    const [former, values] = [valuesAt(before?.state.root, path), valuesAt(after.state.root, path)];
    const added = values.find((value) => !former.some((other) => equalValues(other, value)));
    if (added === undefined || values.every((value) => equalValues(value, added))) continue;
    const problem = `has a value in ${formatKeypath(path)} that you had not seen, and a field of a unique key cannot keep both`;
    throw new PreconditionFailedError(after.collection, after.id, problem);
  }
}

/** All concurrent values of a field, null too. */
function valuesAt(node: DocumentNode | undefined, path: Path): readonly Value[] {
  if (node === undefined) return [];
  const [key, ...below] = path;
  const own = node.registers.map(({ value }) => memberAt(value, path)).filter((value) => value !== undefined);
  return key === undefined ? own : [...own, ...valuesAt(node.map?.get(key), below)];
}
