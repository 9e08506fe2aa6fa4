/**
 * JSON that keeps the digits of numbers. JSON.parse turns each number into a double, and JSON.stringify prints some
 * large integers with digits that other readers take for another integer. This module decides by the text of each
 * number instead.
 */
import { documentLimits } from '../../common/limits/documents.ts';
import { decimalFrom, decimalKey } from '../../replica/values/decimal.ts';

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

const jsonNumber = String.raw`-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?`;
const onlyNumber = new RegExp(`^${jsonNumber}$`);
const mark = new RegExp(String.raw`\{"\$number":"(${jsonNumber})"\}`, 'g');

/** Quotes, brackets and numbers: enough to distinguish strings from the rest. */
const token = /["{}[\]]|-?\d[\d.eE+-]*/g;

/**
 * Replaces the numbers in a text, which need not be valid JSON. Leaves strings alone.
 * @throws {JsonProblem} if brackets nest deeper than a document may
 */
function rewriteNumbers(text: string, rewrite: (number: string) => string): string {
  let result = '';
  let taken = 0;
  let depth = 0;
  token.lastIndex = 0;
  for (let match = token.exec(text); match !== null; match = token.exec(text)) {
    const [found] = match;
    if (found === '"') {
      token.lastIndex = endOfString(text, match.index);
    } else if (found === '{' || found === '[') {
      depth += 1;
      // The document itself does not count as a level.
      if (depth > documentLimits.documentDepth + 1) {
        throw new JsonProblem(`it is nested more than ${documentLimits.documentDepth} levels deep`);
      }
    } else if (found === '}' || found === ']') {
      depth -= 1;
    } else {
      const rewritten = rewrite(found);
      if (rewritten === found) continue;
      result += text.slice(taken, match.index) + rewritten;
      taken = token.lastIndex;
    }
  }
  return taken === 0 ? text : result + text.slice(taken);
}

/** @returns the index after the closing quote; the length of the text if there is none */
export function endOfString(text: string, start: number): number {
  for (let quote = text.indexOf('"', start + 1); quote !== -1; quote = text.indexOf('"', quote + 1)) {
    let backslashes = 0;
    while (text[quote - 1 - backslashes] === '\\') backslashes += 1;
    if (backslashes % 2 === 0) return quote + 1;
  }
  return text.length;
}

/**
 * Like JSON.parse, but integers that a double cannot hold become the API's `{"$int64": "…"}` or `{"$uint64": "…"}`.
 * @throws {JsonProblem} an integer needs more than 64 bits, a number exceeds a double, or there are too many levels for
 * a document
 * @throws {SyntaxError} the text is not JSON
 */
export const parseExactly = (text: string): unknown => JSON.parse(rewriteNumbers(text, exactNumber));

/**
 * Wraps each number that a double would not print again as it stands, such as 1.50, in `{"$number": "1.50"}`.
 * @throws {JsonProblem} there are too many levels for a document
 */
export const withNumbersMarked = (text: string): string =>
  rewriteNumbers(text, (number) => (isLeftAlone(number) ? number : `{"$number":"${number}"}`));

/** Like parseExactly, but marks a fraction that a double would not print again: it may be meant for a decimal. */
export const parseMarked = (text: string): unknown =>
  JSON.parse(
    withNumbersMarked(rewriteNumbers(text, (number) => (/^-?\d+$/.test(number) ? exactNumber(number) : number))),
  );

/** Undoes the marks. Within a string, their quotes would be escaped. */
export const withNumbersUnmarked = (json: string): string => json.replace(mark, '$1');

const exactNumber = (number: string): string => (isLeftAlone(number) ? number : JSON.stringify(numberOf(number)));

export const isJsonNumber = (text: string): boolean => onlyNumber.test(text);

/** Whether a double prints another number than this decimal. */
export const isLostInDouble = (decimal: string): boolean =>
  decimalKey(decimal) !== decimalKey(decimalFrom(String(Number(decimal))) ?? '');

const isLeftAlone = (number: string): boolean => String(Number(number)) === number || !isJsonNumber(number);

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
export const stringifyExactly = (value: unknown): string => rewriteNumbers(JSON.stringify(value), exportedNumber);

function exportedNumber(number: string): string {
  const value = Number(number);
  return Number.isInteger(value) && !Number.isSafeInteger(value) ? value.toExponential() : number;
}

const shortened = (number: string): string => (number.length > 40 ? `${number.slice(0, 40)}…` : number);
