/** Checks updates against definitions: the operation allowed at a path, and its value. */
import { BadUserInputError } from '../common/errors.ts';
import type { UpdateOperation } from '../replica/crdt/writes.ts';
import type { Path } from '../replica/values/keypath.ts';
import { formatKeypath } from '../replica/values/keypath.ts';
import type { CollectionDefinition, FieldDefinition } from './definitions.ts';
import { failureOfKey } from './value-checks.ts';
import { fieldAt, holds, kindName } from './values.ts';
import { checkValue, storedIfFitting } from './written-values.ts';

/**
 * The definition at a path; undefined if nothing is defined there.
 * @throws {BadUserInputError} if the path leads below a field that has no members
 */
function definitionAt(root: FieldDefinition, path: Path, argument: string): FieldDefinition | undefined {
  let field = root;
  for (const [depth, key] of path.entries()) {
    if (field.kind === 'json') return undefined;
    if (field.kind !== 'map' && field.kind !== 'mapOf') {
      const above = formatKeypath(path.slice(0, depth));
      const problem = field.kind === 'setOf' ? ': change its members with add and discard' : ', which has no members';
      throw new BadUserInputError(argument, `${above} is defined as ${kindName(field)}${problem}`);
    }
    const failure = failureOfKey(field, key);
    if (failure !== undefined) throw new BadUserInputError(argument, failure);
    const next = field.kind === 'map' ? fieldAt(field.fields, key) : field.of;
    if (next === undefined) return undefined;
    field = next;
  }
  return field;
}

const kindsOf: Readonly<Record<'map' | 'counter', readonly FieldDefinition['kind'][]>> = {
  map: ['map', 'mapOf', 'setOf', 'json'],
  counter: ['counter', 'json'],
};

/**
 * @param place the operation's name in the arguments: `operations.0.set`
 * @returns the operation with its value as it is stored
 */
export function checkOperation(
  definition: CollectionDefinition,
  operation: UpdateOperation,
  place: string,
): UpdateOperation {
  const root: FieldDefinition = { kind: 'map', fields: definition.fields };
  if (operation.kind === 'remove') return operation;
  const field = definitionAt(root, operation.path, `${place}.path`);
  if (field === undefined) return operation;
  if (operation.kind === 'set') {
    const value = definition.migrate
      ? storedIfFitting(field, operation.value)
      : checkValue(field, operation.value, `${place}.value`);
    const isWhole = operation.as === 'REGISTER' && operation.value !== null;
    if (isWhole && (holds(field, 'counter') || holds(field, 'setOf'))) {
      const problem = `a defined ${holds(field, 'counter') ? 'counter' : 'set'} cannot be stored in a register: leave it out`;
      throw new BadUserInputError(`${place}.as`, problem);
    }
    return { ...operation, value };
  }
  const needed = operation.kind === 'keep' && operation.type === 'MAP' ? 'map' : 'counter';
  if (!kindsOf[needed].includes(field.kind)) {
    const path = formatKeypath(operation.path);
    throw new BadUserInputError(
      `${place}.path`,
      `${path} is defined as ${kindName(field)}, not as a ${needed}: use set`,
    );
  }
  return operation;
}
