/** What a cell means, and how an export writes a text so that it means just that. */
import { parse } from 'csv-parse/sync';
import { JsonProblem, numberOf } from '../../client/exact-json.ts';
import type { Field } from '../../client/fields.ts';
import { Doubt, type Notation, shown } from '../../client/notation.ts';
import { readJson } from '../json-values.ts';
import { isPlainNumber, numberIn, numberReadings } from '../spelled-numbers.ts';
import { isText, valueOfText } from '../spelled-values.ts';
import { isBlank } from './csv-rows.ts';

/** The kinds that a column without a definition can turn out to have. */
export const guessed = { text: { kind: 'string' }, number: { kind: 'number' }, boolean: { kind: 'boolean' } } as const;

export const nullCell = 'NULL';

/** What programs write for a missing value counts only where it cannot be a value. */
export function isNull(cell: string, field: Field | undefined, notation: Notation = {}): boolean {
  if (cell === nullCell || cell === '\\N') return true;
  const mayBeText = field === undefined || isText(field) || field.kind === 'enumeration';
  if (mayBeText) return false;
  const text = textOfCell(cell).trim();
  return /^(?:null|\\N|#?N\/A|NA|NaN)$/i.test(cell.trim()) || (notation.null?.includes(text) ?? false);
}

export const isTruthValue = (cell: string): boolean => /^\s*(?:true|false)\s*$/i.test(cell);

/** The label of a row that sums up the others. */
export const isTotal = (cell: string): boolean => /^\s*(?:(?:grand )?totals?|sum|summe|gesamt):?\s*$/i.test(cell);

/** Spreadsheets run a cell that begins so: https://owasp.org/www-community/attacks/CSV_Injection */
export const isFormula = (text: string): boolean => /^(?:\s*[-=+@＝＋－＠]|[\t\r\n])/.test(text);

/** Whether a text would be misread. Leading apostrophes do not count, so that a marked text is marked again. */
function needsMark(marked: string, isDefined: boolean): boolean {
  const text = marked.replace(/^'+/, '');
  if (isBlank(text) || isFormula(text) || isNull(text, undefined)) return true;
  if (isDefined && text === marked) return false;
  return isTruthValue(text) || isTotal(text) || isPlainNumber(text.trim(), numberReadings(text.trim()));
}

/** As in spreadsheets, an apostrophe says that a text follows. @param isDefined whether a definition says so already */
export const cellOfText = (text: string, isDefined: boolean): string =>
  needsMark(text, isDefined) ? `'${text}` : text;

/** `'t Hooft` keeps its apostrophe. `="007"` is how programs keep Excel from dropping zeros. */
function textOfCell(cell: string): string {
  if (cell.startsWith("'") && needsMark(cell.slice(1), false)) return cell.slice(1);
  return /^="([^"]*)"$/.exec(cell)?.[1] ?? cell;
}

/**
 * @returns a Doubt if the cell has several meanings; undefined if it has none for this field
 * @throws {JsonProblem}
 */
export function valueOfCell(field: Field, cell: string, notation: Notation): unknown {
  switch (field.kind) {
    case 'number': {
      const decimal = numberIn(cell.trim(), notation, false);
      if (typeof decimal !== 'string') return decimal;
      const hasExponent = /e/i.test(cell);
      if (notation.marksNumbers && !/^\s*-?\d+\s*$/.test(cell))
        return { $number: `${decimal}${hasExponent ? 'e0' : ''}` };
      return hasExponent ? Number(decimal) : numberOf(decimal);
    }
    case 'json':
      return jsonOfCell(field, cell, notation) ?? textOfCell(cell);
    case 'map':
    case 'mapOf':
      return jsonOfCell(field, cell, notation);
    case 'list':
    case 'setOf':
      return /^\s*\[/.test(cell)
        ? jsonOfCell(field, cell, notation)
        : listOfCell(field.of ?? guessed.text, textOfCell(cell), notation);
    case 'attachment':
      return jsonOfCell(field, cell, notation) ?? { $attachment: cell.trim() };
    default:
      return valueOfText(field, textOfCell(cell), notation);
  }
}

/** A spreadsheet shows so many digits, which hides that its 0.1 + 0.2 is 0.30000000000000004. */
const shownDigits = 15;

/** Like `valueOfCell`, for a number that a workbook stores as one. A double keeps all its digits. */
export function valueOfNumber(field: Field, digits: string, notation: Notation): unknown {
  const isKept = /^(?:number|float)$/.test(field.kind) || !digits.includes('.');
  const text = isKept ? digits : String(Number(Number(digits).toPrecision(shownDigits)));
  return valueOfCell(field, text, { ...notation, decimal: 'point', marksNumbers: false });
}

/** Undefined if the cell is not JSON. @throws {JsonProblem} */
export function jsonOfCell(field: Field | undefined, cell: string, notation: Notation): unknown {
  try {
    return readJson(cell, field, { ...notation, decimal: 'point' });
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    if (error instanceof JsonProblem && error.flag !== undefined) return new Doubt(error.flag, error.message);
    throw error;
  }
}

function listOfCell(of: Field, text: string, notation: Notation): unknown {
  const { items: separator } = notation;
  const [, braced] = /^\{(.*)\}$/s.exec(text.trim()) ?? [];
  const [mark] = /[,;|\n]/.exec(text) ?? [];
  if (braced === undefined && separator === undefined && mark !== undefined) {
    const flag = `--items ${mark === '\n' ? 'newline' : `'${mark}'`}`;
    return new Doubt(
      '--items',
      `${shown(text)} may be one item or several: name what separates items, as with ${flag}`,
    );
  }
  const texts =
    braced === undefined
      ? (separator === undefined ? [text] : text.split(separator))
          .map((item) => item.trim())
          .filter((item) => item !== '')
      : postgresItems(braced);
  const items = texts?.map((item) => valueOfText(of, item, notation));
  return items?.includes(undefined) ? undefined : (items?.find((item) => item instanceof Doubt) ?? items);
}

/** PostgreSQL writes an array as `{a,"b c"}`. @throws {JsonProblem} it has a null, or another array */
function postgresItems(text: string): readonly string[] | undefined {
  const cast = (item: string, { quoting }: { readonly quoting: boolean }) => {
    if (quoting || !/^null$|^\{/i.test(item)) return item;
    throw new JsonProblem(`${shown(item)} cannot be an item of a list: remove it, or put it in quotes if it is text`);
  };
  try {
    return parse(text, { escape: '\\', trim: true, cast }).flat();
  } catch (error) {
    if (error instanceof JsonProblem) throw error;
    return undefined;
  }
}
