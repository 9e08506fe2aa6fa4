/** Resolvers of `Document`: the fields of a document in the generic API. */

import { ignoredInConflicts } from '../definitions/conflicts.ts';
import type { CollectionDefinition } from '../definitions/definitions.ts';
import { storedKeypath } from '../definitions/renames.ts';
import { definedValueAt } from '../definitions/stray-values.ts';
import { rootOf } from '../definitions/values.ts';
import { millisecondsOf } from '../replica/crdt/clock.ts';
import { type FieldVariant, updatedAt as timeOfNewest } from '../replica/crdt/document.ts';
import { sizeOfDocument } from '../replica/crdt/memory.ts';
import { conflictsBeside } from '../replica/crdt/unsettled.ts';
import { isIdPath } from '../replica/query/filters/fields.ts';
import { asStored, type StoredDocument } from '../replica/query/stored-document.ts';
import { documentJsonIn } from '../replica/store/documents.ts';
import { type Json, jsonFromValue } from '../replica/values/json.ts';
import { formatKeypath, parseKeypath } from '../replica/values/keypath.ts';
import { AttachmentToken } from '../replica/values/value.ts';
import { type Attachment, attachmentIn } from '../uploads/records/attachments.ts';
import { checkAdmin } from './admin-only.ts';
import type { Context } from './context.ts';
import { encodeGlobalId } from './global-ids.ts';

export const globalId = ({ collection, id }: Pick<StoredDocument, 'collection' | 'id'>): string =>
  encodeGlobalId({ view: 'document', collection, id });

export function value(document: StoredDocument, _: unknown, { memory }: Pick<Context, 'memory'>): Json {
  memory.retain(sizeOfDocument(document.state).memoryBytes, document);
  // V8 makes, walks and prints an object without a prototype several times as slowly.
  return documentJsonIn({}, document);
}

/** Only for the admin, because the stored document also has the fields that rules hide. */
export function storedValue(document: StoredDocument, args: unknown, context: Context): Json {
  checkAdmin(context, 'storedValue');
  return value(asStored(document), args, context);
}

export function at(
  document: StoredDocument,
  args: { readonly path: string },
  { definitions, memory, warnings }: Context,
): Json | undefined {
  const definition = definitions.get(document.collection);
  const path = storedKeypath(rootOf(definition), parseKeypath(args.path, 'path'));
  const found = isIdPath(path) ? document.id : definedValueAt(definition, document, path);
  if (found === undefined) warnings?.keypath(document.collection, path);
  if (found === undefined) return undefined;
  memory.retainValue(found, document);
  return jsonFromValue(found);
}

export function attachment(
  document: StoredDocument,
  args: { readonly path: string },
  { definitions, reader, warnings }: Context,
): Attachment | undefined {
  const definition = definitions.get(document.collection);
  const path = storedKeypath(rootOf(definition), parseKeypath(args.path, 'path'));
  const token = definedValueAt(definition, document, path);
  if (token === undefined) warnings?.keypath(document.collection, path);
  return token instanceof AttachmentToken ? attachmentIn(reader, token.id, document) : undefined;
}

/** Milliseconds since 1970. */
export const updatedAt = ({ state }: StoredDocument): number => millisecondsOf(timeOfNewest(state));

export interface ConflictShape {
  /** The first key of the path. */
  readonly field: string;
  readonly path: string;
  readonly shown: VariantShape;
  readonly retained: readonly VariantShape[];
}

export interface VariantShape {
  readonly type: FieldVariant['type'];
  readonly value: Json;
  readonly replica: string;
  /** Milliseconds since 1970. */
  readonly writtenAt: number;
}

export function conflictsIn({ state }: StoredDocument, definition: CollectionDefinition | undefined): ConflictShape[] {
  return conflictsBeside(state, ignoredInConflicts(definition)).map(({ path, shown, retained }) => ({
    field: path[0] ?? '',
    path: formatKeypath(path),
    shown: variantShape(shown),
    retained: retained.map(variantShape),
  }));
}

export const conflicts = (
  document: StoredDocument,
  _: unknown,
  { definitions }: Pick<Context, 'definitions'>,
): readonly ConflictShape[] => conflictsIn(document, definitions.get(document.collection));

export const variantShape = ({ type, value, origin, time }: FieldVariant): VariantShape => ({
  type,
  value: jsonFromValue(value),
  replica: origin,
  writtenAt: millisecondsOf(time),
});
