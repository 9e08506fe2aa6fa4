/**
 * Writes a user's fields together with those that the server sets. In a backdated write, the server's fields are
 * written as of now, so they never conflict and a time never goes back. Those of a new document have nothing to
 * conflict with.
 */
import { invariant } from '../common/invariant.ts';
import { additionsToImplied, withoutImplied } from '../definitions/implied-defaults.ts';
import { DraftWriter } from '../replica/crdt/writers.ts';
import { DocumentDraft, type UpdateOperation, type WriteStrategy } from '../replica/crdt/writes.ts';
import type { DocumentKey } from '../replica/query/indexes/document-reader.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import type { CounterPaths, DocumentWriter } from '../replica/transaction.ts';
import { isWithin, type Path } from '../replica/values/keypath.ts';
import { emptyObject, isValueObject, type ValueObject } from '../replica/values/value.ts';

/** A write of one document. */
export interface Completed extends DocumentKey {
  readonly writer: DocumentWriter;
  readonly isCounter: CounterPaths;
  /** The keypaths that the server sets. */
  readonly serverPaths: readonly Path[];
}

export function updateCompleted(
  { writer, collection, id, isCounter, serverPaths }: Completed,
  operations: readonly UpdateOperation[],
): StoredDocument {
  const update = (some: readonly UpdateOperation[]) => writer.update(collection, id, some, isCounter);
  if (!writer.isEarlier || serverPaths.length === 0) return update(operations);
  const isOfServer = ({ path }: UpdateOperation) => serverPaths.some((field) => isWithin(path, field));
  const [given, ofServer] = [operations.filter((one) => !isOfServer(one)), operations.filter(isOfServer)];
  const after = update(given);
  return ofServer.length === 0 ? after : writer.asOfNow(() => update(ofServer));
}

export function upsertCompleted(
  { writer, collection, id, isCounter, serverPaths }: Completed,
  fields: ValueObject,
  strategy: WriteStrategy,
  defaults: ValueObject | undefined,
): StoredDocument {
  const found = strategy === 'UPDATE_DIFFERENT' ? writer.get(collection, id) : undefined;
  // New members of a set that builds on its default are added first. Otherwise the upsert would also store the
  // default's members, which are unchanged.
  const additions = found ? additionsToImplied(found, fields) : [];
  const compared = additions.length > 0 ? writer.update(collection, id, additions, isCounter) : found;
  const upsert = (some: ValueObject) =>
    writer.upsert(collection, id, compared ? withoutImplied(compared, some) : some, strategy, isCounter, defaults);
  const merges = strategy === 'MERGE' || strategy === 'UPDATE_DIFFERENT';
  if (!writer.isEarlier || !merges || writer.stored(collection, id) === undefined) return upsert(fields);
  const [given, ofServer] = divided(fields, serverPaths);
  if (isEmpty(ofServer)) return upsert(fields);
  if (!isEmpty(given)) upsert(given);
  return writer.asOfNow(() => upsert(ofServer));
}

const isEmpty = (fields: ValueObject): boolean => Object.keys(fields).length === 0;

/** @returns the members outside of the keypaths, and those at them */
function divided(fields: ValueObject, paths: readonly Path[]): readonly [ValueObject, ValueObject] {
  const [outside, inside] = [emptyObject(), emptyObject()];
  for (const [key, value] of Object.entries(fields)) {
    const below = paths.flatMap(([first, ...rest]) => (first === key ? [rest] : []));
    if (below.some(({ length }) => length === 0)) inside[key] = value;
    else if (below.length === 0 || !isValueObject(value)) outside[key] = value;
    else {
      const [others, named] = divided(value, below);
      if (!isEmpty(named)) inside[key] = named;
      if (!isEmpty(others) || isEmpty(named)) outside[key] = others;
    }
  }
  return [outside, inside];
}

/** The document that an upsert would create if nobody had the id. */
export function createdDocument(
  collection: string,
  id: string,
  fields: ValueObject,
  isCounter: CounterPaths,
  defaults: ValueObject | undefined,
): StoredDocument {
  const draft = new DocumentDraft(undefined, new DraftWriter('', 0, 0));
  draft.upsert(fields, 'MERGE', isCounter, true, defaults);
  const { state } = draft;
  invariant(state !== undefined, 'an upsert leaves a document');
  return { collection, id, state };
}
