/** Checks values against the definitions of their fields. Null is a value that fits every field. */
import { memoized } from '../common/memoized.ts';
import { isDecimal } from '../replica/values/decimal.ts';
import type { Path } from '../replica/values/keypath.ts';
import { dayFrom, instantFrom } from '../replica/values/times.ts';
import {
  AttachmentToken,
  emptyObject,
  isValueObject,
  maximumInt64,
  maximumUint64,
  minimumInt64,
  type Value,
} from '../replica/values/value.ts';
import type { CollectionDefinition, FieldDefinition, ReferenceDefinition } from './definitions.ts';

/** The kind of a field in error messages: `a counter`, `an int`, `a list`. */
export function kindName({ kind }: Pick<FieldDefinition, 'kind'>): string {
  const name = kind === 'mapOf' ? 'map' : kind === 'setOf' ? 'set' : kind;
  return /^[aeiou]/.test(name) ? `an ${name}` : `a ${name}`;
}

/** Whether clients see a field as a list. */
export const hasItems = (
  field: FieldDefinition | undefined,
): field is Extract<FieldDefinition, { readonly kind: 'list' | 'setOf' }> =>
  field?.kind === 'list' || field?.kind === 'setOf';

/** Whether a field may be an object whose keys are written one by one. */
export const hasKeys = ({ kind }: FieldDefinition): boolean => kind === 'map' || kind === 'mapOf' || kind === 'json';

/** Whether a field is of a kind, or has a member of that kind at any depth of its maps. */
export function holds(field: FieldDefinition, kind: FieldDefinition['kind']): boolean {
  if (field.kind === kind) return true;
  if (field.kind === 'mapOf') return holds(field.of, kind);
  return field.kind === 'map' && Object.values(field.fields).some((member) => holds(member, kind));
}

/** The reference that a field is, or of which it is a set. */
export function referenceIn(field: FieldDefinition | undefined): ReferenceDefinition | undefined {
  const one = field?.kind === 'setOf' ? field.of : field;
  return one?.kind === 'reference' ? one : undefined;
}

/** The field with this name, never a property inherited from Object. */
export function fieldAt(fields: Readonly<Record<string, FieldDefinition>>, name: string): FieldDefinition | undefined {
  return Object.hasOwn(fields, name) ? fields[name] : undefined;
}

/** The field at a keypath, in which a number stands for an item of a list; undefined if none is defined there. */
export function fieldBelow(
  top: FieldDefinition | undefined,
  keys: readonly (string | number)[],
): FieldDefinition | undefined {
  return keys.reduce((field, key) => {
    if (field?.kind === 'map') return fieldAt(field.fields, String(key));
    return field?.kind === 'mapOf' || (hasItems(field) && typeof key === 'number') ? field.of : undefined;
  }, top);
}

export interface DefinedField {
  readonly path: Path;
  readonly field: FieldDefinition;
}

/** All fields of a collection that have their own keypath, including those inside maps. */
export const definedFields = ({ fields }: Pick<CollectionDefinition, 'fields'>, above: Path = []): DefinedField[] =>
  Object.entries(fields).flatMap(([name, field]) => {
    const path = [...above, name];
    const within = field.kind === 'map' ? definedFields(field, path) : [];
    return [{ path, field }, ...within];
  });

/** A field and all fields within it. For a mapOf, these are the members that the value has. */
export function* fieldsIn({ path, field }: DefinedField, value: Value | undefined): Generator<DefinedField> {
  yield { path, field };
  if (field.kind !== 'map' && field.kind !== 'mapOf') return;
  const members = isValueObject(value) ? value : emptyObject();
  for (const key of Object.keys(field.kind === 'map' ? field.fields : members)) {
    const member = fieldBelow(field, [key]);
    if (member) yield* fieldsIn({ path: [...path, key], field: member }, members[key]);
  }
}

/** The keypaths of a collection's sets. */
export const setPaths = memoized((definition: Pick<CollectionDefinition, 'fields'>): readonly Path[] =>
  definedFields(definition).flatMap(({ path, field }) => (field.kind === 'setOf' ? [path] : [])),
);

/** A whole document as a field; undefined without a definition. */
export const rootOf = (definition: CollectionDefinition | undefined): FieldDefinition | undefined =>
  definition && { kind: 'map', fields: definition.fields };

/**
 * Whether a value is in the stored form of the field's kind. Items of a list are checked too, members of a map are not.
 */
export function fitsField(field: FieldDefinition, value: Value): boolean {
  if (value === null) return true;
  switch (field.kind) {
    case 'json':
      return true;
    case 'string':
    case 'id':
    case 'reference':
      return typeof value === 'string';
    case 'decimal':
      return typeof value === 'string' && isDecimal(value);
    case 'enumeration':
      return typeof value === 'string' && field.values.includes(value);
    case 'date':
      return typeof value === 'string' && dayFrom(value) === value;
    case 'dateTime':
      return typeof value === 'string' && instantFrom(value) === value;
    case 'boolean':
      return typeof value === 'boolean';
    case 'int':
      return typeof value === 'number' && (value | 0) === value;
    case 'int64':
      return isWithin(value, minimumInt64, maximumInt64);
    case 'uint64':
      return isWithin(value, 0n, maximumUint64);
    case 'float':
    case 'counter':
      return typeof value === 'number';
    case 'attachment':
      return value instanceof AttachmentToken;
    case 'map':
    case 'mapOf':
    case 'setOf':
      return isValueObject(value);
    case 'list':
      return Array.isArray(value) && value.every((item: Value) => item !== null && fitsField(field.of, item));
  }
}

/** Whether a value is an integer from the minimum to the maximum. */
const isWithin = (value: Value, minimum: bigint, maximum: bigint): boolean =>
  (typeof value === 'bigint' || (typeof value === 'number' && Number.isSafeInteger(value))) &&
  value >= minimum &&
  value <= maximum;

/** The type of a value in error messages. */
export function described(value: Value): string {
  if (typeof value === 'string') return 'a string';
  if (typeof value === 'number' || typeof value === 'bigint') return `${value}`;
  if (Array.isArray(value)) return 'a list';
  if (value instanceof AttachmentToken) return 'an attachment';
  return typeof value === 'object' ? 'an object' : `${value}`;
}
