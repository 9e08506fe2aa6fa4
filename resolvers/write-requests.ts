/** The requests that the generic and the typed mutations make of their transaction. */

import { givenFields } from '../access/server-values.ts';
import { ForbiddenError, TypeMismatchError } from '../common/errors.ts';
import { isRecord } from '../common/is-record.ts';
import { takesDigitsIn } from '../definitions/kinds.ts';
import { hasTwoNames, namedPath, withStoredKeys } from '../definitions/renames.ts';
import { fieldBelow, rootOf } from '../definitions/values.ts';
import { withFittingAsStored } from '../definitions/written-values.ts';
import type { UpdateOperation } from '../replica/crdt/writes.ts';
import { converted, done, each, type MaybePromise, mapped, type Steps } from '../replica/environment/turns.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import { documentJson } from '../replica/store/documents.ts';
import type { FilterOfMany } from '../replica/transaction.ts';
import { checkDocumentCount } from '../replica/transaction.ts';
import { formatKeypath } from '../replica/values/keypath.ts';
import { type CheckedDocument, checkDocument } from './arguments.ts';
import { DefinedWriter, type Upserting } from './defined-writer.ts';
import { type NewId, seeded } from './device-operation.ts';
import { hasIn, membersWithNamedIds, namedId, writableId } from './document-names.ts';
import { type DocumentName, type DocumentView, encodeGlobalId } from './global-ids.ts';
import { checkPrecondition, type PreconditionArguments } from './preconditions.ts';
import type { SharedContext, SharedReader, SharedWriter } from './shared-context.ts';
import { checkAttachments } from './update-operations.ts';
import { type ArgumentOf, WriteSize } from './write-size.ts';

/** The removed or evicted documents, and the view through which they were named. */
export interface IdsPayload {
  readonly view: DocumentView;
  readonly collection: string;
  /** The documents' `_id`s. */
  readonly ids: readonly string[];
}

export const deletedIds = ({ view, collection, ids }: IdsPayload): readonly string[] =>
  ids.map((id) => encodeGlobalId({ view, collection, id }));

/** The transaction, which every mutation operation has. */
export function transactionOf<Transaction>({
  transaction,
}: {
  readonly transaction?: Transaction | undefined;
}): Transaction {
  if (transaction === undefined) throw new Error('a mutation was executed without a transaction');
  return transaction;
}

/** Checks a document by itself and by its definition. @throws {BadUserInputError} @throws {PayloadTooLargeError} */
export function checkDefined(
  { definitions, reader, principal }: SharedContext,
  collection: string,
  json: unknown,
  argument: string,
): CheckedDocument {
  const definition = definitions.get(collection);
  const root = rootOf(definition);
  const read =
    hasTwoNames(root, json) && isRecord(json) && typeof json._id === 'string' && reader.get(collection, json._id);
  const { after } = withStoredKeys(root, { before: read && documentJson(read), after: json }, argument);
  // Without an `_id`, a sole field that is stored as `$…` would be taken for a tag such as `$int64`.
  const [key = '', other] = definition && isRecord(after) ? Object.keys(after) : [];
  const isLikeTag = other === undefined && key.startsWith('$') && fieldBelow(root, [key]) !== undefined;
  const checked = checkDocument(isLikeTag ? { ...Object(after), _id: key } : after, argument, takesDigitsIn(root));
  const [id, fields] = [isLikeTag ? undefined : checked.id, checked.fields];
  // An app shows a placeholder until the server has set a field, and the placeholder need not fit.
  const given = definition ? givenFields(definition, principal, fields) : fields;
  const stored = definition?.migrate
    ? withFittingAsStored(definition.fields, given)
    : definitions.checkDocument(collection, given, argument);
  return { id, fields: definition ? membersWithNamedIds(definition.fields, stored, hasIn(reader)) : stored };
}

/** Makes the request that writes one document. */
export const writeOne = <Payload>(
  context: SharedContext,
  write: Write,
  payloadOf: (document: StoredDocument) => Payload,
): MaybePromise<Payload> =>
  context.turns.runNow(converted(transactionOf(context).requestInSteps(seeded(context.device, write)), payloadOf));

/** Writes a document for each item. @param itemsAtOnce that are written in one step, unless a write pauses */
function* writeEach<Item>(
  items: readonly Item[],
  write: (item: Item, index: number) => Steps<StoredDocument>,
  itemsAtOnce: number,
): Steps<StoredDocument[]> {
  const documents: StoredDocument[] = [];
  for (const item of items) if (documents.push(yield* write(item, documents.length)) % itemsAtOnce === 0) yield;
  return documents;
}

/** A request that upserts or updates a document. */
export type Write = (writer: SharedWriter, newId: NewId) => Steps<StoredDocument>;

/** @param argument the document's name in errors @param attachments those that must exist @see checkDefined */
export function upsertOf(
  context: SharedContext,
  collection: string,
  json: unknown,
  argument: string,
  strategy: Upserting,
  attachments: readonly string[] = [],
  check = checkDefined,
): Write {
  const argumentOf: ArgumentOf = (path) =>
    `${argument}.${formatKeypath(namedPath(rootOf(context.definitions.get(collection)), path))}`;
  new WriteSize(context, collection, isRecord(json) && json._id).add([], json, argumentOf);
  const { id, fields } = check(context, collection, json, argument);
  const { device } = context;
  const ifRemoved = context.definitions.get(collection)?.ifRemoved;
  return (writer, newId) => {
    // Another replica may be creating a document with the same id. A generated id needs no such condition.
    if (strategy === 'CREATE' && id !== undefined) writer.require(collection, id);
    else if (device && id !== undefined) writer.shownRows.checkUpsert({ collection, id }, device, ifRemoved);
    checkAttachments(writer, attachments);
    return new DefinedWriter(writer, collection, context).upsert(id ?? newId(collection), fields, strategy, argumentOf);
  };
}

/** Documents upserted in one step of 10 ms. Those of an import fit, so it commits in the turn in which it began. */
const upsertedAtOnce = 512;

/**
 * Upserts each of the documents in the argument `documents`.
 * @param check gets the name of each document in errors @throws {PayloadTooLargeError}
 */
export function* upsertAll<Input>(
  inputs: readonly Input[],
  context: SharedContext,
  check: (input: Input, argument: string) => Write,
): Steps<readonly StoredDocument[]> {
  checkDocumentCount(inputs.length);
  const nameOf = (index: number) => `documents.${index}`;
  const upserts = yield* mapped(inputs, (input, index) => check(input, nameOf(index)), upsertedAtOnce);
  return yield* transactionOf(context).requestInSteps(
    seeded(context.device, (writer, newId) =>
      writeEach(upserts, (upsert, index) => namingMember(nameOf(index), () => upsert(writer, newId)), upsertedAtOnce),
    ),
  );
}

/** Adds the index of the document to a type mismatch or a refusal in one of many. */
function* namingMember<Result>(member: string, write: () => Steps<Result>): Steps<Result> {
  try {
    return yield* write();
  } catch (error) {
    if (error instanceof ForbiddenError)
      throw new ForbiddenError(error.message, { argument: member, refusal: error.refusal });
    if (!(error instanceof TypeMismatchError)) throw error;
    throw new TypeMismatchError(`${member}.${error.path}`, error.message.slice(`${error.path}: `.length));
  }
}

export function updateOf(name: DocumentName, updater: Updater, args: PreconditionArguments): Write {
  const unchanged = checkPrecondition(name.collection, args);
  return (writer) => updater(writer)(unchanged(writer, writableId(writer, name)));
}

/** Begins an update of so many documents in a request, and returns the function that updates one document. */
export type Updater = (writer: SharedWriter, documents?: number) => (id: string) => Steps<StoredDocument>;

/** @param attachments those that must exist */
export function updaterOf(
  context: SharedContext,
  collection: string,
  operations: readonly UpdateOperation[],
  attachments: readonly string[],
  argumentOf: ArgumentOf,
  size: WriteSize,
): Updater {
  return (writer, documents = 1) => {
    size.repeat(documents);
    checkAttachments(writer, attachments);
    const defined = new DefinedWriter(writer, collection, context);
    return (id) => defined.update(id, operations, argumentOf);
  };
}

/** The documents that a mutation of many is about. */
export interface Selection {
  readonly collection: string;
  /** The filter, which may depend on what is read; undefined for all documents. */
  readonly filterIn: FilterOfMany<SharedReader>;
  /** For a queued operation: the ids that the filter matched on its device. */
  readonly matched?: readonly string[] | undefined;
}

/** Documents that are updated, removed or evicted in one step: a millisecond. */
const writtenAtOnce = 64;

/**
 * Checks the rows that matched on the device, and do not match here (V30).
 * @param ids the rows that the filter matches at the server
 * @see ShownRows.checkUnmatched
 */
function* checkMatches(
  writer: SharedWriter,
  { collection, matched }: Selection,
  ids: readonly string[],
  write: 'update' | 'remove',
): Steps<void> {
  if (matched === undefined) return;
  const reached = new Set(ids);
  const missed = matched.filter((id) => !reached.has(id));
  yield* each(missed, (id) => writer.shownRows.checkUnmatched({ collection, id }, write), writtenAtOnce);
}

/** @param payloadOf converts the updated documents */
export function updateSelected<Payload>(
  context: SharedContext,
  selection: Selection,
  updater: Updater,
  payloadOf: (documents: readonly StoredDocument[]) => Payload,
): MaybePromise<Payload> {
  const updated = transactionOf(context).requestMany(selection.collection, selection.filterIn, function* (writer, ids) {
    yield* checkMatches(writer, selection, ids, 'update');
    return yield* writeEach(ids, updater(writer, ids.length), writtenAtOnce);
  });
  return context.turns.run(converted(updated, payloadOf));
}

/** @returns whether the document was there */
type TakeAway = (writer: SharedWriter, id: string) => Steps<boolean>;

/** @returns whether the document was there @throws {PreconditionFailedError} it stays, despite `mustRemove` */
export const removeDocument = (
  writer: SharedWriter,
  collection: string,
  id: string,
  { definitions, mustRemove }: SharedContext,
): Steps<boolean> => writer.remove(collection, id, definitions, mustRemove ? 'refuse' : 'keep');

/** How documents of a collection leave: for everybody, or only here. */
const waysOut = (collection: string, context: SharedContext): Readonly<Record<'remove' | 'evict', TakeAway>> => ({
  remove: (writer, id) => removeDocument(writer, collection, id, context),
  evict: (writer, id) => done(writer.evict(collection, id)),
});

/** @param view the API through which the client knows the document */
export function takeAway(
  how: 'remove' | 'evict',
  name: DocumentName,
  view: DocumentView,
  context: SharedContext,
  args: PreconditionArguments = {},
): MaybePromise<IdsPayload> {
  const { collection } = name;
  const unchanged = checkPrecondition(collection, args);
  const takeOne = waysOut(collection, context)[how];
  const taken = transactionOf(context).requestInSteps((writer) => {
    const id = unchanged(writer, namedId(writer, name));
    const row = { collection, id };
    // An adapter's push removes only rows that it showed (V30).
    const wasShown = context.device ? context.device.showed(row) : context.mustRemove;
    if (how === 'remove') writer.shownRows.checkRemoval(row, wasShown, context.device?.doubts);
    return converted(takeOne(writer, id), (isTaken): readonly string[] => (isTaken ? [id] : []));
  });
  return context.turns.run(converted(taken, (ids) => ({ view, collection, ids })));
}

export function takeAwayMany(
  how: 'remove' | 'evict',
  selection: Selection,
  view: DocumentView,
  context: SharedContext,
): MaybePromise<IdsPayload> {
  const { collection, filterIn } = selection;
  const takeOne = waysOut(collection, context)[how];
  const taken = transactionOf(context).requestMany(collection, filterIn, function* (writer, ids) {
    if (how === 'remove') yield* checkMatches(writer, selection, ids, 'remove');
    const kept = new Set<string>();
    for (const [index, id] of ids.entries()) {
      if (index > 0 && index % writtenAtOnce === 0) yield;
      if (!(yield* takeOne(writer, id))) kept.add(id);
    }
    // A document that refers to another one of them may have gone with it.
    return kept.size === 0 ? ids : ids.filter((id) => !kept.has(id) || !writer.has(collection, id));
  });
  return context.turns.run(converted(taken, (ids) => ({ view, collection, ids })));
}
