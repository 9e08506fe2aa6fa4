/**
 * The `id` arguments of the API. Each names a document of a collection by its `_id`, or, if no document has that `_id`,
 * by its global id. Which of them applies depends on the version that is read, so a transaction decides it anew in each
 * run.
 */

import { BadUserInputError, DocumentNotFoundError } from '../common/errors.ts';
import { documentLimits } from '../common/limits/documents.ts';
import { utf8Length } from '../common/utf8.ts';
import type { FieldDefinition, FieldDefinitions } from '../definitions/definitions.ts';
import { fieldAt } from '../definitions/values.ts';
import type { LiveQueryDefinition } from '../replica/query/live/result-change.ts';
import { membersOf, storedSet } from '../replica/values/sets.ts';
import { compareValues, emptyObject, isValueObject, type Value, type ValueObject } from '../replica/values/value.ts';
import { checkId } from './arguments.ts';
import { type DocumentName, decodeGlobalId, describeGlobalId } from './global-ids.ts';
import type { SharedContext, SharedReader } from './shared-context.ts';

/** @param text the argument `id` @throws {BadUserInputError} */
export function checkName({ warnings }: SharedContext, collection: string, text: string): DocumentName {
  const globalId = decodeGlobalId(text);
  if (globalId !== undefined && utf8Length(text) > documentLimits.idBytes) {
    if (globalId.collection !== collection) throw new BadUserInputError('id', `it is ${describeGlobalId(globalId)}`);
    return { collection, id: globalId.id, globalId: undefined };
  }
  const name = { collection, id: checkId(text, 'id'), globalId };
  warnings?.name(name);
  return name;
}

export type HasDocument = (collection: string, id: string) => boolean;

export const hasIn =
  (reader: SharedReader): HasDocument =>
  (collection, id) =>
    reader.get(collection, id) !== undefined;

/** The `_id` of the named document, which need not exist. */
export const namedId = (reader: SharedReader, { collection, id, globalId }: DocumentName): string =>
  globalId === undefined ? id : idNamedBy(collection, id, hasIn(reader));

/** The `_id` that a text stands for. The global id of another collection is an ordinary `_id`. */
export function idNamedBy(collection: string, text: string, has: HasDocument): string {
  const globalId = decodeGlobalId(text);
  if (globalId?.collection !== collection) return text;
  return utf8Length(text) <= documentLimits.idBytes && has(collection, text) ? text : globalId.id;
}

/** The value of a field, with the `_id` in each reference that has a global id. */
export function withNamedIds(field: FieldDefinition | undefined, value: Value, has: HasDocument): Value {
  if (field?.kind === 'reference' && typeof value === 'string') return idNamedBy(field.to, value, has);
  if (field?.kind === 'setOf' && field.of.kind === 'reference' && isValueObject(value))
    return storedSet((membersOf(value) ?? []).map((member) => withNamedIds(field.of, member, has)));
  return field?.kind === 'map' && isValueObject(value) ? membersWithNamedIds(field.fields, value, has) : value;
}

/** The same object if no member changes. */
export function membersWithNamedIds(fields: FieldDefinitions, members: ValueObject, has: HasDocument): ValueObject {
  let named = members;
  for (const key in members) {
    const given = members[key] ?? null;
    const member = withNamedIds(fieldAt(fields, key), given, has);
    if (member !== given) named = Object.assign(emptyObject(), named, { [key]: member });
  }
  return named;
}

/**
 * @throws {DocumentNotFoundError} for a global id of another collection: a write alone would only say that no document
 * has it
 */
export function writableId(reader: SharedReader, name: DocumentName): string {
  const { collection, id, globalId } = name;
  if (globalId !== undefined && globalId.collection !== collection && reader.get(collection, id) === undefined) {
    throw new DocumentNotFoundError(collection, id, `it is ${describeGlobalId(globalId)}`);
  }
  return namedId(reader, name);
}

/** The live query whose result is the named document, or nothing. */
export function liveQueryOf({ collection, id, globalId }: DocumentName): LiveQueryDefinition {
  const path = ['_id'];
  if (globalId?.collection !== collection) {
    return { collection, filter: { kind: 'eq', path, value: id }, order: [], first: undefined };
  }
  // If both documents exist, the one with this `_id` has to come first.
  const direction = compareValues(id, globalId.id) < 0 ? 'ASC' : 'DESC';
  return {
    collection,
    filter: { kind: 'in', path, values: [id, globalId.id] },
    order: [{ path, direction }],
    first: 1,
  };
}
