/**
 * Reads a value as the kind of its field. Writes, filters, rules and commands all read through here, so that a spelling
 * has one meaning everywhere. Null is a value of every kind.
 */

import { type Form, inForm } from '../replica/values/forms.ts';
import type { TakesDigits } from '../replica/values/json.ts';
import { memberOfKey, membersOf, storedSet } from '../replica/values/sets.ts';
import { lacksZone } from '../replica/values/times.ts';
import { emptyObject, isValueObject, type Value, type ValueObject } from '../replica/values/value.ts';
import type { FieldDefinition, ScalarDefinition } from './definitions.ts';
import { failureOfKey } from './value-checks.ts';
import { described, fieldAt, fieldBelow, fitsField, kindName } from './values.ts';

export interface Problem {
  /** The cause and the remedy, to follow the name of the field. */
  readonly problem: string;
  /** The keys and indexes that lead to the member with the problem; none if the value itself has it. */
  readonly at: readonly (string | number)[];
}

/** The value in the form in which it is stored, or why it has none. */
export type Reading = { readonly value: Value } | Problem;

/** Returns why a single value, which is in its stored form and not null, is refused all the same. */
type Check = (field: ScalarDefinition, value: Value) => string | undefined;

/** Reads the items of lists and the members of maps too; members without a definition stay as they are. */
export function readAs(field: FieldDefinition, value: Value, check?: Check): Reading {
  if (value === null) return { value };
  switch (field.kind) {
    case 'list':
      if (Array.isArray(value)) return readItems(field.of, value, check);
      break;
    case 'setOf':
      if (Array.isArray(value) || isValueObject(value)) return readSet(field.of, value, check);
      break;
    case 'map':
      if (isValueObject(value)) return readMembers((key) => fieldAt(field.fields, key), value, check);
      break;
    case 'mapOf':
      if (!isValueObject(value)) break;
      for (const key of check ? Object.keys(value) : []) {
        const problem = failureOfKey(field, key);
        if (problem !== undefined) return { problem, at: [] };
      }
      return readMembers(() => field.of, value, check);
    default: {
      const stored = isId(field) ? idFrom(value) : formed(field, value);
      if (!fitsField(field, stored)) break;
      const problem = check?.(field, stored);
      return problem === undefined ? { value: stored } : { problem, at: [] };
    }
  }
  return { problem: problemOf(field, value), at: [] };
}

/**
 * A stored value as the typed API shows it: in its form, although it may be from before the definition. Undefined if it
 * does not fit. Items of a list are read too, members of a map are not. A set is the sorted list of those members that
 * fit: they merge one by one, so one must not hide the others.
 */
export function readStored(field: FieldDefinition, value: Value): Value | undefined {
  if (field.kind === 'setOf' && value !== null)
    return membersOf(value)?.filter((member) => member !== null && fitsField(field.of, member));
  if (field.kind === 'list' && Array.isArray(value)) {
    const items = value.map((item: Value) => readStored(field.of, item) ?? null);
    return items.includes(null) ? undefined : items;
  }
  const read = formed(field, value);
  return fitsField(field, read) ? read : undefined;
}

const formsByKind = new Map<string | undefined, Form>([
  ['decimal', 'decimal'],
  ['int64', 'integer'],
  ['uint64', 'integer'],
  ['date', 'day'],
  ['dateTime', 'instant'],
]);

/** Undefined for a kind whose values are compared as they are stored. */
export const formOf = (kind: string | undefined): Form | undefined => formsByKind.get(kind);

/** Where, in the value of a field, a number is read by all its digits. */
export const takesDigitsIn =
  (field: FieldDefinition | undefined): TakesDigits =>
  (keys) => {
    const form = formOf(fieldBelow(field, keys)?.kind);
    return form === 'decimal' || form === 'integer';
  };

function formed({ kind }: FieldDefinition, value: Value): Value {
  const form = formOf(kind);
  return (form && inForm(form, value)) ?? value;
}

const isId = ({ kind }: FieldDefinition): boolean => kind === 'id' || kind === 'reference';

/** A double beyond 2^53 may have lost digits, and would name another document. */
const idFrom = (value: Value): Value =>
  typeof value === 'bigint' || Number.isSafeInteger(value) ? String(value) : value;

/** The same list if no item changes. */
function readItems(of: FieldDefinition, items: readonly Value[], check: Check | undefined): Reading {
  let changed: Value[] | undefined;
  for (const [index, item] of items.entries()) {
    if (item === null) return { problem: 'a defined list must not contain null', at: [index] };
    const read = readAs(of, item, check);
    if ('problem' in read) return { ...read, at: [index, ...read.at] };
    if (read.value === item) continue;
    changed ??= [...items];
    changed[index] = read.value;
  }
  return { value: changed ?? items };
}

/** @param given a list, or a set as it is stored */
function readSet(of: FieldDefinition, given: readonly Value[] | ValueObject, check: Check | undefined): Reading {
  const members: Value[] = [];
  for (const [key, value] of isValueObject(given) ? Object.entries(given) : given.entries()) {
    // `false` marks a discarded member of the default. A site without that default shows it, and must accept its own
    // documents back.
    if (typeof key === 'string' && value === false && memberOfKey(key) !== undefined) continue;
    const member = typeof key === 'number' ? value : value === true ? memberOfKey(key) : undefined;
    if (member === undefined) return { problem: notMember, at: [key] };
    const read = member === null ? { problem: 'a set must not contain null' } : readAs(of, member, check);
    if ('problem' in read) return { ...read, at: [key] };
    members.push(read.value);
  }
  return { value: storedSet(members) };
}

const notMember = 'is no member of a set: give a list, or an object such as {":a text": true} or {"#5": true}';

/** The same object if no member changes. */
function readMembers(
  fieldOf: (key: string) => FieldDefinition | undefined,
  members: ValueObject,
  check: Check | undefined,
): Reading {
  let changed: Record<string, Value> | undefined;
  for (const key in members) {
    const [field, member] = [fieldOf(key), members[key] ?? null];
    if (field === undefined) continue;
    const read = readAs(field, member, check);
    if ('problem' in read) return { ...read, at: [key, ...read.at] };
    if (read.value === member) continue;
    changed ??= Object.assign(emptyObject(), members);
    changed[key] = read.value;
  }
  return { value: changed ?? members };
}

const needs: Readonly<Record<Exclude<FieldDefinition['kind'], 'enumeration'>, string>> = {
  string: 'a string',
  id: 'a string or an integer',
  reference: 'the `_id` of a document',
  int: 'an integer of 32 bits',
  int64: 'an integer of 64 bits',
  uint64: 'an integer of 64 bits that is not negative',
  float: 'a number',
  decimal: 'a decimal number such as "12.50"',
  boolean: 'true or false',
  date: 'a day such as "2026-02-28"',
  dateTime: 'an instant such as "2026-02-28T12:00:00Z"',
  json: 'any value',
  counter: 'a number',
  attachment: 'an attachment, {"$attachment": "its id"}',
  list: 'a list',
  setOf: 'a list',
  map: 'an object',
  mapOf: 'an object',
};

export const noZone = 'has no time zone: add Z for UTC, or an offset such as +02:00';

function problemOf(field: FieldDefinition, value: Value): string {
  const defined = `is defined as ${kindName(field)}`;
  if (field.kind === 'dateTime' && typeof value === 'string' && lacksZone(value))
    return `${defined}, and ${quoted(value)} ${noZone}`;
  const form = formOf(field.kind);
  const isUnsafe = Number.isInteger(value) && !Number.isSafeInteger(value);
  if ((isId(field) || form === 'integer') && isUnsafe)
    return `${defined}, and the number ${value} may have lost digits: give it as a string`;
  const need = field.kind === 'enumeration' ? field.values.join(', ') : needs[field.kind];
  const given = typeof value === 'string' && form !== undefined ? quoted(value) : described(value);
  return `${defined}: give ${need} or null, not ${given}`;
}

const quoted = (text: string): string => JSON.stringify(text.length > 40 ? `${text.slice(0, 40)}…` : text);
