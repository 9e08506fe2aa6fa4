/**
 * Turns a text of a file into the API's spelling of a value of its field. Whether that value fits is for the server to
 * say, which reads it like any other (definitions/kinds.ts).
 */
import { JsonProblem } from '../client/exact-json.ts';
import { type Field, looseName } from '../client/fields.ts';
import { type Notation, quoted, shown } from '../client/notation.ts';
import { numberIn, percentageIn } from './spelled-numbers.ts';
import { dayIn, instantIn } from './spelled-times.ts';

/** Those of spreadsheets in some languages, of databases, and of Airtable's checkboxes. */
const truths = /^(?:true|t|yes|y|1|checked|wahr|vrai|verdadero|verdadeiro|vero|waar)$/i;
const falsehoods = /^(?:false|f|no|n|0|unchecked|falsch|faux|falso|onwaar)$/i;

export const isNumeric = ({ kind }: Field): boolean => /^(?:u?int(?:64)?|float|counter|decimal)$/.test(kind);
export const isTime = ({ kind }: Field): boolean => kind === 'date' || kind === 'dateTime';
export const isText = ({ kind }: Field): boolean => kind === 'string' || kind === 'id' || kind === 'reference';

/** Whether an empty text is a value of the field. Many programs write one for a missing date, address or reference. */
export const takesEmptyText = (field: Field | undefined): boolean =>
  field === undefined || (/^(?:string|json)$/.test(field.kind) && field.format === undefined);

/**
 * @returns a Doubt if the text has several meanings; undefined if it has none for this field
 * @throws {JsonProblem} it is an amount in another currency than the field's
 */
export function valueOfText(field: Field, text: string, notation: Notation): unknown {
  if (isText(field)) return text;
  const trimmed = text.trim();
  if (isNumeric(field)) return numberOfText(field, trimmed, notation);
  switch (field.kind) {
    case 'boolean':
      return truths.test(trimmed) || (falsehoods.test(trimmed) ? false : undefined);
    case 'date':
      return dayIn(trimmed, notation);
    case 'dateTime':
      return instantIn(trimmed, notation);
    case 'enumeration': {
      const alike = field.values?.filter((value) => looseName(value) === looseName(trimmed)) ?? [];
      return alike.length === 1 ? alike[0] : trimmed;
    }
    default:
      return undefined;
  }
}

/** Only the number is stored, so amounts in two currencies would pass for one. @throws {JsonProblem} */
function checkCurrency(field: Field, text: string, { currencies, firstCurrencies }: Notation): void {
  const sign = /\p{Sc}/u.exec(text)?.[0].normalize('NFKC');
  if (sign === undefined) return;
  const first = firstCurrencies?.get(field) ?? sign;
  firstCurrencies?.set(field, first);
  const allowed = currencies?.map((each) => each.trim().normalize('NFKC')) ?? [first];
  if (allowed.includes(sign)) return;
  const remedy = `convert it, or give --currencies ${quoted([...allowed, sign].join())} to store only the numbers`;
  throw new JsonProblem(`${shown(text)} has another currency than ${allowed.join(' or ')}: ${remedy}`, '--currencies');
}

function numberOfText(field: Field, text: string, notation: Notation): unknown {
  const { kind } = field;
  const decimal = text.endsWith('%') ? percentageIn(text, notation) : numberIn(text, notation, kind.includes('int'));
  if (decimal !== undefined) checkCurrency(field, text, notation);
  if (typeof decimal !== 'string' || kind === 'decimal') return decimal;
  // A spreadsheet shows a long integer as 1.23457E+18, and saves what it shows.
  if (kind.endsWith('int64')) return /e/i.test(text) ? undefined : decimal.replace(/\.0+$/, '');
  return Number.isFinite(Number(decimal)) ? Number(decimal) : undefined;
}
