/** Translates a typed `increment` into operations of the generic API. */
import { BadUserInputError } from '../../common/errors.ts';
import type { FieldDefinition, FieldDefinitions } from '../../definitions/definitions.ts';
import { storedKey } from '../../definitions/names.ts';
import { failureOfKey } from '../../definitions/value-checks.ts';
import { fieldAt, fieldBelow, holds } from '../../definitions/values.ts';
import { memberName } from '../../definitions/written-values.ts';
import type { UpdateOperation } from '../../replica/crdt/writes.ts';
import { jsonFromValue, valueFromJson } from '../../replica/values/json.ts';
import type { Path } from '../../replica/values/keypath.ts';
import { isValueObject, type Value } from '../../replica/values/value.ts';
import { checkBytes } from '../arguments.ts';
import { checkFinite } from '../update-operations.ts';
import { isTypedInput, type TypedInput } from './filters.ts';

/** @throws {BadUserInputError} @throws {PayloadTooLargeError} */
export function incrementOperations(
  fields: FieldDefinitions,
  input: TypedInput,
  argument: string,
  above: Path = [],
): readonly UpdateOperation[] {
  return Object.entries(input).flatMap(([name, by]) => {
    // Only custom resolvers give undefined members.
    if (by === undefined) return [];
    const place = `${argument}.${name}`;
    const key = storedKey(fields, name);
    const path = [...above, key];
    const field = fieldAt(fields, key);
    if (field?.kind === 'map' && isTypedInput(by)) return incrementOperations(field.fields, by, place, path);
    if (field?.kind === 'mapOf') {
      const amounts = valueFromJson(by, place);
      checkBytes(jsonFromValue(amounts), place);
      return incrementsByKey(field, amounts, place, path);
    }
    if (by === null) throw new BadUserInputError(place, 'null is not a number to add: leave it out');
    if (typeof by !== 'number') throw new BadUserInputError(place, `must be a number, not of the type ${typeof by}`);
    return [{ kind: 'increment', path, by: checkFinite(by, place) } as const];
  });
}

/** The amounts for a mapOf are JSON, so GraphQL has not checked them. */
function incrementsByKey(
  field: FieldDefinition | undefined,
  by: Value,
  argument: string,
  path: Path,
): readonly UpdateOperation[] {
  if (field === undefined || !holds(field, 'counter'))
    throw new BadUserInputError(argument, 'is not defined as a counter: leave it out');
  if (field.kind === 'counter') {
    if (typeof by !== 'number') throw new BadUserInputError(argument, 'must be the number to add');
    return [{ kind: 'increment', path, by }];
  }
  if (!isValueObject(by)) throw new BadUserInputError(argument, 'must be an object: give the numbers to add by key');
  return Object.entries(by).flatMap(([key, member]) => {
    const failure = failureOfKey(field, key);
    if (failure !== undefined) throw new BadUserInputError(argument, failure);
    return incrementsByKey(fieldBelow(field, [key]), member, memberName(argument, key), [...path, key]);
  });
}
