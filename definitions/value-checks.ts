/** The checks of written values: `min`, `max`, `scale`, `minLength`, `maxLength`, `pattern`, and text formats. */
import { sortKey } from '../replica/values/forms.ts';
import { compareValues, type Value } from '../replica/values/value.ts';
import type { FieldDefinition, ScalarDefinition, ValueChecks } from './definitions.ts';
import { isEmail, isUrl } from './text-formats.ts';
import { holds } from './values.ts';

/** Why a value fails; undefined if it passes. The value fits the kind of the field, and is not null. */
export function failureOf(checks: ScalarDefinition, value: Value): string | undefined {
  // The `min` of a counter limits the result of a transaction, which only its commit knows.
  if (checks.kind === 'counter') return undefined;
  const { min, max } = checks;
  if (min !== undefined && compareNumbers(value, min) < 0) return `must be at least ${min}, not ${value}`;
  if (max !== undefined && compareNumbers(value, max) > 0) return `must be at most ${max}, not ${value}`;
  if (typeof value !== 'string') return undefined;
  return checks.kind === 'decimal' ? failureOfDecimal(checks, value) : failureOfText(checks, value);
}

function failureOfDecimal({ scale }: ValueChecks, decimal: string): string | undefined {
  if (scale === undefined) return undefined;
  const [, fraction = ''] = decimal.split('.');
  return /[1-9]/.test(fraction.slice(scale)) ? `must have ${places(scale)}, not ${decimal}: round it` : undefined;
}

/** What a `scale` allows, in errors and descriptions. */
export function places(scale: number): string {
  if (scale === 0) return 'no decimal places';
  return scale === 1 ? 'at most 1 decimal place' : `at most ${scale} decimal places`;
}

/** Why a map refuses a key. JSON reserves a lone key with `$`, so no increment could name such a counter alone. */
export const failureOfKey = (map: FieldDefinition, key: string): string | undefined =>
  key.startsWith('$') && map.kind === 'mapOf' && holds(map, 'counter')
    ? `the key ${JSON.stringify(key)} leads to a counter, and must not begin with $: give it a prefix`
    : undefined;

/** Compares numbers, and decimals, which are texts. */
export const compareNumbers = (a: Value, b: Value): number =>
  typeof a === 'string' ? compareValues(sortKey('decimal', a), sortKey('decimal', b)) : compareValues(a, b);

function failureOfText({ minLength, maxLength, pattern, format }: ValueChecks, text: string): string | undefined {
  if (minLength !== undefined && hasFewer(text, minLength)) return `must have at least ${characters(minLength)}`;
  if (maxLength !== undefined && !hasFewer(text, maxLength + 1)) return `must have at most ${characters(maxLength)}`;
  if (format === 'email' && !isEmail(text)) return 'must be an email address, such as ann@example.com';
  if (format === 'url' && !isUrl(text)) return 'must be an address of the web, such as https://example.com';
  return pattern?.test(text) === false ? `must match ${pattern}` : undefined;
}

const characters = (count: number): string => (count === 1 ? '1 character' : `${count} characters`);

/** Whether a text has fewer than `count` code points. Counts them only if its UTF-16 length does not decide. */
function hasFewer(text: string, count: number): boolean {
  if (text.length < count || text.length >= 2 * count) return text.length < count;
  return [...text].length < count;
}
