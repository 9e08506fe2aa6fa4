/** Decimal numbers of any precision, as texts: `-12.50`. */
import { compareStrings } from './value.ts';

const decimalText = /^-?(?:0|[1-9][0-9]*)(?:\.[0-9]+)?$/;
/** The key of a number counts its integer digits with three digits. */
const maximumCharacters = 999;

export const isDecimal = (text: string): boolean => text.length <= maximumCharacters && decimalText.test(text);

const numberText = /^([+-]?)(?=\.?[0-9])([0-9]*)(?:\.([0-9]*))?(?:e([+-]?[0-9]+))?$/i;

/**
 * The decimal that a number spells, with its zeros at the end: `1.50` for `+01.50` and for `150e-2`. Undefined if the
 * text is no number, or the decimal too long.
 */
export function decimalFrom(text: string): string | undefined {
  if (isDecimal(text)) return text;
  const [, sign, whole, fraction = '', exponent = 0] = numberText.exec(text) ?? [];
  if (whole === undefined || Math.abs(Number(exponent)) > maximumCharacters) return undefined;
  const point = whole.length + Number(exponent);
  const digits = `${'0'.repeat(Math.max(0, -point))}${whole}${fraction}`.padEnd(point, '0');
  const [before, after] = [digits.slice(0, Math.max(0, point)), digits.slice(Math.max(0, point))];
  const decimal = `${sign === '-' ? '-' : ''}${before.replace(/^0+/, '') || '0'}${after && `.${after}`}`;
  return isDecimal(decimal) ? decimal : undefined;
}

/**
 * A text that sorts by the value of the number. Equal numbers, such as 1.5 and 1.50, have the same key: the count of
 * integer digits, then all digits. A negative number has the complement of each digit, and then an end that is greater
 * than any digit.
 * @param text a decimal
 */
export function decimalKey(text: string): string {
  const [whole = '', fraction = ''] = text.replace('-', '').split('.');
  const digits = `${String(whole.length).padStart(3, '0')}${whole}${fraction.replace(/0+$/, '')}`;
  const isNegative = text.startsWith('-') && /[1-9]/.test(text);
  return isNegative ? `-${digits.replace(/[0-9]/g, (digit) => String(9 - Number(digit)))}~` : `0${digits}`;
}

/** Doubles differ if decimals with so many digits do, and have the same order (DBL_DIG in C). */
const digitsOfDouble = 15;

/** Compares by value: 0 for 1.5 and 1.50. @param a a decimal, as `b` is */
export const compareDecimals = (a: string, b: string): number =>
  a.length <= digitsOfDouble && b.length <= digitsOfDouble
    ? Number(a) - Number(b)
    : compareStrings(decimalKey(a), decimalKey(b));
