/**
 * The defaults that documents read without storing them (D14).
 *
 * Writing a new default into every document would take time, would miss what replicas with older definitions create
 * later, and would leave remnants of documents that are removed concurrently.
 */
import { memoized } from '../common/memoized.ts';
import { valueAt } from '../replica/crdt/document.ts';
import { type ImpliedField, objectWithImplied, stateWithImplied } from '../replica/crdt/implied.ts';
import { isImpliedSet } from '../replica/crdt/implied-sets.ts';
import type { UpdateOperation } from '../replica/crdt/writes.ts';
import { asStored, type StoredDocument } from '../replica/query/stored-document.ts';
import type { Path } from '../replica/values/keypath.ts';
import { emptyObject, equalValues, isValueObject, type Value, type ValueObject } from '../replica/values/value.ts';
import type { CollectionDefinition, DefinedCollections, FieldDefinition, FieldDefinitions } from './definitions.ts';
import { defaultsOf } from './required.ts';
import { namesRead } from './stray-values.ts';
import { definedFields } from './values.ts';

export const impliedFieldsOf = memoized(({ impliesDefaults, fields }: CollectionDefinition): readonly ImpliedField[] =>
  impliesDefaults ? impliedAmong(fields) : [],
);

/** Whether a missing value reads the default of its field. Without collections, there are no defaults. */
export const readsDefaults = ({ collections }: DefinedCollections): boolean =>
  collections.some(({ impliesDefaults }) => impliesDefaults);

/** Has only the collections with such fields. */
export const impliedByCollection = (
  collections: readonly CollectionDefinition[],
): ReadonlyMap<string, readonly ImpliedField[]> =>
  new Map(collections.filter((one) => impliedFieldsOf(one).length > 0).map((one) => [one.name, impliedFieldsOf(one)]));

function impliedAmong(fields: FieldDefinitions): readonly ImpliedField[] {
  return Object.entries(fields).flatMap(([key, field]) => {
    const members = field.kind === 'map' ? impliedAmong(field.fields) : [];
    const value = impliedValue(field, members);
    if (value === undefined && members.length === 0) return [];
    return { key, aliases: namesRead(key, field).slice(1), value, members, isSet: field.kind === 'setOf' };
  });
}

function impliedValue(field: FieldDefinition, members: readonly ImpliedField[]): Value | undefined {
  if (!field.required) return undefined;
  const value = defaultsOf({ field })?.field;
  return field.kind === 'map' && value !== undefined ? objectWithImplied(emptyObject(), members) : value;
}

/** For a document that does not come from the readers of a replica. */
export const withImplied = (definition: CollectionDefinition | undefined, document: StoredDocument): StoredDocument =>
  definition ? { ...document, state: stateWithImplied(document.state, impliedFieldsOf(definition)) } : document;

/**
 * Stores the implied objects of `json` fields before a write changes a part. They would lose their other parts.
 * @param changesPart gets the keypath of a field, and its object
 */
export function impliedBeforeWrite(
  definition: CollectionDefinition,
  document: StoredDocument,
  changesPart: (path: Path, value: ValueObject) => boolean,
): readonly UpdateOperation[] {
  const stored = asStored(document);
  if (stored === document) return [];
  return definedFields(definition).flatMap(({ path, field }): readonly UpdateOperation[] => {
    if (field.kind !== 'json' || valueAt(stored.state, path) != null) return [];
    const value = valueAt(document.state, path);
    if (!isValueObject(value) || !changesPart(path, value)) return [];
    // A fill is written as of now, so it would drop a null that an earlier write had not seen.
    const backfill = valueAt(stored.state, path) === null ? undefined : ({ kind: 'fill', path } as const);
    return [{ kind: 'set', path, value, as: undefined, isDefault: true, backfill }];
  });
}

/** Adds the new members that an upsert gives to sets that build on their defaults. */
export function additionsToImplied(
  document: StoredDocument,
  fields: ValueObject,
  above: Path = [],
): readonly UpdateOperation[] {
  if (asStored(document) === document) return [];
  const isSet = isImpliedSet(document.state, above);
  return Object.entries(fields).flatMap(([key, value]): readonly UpdateOperation[] => {
    const path = [...above, key];
    if (isValueObject(value)) return additionsToImplied(document, value, path);
    const isNew = isSet && value === true && valueAt(document.state, path) === undefined;
    return isNew ? [{ kind: 'set', path, value, as: undefined }] : [];
  });
}

/** The fields of an upsert, without those that only repeat an implied value. */
export function withoutImplied(document: StoredDocument, fields: ValueObject, above: Path = []): ValueObject {
  const stored = asStored(document);
  if (stored === document) return fields;
  const left = emptyObject();
  for (const [key, value] of Object.entries(fields)) {
    const path = [...above, key];
    const isSet = isImpliedSet(document.state, path);
    const isImplied = isSet || valueAt(stored.state, path) == null;
    if (isImplied && equalValues(valueAt(document.state, path), value)) continue;
    // A set that the upsert makes has only the members that it is given.
    left[key] = isValueObject(value) && !isSet ? withoutImplied(document, value, path) : value;
  }
  return left;
}
