/**
 * Checks on the JSON text of requests. jsonProblem runs before JSON.parse and refuses texts with too many values or too
 * deep a nesting. checkIntegers runs after it and refuses integers that a double cannot hold, such as 9007199254740993:
 * JSON.parse would silently round them. keepDigits marks the other numbers that it has rounded.
 */

import { BadUserInputError } from '../../common/errors.ts';
import { documentLimits } from '../../common/limits/documents.ts';
import { jsonLimits } from '../../common/limits/json.ts';
import { codeUnitAt } from './code-units.ts';
import { keepsDigits, lostDigits } from './integer-digits.ts';
import { endOfString, withNumbersRead } from './json-numbers.ts';
import { isBareKey } from './keypath.ts';
import { LongNumber, numberFrom } from './long-number.ts';

const quote = 0x22;
const comma = 0x2c;
const [openBracket, closeBracket, openBrace, closeBrace] = [0x5b, 0x5d, 0x7b, 0x7d];

/**
 * Looks only at brackets, commas and strings, so it takes a fraction of the time of JSON.parse. Skips short texts.
 * @param text any text; JSON.parse reports the syntax errors
 * @returns why the text is refused: it has more than jsonLimits.requestValues values, or more than
 * jsonLimits.requestDepth levels
 */
export function jsonProblem(text: string): string | undefined {
  if (text.length <= jsonLimits.smallJsonCharacters) return undefined;
  let depth = 0;
  let values = 1;
  let mayBeEmpty = false;
  for (let index = 0, { length } = text; index < length; index += 1) {
    const code = codeUnitAt(text, index);
    // Whitespace between an opening bracket and its closing one is not a value.
    if (code <= 0x20) continue;
    if (code === closeBracket || code === closeBrace) {
      depth -= 1;
      mayBeEmpty = false;
      continue;
    }
    if (mayBeEmpty || code === comma) values += 1;
    mayBeEmpty = code === openBracket || code === openBrace;
    if (mayBeEmpty) depth += 1;
    if (depth > jsonLimits.requestDepth) return tooDeep;
    if (values > jsonLimits.requestValues) return tooManyValues;
    if (code === quote) index = endOfString(text, index) - 1;
  }
  return undefined;
}

const tooDeep = `JSON may be nested at most ${jsonLimits.requestDepth} levels deep: make it flatter`;
const tooManyValues = `a request may have at most ${jsonLimits.requestValues} JSON values (numbers, strings, objects, arrays, …): send less at once`;

/**
 * A cheap pre-check: a double holds every number of up to fifteen digits, unless it is next to 0. It looks only where a
 * number may begin, as the digits in ids would match too.
 */
export const hasManyDigits = (text: string): boolean =>
  /(?:^|[:,[])\s*-?(?:[\d.]{16}|[\d.]{1,15}[eE]-\d{3})/.test(text);

/**
 * @param text valid JSON that has passed jsonProblem
 * @param argument the name of the whole text in errors, such as `metadata`
 * @param within keys to leave out of the names in errors: `variables` is not part of an argument's name
 * @throws {BadUserInputError} if a double cannot hold one of the integers
 */
export function checkIntegers(text: string, argument: string, within: readonly string[] = []): void {
  if (!hasManyDigits(text)) return;
  const isLost = (digits: string) => /^-?\d+$/.test(digits) && !keepsDigits(digits);
  const lost = firstLongNumber(withNumbersRead(undefined, text, isLost, (digits) => new LongNumber(digits)));
  if (lost === undefined) return;
  // The response has no room for every level that a request may nest.
  const keys = lost.keys.slice(0, documentLimits.documentDepth);
  throw new BadUserInputError(nameOf(argument, keys, within), lostDigits(lost.digits));
}

function firstLongNumber(json: unknown): { readonly keys: readonly string[]; readonly digits: string } | undefined {
  if (json instanceof LongNumber) return { keys: [], digits: json.digits };
  if (typeof json !== 'object' || json === null) return undefined;
  for (const [key, member] of Object.entries(json)) {
    const found = firstLongNumber(member);
    if (found !== undefined) return { ...found, keys: [key, ...found.keys] };
  }
  return undefined;
}

/** The JSON with a LongNumber for each number that JSON.parse has rounded. @param json parsed from the text */
export const keepDigits = <Json>(json: Json, text: string): Json =>
  hasManyDigits(text) ? withNumbersRead(json, text, isRounded, numberFrom) : json;

const isRounded = (digits: string): boolean => numberFrom(digits) instanceof LongNumber;

function nameOf(argument: string, keys: readonly string[], within: readonly string[]): string {
  const isWithin = keys.length > within.length && within.every((key, depth) => key === keys[depth]);
  const [first = argument, ...below] = [argument, ...(isWithin ? keys.slice(within.length) : keys)].filter(
    (key, depth) => depth > 0 || key !== '',
  );
  return below.reduce((name, key) => (isBareKey(key) ? `${name}.${key}` : `${name}[${JSON.stringify(key)}]`), first);
}
