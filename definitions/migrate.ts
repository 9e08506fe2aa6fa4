/**
 * Calls the `migrate` of a collection, and checks what it returns.
 *
 * The goal is that a sequence of writes gives the same data with and without the migration, apart from its shape. The
 * function is a black box, so the files `migrated-*.ts` learn what a result depends on by trial calls with fields
 * omitted or replaced. They use these terms:
 * - An old field is one that is `deprecated` or not declared. Any other is a new field.
 * - A backfill stores a result with the stamp of its source (M39). A fill has no source, and is default data.
 * - An edit is a value that somebody wrote into a field, and that no backfill has derived.
 * - A value moves if the function computes a result from it and clears its field. It moves at its arrival if that
 *   happens within the write that brings it.
 * - A clearing removes a value, or sets it to a blank one: null, "", 0, false, or an empty list or map.
 */
import { asError } from '../common/as-error.ts';
import { isRecord } from '../common/is-record.ts';
import { migrationLimits } from '../common/limits/migrations.ts';
import { namedAttachments } from '../replica/crdt/attachments.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import { jsonFromValue, valueFromJson } from '../replica/values/json.ts';
import { AttachmentToken, attachmentsIn, equalValues, isValueObject, type Value } from '../replica/values/value.ts';
import type { CollectionDefinition, FieldDefinition } from './definitions.ts';
import { readStored, takesDigitsIn } from './kinds.ts';
import { storedKey } from './names.ts';
import { definedValueAt } from './stray-values.ts';
import { checkDefinedValue } from './strict.ts';
import { fieldAt, fieldBelow } from './values.ts';
import { checkValue } from './written-values.ts';

/** Top-level fields, by the keys under which documents store them. */
export type Fields = ReadonlyMap<string, Value>;

export const without = (keys: Iterable<string>): Fields => new Map(Array.from(keys, (key) => [key, null]));

/** An old field is deprecated, or has no definition. */
export function isOld({ fields }: CollectionDefinition, key: string): boolean {
  const field = fieldAt(fields, key);
  return field === undefined || field.deprecated !== undefined;
}

export interface Migrated {
  /** All that the function has returned, also values that the document has already. */
  readonly fields: Fields;
  /** The keys of the fields that it has read. */
  readonly read: ReadonlySet<string>;
  /** Why there is no result. It may quote hidden fields. */
  readonly problem?: string;
}

/**
 * Calls the function until it changes nothing more, so each of its steps may return early. Never throws.
 * @param instead values that it gets in place of the document's
 */
export const migrated = (definition: CollectionDefinition, document: StoredDocument, instead?: Fields): Migrated =>
  resultOf(definition, document, instead, checked);

/** The results for made-up values, which need not pass the checks of their fields. Never write them. */
export const migratedUnchecked = (
  definition: CollectionDefinition,
  document: StoredDocument,
  instead: Fields,
): Fields => resultOf(definition, document, instead, (_definition, _document, _key, value) => value).fields;

function resultOf(
  definition: CollectionDefinition,
  document: StoredDocument,
  instead: Fields | undefined,
  check: typeof checked,
): Migrated {
  const [fields, read] = [new Map<string, Value>(), new Set<string>()];
  const present = (key: string): Value => {
    const given = fields.has(key) ? fields.get(key) : instead?.get(key);
    return given === undefined ? (definedValueAt(definition, document, [key]) ?? null) : given;
  };
  const argument = documentFor(definition, document, (key) => {
    read.add(key);
    return present(key);
  });
  try {
    let changed: string[] = [];
    for (let round = 0; round < migrationLimits.migrateRounds; round++) {
      changed = [];
      for (const [key, value] of returnedFields(definition, definition.migrate?.(argument))) {
        const [field, former] = [fieldAt(definition.fields, key), present(key)];
        const isSame = (one: Value) => equalValues(one, former) || (former === null && isEmptyValue(field, one));
        const stored = isSame(value) ? former : check(definition, document, key, value);
        if (!isSame(stored)) changed.push(key);
        fields.set(key, stored);
      }
      if (changed.length === 0) return { fields, read };
    }
    throw new Error(`changes ${changed.join(', ')} again at each call: return undefined for a migrated document`);
  } catch (error) {
    return { fields: new Map(), read, problem: asError(error).message };
  }
}

/** What a counter or a set without a value shows. */
const isEmptyValue = (field: FieldDefinition | undefined, value: Value): boolean =>
  field?.kind === 'counter' ? value === 0 : field?.kind === 'setOf' && equalValues(value, []);

/** Converts only the fields that are read: the function runs at each write, and a document may be large. */
function documentFor({ fields }: CollectionDefinition, { id, state }: StoredDocument, read: (key: string) => Value) {
  const names = () => {
    const keys = new Set(['_id', ...Object.keys(fields), ...(state.root.map?.keys() ?? [])]);
    return [...new Set(Array.from(keys, (key) => fieldAt(fields, key)?.renamed ?? key))];
  };
  const get = (_: object, name: string | symbol): unknown => {
    if (typeof name !== 'string') return undefined;
    if (name === '_id') return id;
    const key = storedKey(fields, name);
    const field = fieldAt(fields, key);
    const value = shown(field, read(key));
    return field ? value : (value ?? undefined);
  };
  const has = (_: object, name: string | symbol) => typeof name === 'string' && names().includes(name);
  const getOwnPropertyDescriptor = (target: object, name: string | symbol) =>
    has(target, name) ? { get: () => get(target, name), enumerable: true, configurable: true } : undefined;
  return new Proxy({}, { get, has, ownKeys: names, getOwnPropertyDescriptor });
}

/** As custom resolvers see a value, except that one of another kind, or without a definition, is shown as it is. */
function shown(field: FieldDefinition | undefined, stored: Value): unknown {
  if (stored === null) return field?.kind === 'counter' ? 0 : field?.kind === 'setOf' ? [] : null;
  const value = field && field.kind !== 'json' ? readStored(field, stored) : undefined;
  if (value === undefined) return jsonFromValue(stored);
  if (value instanceof AttachmentToken) return value.id;
  if (Array.isArray(value)) return value.map((item: Value) => shown(fieldBelow(field, [0]), item));
  if (!isValueObject(value)) return value;
  const keys = new Set([...Object.keys(field?.kind === 'map' ? field.fields : {}), ...Object.keys(value)]);
  return Object.fromEntries(
    Array.from(keys, (key) => {
      const member = fieldBelow(field, [key]);
      return [member?.renamed ?? key, shown(member, value[key] ?? null)];
    }),
  );
}

function returnedFields({ fields }: CollectionDefinition, returned: unknown): readonly (readonly [string, Value])[] {
  if (returned === undefined || returned === null) return [];
  if (returned instanceof Promise) returned.catch(() => {});
  if (!isRecord(returned) || returned instanceof Promise)
    throw new Error('must return an object with the fields to set, or undefined, and no promise');
  return Object.entries(returned).flatMap(([name, given]) => {
    if (given === undefined || name === '_id') return [];
    const key = storedKey(fields, name);
    const field = fieldAt(fields, key);
    return [[key, valueFromJson(jsonOf(field, given), name, takesDigitsIn(field))] as const];
  });
}

/** The reverse of `shown`. */
function jsonOf(field: FieldDefinition | undefined, given: unknown): unknown {
  if (typeof given === 'bigint') return jsonFromValue(given);
  if (field?.kind === 'attachment' && typeof given === 'string') return { $attachment: given };
  if (field && Array.isArray(given)) return given.map((item) => jsonOf(fieldBelow(field, [0]), item));
  if (!isRecord(given) || (field?.kind !== 'map' && field?.kind !== 'mapOf')) return given;
  return Object.fromEntries(
    Object.entries(given).flatMap(([name, member]) => {
      const key = field.kind === 'map' ? storedKey(field.fields, name) : name;
      return member === undefined ? [] : [[key, jsonOf(fieldBelow(field, [key]), member)]];
    }),
  );
}

/** @returns the value as it is stored */
function checked(definition: CollectionDefinition, { state }: StoredDocument, key: string, value: Value): Value {
  const field = fieldAt(definition.fields, key);
  const name = field?.renamed ?? key;
  if (definition.strict && value !== null) checkDefinedValue(definition, [key], value, () => name);
  // Whoever reads a document may download its files.
  for (const attachment of attachmentsIn(value))
    if (!namedAttachments(state).includes(attachment))
      throw new Error(`${name}: return only attachments that the document has`);
  return field ? checkValue(field, value, name) : value;
}
