/** Rewrites the cells of a sheet that the library would misread or refuse. */
import { columnOf, errorMark, uncalculatedMark } from './sheet.ts';
import { type Formats, textOfCode } from './workbook-formats.ts';

const rowOrCell = /<(?:\w+:)?(c|row)(?=[\s/>])[^<>]*>/g;
const address = /\sr=["']([A-Z]*)(\d+)/;

const lettersOf = (column: number): string =>
  column === 0 ? '' : `${lettersOf(Math.floor((column - 1) / 26))}${String.fromCharCode(65 + ((column - 1) % 26))}`;

/** A row or a cell without an address follows the one before it. */
export function withAddresses(xml: string): string {
  if (!/<(?:\w+:)?c(?=[\s/>])(?![^<>]*\sr=)/.test(xml)) return xml;
  let [row, column] = [0, 0];
  return xml.replace(rowOrCell, (tag, name: string) => {
    const [, letters, number] = address.exec(tag) ?? [];
    row = Number(number ?? (name === 'row' ? row + 1 : row));
    column = name === 'row' ? 0 : letters === undefined ? column + 1 : columnOf(letters);
    return number === undefined && name === 'c' ? tag.replace(/\/?>$/, ` r="${lettersOf(column)}${row}"$&`) : tag;
  });
}

/** The library fills the rectangle around all values, and makes each row, however far below them it is. */
export function areaOf(xml: string): number {
  let [rows, columns, lastRow] = [0, 0, 0];
  for (const [tag] of xml.matchAll(rowOrCell)) {
    const [, letters = '', row = 0] = address.exec(tag) ?? [];
    lastRow = Math.max(lastRow, Number(row));
    if (letters === '' || tag.endsWith('/>')) continue;
    rows = lastRow;
    columns = Math.max(columns, columnOf(letters));
  }
  return Math.max(rows * columns, lastRow);
}

/** A cell with a formula, a value or both: ECMA-376, part 1, 18.3.1.4. */
const cellElement =
  /<(\w+:|)c(\s[^<>]*)>\s*(<\1f\b[^<>]*(?:\/>|>[^<]*<\/\1f>)\s*)?(?:<\1v>([^<]*)<\/\1v>\s*|<\1v\s*\/>\s*)?<\/\1c>/g;

export function withValuesMended(xml: string, codes: Formats['codes']): string {
  if (!codes.some(Boolean) && !/\st=["'][bde]["']|[<:]f[ >]/.test(xml)) return xml;
  return xml.replace(cellElement, (cell, prefix: string, attributes: string, formula?: string, value = '') => {
    const [typeAttribute = '', type = 'n'] = /\st=["'](\w+)["']/.exec(attributes) ?? [];
    const holding = (text: string, newType = 'str') =>
      `<${prefix}c${attributes.replace(typeAttribute, '')} t="${newType}"><${prefix}v>${text}</${prefix}v></${prefix}c>`;
    if (type === 'e') return holding(`${errorMark}${value}`);
    if (value === '') return formula === undefined || type === 'str' ? cell : holding(uncalculatedMark);
    if (type === 'b' && /^(?:true|false)$/.test(value)) return holding(value === 'true' ? '1' : '0', type);
    // The library would take the zone of this machine, and refuse a time without a day.
    if (type === 'd') return /^\d{4}-.{5}T[\d:.]+$/.test(value) ? holding(`${value}Z`, type) : holding(value);
    const code = codes[Number(/\ss=["'](\d+)/.exec(attributes)?.[1] ?? 0)];
    const digits = code && type === 'n' ? /^(\d+)(?:\.0)?$/.exec(value)?.[1] : undefined;
    return code && digits ? holding(textOfCode(code, digits)) : cell;
  });
}
