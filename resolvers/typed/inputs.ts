/** Translates typed inputs (`PersonInput`, `PersonAdd`) into documents and operations of the generic API. */

import { BadUserInputError } from '../../common/errors.ts';
import type { FieldDefinition, FieldDefinitions } from '../../definitions/definitions.ts';
import { keyNamed } from '../../definitions/names.ts';
import { fieldAt, referenceIn } from '../../definitions/values.ts';
import type { UpdateOperation } from '../../replica/crdt/writes.ts';
import type { Path } from '../../replica/values/keypath.ts';
import type { HasDocument } from '../document-names.ts';
import { decodeGlobalId } from '../global-ids.ts';
import { type MemberChange, memberOperations, takesChange } from '../member-operations.ts';
import { isTypedInput, type TypedInput } from './filters.ts';
import { twoValues } from './given-filters.ts';
import { isConverted, plainValue } from './plain-values.ts';

/** A typed input as JSON of the generic API, and the attachments that it refers to. */
export interface TypedJson {
  readonly json: Readonly<Record<string, unknown>>;
  readonly attachments: readonly string[];
}

/** The member of an input that takes the values which an old client sends in a field's previous type. */
export const unconverted = '_unconverted';

/** @param argument the input's name in errors @throws {BadUserInputError} */
export function typedJson(fields: FieldDefinitions, input: TypedInput, argument: string): TypedJson {
  const attachments: string[] = [];
  const jsonOf = (field: FieldDefinition | undefined, value: unknown, place: string): unknown => {
    // Clients send text; a custom resolver may give a bigint.
    if (typeof value === 'bigint') return { [field?.kind === 'uint64' ? '$uint64' : '$int64']: String(value) };
    if (field?.kind === 'attachment' && typeof value === 'string') {
      attachments.push(value);
      return { $attachment: value };
    }
    if (field?.kind === 'list' && Array.isArray(value))
      return value.map((item, index) => jsonOf(field.of, item, `${place}.${index}`));
    if (field?.kind !== 'map' || !isTypedInput(value) || isConverted(value)) return plainValue(field, value, place);
    return jsonOfFields(field.fields, byStoredKeys(field.fields, value, place), place);
  };
  const jsonOfFields = (defined: FieldDefinitions, values: ReadonlyMap<string, Given>, place: string) => {
    const json: Record<string, unknown> = Object.create(null);
    for (const [key, { name, value }] of values) json[key] = jsonOf(fieldAt(defined, key), value, `${place}.${name}`);
    return json;
  };
  const former = fieldAt(fields, unconverted) ? undefined : input[unconverted];
  const given = former === undefined ? input : { ...Object(former), ...input, [unconverted]: undefined };
  return { json: jsonOfFields(fields, byStoredKeys(fields, given, argument), argument), attachments };
}

interface Given {
  readonly name: string;
  readonly value: unknown;
}

/** @throws {BadUserInputError} the input has a field under two names, unless they are a reference's and agree */
function byStoredKeys(fields: FieldDefinitions, input: TypedInput, argument: string): ReadonlyMap<string, Given> {
  const byKey = new Map<string, Given>();
  for (const [name, value] of Object.entries(input)) {
    // Only custom resolvers give undefined members.
    if (value === undefined) continue;
    const key = keyNamed(fields, name);
    const other = byKey.get(key);
    if (other === undefined) byKey.set(key, { name, value });
    else if (!referenceIn(fieldAt(fields, key)))
      throw new BadUserInputError(name, `is the same field as ${key}, its former name: choose one`);
    else if (!areSameIds(other.value, value)) throw twoValues(`${argument}.${name}`, other.name);
  }
  return byKey;
}

/** Whether two ids, or two lists of ids in any order, name the same documents. */
export function areSameIds(one: unknown, other: unknown): boolean {
  const idsIn = (value: unknown) =>
    new Set([value].flat().map((id) => (typeof id === 'string' && decodeGlobalId(id)?.id) || id));
  const [ones, others] = [idsIn(one), idsIn(other)];
  return ones.size === others.size && [...ones].every((id) => others.has(id));
}

/** @throws {BadUserInputError} */
export function typedMemberOperations(
  change: MemberChange,
  fields: FieldDefinitions,
  input: TypedInput,
  has: HasDocument,
): readonly UpdateOperation[] {
  const within = (defined: FieldDefinitions, given: TypedInput, argument: string, above: Path): UpdateOperation[] =>
    [...byStoredKeys(defined, given, argument)].flatMap(([key, { name, value: members }]) => {
      const [field, path, place] = [fieldAt(defined, key), [...above, key], `${argument}.${name}`];
      if (field?.kind === 'map' && isTypedInput(members)) return within(field.fields, members, place, path);
      if (takesChange(change, field))
        return memberOperations(change, { path, field }, plainValue(field, members, place), place, has);
      throw new BadUserInputError(place, 'names no members of a set: leave it out');
    });
  return within(fields, input, change, []);
}
