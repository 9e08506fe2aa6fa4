/**
 * Resolvers that write documents. Arguments are checked first; the write itself is a request of the operation's
 * transaction.
 */

import type { WriteStrategy } from '../replica/crdt/writes.ts';
import { converted, done, type MaybePromise } from '../replica/environment/turns.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import type { Context } from './context.ts';
import { checkName } from './document-names.ts';
import type { DocumentArguments } from './documents.ts';
import { checkFilter, checkSelection, type FilterInput, scopeOf } from './filters.ts';
import type { DocumentName } from './global-ids.ts';
import { openCollection } from './open-collections.ts';
import type { PreconditionArguments } from './preconditions.ts';
import { checkPushed } from './pushed-edits.ts';
import { checkOperations, namedAttachments, type UpdateOperationInput } from './update-operations.ts';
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
  writeOne,
} from './write-requests.ts';
import { WriteSize } from './write-size.ts';

export interface DocumentPayload {
  readonly document: StoredDocument;
}

export interface DocumentsPayload {
  readonly documents: readonly StoredDocument[];
}

export interface UpsertArguments {
  readonly collection: string;
  readonly document: unknown;
  readonly strategy: WriteStrategy;
}

export function upsert(_: unknown, args: UpsertArguments, context: Context): MaybePromise<DocumentPayload> {
  const collection = openCollection(context, args.collection);
  // Only a device's mutation and an adapter's push have `mustRemove`.
  const check = context.mustRemove && !context.device ? checkPushed : checkDefined;
  const request = upsertOf(context, collection, args.document, 'document', args.strategy, [], check);
  return writeOne(context, request, (document) => ({ document }));
}

export interface UpsertManyArguments {
  readonly collection: string;
  readonly documents: readonly unknown[];
  readonly strategy: WriteStrategy;
}

export function upsertMany(_: unknown, args: UpsertManyArguments, context: Context): MaybePromise<DocumentsPayload> {
  const { documents: given, strategy } = args;
  const collection = openCollection(context, args.collection);
  const upserted = upsertAll(given, context, (json, name) => upsertOf(context, collection, json, name, strategy));
  return context.turns.run(converted(upserted, (documents) => ({ documents })));
}

export interface UpdateArguments extends DocumentArguments, PreconditionArguments {
  readonly operations: readonly UpdateOperationInput[];
}

export function update(_: unknown, args: UpdateArguments, context: Context): MaybePromise<DocumentPayload> {
  const collection = openCollection(context, args.collection);
  const name = checkName(context, collection, args.id);
  const updater = checkUpdate(collection, args.operations, context, name.id);
  return writeOne(context, updateOf(name, updater, args), (document) => ({ document }));
}

export interface ManyArguments {
  readonly collection: string;
  readonly where: FilterInput;
  readonly all?: boolean | null | undefined;
}

export interface UpdateManyArguments extends ManyArguments {
  readonly operations: readonly UpdateOperationInput[];
}

export function updateMany(_: unknown, args: UpdateManyArguments, context: Context): MaybePromise<DocumentsPayload> {
  const selection = checkMany(args, context);
  const updater = checkUpdate(selection.collection, args.operations, context);
  return updateSelected(context, selection, updater, (documents) => ({ documents }));
}

function checkUpdate(
  collection: string,
  inputs: readonly UpdateOperationInput[],
  context: Context,
  id?: string,
): Updater {
  const size = new WriteSize(context, collection, id);
  const operations = checkOperations(inputs, collection, context, size);
  return updaterOf(context, collection, operations, namedAttachments(inputs), () => 'operations', size);
}

function checkMany(args: ManyArguments, context: Context): Selection {
  const collection = openCollection(context, args.collection);
  const filter = checkSelection(checkFilter(args.where, 'where', scopeOf(collection, context)), args.all);
  context.warnings?.query({ collection, filter });
  return { collection, filterIn: () => done(filter) };
}

export const remove = (
  _: unknown,
  args: DocumentArguments & PreconditionArguments,
  context: Context,
): MaybePromise<IdsPayload> => takeAway('remove', nameIn(args, context), 'document', context, args);

export const removeMany = (_: unknown, args: ManyArguments, context: Context): MaybePromise<IdsPayload> =>
  takeAwayMany('remove', checkMany(args, context), 'document', context);

export const evict = (_: unknown, args: DocumentArguments, context: Context): MaybePromise<IdsPayload> =>
  takeAway('evict', nameIn(args, context), 'document', context);

export const evictMany = (_: unknown, args: ManyArguments, context: Context): MaybePromise<IdsPayload> =>
  takeAwayMany('evict', checkMany(args, context), 'document', context);

const nameIn = (args: DocumentArguments, context: Context): DocumentName =>
  checkName(context, openCollection(context, args.collection), args.id);
