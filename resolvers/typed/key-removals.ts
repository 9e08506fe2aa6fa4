/** Translates a typed `removeKeys` into operations of the generic API. */
import type { Principal } from '../../access/principal.ts';
import { BadUserInputError } from '../../common/errors.ts';
import type { FieldDefinition } from '../../definitions/definitions.ts';
import { storedKeypath } from '../../definitions/renames.ts';
import { isServerSet } from '../../definitions/server-fields.ts';
import { fieldBelow, hasKeys, kindName } from '../../definitions/values.ts';
import type { UpdateOperation } from '../../replica/crdt/writes.ts';
import { formatKeypath, parseKeypath } from '../../replica/values/keypath.ts';

/**
 * @param root the document as a field
 * @throws {BadUserInputError} if the definition has no key at the keypath, or the server sets it
 */
export function keyRemoval(
  root: FieldDefinition | undefined,
  keypath: string,
  argument: string,
  { isAdmin }: Principal,
): UpdateOperation {
  const named = parseKeypath(keypath, argument);
  const path = storedKeypath(root, named);
  const refusal = (keys: number, problem: string) =>
    new BadUserInputError(argument, `${formatKeypath(named.slice(0, keys))} ${problem}`);
  if (path.length === 1) throw refusal(1, 'names no key within a field: write field.key, or use remove');
  let field = root;
  for (const [depth, key] of path.entries()) {
    if (field?.kind === 'json') break;
    if (field && !hasKeys(field))
      throw refusal(
        depth,
        `is ${kindName(field)}, which has no keys: use ${field.kind === 'setOf' ? 'discard' : 'set'}`,
      );
    field = fieldBelow(field, [key]);
    if (field === undefined) throw refusal(depth + 1, 'is not defined: check its spelling');
    if (!isAdmin && isServerSet(field)) throw refusal(depth + 1, 'is set by the server: leave it out');
  }
  return { kind: 'remove', path };
}
