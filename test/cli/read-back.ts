/** Compares what the typed API shows of a collection with the rows of a file. */
import { expect } from 'vitest';
import type { FieldDefinition, FieldDefinitions } from '../../definitions/definitions.ts';

export type Row = Readonly<Record<string, unknown>>;

const mapIn = (field: FieldDefinition): FieldDefinitions | undefined =>
  field.kind === 'list' ? mapIn(field.of) : field.kind === 'map' ? field.fields : undefined;

/** All fields, by their present names. */
export const selectionOf = (fields: FieldDefinitions): string =>
  Object.entries(fields)
    .map(([key, field]) => {
      const inner = mapIn(field);
      return `${field.renamed ?? key}${inner ? ` { ${selectionOf(inner)} }` : ''}`;
    })
    .join(' ');

/** Equal for the spellings of one number, however many digits it has. A zero in front makes it a code. */
function exactNumber(value: unknown): string {
  const [, sign = '', whole, fraction = '', exponent = 0] =
    /^(-?)(0|[1-9]\d*)(?:\.(\d+))?(?:e([+-]?\d+))?$/i.exec(String(value)) ?? [];
  if (whole === undefined) return `no number: ${String(value)}`;
  const digits = `${whole}${fraction}`.replace(/^0+/, '');
  return digits === ''
    ? '0'
    : `${sign}.${digits.replace(/0+$/, '')}e${digits.length - fraction.length + Number(exponent)}`;
}

const withSortedKeys = (value: unknown): unknown =>
  Array.isArray(value)
    ? value.map(withSortedKeys)
    : typeof value === 'object' && value !== null
      ? Object.entries(value)
          .sort(([one], [other]) => (one < other ? -1 : 1))
          .map(([key, member]) => ({ key, member: withSortedKeys(member) }))
      : value;

/**
 * What a value means, so that a cell `7` equals the number. Texts must be the same to the letter.
 * @param nameOf gives the key that the value has for a field
 */
function meaningOf(
  field: FieldDefinition,
  value: unknown,
  nameOf: (key: string, field: FieldDefinition) => string,
): unknown {
  if (value === undefined || value === null) return null;
  if (field.kind === 'list' && Array.isArray(value)) return value.map((item) => meaningOf(field.of, item, nameOf));
  if (field.kind === 'map') {
    const members = new Map(Object.entries(value));
    const names = Object.entries(field.fields).map(([key, member]) => [nameOf(key, member), member] as const);
    const lost = [...members.keys()].filter((key) => key !== '_id' && !names.some(([name]) => name === key));
    return [...names.map(([name, member]) => meaningOf(member, members.get(name), nameOf)), ...lost];
  }
  if (/^(?:u?int|float|decimal)/.test(field.kind)) return exactNumber(value);
  if (field.kind === 'date') return new Date(`${String(value)} UTC`).toISOString();
  if (field.kind === 'dateTime') return new Date(String(value)).toISOString();
  return field.kind === 'boolean' ? String(value).toLowerCase() : withSortedKeys(value);
}

/** @param nodes in any order @param rows of the file, without their empty cells */
export function expectReadBack(
  fields: FieldDefinitions,
  nodes: readonly Row[],
  rows: readonly Row[],
  what: string,
): void {
  const sorted = (all: readonly Row[], nameOf: Parameters<typeof meaningOf>[2]) =>
    all.map((one) => JSON.stringify(meaningOf({ kind: 'map', fields }, one, nameOf))).sort();
  expect(
    sorted(nodes, (key, { renamed }) => renamed ?? key),
    what,
  ).toEqual(sorted(rows, (key) => key));
}
