/** Resolvers of a defined collection's typed fields: writes, translated into those of the generic API. */

import { BadUserInputError } from '../../common/errors.ts';
import type { CollectionDefinition } from '../../definitions/definitions.ts';
import { documentKeyNamed, keyNamed, singularField } from '../../definitions/names.ts';
import { namedPath } from '../../definitions/renames.ts';
import { isServerSet } from '../../definitions/server-fields.ts';
import { checkDefinedOperations, checkDefinedValue, isClosed } from '../../definitions/strict.ts';
import { fieldAt, rootOf } from '../../definitions/values.ts';
import type { UpdateOperation, WriteStrategy } from '../../replica/crdt/writes.ts';
import type { MaybePromise } from '../../replica/environment/turns.ts';
import { converted } from '../../replica/environment/turns.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import { formatKeypath, isWithin, type Path } from '../../replica/values/keypath.ts';
import { isComplete } from '../complete.ts';
import type { Upserting } from '../defined-writer.ts';
import { checkName, hasIn, idNamedBy } from '../document-names.ts';
import type { TypedDocument } from '../nodes.ts';
import type { PreconditionArguments } from '../preconditions.ts';
import type { SharedContext } from '../shared-context.ts';
import {
  checkDefined,
  type IdsPayload,
  type Selection,
  takeAway,
  takeAwayMany,
  type Updater,
  updateOf,
  updaterOf,
  updateSelected,
  upsertAll,
  upsertOf,
  type Write,
  writeOne,
} from '../write-requests.ts';
import { WriteSize } from '../write-size.ts';
import { isTypedInput, type TypedInput } from './filters.ts';
import { twoValues } from './given-filters.ts';
import { incrementOperations } from './increments.ts';
import { areSameIds, typedJson, typedMemberOperations } from './inputs.ts';
import { keyRemoval } from './key-removals.ts';
import { selectingFilter, type TypedSelection } from './selecting-filter.ts';

export interface TypedChanges {
  readonly set?: TypedInput | null | undefined;
  readonly increment?: TypedInput | null | undefined;
  readonly remove?: readonly string[] | null | undefined;
  readonly removeKeys?: readonly string[] | null | undefined;
  readonly add?: TypedInput | null | undefined;
  readonly discard?: TypedInput | null | undefined;
}

export interface TypedUpsertManyArguments {
  readonly documents: readonly TypedInput[];
  readonly strategy: WriteStrategy;
}

export interface TypedRemoveArguments extends PreconditionArguments {
  readonly id: string;
}

export interface TypedUpdateArguments extends TypedRemoveArguments, TypedChanges {}

export interface TypedUpdateManyArguments extends TypedSelection, TypedChanges {}

/** The resolvers of a collection's root fields for mutations. */
export function typedWrites(definition: CollectionDefinition) {
  const { name: collection, type } = definition;
  // The upsert's argument is named after the singular field.
  const argument = singularField(type);
  const typed = (document: StoredDocument): TypedDocument => ({ definition, document });
  const selectionIn = (selection: TypedSelection, { definitions, device }: SharedContext): Selection => ({
    collection,
    filterIn: selectingFilter(definition, selection, definitions, device?.matched),
    matched: device?.matched,
  });
  const typedMany = (documents: readonly StoredDocument[]) => documents.map(typed).filter(isComplete);
  function upsertBy(how: Upserting, args: object, context: SharedContext): MaybePromise<TypedDocument> {
    const input: unknown = Reflect.get(args, argument);
    return writeOne(context, checkUpsert(definition, isTypedInput(input) ? input : {}, argument, how, context), typed);
  }
  return {
    create: (_: unknown, args: object, context: SharedContext) => upsertBy('CREATE', args, context),

    upsert: (_: unknown, args: { readonly strategy: WriteStrategy }, context: SharedContext) =>
      upsertBy(args.strategy, args, context),

    upsertMany(
      _: unknown,
      args: TypedUpsertManyArguments,
      context: SharedContext,
    ): MaybePromise<readonly TypedDocument[]> {
      const check = (input: TypedInput, argument: string) =>
        checkUpsert(definition, input, argument, args.strategy, context);
      const upserted = upsertAll(args.documents, context, check);
      return context.turns.run(converted(upserted, typedMany));
    },

    update(_: unknown, args: TypedUpdateArguments, context: SharedContext): MaybePromise<TypedDocument> {
      const name = checkName(context, collection, args.id);
      const updater = checkChanges(definition, args, context, name.id);
      return writeOne(context, updateOf(name, updater, args), typed);
    },

    updateMany(
      _: unknown,
      args: TypedUpdateManyArguments,
      context: SharedContext,
    ): MaybePromise<readonly TypedDocument[]> {
      const selection = selectionIn(args, context);
      const updater = checkChanges(definition, args, context);
      return updateSelected(context, selection, updater, typedMany);
    },

    remove: (_: unknown, args: TypedRemoveArguments, context: SharedContext): MaybePromise<IdsPayload> =>
      takeAway('remove', checkName(context, collection, args.id), 'typed', context, args),

    removeMany: (_: unknown, args: TypedSelection, context: SharedContext): MaybePromise<IdsPayload> =>
      takeAwayMany('remove', selectionIn(args, context), 'typed', context),
  };
}

/** @param argument the document's name in errors */
export function checkUpsert(
  definition: CollectionDefinition,
  input: TypedInput,
  argument: string,
  strategy: Upserting,
  context: SharedContext,
): Write {
  const { name: collection, fields } = definition;
  const { id, rest } = withoutId(definition, input);
  if (id != null && rest._id != null && !areSameIds(id, rest._id)) throw twoValues(`${argument}.id`, '_id');
  const given = rest._id ?? id ?? rest._id;
  const _id = typeof given === 'string' ? idNamedBy(collection, given, hasIn(context.reader)) : given;
  const { json, attachments } = typedJson(fields, _id === rest._id ? rest : { ...rest, _id }, argument);
  if (isClosed(definition, context.definitions.api))
    checkDefinedValue(definition, [], { ...json, _id: undefined }, (path) => `${argument}.${formatKeypath(path)}`);
  return upsertOf(context, collection, json, argument, strategy, attachments);
}

/** A resolver reads a document's key as `id` too, and so may write it. */
function withoutId({ fields }: CollectionDefinition, input: TypedInput): { id: unknown; rest: TypedInput } {
  if (input.id === undefined || documentKeyNamed(fields, 'id') !== '_id') return { id: undefined, rest: input };
  const { id, ...rest } = input;
  return { id, rest };
}

/** @param id of the document, unless a filter selects them */
export function checkChanges(
  definition: CollectionDefinition,
  args: TypedChanges,
  context: SharedContext,
  id?: string,
): Updater {
  const { id: setId, rest: set } = withoutId(definition, args.set ?? {});
  if (setId != null && !areSameIds(setId, id))
    throw new BadUserInputError('set.id', "a document's id never changes: leave it out");
  const { json, attachments } = typedJson(definition.fields, set, 'set');
  const size = new WriteSize(context, definition.name, id);
  size.add([], json, (path) => `set.${formatKeypath(path)}`);
  if (args.add) size.add([], args.add, (path) => `add.${formatKeypath(path)}`);
  if (args.discard) size.add([], args.discard, undefined);
  if (args.increment) size.add([], args.increment, (path) => `increment.${formatKeypath(path)}`);
  const keyRemovals = (args.removeKeys ?? []).map((keypath, index) => {
    const removal = keyRemoval(rootOf(definition), keypath, `removeKeys.${index}`, context.principal);
    size.add(removal.path, undefined, undefined);
    return removal;
  });
  const increments = incrementOperations(definition.fields, args.increment ?? {}, 'increment');
  // Increments follow all removals, so one update can start a counter again.
  const operations = [
    ...removals(definition, args.remove ?? [], json, context),
    ...replacements(definition, json, context),
    ...keyRemovals,
    ...(args.discard ? typedMemberOperations('discard', definition.fields, args.discard, hasIn(context.reader)) : []),
    ...increments,
    ...(args.add ? typedMemberOperations('add', definition.fields, args.add, hasIn(context.reader)) : []),
  ];
  const added = Object.keys(args.add ?? {}).map((name) => keyNamed(definition.fields, name));
  const argumentOf = (path: Path) => {
    const [key = ''] = path;
    const named = formatKeypath(namedPath(rootOf(definition), path));
    const removal = keyRemovals.findIndex((one) => isWithin(path, one.path));
    if (removal >= 0) return `removeKeys.${removal}`;
    if (added.includes(key)) return `add.${named}`;
    if (Object.hasOwn(json, key)) return `set.${named}`;
    return increments.some((one) => isWithin(one.path, path)) ? `increment.${named}` : 'remove';
  };
  if (isClosed(definition, context.definitions.api)) checkDefinedOperations(definition, operations, argumentOf);
  return updaterOf(context, definition.name, operations, attachments, argumentOf, size);
}

function removals(
  { fields }: CollectionDefinition,
  names: readonly string[],
  set: TypedInput,
  { principal }: SharedContext,
): readonly UpdateOperation[] {
  return names.map((name, index) => {
    const key = keyNamed(fields, name);
    if (Object.hasOwn(set, key))
      throw new BadUserInputError(`remove.${index}`, `${name} is in set as well: choose one`);
    if (!principal.isAdmin && isServerSet(fieldAt(fields, key)))
      throw new BadUserInputError(`remove.${index}`, `the server sets ${name}: leave it out`);
    return { kind: 'remove', path: [key] };
  });
}

function replacements(
  { name: collection }: CollectionDefinition,
  set: TypedInput,
  context: SharedContext,
): readonly UpdateOperation[] {
  if (Object.hasOwn(set, '_id')) {
    throw new BadUserInputError('set._id', "a document's _id never changes: leave it out");
  }
  const { fields } = checkDefined(context, collection, set, 'set');
  return Object.entries(fields).map(([name, value]) => ({ kind: 'set', path: [name], value, as: undefined }));
}
