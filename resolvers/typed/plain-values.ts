/** Turns the objects that the usual custom scalars give a resolver, `Date` and `URL`, into the values of fields. */
import { BadUserInputError } from '../../common/errors.ts';
import { documentLimits } from '../../common/limits/documents.ts';
import type { FieldDefinition } from '../../definitions/definitions.ts';
import { fieldBelow, hasItems, kindName } from '../../definitions/values.ts';

/** Unlike `instanceof`, this knows the objects of another frame or test environment. */
const tagOf = (value: object): string => Object.prototype.toString.call(value).slice('[object '.length, -1);

const isDate = (value: object): value is Date => tagOf(value) === 'Date';

export const isConverted = (value: object): boolean => ['Date', 'URL'].includes(tagOf(value));

const textKinds: readonly string[] = ['string', 'id', 'json'];

/**
 * Converts at any depth, and leaves out the members that are undefined. What needs no change is not copied.
 * @param field undefined if the definition lacks it
 * @throws {BadUserInputError} the field takes no such object
 */
export function plainValue(field: FieldDefinition | undefined, value: unknown, argument: string, depth = 0): unknown {
  // The check of the value refuses what is deeper, and so a cycle too.
  if (typeof value !== 'object' || value === null || depth > documentLimits.documentDepth) return value;
  if (Array.isArray(value)) return plainItems(hasItems(field) ? field.of : undefined, value, argument, depth);
  if (isDate(value)) return textOfDate(field, value, argument);
  if (tagOf(value) !== 'URL') return plainMembers(field, value, argument, depth);
  if (field === undefined || textKinds.includes(field.kind)) return String(value);
  throw misfit('URL', field, argument);
}

function plainItems(of: FieldDefinition | undefined, items: readonly unknown[], argument: string, depth: number) {
  let copy: unknown[] | undefined;
  for (const [index, item] of items.entries()) {
    const plain = typeof item === 'object' ? plainValue(of, item, `${argument}.${index}`, depth + 1) : item;
    if (Object.is(plain, item)) continue;
    copy ??= [...items];
    copy[index] = plain;
  }
  return copy ?? items;
}

function plainMembers(field: FieldDefinition | undefined, object: object, argument: string, depth: number): object {
  const prototype: unknown = Object.getPrototypeOf(object);
  if (prototype !== null && Object.getPrototypeOf(prototype) !== null) return object;
  let copy: Record<string, unknown> | undefined;
  for (const key of Object.keys(object)) {
    const member: unknown = Reflect.get(object, key);
    if (member !== undefined && typeof member !== 'object') continue;
    const plain = plainValue(fieldBelow(field, [key]), member, `${argument}.${key}`, depth + 1);
    if (plain === member && member !== undefined) continue;
    const changed: Record<string, unknown> = copy ?? Object.assign(Object.create(null), object);
    if (plain === undefined) delete changed[key];
    else changed[key] = plain;
    copy = changed;
  }
  return copy ?? object;
}

/** A day is that of UTC, in which the scalars of days make their objects, and which all devices agree on. */
function textOfDate(field: FieldDefinition | undefined, date: Date, argument: string): string {
  if (Number.isNaN(date.getTime())) throw new BadUserInputError(argument, 'is an invalid Date: give a valid one');
  const instant = date.toISOString();
  if (field?.kind === 'date') return instant.slice(0, instant.indexOf('T'));
  if (field === undefined || field.kind === 'dateTime' || textKinds.includes(field.kind)) return instant;
  throw misfit('Date', field, argument);
}

const misfit = (given: string, field: FieldDefinition, argument: string) =>
  new BadUserInputError(argument, `is a ${given}, but the field is ${kindName(field)}: convert it`);
