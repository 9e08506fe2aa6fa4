/**
 * D12. Required fields are non-null in outputs, unless `api.nonNull` is false. A document is complete if it has a value
 * of the right kind in each of them, and typed reads leave out all others.
 */
import { memoized } from '../common/memoized.ts';
import { sha256Hex } from '../common/sha256.ts';
import type { CompleteFilter, Filter } from '../replica/query/filters/filter.ts';
import type { IndexDefinition } from '../replica/query/indexes/index-shape.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import type { Path } from '../replica/values/keypath.ts';
import { isValueObject, type Value } from '../replica/values/value.ts';
import type { CollectionDefinition, DefinedCollections, FieldDefinition } from './definitions.ts';
import { readStored } from './kinds.ts';
import { definedValueAt, namesRead, unitedValue } from './stray-values.ts';
import { fieldBelow, rootOf } from './values.ts';

/** A replica may not know an attachment yet, and a device has no number of a sequence until the server gives one. */
export const isNonNull = (field: FieldDefinition): boolean =>
  field.required === true &&
  field.kind !== 'attachment' &&
  !('serverValue' in field && field.serverValue?.source.kind === 'sequence');

/** Whether `api.nonNull` is in effect. Without collections, no document is incomplete. */
export const leavesOutIncomplete = ({ collections }: DefinedCollections): boolean =>
  collections.some(({ nonNull }) => nonNull);

const someWithin = (field: FieldDefinition, holds: (field: FieldDefinition) => boolean): boolean =>
  holds(field) || (field.kind === 'map' && Object.values(field.fields).some((member) => someWithin(member, holds)));

/**
 * Whether a top-level field is non-null, or has members that are. Not if a rule can hide any part of it: the absence of
 * a document would tell of that part.
 */
export const hasNonNull = (field: FieldDefinition): boolean =>
  someWithin(field, isNonNull) && !someWithin(field, ({ read }) => read !== undefined);

/** @param path that of a defined field, by stored keys */
export function isNonNullAt(definition: CollectionDefinition, path: Path): boolean {
  const [top, field] = [path.slice(0, 1), path].map((keys) => fieldBelow(rootOf(definition), keys));
  return definition.nonNull === true && top !== undefined && field !== undefined && hasNonNull(top) && isNonNull(field);
}

function isWhole(field: FieldDefinition, stored: Value | undefined): boolean {
  if (stored === undefined && field.kind === 'setOf') return true;
  const value = readStored(field, stored ?? null) ?? null;
  if (value === null) return !isNonNull(field);
  if (field.kind !== 'map' || !isValueObject(value)) return true;
  return Object.entries(field.fields).every(([key, one]) =>
    isWhole(one, Object.hasOwn(value, key) ? value[key] : undefined),
  );
}

/** A non-null field that shows no value. */
export interface Gap {
  /** Its keypath, by present names. */
  readonly name: string;
  /** Its keypath, by stored keys. */
  readonly path: Path;
  readonly field: FieldDefinition;
  /** Whether the document has a value of another kind there. */
  readonly isMisfit: boolean;
}

/** Why a document is incomplete. */
export const gapsIn = (definition: CollectionDefinition, document: StoredDocument): readonly Gap[] =>
  Object.entries(definition.fields).flatMap(([key, field]) =>
    hasNonNull(field) ? gapsAt(field.renamed ?? key, [key], field, definedValueAt(definition, document, [key])) : [],
  );

function gapsAt(name: string, path: Path, field: FieldDefinition, stored: Value | undefined): readonly Gap[] {
  if (isWhole(field, stored)) return [];
  if (field.kind !== 'map' || !isValueObject(stored)) return [{ name, path, field, isMisfit: stored != null }];
  return Object.entries(field.fields).flatMap(([key, one]) =>
    gapsAt(`${name}.${one.renamed ?? key}`, [...path, key], one, stored[key]),
  );
}

/** @param names under which a document may store the field: the first one with a value counts */
function fieldFilter(key: string, field: FieldDefinition, [name, ...later]: readonly string[]): Filter | undefined {
  if (name === undefined) return isWhole(field, undefined) ? { kind: 'and', filters: [] } : undefined;
  const test = (value: Value) =>
    isWhole(
      field,
      unitedValue(key, field, () => value),
    );
  const passes: Filter = { kind: 'passes', path: [name], test };
  const otherwise = fieldFilter(key, field, later);
  if (otherwise === undefined) return passes;
  const absent: Filter = { kind: 'exists', path: [name], value: false };
  return { kind: 'or', filters: [passes, { kind: 'and', filters: [absent, otherwise] }] };
}

/** The members of a definition on which `isWhole` depends. */
const shapeOf = (key: string, field: FieldDefinition): unknown => [
  namesRead(key, field),
  field.kind,
  isNonNull(field),
  'values' in field && field.values,
  'of' in field && shapeOf('', field.of),
  'fields' in field && Object.entries(field.fields).map((member) => shapeOf(...member)),
];

/** Holds for the complete documents; undefined if all are. */
export const completeFilter = (definition: CollectionDefinition): CompleteFilter | undefined =>
  definition.nonNull ? filtersOf(definition)[0] : undefined;

const filtersOf = memoized(({ fields }: CollectionDefinition): readonly CompleteFilter[] => {
  const tested = Object.entries(fields).filter(([, field]) => hasNonNull(field));
  if (tested.length === 0) return [];
  const shape = sha256Hex(JSON.stringify(tested.map((one) => shapeOf(...one)))).slice(0, 16);
  const filters = tested.flatMap(([key, field]) => fieldFilter(key, field, namesRead(key, field)) ?? []);
  return [{ kind: 'complete', index: ['\u0000incomplete', shape], filter: { kind: 'and', filters } }];
});

/** The index of the other documents, with which a plan counts the complete ones without reading them. */
export function incompleteIndexOf(definition: CollectionDefinition): readonly IndexDefinition[] {
  const complete = completeFilter(definition);
  if (complete === undefined) return [];
  const { index: path, filter } = complete;
  return [{ collection: definition.name, fields: [{ kind: 'incomplete', path, filter }] }];
}
