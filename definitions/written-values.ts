/** Checks written values against the definitions of their fields. */
import { BadUserInputError } from '../common/errors.ts';
import { invariant } from '../common/invariant.ts';
import { emptyObject, isValueObject, type Value, type ValueObject } from '../replica/values/value.ts';
import type { FieldDefinition, FieldDefinitions } from './definitions.ts';
import { type Problem, readAs } from './kinds.ts';
import { namedPath } from './renames.ts';
import { failureOf } from './value-checks.ts';
import { fieldAt } from './values.ts';

/**
 * @returns the value as it is stored
 * @throws {BadUserInputError} names the innermost member that does not fit
 */
export function checkValue(field: FieldDefinition, value: Value, argument: string): Value {
  const read = readAs(field, value, failureOf);
  if ('problem' in read) throw refusalOf({ ...read, at: namedPath(field, read.at) }, argument);
  return read.value;
}

/** Like checkValue. Fields without a definition pass. */
export function checkFields(fields: FieldDefinitions, values: ValueObject, argument: string): ValueObject {
  const stored = checkValue({ kind: 'map', fields }, values, argument);
  invariant(isValueObject(stored), 'a map is read as an object');
  return stored;
}

/** Like checkValue, but a value that does not fit stays as it is: `migrate` may convert it. */
export function storedIfFitting(field: FieldDefinition | undefined, value: Value): Value {
  const read = field && readAs(field, value);
  return read && 'value' in read ? read.value : value;
}

export function withFittingAsStored(fields: FieldDefinitions, values: ValueObject): ValueObject {
  const stored = emptyObject();
  for (const [key, value] of Object.entries(values)) stored[key] = storedIfFitting(fieldAt(fields, key), value);
  return stored;
}

/** The error about an argument that has a problem: `document.address.city`, `document["a b"]`. */
export const refusalOf = ({ problem, at }: Problem, argument: string): BadUserInputError =>
  new BadUserInputError(at.reduce(memberName, argument), problem);

export const memberName = (name: string, key: string | number): string =>
  typeof key === 'number' || /^[\p{L}_$][\p{L}\p{N}_$-]*$/u.test(key)
    ? `${name}.${key}`
    : `${name}[${JSON.stringify(key)}]`;
