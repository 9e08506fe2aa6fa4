/** Events as JSON. Integers of 64 bits are strings in it, as in GraphQL: a parser would round them. */

import { isRecord } from '../../common/is-record.ts';
import type { Definitions, FieldDefinition } from '../../definitions/definitions.ts';
import { inForm } from '../../replica/values/forms.ts';
import type { ShownChange, ShownEvent } from './shown-events.ts';

type Convert = (integer: unknown) => unknown;

/** The result is ready for JSON.stringify. */
export const jsonOfEvent = (event: ShownEvent, definitions: Definitions): ShownEvent =>
  withIntegers(event, definitions, String);

/** @param json made by `jsonOfEvent` */
export const eventOfJson = (json: ShownEvent, definitions: Definitions): ShownEvent =>
  withIntegers(json, definitions, (digits) => inForm('integer', String(digits)) ?? null);

function withIntegers(event: ShownEvent, definitions: Definitions, convert: Convert): ShownEvent {
  const ofChange = (change: ShownChange): ShownChange => {
    const { fields = {} } = definitions.get(change.collection) ?? {};
    if (!Object.values(fields).some(hasIntegers)) return change;
    const of = (document: object | null) => document && convertedMembers({ kind: 'map', fields }, document, convert);
    return { ...change, ...(change.before && { before: of(change.before) }), after: of(change.after) };
  };
  return { ...event, changes: event.changes.map(ofChange) };
}

function hasIntegers(field: FieldDefinition): boolean {
  if (field.kind === 'map') return Object.values(field.fields).some(hasIntegers);
  return 'of' in field ? hasIntegers(field.of) : field.kind === 'int64' || field.kind === 'uint64';
}

function converted(field: FieldDefinition | undefined, value: unknown, convert: Convert): unknown {
  if (field === undefined || value === null || !hasIntegers(field)) return value;
  if (Array.isArray(value)) return 'of' in field ? value.map((item) => converted(field.of, item, convert)) : value;
  return isRecord(value) ? convertedMembers(field, value, convert) : convert(value);
}

function convertedMembers(field: FieldDefinition, map: object, convert: Convert): object {
  const fields = field.kind === 'map' ? Object.entries(field.fields) : [];
  const byShownName = new Map(fields.map(([key, member]) => [member.renamed ?? key, member]));
  const fieldOf = (name: string) => ('of' in field ? field.of : byShownName.get(name));
  return Object.fromEntries(
    Object.entries(map).map(([name, value]) => [name, converted(fieldOf(name), value, convert)]),
  );
}
