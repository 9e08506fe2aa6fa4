/**
 * C21. A write leaves out each field of a unique key that has its value already, so it needs no condition. Written
 *      again without one, the value could outlive a concurrent change or removal that has freed it.
 */
import { memberAt } from '../../definitions/required.ts';
import type { UniqueKey } from '../../definitions/unique-keys.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { Path } from '../../replica/values/keypath.ts';
import { emptyObject, equalValues, isValueObject, type Value, type ValueObject } from '../../replica/values/value.ts';
import { hasOnly } from './key-values.ts';

/** The fields of an upsert that are left to write. */
export function changedFields(keys: readonly UniqueKey[], before: StoredDocument, fields: ValueObject): ValueObject {
  let left = fields;
  for (const key of keys)
    for (const { path } of key.fields) if (hasOnly(before, path, memberAt(left, path))) left = without(left, path);
  return left;
}

/** Whether a `set` can be left out. */
export const changesNothing = (keys: readonly UniqueKey[], before: StoredDocument, path: Path, value: Value): boolean =>
  keys.some(({ fields }) => fields.some((field) => equalValues(field.path, path))) && hasOnly(before, path, value);

/** Also without the maps that this leaves empty. */
function without(object: ValueObject, [key = '', ...below]: Path): ValueObject {
  const { [key]: member, ...others } = object;
  const kept = below.length > 0 && isValueObject(member) ? without(member, below) : {};
  return Object.assign(emptyObject(), others, Object.keys(kept).length > 0 ? { [key]: kept } : {});
}
