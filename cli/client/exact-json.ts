/**
 * JSON that keeps the digits of numbers. JSON.parse turns each number into a double, and JSON.stringify prints some
 * large integers with digits that other readers take for another integer. This module decides by the text of each
 * number instead.
 */
import { documentLimits } from '../../common/limits/documents.ts';
import { decimalFrom, decimalKey } from '../../replica/values/decimal.ts';
import { withNumbersRead } from '../../replica/values/json-numbers.ts';

/** A value that the API cannot hold or that has several meanings, or a text that is nested too deeply. */
export class JsonProblem extends Error {
  /** The flag that settles the meaning. */
  readonly flag: string | undefined;
  #isPlaced = false;
  constructor(message: string, flag?: string) {
    super(message);
    this.flag = flag;
  }

  /** Puts the key of the member that has the problem before the message. */
  within(key: string): this {
    this.message = `${key}${this.#isPlaced ? '.' : ': '}${this.message}`;
    this.#isPlaced = true;
    return this;
  }
}

/** @param read gives the value of a number that a double would not print again as it stands, such as 1.50 */
function parse(text: string, read: (number: string) => unknown): unknown {
  const json: unknown = JSON.parse(text);
  // The document itself does not count as a level.
  if (isDeeperThan(documentLimits.documentDepth + 1, json))
    throw new JsonProblem(`it is nested more than ${documentLimits.documentDepth} levels deep`);
  return withNumbersRead(json, text, () => true, read);
}

const isDeeperThan = (levels: number, json: unknown): boolean =>
  typeof json === 'object' &&
  json !== null &&
  (levels === 0 || Object.values(json).some((member) => isDeeperThan(levels - 1, member)));

/**
 * Like JSON.parse, but integers that a double cannot hold become the API's `{"$int64": "…"}` or `{"$uint64": "…"}`.
 * @throws {JsonProblem} an integer needs more than 64 bits, a number exceeds a double, or there are too many levels for
 * a document
 * @throws {SyntaxError} the text is not JSON
 */
export const parseExactly = (text: string): unknown => parse(text, numberOf);

/** Like parseExactly, but JSON.stringify writes a fraction back as it stands: it may be meant for a decimal. */
export const parseForRequest = (text: string): unknown =>
  parse(text, (number) => (/^-?\d+$/.test(number) ? numberOf(number) : JSON.rawJSON(number)));

/**
 * Wraps each number that a double would not print again as it stands in `{"$number": "1.50"}`.
 * @throws {JsonProblem} there are too many levels for a document
 * @throws {SyntaxError} the text is not JSON
 */
export function parseMarked(text: string): { readonly value: unknown; readonly hasMarks: boolean } {
  let hasMarks = false;
  const value = parse(text, ($number) => {
    hasMarks = true;
    return { $number };
  });
  return { value, hasMarks };
}

/** Writes the numbers that parseMarked has wrapped as they stood. */
export const stringifyMarked = (json: unknown): string =>
  JSON.stringify(json, (_key, value) =>
    isJsonNumber(String(value?.$number)) && Object.keys(value).length === 1 ? JSON.rawJSON(value.$number) : value,
  );

export const isJsonNumber = (text: string): boolean => /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?$/.test(text);

/** Whether a double prints another number than this decimal. */
export const isLostInDouble = (decimal: string): boolean =>
  decimalKey(decimal) !== decimalKey(decimalFrom(String(Number(decimal))) ?? '');

/**
 * The API's value for a number of JSON.
 * @throws {JsonProblem} an integer needs more than 64 bits, or a number exceeds a double
 */
export function numberOf(number: string): number | Readonly<Record<string, string>> {
  const value = Number(number);
  if (/^-?\d+$/.test(number) && !Number.isSafeInteger(value)) return largeInteger(number);
  if (!Number.isFinite(value)) throw new JsonProblem(`the number ${shortened(number)} is beyond the range of a double`);
  return value;
}

function largeInteger(digits: string): Readonly<Record<string, string>> {
  // 2^64 has twenty digits; longer integers are refused without a conversion.
  const value = digits.length <= 21 ? BigInt(digits) : undefined;
  if (value !== undefined && BigInt.asIntN(64, value) === value) return { $int64: digits };
  if (value !== undefined && BigInt.asUintN(64, value) === value) return { $uint64: digits };
  throw new JsonProblem(
    `the integer ${shortened(digits)} has more than 64 bits: write it as a string, or as a float with an exponent`,
  );
}

/** The digits of a `{"$int64": "…"}` or `{"$uint64": "…"}`; undefined for any other value. */
export function digitsOf(value: unknown): string | undefined {
  if (typeof value !== 'object' || value === null) return undefined;
  const digits = '$int64' in value ? value.$int64 : '$uint64' in value ? value.$uint64 : undefined;
  return typeof digits === 'string' && Object.keys(value).length === 1 ? digits : undefined;
}

/**
 * Like JSON.stringify, but writes a large integer in a double as a float, so that it is read back as the same double.
 */
export function stringifyExactly(value: unknown): string {
  const text = JSON.stringify(value);
  // A replacer makes JSON.stringify several times slower.
  return /(?:^|[:,[])-?\d{16}/.test(text) ? JSON.stringify(value, withExponent) : text;
}

const withExponent = (_key: string, value: unknown): unknown =>
  typeof value === 'number' && Number.isInteger(value) && !Number.isSafeInteger(value)
    ? JSON.rawJSON(value.toExponential())
    : value;

const shortened = (number: string): string => (number.length > 40 ? `${number.slice(0, 40)}…` : number);
