/** Makes up the values of examples, so that they pass the checks of their fields. */
import type { FieldDefinition, FieldDefinitions } from '../../definitions/definitions.ts';
import { isServerSet } from '../../definitions/server-fields.ts';
import { failureOf } from '../../definitions/value-checks.ts';
import { fitsField } from '../../definitions/values.ts';
import { type Json, jsonFromValue } from '../../replica/values/json.ts';
import { isValueObject, type Value, type ValueObject } from '../../replica/values/value.ts';

/** A value of a GraphQL enum: a text in variables, and a name in a query. */
export class EnumValue {
  readonly name: string;
  constructor(name: string) {
    this.name = name;
  }
  toJSON(): string {
    return this.name;
  }
}

export type Input = Json | EnumValue | readonly Input[] | { readonly [name: string]: Input };

/** A made-up reference or attachment would lead nowhere. The second value is for an update. */
const samples: Partial<Record<FieldDefinition['kind'], readonly Value[]>> = {
  string: [
    ...['Hello', 'Hello again', 'ada@example.com', 'alan@example.com', 'https://example.com'],
    ...['Hello from Tideline, how are you today?', 'Hi', 'A'],
  ],
  id: ['first', 'second'],
  int: [1, 2],
  int64: [1, 2],
  uint64: [1, 2],
  float: [1.5, 2.5],
  decimal: ['12.50', '15.00'],
  counter: [1],
  boolean: [true, false],
  date: ['2026-02-28', '2026-03-01'],
  dateTime: ['2026-02-28T12:00:00.000Z', '2026-03-01T12:00:00.000Z'],
  json: ['Hello', 'Hello again'],
};

/** Some document has the number 1 already. */
const rareNumbers = [987_654_321, 987_654_322];

/** A longer stored text would fill the example. */
const storedCharacters = 100;

export const isShort = (value: Value | undefined): value is string | number | bigint | boolean =>
  typeof value === 'string' ? value.length <= storedCharacters : value !== undefined && typeof value !== 'object';

/** The values that the field takes, the best first. @param stored that of some document, which may suit a pattern */
export function valuesFor(field: FieldDefinition, stored: Value | undefined): readonly Value[] {
  if (field.kind === 'map' || field.kind === 'mapOf' || field.kind === 'list' || field.kind === 'setOf') return [];
  const own = field.kind === 'enumeration' ? field.values : (samples[field.kind] ?? []);
  const all = field.unique ? [...(typeof own[0] === 'number' ? rareNumbers : []), ...own] : [...own, stored];
  return [...all, field.default, field.min, field.max]
    .filter((value) => isShort(value) && fitsField(field, value) && failureOf(field, value) === undefined)
    .filter(isShort);
}

/** The value as the typed API takes it. */
export function typedInput({ kind }: FieldDefinition, value: Value): Input {
  if (kind === 'enumeration') return new EnumValue(String(value));
  return typeof value === 'bigint' ? String(value) : jsonFromValue(value);
}

/** How the values of a document are found and spelled. */
export interface Sampling {
  /** False for the generic API, which knows fields by their keys. */
  readonly isTyped: boolean;
  /** The id of some document of the collection. */
  readonly idIn: (collection: string) => string | undefined;
  /** Gets the name of each required field for which no value is known. */
  readonly unknown: string[];
}

export const isWritten = (field: FieldDefinition): boolean =>
  field.kind === 'map' ? Object.values(field.fields).some(isWritten) : field.kind !== 'counter' && !isServerSet(field);

/** The required fields, and the first text. */
export function sampleDocument(
  fields: FieldDefinitions,
  stored: ValueObject | undefined,
  sampling: Sampling,
): Readonly<Record<string, Input>> {
  const entries = Object.entries(fields).filter(([, field]) => isWritten(field));
  const [firstText] =
    entries.find(([, { kind, read, write, deprecated }]) => kind === 'string' && !read && !write && !deprecated) ?? [];
  const members = entries.flatMap(([key, field]) => {
    if (!field.required && key !== firstText) return [];
    const [name, value] = [(sampling.isTyped && field.renamed) || key, sampleOf(field, stored?.[key], sampling)];
    if (value === undefined && field.required) sampling.unknown.push(name);
    return value === undefined && !field.required ? [] : [[name, value ?? 'FILL_IN'] as const];
  });
  return Object.fromEntries(members);
}

function sampleOf(field: FieldDefinition, stored: Value | undefined, sampling: Sampling): Input | undefined {
  if (field.kind === 'map') return sampleDocument(field.fields, isValueObject(stored) ? stored : undefined, sampling);
  if (field.kind === 'mapOf') return {};
  if (field.kind === 'list' || field.kind === 'setOf') return [];
  const value = (field.kind === 'reference' ? sampling.idIn(field.to) : undefined) ?? valuesFor(field, stored)[0];
  if (value === undefined) return undefined;
  return sampling.isTyped ? typedInput(field, value) : jsonFromValue(value);
}
