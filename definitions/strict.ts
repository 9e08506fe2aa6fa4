/**
 * A strict collection refuses values for fields that its definition lacks. A collection is strict for users unless it
 * is schemaless, and with `strict: true` for the admin too.
 */
import { BadUserInputError } from '../common/errors.ts';
import { isRecord } from '../common/is-record.ts';
import type { UpdateOperation } from '../replica/crdt/writes.ts';
import { formatKeypath, type Path } from '../replica/values/keypath.ts';
import { suggestion } from './check-conditions.ts';
import type { ApiOptions, CollectionDefinition, FieldDefinition, FieldDefinitions } from './definitions.ts';
import { isServerSet } from './server-fields.ts';
import { fieldAt } from './values.ts';

/** A40. Whether users read and write the fields that the definition lacks, because the app has asked for that. */
export const isSchemaless = (
  { strict }: Pick<CollectionDefinition, 'strict'>,
  { generic }: Pick<ApiOptions, 'generic'>,
): boolean => generic || strict === false;

/**
 * Whether a collection is strict even for an import, and for a resolver that acts as the admin. An app that serves only
 * its own SDL has no API that would show another field, so such a field is a mistake.
 */
export const isClosed = (
  { strict, api }: CollectionDefinition,
  site: Pick<ApiOptions, 'generated'> | undefined,
): boolean => site?.generated === false && api !== false && strict !== false;

interface UndefinedField {
  /** With the places of items in lists. */
  readonly path: Path;
  readonly name: string;
  /** Those of its map. */
  readonly fields: FieldDefinitions;
}

/** The fields in a value, at any depth, that have no definition. */
export function* undefinedFields(field: FieldDefinition, value: unknown, above: Path = []): Generator<UndefinedField> {
  if (field.kind !== 'map' && field.kind !== 'mapOf' && field.kind !== 'list') return;
  const members: [string, unknown][] = Array.isArray(value) || isRecord(value) ? Object.entries(value) : [];
  for (const [name, member] of members) {
    if (member === undefined) continue;
    const defined = field.kind === 'map' ? fieldAt(field.fields, name) : field.of;
    if (defined !== undefined) yield* undefinedFields(defined, member, [...above, name]);
    else if (field.kind === 'map') yield { path: [...above, name], name, fields: field.fields };
  }
}

/** @param at where the value is written; no keys for the fields of an upsert @throws {BadUserInputError} */
export function checkDefinedValue(
  { fields }: CollectionDefinition,
  at: Path,
  value: unknown,
  argumentOf: (path: Path) => string,
): void {
  const document = at.reduceRight((member: unknown, key) => ({ [key]: member }), value);
  const [found] = undefinedFields({ kind: 'map', fields }, document);
  if (found === undefined) return;
  throw undefinedFieldError(found.path, remedyFor(found), argumentOf);
}

export const undefinedFieldError = (path: Path, remedy: string, argumentOf: (path: Path) => string) =>
  new BadUserInputError(
    argumentOf(path),
    `${formatKeypath(path)} is not defined, and the collection is strict: ${remedy}`,
  );

/** A removal passes, as documents may have fields from before. @throws {BadUserInputError} */
export function checkDefinedOperations(
  definition: CollectionDefinition,
  operations: readonly UpdateOperation[],
  argumentOf: (path: Path) => string,
): void {
  for (const operation of operations)
    if (operation.kind !== 'remove')
      checkDefinedValue(definition, operation.path, operation.kind === 'set' ? operation.value : 0, argumentOf);
}

function remedyFor({ name, fields }: UndefinedField): string {
  // A field with a rule for reading may be hidden from the writer.
  const offered = Object.entries(fields).flatMap(([other, field]) => (field.read || isServerSet(field) ? [] : [other]));
  return offered.length === 0 ? 'leave it out' : suggestion(name, offered);
}
