/**
 * Finds the separator and the header of a table in its first rows.
 * Why not a library: `delimiter_auto` of csv-parse throws at a quoted cell or an accent, and may take a letter or a
 * digit for the separator.
 */
import { commandLimits } from '../../../common/limits/commands.ts';
import { shown } from '../../client/notation.ts';
import type { Reading } from '../../client/reading.ts';
import { numberReadings } from '../spelled-numbers.ts';
import { timeReadings } from '../spelled-times.ts';
import { headingOf, newNameOf } from './csv-header.ts';
import { type Dialect, firstRows, isBlank, isStrictly, type Row, unclosedQuote } from './csv-rows.ts';

export interface Layout {
  /** The names of the columns, and the line behind which the values begin. */
  readonly header: Row;
  /** The usual number of cells in a row, with the empty ones at its end. */
  readonly width: number;
  /** The first rows below the header. */
  readonly below: readonly Row[];
}

interface Match extends Layout {
  /** How many columns are defined fields. */
  readonly known: number;
  /** How many rows are above the header. */
  readonly titles: number;
  /** How many of the rows below have as many cells as the header. */
  readonly even: number;
}

interface Candidate extends Match {
  readonly dialect: Dialect;
}

/** Commas come last: they are also in numbers and in sentences. */
const separators = ['\t', ';', '|', ','];

/** The separator of a table with one column: ASCII's unit separator, which no text has. */
export const noSeparator = '\x1f';

/**
 * @param head the beginning of the file
 * @returns undefined if it has no row
 * @throws {Error} no row looks like a header
 */
export function layoutOf(head: string, reading: Reading): (Layout & { readonly dialect: Dialect }) | undefined {
  const [declaration, declared] = /^"?sep=(.)"?[^\S\r\n]*[,;]*[\r\n]/i.exec(head) ?? [];
  const given = reading.separator ?? declared;
  const skipped = declaration === undefined ? 0 : 1;
  const candidates = (given === undefined ? [...separators, noSeparator] : [given]).flatMap(
    (separator) => candidateOf(head, dialectOf(head, separator, reading), skipped, reading) ?? [],
  );
  const plausible = candidates.filter((candidate) => given !== undefined || isPlausible(candidate));
  const [best] = plausible.sort(
    (a, b) => b.known - a.known || rank(b) - rank(a) || b.header.cells.length - a.header.cells.length,
  );
  if (best === undefined) {
    if (reading.header !== undefined) throw missingHeader(reading);
    if (/[^\s,;]/.test(head.slice(declaration?.length))) throw unclosedQuote(1);
    return undefined;
  }
  if (isHeaderGiven(reading)) return best;
  if (best.dialect.separator === noSeparator && best.known === 0) checkSingleColumn(best, candidates);
  checkHeader(best, reading);
  return best;
}

/** Like `layoutOf`, for rows that are split into cells already. @param first has a row that is not empty */
export function layoutOfRows(first: readonly Row[], reading: Reading): Layout {
  const match = matchOf(first, 0, reading);
  if (match === undefined) throw missingHeader(reading);
  if (!isHeaderGiven(reading)) checkHeader(match, reading);
  return match;
}

const isHeaderGiven = ({ header, columns }: Reading): boolean => header !== undefined || columns !== undefined;

const missingHeader = ({ header }: Reading): Error => new Error(`--header: no row begins on line ${header}`);

/** Keeps a table whose header was not found from becoming one column of whole lines. */
function checkSingleColumn({ header, below }: Candidate, candidates: readonly Candidate[]): void {
  for (const other of candidates) {
    const { separator } = other.dialect;
    const isSplit = (row: Row) => row.width > 1 && !hasSpaces(row) && !isValue(row.cells.join(separator));
    if ([other.header, ...other.below].filter(isSplit).length * 2 <= below.length) continue;
    const remedy = `give its line with --header, or give --header ${header.line} if the table has one column`;
    throw new Error(`most lines have cells with ${shown(separator)} between them, but no header fits them: ${remedy}`);
  }
}

/** The share of rows that fit. Any text fits one column, so that reading counts only if no other is plausible. */
const rank = ({ dialect, titles, below, even }: Candidate): number =>
  dialect.separator === noSeparator ? 0 : (even + 1) / (titles + below.length + 1);

/** In a single column, values may have a comma: `1,5` or `Doe, Jane`. They do not make the row above them a title. */
function isPlausible({ dialect, header, titles, below, even }: Candidate): boolean {
  if (dialect.separator === noSeparator) return true;
  const looksLikeValues = header.cells.every(isValue) || (dialect.isPadded && header.width === 2);
  return header.width > 1 && (titles === 0 || (even * 2 >= below.length && !looksLikeValues));
}

function dialectOf(head: string, separator: string, { escapes }: Reading): Dialect {
  const dialect: Dialect = { separator, escapes: escapes ?? 'quotes', isPadded: false };
  if (escapes !== undefined || !head.includes('\\"')) return dialect;
  const lines = head.length < commandLimits.importPeekBytes ? head : head.slice(0, head.lastIndexOf('\n'));
  const escaped: Dialect = { ...dialect, escapes: 'backslash' };
  return separator !== '\t' && !isStrictly(lines, dialect) && isStrictly(lines, escaped) ? escaped : dialect;
}

function candidateOf(head: string, dialect: Dialect, skipped: number, reading: Reading): Candidate | undefined {
  const match = matchOf(firstRows(head, dialect).slice(skipped), skipped, reading);
  if (match === undefined) return undefined;
  const { header } = match;
  const isPadded = hasSpaces(header);
  const padded = isPadded && reading.columns === undefined ? firstRows(head, { ...dialect, isPadded }) : [];
  return {
    ...match,
    dialect: { ...dialect, isPadded },
    header: padded.find(({ line }) => line === header.line) ?? header,
  };
}

function matchOf(all: readonly Row[], skipped: number, reading: Reading): Match | undefined {
  const { columns, header: line, definition, rename } = reading;
  const rows = all.filter(({ cells }) => cells.length > 0);
  const knownIn = ({ cells }: Row) =>
    cells.filter((cell) => headingOf(newNameOf(cell, rename), definition).field !== undefined).length;
  const named = line === undefined ? undefined : rows.find((row) => row.line === line);
  if (line !== undefined && named === undefined) return undefined;
  const header =
    columns === undefined
      ? (named ?? headerIn(all, knownIn))
      : { line: line ?? skipped, cells: columns, width: columns.length };
  if (header === undefined) return undefined;
  const below = rows.filter((row) => row.line > header.line);
  const isEven = ({ width, cells }: Row) => width >= header.cells.length && cells.length <= header.width;
  const widths = below.map(({ width }) => width).sort((a, b) => a - b);
  return {
    header,
    width: Math.max(header.width, widths[Math.floor((widths.length - 1) / 2)] ?? 0),
    known: knownIn(header),
    titles: rows.filter((row) => row.line < header.line).length,
    below,
    even: below.filter(isEven).length,
  };
}

/** Whether a space follows each separator. */
const hasSpaces = ({ cells }: Row): boolean => cells.length > 1 && cells.slice(1).every((cell) => cell.startsWith(' '));

const filledIn = ({ cells }: Row): number => cells.filter((cell) => !isBlank(cell)).length;

/** The first row that is no title; if some rows name defined fields, one of these. */
function headerIn(all: readonly Row[], knownIn: (row: Row) => number): Row | undefined {
  const rows = all.filter(({ cells }) => cells.length > 0);
  const first = rows.slice(0, commandLimits.csvTitleRows);
  // Nearly the fullest: a damaged row may be fuller than the header.
  const counts = rows.map(filledIn).sort((a, b) => a - b);
  const full = counts[Math.ceil((counts.length - 1) * 0.75)] ?? 0;
  const isTitle = (row: Row) => {
    const filled = filledIn(row);
    // pandas and R leave the name of the first column out.
    const lacksFirst = isBlank(row.cells[0] ?? '') && row.cells.length === full && filled === full - 1;
    const standsApart = all[all.indexOf(row) + 1]?.cells.length === 0 || /^#|:$/.test(row.cells[0] ?? '');
    // A sentence has spaces behind its commas, unlike the row that follows it.
    const isSentence = hasSpaces(row) && !hasSpaces(rows[rows.indexOf(row) + 1] ?? row);
    if (filled >= full) return isSentence && standsApart;
    return !lacksFirst && (filled * 2 <= full || standsApart || isSentence);
  };
  const naming = first.filter((row) => knownIn(row) > 0);
  return naming.find((row) => !isTitle(row)) ?? naming[0] ?? first.find((row) => !isTitle(row)) ?? rows[0];
}

export function isDate(cell: string): boolean {
  const { dmy, mdy } = timeReadings(cell.trim());
  return (dmy ?? mdy) !== undefined;
}

function isNumber(cell: string): boolean {
  const { point, comma } = numberReadings(cell.trim());
  return (point ?? comma) !== undefined;
}

export const isValue = (cell: string): boolean => isNumber(cell) || isDate(cell);

const isAddress = (cell: string): boolean => /^(?:[^\s@]+@[^\s@]+\.[a-z]+|https?:\/\/\S+)$/i.test(cell.trim());

/** Columns after the first may be named after years, or after dates if other values stand below these. */
function valueInHeader({ header: { cells }, below }: Layout): string | undefined {
  const isSpelledDate = (cell: string) => !isNumber(cell) && isDate(cell);
  const dated = new Set(cells.flatMap((cell, at) => (isSpelledDate(cell) ? at : [])));
  const underDates = below.flatMap((row) => row.cells.filter((cell, at) => dated.has(at) && !isBlank(cell)));
  const hasOtherValues = dated.size > 1 ? underDates.length > 0 : underDates.some(isNumber);
  const areDatesNames = hasOtherValues && !underDates.some(isSpelledDate);
  const isPeriod = (cell: string, at: number) => (dated.has(at) ? areDatesNames : /^\s*(?:19|20)\d\d\s*$/.test(cell));
  return cells.find((cell, at) => isAddress(cell) || (isValue(cell) && (at === 0 || !isPeriod(cell, at))));
}

function checkHeader(match: Match, { definition, warn }: Reading): void {
  const { known, titles } = match;
  const { line } = match.header;
  const value = known > 0 ? undefined : valueInHeader(match);
  const remedy = `name the columns with --columns a,b,c if the file has no header, or give its line with --header ${line}`;
  if (value !== undefined)
    throw new Error(`line ${line}: ${shown(value)} looks like a value, not like the name of a column: ${remedy}`);
  const fields = Object.keys(definition?.fields ?? {});
  if (known === 0 && fields.length > 0) {
    throw new Error(
      `line ${line}: no column is named after a field of the collection (${fields.slice(0, 5).join(', ')}): map one with --rename, ${remedy}`,
    );
  }
  if (titles > 0)
    warn?.(
      'title',
      `line ${line} is taken for the header, and the lines above it are left out: --header names another`,
    );
}
