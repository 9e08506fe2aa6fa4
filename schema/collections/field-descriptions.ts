/** The description of a field whose definition has none. */
import type { FieldDefinition } from '../../definitions/definitions.ts';
import { places } from '../../definitions/value-checks.ts';

const byKind: Readonly<Record<FieldDefinition['kind'], string>> = {
  string: 'Text.',
  id: 'An id.',
  reference: 'A document of another collection; null if it does not exist.',
  enumeration: 'One of several values.',
  int: 'A whole number.',
  int64: 'An integer of 64 bits.',
  uint64: 'An integer of 64 bits that is not negative.',
  float: 'A number.',
  decimal: 'A decimal number of any precision.',
  boolean: 'True or false.',
  date: 'A day.',
  dateTime: 'An instant.',
  json: 'Any JSON value.',
  counter: 'A counter: `increment` alone changes it; 0 where it was never written.',
  attachment: 'An uploaded file.',
  list: 'A list, written and merged as one value.',
  setOf: 'A set, as a sorted list: `add` and `discard` change single members; empty where it was never written.',
  map: 'Fields that merge one by one.',
  mapOf: 'Values by key, which merge key by key.',
};

export function fieldDescription(field: FieldDefinition): string {
  if (field.description !== undefined) return field.description;
  if (field.kind === 'decimal' && field.scale !== undefined) return `An exact number with ${places(field.scale)}.`;
  return byKind[field.kind];
}
