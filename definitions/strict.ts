/** A collection with `strict` refuses values for fields that its definition lacks. */
import { BadUserInputError } from '../common/errors.ts';
import { isRecord } from '../common/is-record.ts';
import type { UpdateOperation } from '../replica/crdt/writes.ts';
import { formatKeypath, type Path } from '../replica/values/keypath.ts';
import { suggestion } from './check-conditions.ts';
import type { ApiOptions, CollectionDefinition, FieldDefinition, FieldDefinitions } from './definitions.ts';
import { isServerSet } from './server-fields.ts';
import { fieldAt } from './values.ts';

/**
 * Whether resolvers and imports treat a collection as strict. An app that serves only its own SDL expects all other
 * fields to be hidden, but devices get whole documents. So its collections are, unless no device gets them, or
 * the app says `strict: false`.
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
  const problem = `${formatKeypath(found.path)} is not defined, and the collection is strict: ${remedyFor(found)}`;
  throw new BadUserInputError(argumentOf(found.path), problem);
}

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
