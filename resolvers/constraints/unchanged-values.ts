/**
 * A write leaves out each field of a unique key that has its value already, so it needs no condition. Written again
 * without one, the value could outlive a concurrent change or removal that has freed it.
 */
import { memberAt } from '../../definitions/required.ts';
import type { UniqueKey } from '../../definitions/unique-keys.ts';
import type { UpdateOperation } from '../../replica/crdt/writes.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import { overlaps, type Path } from '../../replica/values/keypath.ts';
import { emptyObject, equalValues, isValueObject, type ValueObject } from '../../replica/values/value.ts';
import { hasOnly } from './key-values.ts';

/** The fields of an upsert that are left to write. */
export function changedFields(keys: readonly UniqueKey[], before: StoredDocument, fields: ValueObject): ValueObject {
  let left = fields;
  for (const key of keys)
    for (const { path } of key.fields) if (hasOnly(before, path, memberAt(left, path))) left = without(left, path);
  return left;
}

/** The operations of an update that are left to carry out. */
export function changingOperations(
  keys: readonly UniqueKey[],
  before: StoredDocument,
  operations: readonly UpdateOperation[],
): readonly UpdateOperation[] {
  let unwritten = keys.flatMap(({ fields }) => fields.map(({ path }) => path));
  return operations.filter((operation) => {
    const { path } = operation;
    const isKept = unwritten.some((field) => equalValues(field, path));
    if (isKept && operation.kind === 'set' && hasOnly(before, path, operation.value)) return false;
    unwritten = unwritten.filter((field) => !overlaps(field, path));
    return true;
  });
}

/** Also without the maps that this leaves empty. */
function without(object: ValueObject, [key = '', ...below]: Path): ValueObject {
  const { [key]: member, ...others } = object;
  const kept = below.length > 0 && isValueObject(member) ? without(member, below) : {};
  return Object.assign(emptyObject(), others, Object.keys(kept).length > 0 ? { [key]: kept } : {});
}
