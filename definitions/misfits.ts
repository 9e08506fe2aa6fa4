/** Finds stored values that do not fit the definition of their field. The typed API shows null for them. */
import type { Path } from '../replica/values/keypath.ts';
import { isValueObject, type Value } from '../replica/values/value.ts';
import type { CollectionDefinition, FieldDefinition } from './definitions.ts';
import { readStored } from './kinds.ts';

export interface DefinedField {
  readonly path: Path;
  readonly field: FieldDefinition;
}

/** All fields of a collection that have their own keypath, including those inside maps. */
export const definedFields = ({ fields }: Pick<CollectionDefinition, 'fields'>, above: Path = []): DefinedField[] =>
  Object.entries(fields).flatMap(([name, field]) => {
    const path = [...above, name];
    const within = field.kind === 'map' ? definedFields(field, path) : [];
    return [{ path, field }, ...within];
  });

/**
 * Whether a value and all its members fit a field. The fields of a map are checked separately, because each has its own
 * keypath.
 */
export function fitsWhole(field: FieldDefinition, value: Value): boolean {
  if (readStored(field, value) === undefined) return false;
  if (field.kind !== 'mapOf' || !isValueObject(value)) return true;
  return Object.values(value).every((member) => fitsWhole(field.of, member));
}
