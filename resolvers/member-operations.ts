/** Translates `add` and `discard`, typed and generic, into writes of the keys of a map. */
import { BadUserInputError } from '../common/errors.ts';
import type { FieldDefinition } from '../definitions/definitions.ts';
import { readAs } from '../definitions/kinds.ts';
import { checkValue } from '../definitions/written-values.ts';
import type { UpdateOperation } from '../replica/crdt/writes.ts';
import { valueFromJson } from '../replica/values/json.ts';
import type { Path } from '../replica/values/keypath.ts';
import { isMember, keyOfMember } from '../replica/values/sets.ts';
import type { Value } from '../replica/values/value.ts';
import { checkBytes } from './arguments.ts';
import { type HasDocument, withNamedIds } from './document-names.ts';

export type MemberChange = 'add' | 'discard';

/** A field whose members change one by one. */
export type FieldWithMembers =
  Extract<FieldDefinition, { readonly kind: 'setOf' | 'mapOf' }> | (FieldDefinition & { readonly kind: 'json' });

export const takesChange = (change: MemberChange, field: FieldDefinition | undefined): field is FieldWithMembers =>
  field?.kind === 'setOf' || (change === 'discard' && (field?.kind === 'mapOf' || field?.kind === 'json'));

/**
 * @param json the list of a set's members, or of the keys of a mapOf or a json field
 * @param argument its name in errors
 * @throws {BadUserInputError} @throws {PayloadTooLargeError}
 */
export function memberOperations(
  change: MemberChange,
  { path, field }: { readonly path: Path; readonly field: FieldWithMembers },
  json: unknown,
  argument: string,
  has: HasDocument,
): readonly UpdateOperation[] {
  const given = valueFromJson(json, argument);
  if (!Array.isArray(given)) throw new BadUserInputError(argument, 'must be a list: leave it out if there is none');
  checkBytes(json, argument);
  return given.map((item: Value, index): UpdateOperation => {
    const place = `${argument}.${index}`;
    const member = field.kind === 'setOf' ? withNamedIds(field.of, storedAs(change, field.of, item, place), has) : item;
    if (!isMember(member)) throw new BadUserInputError(place, 'must be a string or an integer');
    const key = field.kind === 'setOf' ? keyOfMember(member) : String(member);
    // No replica could decode an operation on this key.
    if (key === '__proto__') throw new BadUserInputError(place, '__proto__ cannot be a key');
    const at = [...path, key];
    return change === 'add' ? { kind: 'set', path: at, value: true, as: undefined } : { kind: 'remove', path: at };
  });
}

/** A discard takes what the definition refuses, too: an older definition may have let it in. */
function storedAs(change: MemberChange, of: FieldDefinition, item: Value, argument: string): Value {
  if (change === 'add') return checkValue(of, item, argument);
  const read = readAs(of, item);
  return 'value' in read ? read.value : item;
}
