/** Numbers as spreadsheets of any country write them: `1,234.50`, `1.234,50 €`, `(12.5)`. */
import { decimalFrom } from '../../replica/values/decimal.ts';
import { type DecimalMark, Doubt, type Notation, shown } from '../client/notation.ts';

/** What a text means with each decimal mark, as a decimal such as `-1234.50`. */
export type NumberReadings = Readonly<Record<DecimalMark, string | undefined>>;

const patternFor = (mark: string, thousands: string): RegExp => {
  const grouped = String.raw`[1-9]\d{0,2}(?<gap>[${thousands}\s'’])\d{3}(?:\k<gap>\d{3})*`;
  const indian = String.raw`[1-9]\d?(?:,\d\d)+,\d{3}`;
  return new RegExp(
    String.raw`^(?<whole>\d*|${grouped}|${indian})(?:[${mark}](?<fraction>\d+))?(?<exponent>e[+-]?\d+)?$`,
    'i',
  );
};

const patterns = { point: patternFor('.', ','), comma: patternFor(',', '.') };

/** Accountants put a negative number in brackets, or its sign behind it. */
const signed = /^(?:\p{Sc}\s?)?(?:\((?<owed>.*)\)|(?<trailed>.*)-|(?<sign>[-+−]?)(?<rest>.*))$/u;
const currency = /^\p{Sc}\s?|\s?\p{Sc}$/u;

export function numberReadings(text: string): NumberReadings {
  if (/^-?[1-9]\d{0,20}$/.test(text)) return { point: text, comma: text };
  // The accounting format of spreadsheets shows zero as a dash beside the currency.
  if (/^(?:\p{Sc}\s*-|-\s*\p{Sc})$/u.test(text)) return { point: '0', comma: '0' };
  const narrow = text.replace(/[，－．０-９]/g, (wide) => wide.normalize('NFKC'));
  const { owed, trailed, sign = '-', rest = owed ?? trailed ?? '' } = signed.exec(narrow)?.groups ?? {};
  const digits = rest.replace(currency, '');
  const read = (pattern: RegExp) => {
    const { whole, fraction = '', exponent = '' } = pattern.exec(digits)?.groups ?? {};
    const minus = sign === '' || sign === '+' ? '' : '-';
    return whole === undefined ? undefined : decimalFrom(`${minus}${whole.replace(/\D/g, '')}.${fraction}${exponent}`);
  };
  return { point: read(patterns.point), comma: read(patterns.comma) };
}

/**
 * @param isInteger whether the field takes only integers, so that `1.234` can mean only one thing
 * @returns a decimal such as `-1234.50`; undefined if the text is no number
 */
export function numberIn(text: string, { decimal }: Notation, isInteger: boolean): string | Doubt | undefined {
  const readings = numberReadings(text);
  if (decimal !== undefined) return readings[decimal];
  const { point, comma } = readings;
  if (point === undefined || comma === undefined || point === comma) return point ?? comma;
  if (isInteger) return point.includes('.') ? comma : point;
  const choices = `${point} (--decimal point) or ${comma} (--decimal comma)`;
  return new Doubt('--decimal', `${shown(text)} may be ${choices}: say which`);
}

export const withoutPercent = (text: string): string => text.replace(/\s?%$/, '');

export const percentChoices = 'say whether 9% is 0.09 (--percent fraction) or 9 (--percent number)';

/** Like `numberIn`, for a text that ends in a percent sign. */
export function percentageIn(text: string, notation: Notation): string | Doubt | undefined {
  if (notation.percent === undefined) return undefined;
  const decimal = numberIn(withoutPercent(text), notation, false);
  return typeof decimal === 'string' && notation.percent === 'fraction' ? decimalFrom(`${decimal}e-2`) : decimal;
}

/** Postal codes and phone numbers, part numbers such as 12E3, and IP addresses. */
const codes = /^-?0\d|^\+|-$|^\d+e\d+$|^\d{3} \d{3} \d{3}$|^\d+(?:\.\d{3}){3}$|[\p{Sc}(]/iu;

/** A double keeps at most so many digits. */
const digitsOfDouble = 17;

/** Whether a text is a number even where no definition says so: one that loses nothing, and is no code. */
export function isPlainNumber(text: string, { point, comma }: NumberReadings): boolean {
  const decimal = point ?? comma;
  if (decimal === undefined || codes.test(text)) return false;
  if (/[.e]/i.test(decimal) || /e/i.test(text)) {
    const significant = /[1-9](?:\d*[1-9])?/.exec(decimal.replace('.', ''))?.[0] ?? '';
    return significant.length <= digitsOfDouble && Number.isFinite(Number(decimal));
  }
  const integer = BigInt(decimal);
  return BigInt.asIntN(64, integer) === integer || BigInt.asUintN(64, integer) === integer;
}
