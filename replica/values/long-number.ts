/** Numbers of a request that have more digits than a double holds. */
import { compareDecimals, decimalFrom } from './decimal.ts';

/** To a float it is the nearest double, and to a decimal or an integer of 64 bits its digits. */
export class LongNumber extends Number {
  readonly digits: string;
  constructor(digits: string) {
    super(digits);
    this.digits = digits;
  }
}

/** @param digits a number of JSON or GraphQL */
export function numberFrom(digits: string): number | LongNumber {
  const number = Number(digits);
  if (String(number) === digits || !Number.isFinite(number)) return number;
  const [given, kept] = [decimalFrom(digits), decimalFrom(String(number))];
  const isKept = given !== undefined && kept !== undefined && compareDecimals(given, kept) === 0;
  return isKept ? number : new LongNumber(digits);
}

/** Not an instance of a class, such as an uploaded file. */
function isPlain(json: unknown): json is Readonly<Record<string, unknown>> {
  if (typeof json !== 'object' || json === null) return false;
  const prototype: unknown = Object.getPrototypeOf(json);
  return prototype === Object.prototype || prototype === null;
}

export function hasLongNumber(json: unknown): boolean {
  if (typeof json !== 'object') return false;
  if (Array.isArray(json)) return json.some(hasLongNumber);
  if (json instanceof LongNumber) return true;
  if (isPlain(json)) for (const key in json) if (hasLongNumber(json[key])) return true;
  return false;
}

/** The JSON as JSON.parse reads it; the same if it has no long number. */
export const withDoubles = (json: unknown): unknown => (hasLongNumber(json) ? rounded(json) : json);

function rounded(json: unknown): unknown {
  if (json instanceof LongNumber) return json.valueOf();
  if (Array.isArray(json)) return json.map(rounded);
  return isPlain(json) ? Object.fromEntries(Object.entries(json).map(([key, member]) => [key, rounded(member)])) : json;
}
