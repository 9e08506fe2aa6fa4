/** Checks the operations of `update`. */

import { givenOperations } from '../access/server-values.ts';
import { AttachmentNotFoundError, BadUserInputError, IdImmutableError } from '../common/errors.ts';
import { invariant } from '../common/invariant.ts';
import { documentLimits } from '../common/limits/documents.ts';
import type { FieldDefinition } from '../definitions/definitions.ts';
import { takesDigitsIn } from '../definitions/kinds.ts';
import { storedKeypath, withStoredKeys } from '../definitions/renames.ts';
import { fieldBelow, rootOf } from '../definitions/values.ts';
import type { FieldType } from '../replica/crdt/document-node.ts';
import type { UpdateOperation } from '../replica/crdt/writes.ts';
import { valueFromJson } from '../replica/values/json.ts';
import { type Path, parseKeypath } from '../replica/values/keypath.ts';
import { AttachmentToken, isValueObject, levelsOf, type Value } from '../replica/values/value.ts';
import { findAttachment } from '../uploads/records/attachments.ts';
import { checkBytes } from './arguments.ts';
import type { Context } from './context.ts';
import { type HasDocument, hasIn, withNamedIds } from './document-names.ts';
import { type MemberChange, memberOperations, takesChange } from './member-operations.ts';
import type { SharedReader } from './shared-context.ts';
import type { WriteSize } from './write-size.ts';

/** Exactly one member is set, as the schema declares it @oneOf. */
export interface UpdateOperationInput {
  readonly set?: {
    readonly path: string;
    readonly value?: unknown;
    readonly as?: 'REGISTER' | 'MAP' | null | undefined;
  } | null;
  readonly remove?: { readonly path: string } | null;
  readonly replaceWithCounter?: { readonly path: string } | null;
  readonly increment?: { readonly path: string; readonly by: number } | null;
  readonly setAttachment?: { readonly path: string; readonly attachment: string } | null;
  readonly add?: MembersInput | null;
  readonly discard?: MembersInput | null;
  readonly keep?: { readonly path: string; readonly type: FieldType } | null;
}

interface MembersInput {
  readonly path: string;
  readonly value?: unknown;
}

const kinds = ['set', 'remove', 'replaceWithCounter', 'increment', 'setAttachment', 'add', 'discard', 'keep'] as const;

/** @throws {BadUserInputError} @throws {IdImmutableError} */
export function checkOperations(
  inputs: readonly UpdateOperationInput[],
  collection: string,
  { definitions, reader, principal }: Context,
  size: WriteSize,
): readonly UpdateOperation[] {
  const definition = definitions.get(collection);
  const root = rootOf(definition);
  const checked: UpdateOperation[] = [];
  for (const [index, input] of inputs.entries()) {
    const kind = kinds.find((name) => input[name]);
    if (kind === undefined)
      throw new BadUserInputError(`operations.${index}`, `an operation must be one of ${kinds.join(', ')}`);
    const argument = `operations.${index}.${kind}`;
    // What a later name removes depends on the document: see withStoredRemovals.
    const path = pathOf(input[kind], argument, kind === 'remove' ? undefined : root);
    const json = input.set?.as === 'REGISTER' ? undefined : (input.set ?? input.add ?? input.discard)?.value;
    size.add(path, json, kind === 'discard' ? undefined : () => 'operations');
    if (kind === 'add' || kind === 'discard') {
      for (const operation of ofMembers(kind, input, path, argument, root, hasIn(reader))) checked.push(operation);
      continue;
    }
    const asked = operationOf(input, path, argument, root);
    const [given] = definition ? givenOperations(definition, principal, [asked]) : [asked];
    if (given === undefined) continue;
    const operation = definitions.checkUpdate(collection, given, argument);
    if (operation.kind !== 'set') {
      checked.push(operation);
      continue;
    }
    const { value } = operation;
    // A counter starts again from a number that is set: a plain `set` would leave a register there, which later
    // increments could not change.
    if (typeof value === 'number' && definitions.isCounter(collection, path)) checked.push({ kind: 'remove', path });
    checked.push({ ...operation, value: withNamedIds(fieldBelow(root, path), value, hasIn(reader)) });
  }
  return checked;
}

function ofMembers(
  change: MemberChange,
  { [change]: input }: UpdateOperationInput,
  path: Path,
  argument: string,
  root: FieldDefinition | undefined,
  has: HasDocument,
): readonly UpdateOperation[] {
  invariant(input != null, 'an operation has the member of its kind');
  const field = fieldBelow(root, path);
  if (takesChange(change, field))
    return memberOperations(change, { path, field }, input.value, `${argument}.value`, has);
  const remedy = `define it with setOf, or use ${change === 'add' ? 'set' : 'remove'}`;
  throw new BadUserInputError(`${argument}.path`, `${input.path} is not defined as a set: ${remedy}`);
}

/** @param argument the operation's name in errors: `operations.0.set` */
function operationOf(
  input: UpdateOperationInput,
  path: Path,
  argument: string,
  root: FieldDefinition | undefined,
): UpdateOperation {
  const { set, remove, replaceWithCounter, increment, setAttachment, keep } = input;
  if (set) {
    if (set.value === undefined) throw new BadUserInputError(`${argument}.value`, 'is missing: send null to set null');
    const value = writtenValue(set.value, path, `${argument}.value`, root);
    if (set.as === 'MAP' && !isValueObject(value)) {
      throw new BadUserInputError(`${argument}.as`, 'only an object can be stored as a map');
    }
    return { kind: 'set', path, value, as: set.as ?? undefined };
  }
  if (remove) return { kind: 'remove', path };
  if (replaceWithCounter) return { kind: 'replaceWithCounter', path };
  if (keep) {
    if (keep.type === 'REGISTER') throw new BadUserInputError(`${argument}.type`, 'to keep a register, set its value');
    return { kind: 'keep', path, type: keep.type };
  }
  if (increment) return { kind: 'increment', path, by: checkFinite(increment.by, `${argument}.by`) };
  invariant(setAttachment != null, 'an operation has one of the kinds');
  const value = new AttachmentToken(setAttachment.attachment);
  return { kind: 'set', path, value, as: undefined };
}

function pathOf(
  input: { readonly path: string } | null | undefined,
  argument: string,
  root: FieldDefinition | undefined,
): Path {
  invariant(input != null, 'an operation has the member of its kind');
  const path = parseKeypath(input.path, `${argument}.path`);
  if (path[0] === '_id') throw new IdImmutableError(`${argument}.path`);
  return storedKeypath(root, path);
}

/** @throws {BadUserInputError} @throws {PayloadTooLargeError} */
function writtenValue(json: unknown, path: Path, argument: string, root: FieldDefinition | undefined): Value {
  const field = fieldBelow(root, path);
  const value = valueFromJson(withStoredKeys(field, { after: json }, argument).after, argument, takesDigitsIn(field));
  if (path.length + levelsOf(value) > documentLimits.documentDepth) {
    throw new BadUserInputError(argument, `a document may have at most ${documentLimits.documentDepth} levels`);
  }
  checkBytes(json, argument);
  return value;
}

/** Needed because GraphQL accepts the literal 1e999. @throws {BadUserInputError} */
export function checkFinite(by: number, argument: string): number {
  if (!Number.isFinite(by)) throw new BadUserInputError(argument, 'must be a finite number');
  return by;
}

/** The ids of the attachments in `setAttachment` operations. */
export function namedAttachments(inputs: readonly UpdateOperationInput[]): readonly string[] {
  const ids: string[] = [];
  for (const { setAttachment } of inputs) if (setAttachment) ids.push(setAttachment.attachment);
  return ids;
}

/**
 * For principals with rules, the writer checks whether they may use the attachments. @throws {AttachmentNotFoundError}
 */
export function checkAttachments(reader: SharedReader, ids: readonly string[]): void {
  if (!reader.isUnlimited) return;
  for (const id of ids) if (findAttachment(reader, id) === undefined) throw new AttachmentNotFoundError(id);
}
