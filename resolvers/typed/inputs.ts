/** Translates typed inputs (`PersonInput`, `PersonAdd`) into documents and operations of the generic API. */

import { BadUserInputError } from '../../common/errors.ts';
import type { FieldDefinition, FieldDefinitions } from '../../definitions/definitions.ts';
import { storedKey } from '../../definitions/names.ts';
import { fieldAt } from '../../definitions/values.ts';
import type { UpdateOperation } from '../../replica/crdt/writes.ts';
import type { Path } from '../../replica/values/keypath.ts';
import type { HasDocument } from '../document-names.ts';
import { type MemberChange, memberOperations, takesChange } from '../member-operations.ts';
import { isTypedInput, type TypedInput } from './filters.ts';

/** A typed input as JSON of the generic API, and the attachments that it refers to. */
export interface TypedJson {
  readonly json: Readonly<Record<string, unknown>>;
  readonly attachments: readonly string[];
}

/** The member of an input that takes the values which an old client sends in a field's previous type. */
export const unconverted = '_unconverted';

export function typedJson(fields: FieldDefinitions, input: TypedInput): TypedJson {
  const attachments: string[] = [];
  const jsonOf = (field: FieldDefinition | undefined, value: unknown): unknown => {
    // Clients send text; a custom resolver may give a bigint.
    if (typeof value === 'bigint') return { [field?.kind === 'uint64' ? '$uint64' : '$int64']: String(value) };
    if (field?.kind === 'attachment' && typeof value === 'string') {
      attachments.push(value);
      return { $attachment: value };
    }
    if (field?.kind === 'list' && Array.isArray(value)) return value.map((item) => jsonOf(field.of, item));
    return field?.kind === 'map' && isTypedInput(value) ? jsonOfFields(field.fields, value) : value;
  };
  const jsonOfFields = (defined: FieldDefinitions, values: TypedInput) => {
    const json: Record<string, unknown> = Object.create(null);
    for (const [name, value] of Object.entries(values)) {
      // Only custom resolvers give undefined members.
      if (value === undefined) continue;
      const key = storedKey(defined, name);
      if (key in json) throw new BadUserInputError(name, `is the same field as ${key}, its former name: choose one`);
      json[key] = jsonOf(fieldAt(defined, key), value);
    }
    return json;
  };
  const former = fieldAt(fields, unconverted) ? undefined : input[unconverted];
  const given = former === undefined ? input : { ...Object(former), ...input, [unconverted]: undefined };
  return { json: jsonOfFields(fields, given), attachments };
}

/** @throws {BadUserInputError} */
export function typedMemberOperations(
  change: MemberChange,
  fields: FieldDefinitions,
  input: TypedInput,
  has: HasDocument,
): readonly UpdateOperation[] {
  const within = (defined: FieldDefinitions, given: TypedInput, argument: string, above: Path): UpdateOperation[] =>
    Object.entries(given).flatMap(([name, members]) => {
      // Only custom resolvers give undefined members.
      if (members === undefined) return [];
      const key = storedKey(defined, name);
      const [field, path, place] = [fieldAt(defined, key), [...above, key], `${argument}.${name}`];
      if (field?.kind === 'map' && isTypedInput(members)) return within(field.fields, members, place, path);
      if (takesChange(change, field)) return memberOperations(change, { path, field }, members, place, has);
      throw new BadUserInputError(place, 'names no members of a set: leave it out');
    });
  return within(fields, input, change, []);
}
