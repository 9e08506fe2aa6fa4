/** Finds stored values that do not fit the definition of their field. The typed API shows null for them. */
import { membersOf } from '../replica/values/sets.ts';
import { isValueObject, type Value } from '../replica/values/value.ts';
import type { FieldDefinition } from './definitions.ts';
import { readStored } from './kinds.ts';

/**
 * Whether a value and all its members fit a field. The fields of a map are checked separately, because each has its own
 * keypath.
 */
export function fitsWhole(field: FieldDefinition, value: Value): boolean {
  const shown = readStored(field, value);
  if (shown === undefined) return false;
  if (field.kind === 'setOf' && Array.isArray(shown))
    return (
      shown.length ===
      (isValueObject(value) ? Object.values(value).filter((one) => one !== false) : membersOf(value))?.length
    );
  if (field.kind !== 'mapOf' || !isValueObject(value)) return true;
  return Object.values(value).every((member) => fitsWhole(field.of, member));
}
