/**
 * A stray value is stored under a later name of a renamed field, by a replica that took the name for an undefined
 * field. It stands in while the field's key has no value, and the next change of the field takes it away.
 */
import { memoized } from '../common/memoized.ts';
import { valueAt } from '../replica/crdt/document.ts';
import type { UpdateOperation } from '../replica/crdt/writes.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import { isWithin, type Path } from '../replica/values/keypath.ts';
import { emptyObject, equalValues, isValueObject, type Value, type ValueObject } from '../replica/values/value.ts';
import type { CollectionDefinition, FieldDefinition } from './definitions.ts';
import { readAs } from './kinds.ts';
import { laterNames } from './names.ts';
import { storedKeypath, withRenames } from './renames.ts';
import { memberAt } from './required.ts';
import { isServerSet } from './server-fields.ts';
import { type DefinedField, definedFields, rootOf } from './values.ts';

interface RenamedField extends DefinedField {
  /** Where its stray values are. */
  readonly strays: readonly Path[];
}

export const renamedFields = memoized((definition: CollectionDefinition): readonly RenamedField[] =>
  definedFields(definition)
    .map(({ path, field }) => ({ path, field, strays: laterNames(field).map((name) => [...path.slice(0, -1), name]) }))
    .filter(({ strays }) => strays.length > 0),
);

/** No rule has judged a stray value, so it does not stand in for a field that only some may write. */
const isGuarded = (field: FieldDefinition): boolean =>
  field.write !== undefined ||
  isServerSet(field) ||
  (field.kind === 'map' && Object.values(field.fields).some(isGuarded));

/** The keys under which a value of the field counts, in the order of their precedence. */
export const namesRead = (key: string, field: FieldDefinition): readonly string[] =>
  isGuarded(field) ? [key] : [key, ...laterNames(field)];

/** The value of a field, with stored keys within it. @param read gives a member of the map that has the field */
export function unitedValue(
  key: string,
  field: FieldDefinition,
  read: (name: string) => Value | undefined,
): Value | undefined {
  const value = namesRead(key, field)
    .map(read)
    .find((each) => each !== undefined);
  if (field.kind !== 'map' || !isValueObject(value)) return value;
  const members = Object.assign(emptyObject(), value);
  for (const [innerKey, inner] of withRenames(field.fields)) {
    const member = unitedValue(innerKey, inner, (name) => members[name]);
    for (const name of laterNames(inner)) delete members[name];
    if (member !== undefined) members[innerKey] = member;
  }
  return members;
}

/** The value at a stored keypath, or the stray value that stands in for it. */
export function definedValueAt(
  definition: CollectionDefinition | undefined,
  { state }: StoredDocument,
  path: Path,
): Value | undefined {
  const key = path[0] ?? '';
  const field = definition && withRenames(definition.fields).get(key);
  if (field === undefined) return valueAt(state, path);
  return memberAt(
    unitedValue(key, field, (name) => valueAt(state, [name])),
    path.slice(1),
  );
}

/**
 * Gives removals their stored keypaths. A removal that names a stray value takes only that: its writer sees two
 * values, and means to keep the other.
 */
export function withStoredRemovals(
  definition: CollectionDefinition | undefined,
  operations: readonly UpdateOperation[],
  read: () => StoredDocument | undefined,
): readonly UpdateOperation[] {
  if (definition === undefined || renamedFields(definition).length === 0) return operations;
  return operations.map((operation) => {
    const { kind, path } = operation;
    if (kind !== 'remove') return operation;
    const document =
      renamedFields(definition).some(({ strays }) => strays.some((at) => equalValues(at, path))) && read();
    const isStray = document && valueAt(document.state, path) !== undefined;
    return isStray ? operation : { kind, path: storedKeypath(rootOf(definition), path) };
  });
}

/** What a write does to a field: it changes a part of the value, or leaves another value or none. */
type Effect = 'part' | { readonly value: Value | undefined };

/** The operations that go before an update, and take away the stray values of the fields that it changes. */
export const straysBeforeUpdate = (
  definition: CollectionDefinition,
  document: StoredDocument,
  operations: readonly UpdateOperation[],
): readonly UpdateOperation[] =>
  withoutStrays(definition, document, ({ path }) => {
    const first = operations.find((operation) => isWithin(operation.path, path));
    if (first === undefined) return undefined;
    if (first.path.length > path.length) return 'part';
    return first.kind === 'set' ? first : first.kind === 'remove' ? { value: undefined } : 'part';
  });

/** Like straysBeforeUpdate. */
export const straysBeforeUpsert = (
  definition: CollectionDefinition,
  document: StoredDocument,
  fields: ValueObject,
): readonly UpdateOperation[] =>
  withoutStrays(definition, document, ({ path, field }) => {
    const value = memberAt(fields, path);
    if (value === undefined) return undefined;
    return isValueObject(value) && field.kind !== 'setOf' ? 'part' : { value };
  });

function withoutStrays(
  definition: CollectionDefinition,
  document: StoredDocument,
  effectOn: (field: DefinedField) => Effect | undefined,
): readonly UpdateOperation[] {
  return renamedFields(definition).flatMap(({ path, field, strays }): readonly UpdateOperation[] => {
    const found = strays.filter((stray) => valueAt(document.state, stray) !== undefined);
    const effect = found.length === 0 ? undefined : effectOn({ path, field });
    if (effect === undefined) return [];
    const removals = found.map((stray) => ({ kind: 'remove', path: stray }) as const);
    const stored = valueAt(document.state, path);
    // A document that is written back as it was read keeps both values.
    if (effect !== 'part') return stored !== undefined && equalValues(stored, effect.value) ? [] : removals;
    const stray = stored === undefined ? definedValueAt(definition, document, path) : undefined;
    const read = stray === undefined ? undefined : readAs(field, stray);
    return read && 'value' in read ? [{ kind: 'set', path, value: read.value, as: undefined }, ...removals] : [];
  });
}
