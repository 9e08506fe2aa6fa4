/** Default values of new documents, and fields that must have a value. */
import { valueAt } from '../replica/crdt/document.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import type { Path } from '../replica/values/keypath.ts';
import { emptyObject, isValueObject, type Value, type ValueObject } from '../replica/values/value.ts';
import type { CollectionDefinition, FieldDefinition, FieldDefinitions } from './definitions.ts';
import { definedFields, setPaths } from './values.ts';

/**
 * The defaults of a new document; undefined if there are none. They create a map only if that gives it all its required
 * fields.
 * @param given the fields that its writer gives
 */
export function defaultsOf(fields: FieldDefinitions, given?: Value): ValueObject | undefined {
  const defaults: Record<string, Value> = Object.create(null);
  for (const [name, field] of Object.entries(fields)) {
    const member = memberAt(given, [name]);
    // The default's members would merge into the given ones.
    if (field.kind === 'setOf' && member !== undefined) continue;
    const value = field.kind === 'map' ? defaultsOfMap(field.fields, member) : defaultOf(field);
    if (value !== undefined) defaults[name] = value;
  }
  return Object.keys(defaults).length === 0 ? undefined : defaults;
}

function defaultsOfMap(fields: FieldDefinitions, given: Value | undefined): ValueObject | undefined {
  const defaults = defaultsOf(fields, given);
  if (defaults === undefined || isValueObject(given)) return defaults;
  return Object.entries(fields).every(([name, { required }]) => !required || name in defaults) ? defaults : undefined;
}

/** The defaults for the fields that a writer gives. Only with required fields or sets do they depend on these. */
export const defaultsFor = (
  definition: CollectionDefinition | undefined,
  given: ValueObject,
): ValueObject | undefined =>
  definition === undefined || (definition.required === undefined && setPaths(definition).length === 0)
    ? definition?.defaults
    : defaultsOf(definition.fields, given);

const withoutDefault: readonly FieldDefinition['kind'][] = ['reference', 'map', 'mapOf', 'setOf'];

/** Whether a default is a remedy for documents that lack the field. */
export const takesDefault = (field: FieldDefinition): boolean =>
  !withoutDefault.includes(field.kind) && !('serverValue' in field && field.serverValue !== undefined);

const defaultOf = (field: FieldDefinition): Value | undefined => ('default' in field ? field.default : undefined);

/** The keypaths of required fields; undefined if there are none. */
export function requiredPaths(fields: FieldDefinitions): readonly Path[] | undefined {
  const paths = definedFields({ fields }).flatMap(({ path, field }) => (field.required ? [path] : []));
  return paths.length === 0 ? undefined : paths;
}

/**
 * A required field that a write leaves without a value. Documents that lack it already, because another definition was
 * in force, may still be changed.
 * @param before undefined if the write created the document
 */
export const fieldLost = (
  required: readonly Path[],
  before: StoredDocument | undefined,
  after: StoredDocument,
): Path | undefined => required.find((path) => lacks(after, path) && (before === undefined || !lacks(before, path)));

/** Whether a field has no value. A field within a map is not missed if the map itself is not there. */
function lacks({ state }: StoredDocument, path: Path): boolean {
  if ((valueAt(state, path) ?? null) !== null) return false;
  return path.length === 1 || isValueObject(valueAt(state, path.slice(0, -1)));
}

/** The value at a keypath; undefined if there is none. */
export const memberAt = (object: Value | undefined, path: Path): Value | undefined =>
  path.reduce((value, key) => (isValueObject(value) ? value[key] : undefined), object);

/** @param member undefined to leave it out */
export function withMember(whole: Value | undefined, [key, ...below]: Path, member: Value | undefined): Value {
  if (key === undefined) return member ?? null;
  const object: Record<string, Value> = Object.assign(emptyObject(), isValueObject(whole) ? whole : {});
  if (member === undefined && below.length === 0) delete object[key];
  else object[key] = withMember(object[key], below, member);
  return object;
}
