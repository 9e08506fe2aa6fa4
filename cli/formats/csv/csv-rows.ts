/** The rows of CSV text, with the lines on which they begin. csv-parse reads them. */
import { CsvError, type Options, parse } from 'csv-parse';
import { parse as parseAll } from 'csv-parse/sync';
import { commandLimits } from '../../../common/limits/commands.ts';
import { documentLimits } from '../../../common/limits/documents.ts';
import type { FileOptions } from '../../client/reading.ts';

export interface Dialect {
  readonly separator: string;
  /** `quotes`: RFC 4180. `backslash`: the text formats of PostgreSQL and MySQL. `none`: nothing is escaped. */
  readonly escapes: NonNullable<FileOptions['escapes']>;
  /** Whether spaces around cells only line them up. */
  readonly isPadded: boolean;
}

export interface Row {
  readonly line: number;
  /** Without the empty ones at its end. */
  readonly cells: readonly string[];
  /** The number of all its cells. */
  readonly width: number;
  /** The kinds that the file itself gives cells: a workbook does, and CSV for the empty text `""`. */
  readonly kinds?: readonly (CellKind | undefined)[];
  /** Whether the file ends in this row, without a line end. */
  readonly isUnended?: boolean;
  /** Why the row is only a part of one. */
  readonly damage?: string;
  /** The flag that says that the row is whole all the same. */
  readonly flag?: string;
}

/** `uncalculated`: a formula without a saved result. `error`: one whose result is such as `#DIV/0!`. */
export type CellKind = 'text' | 'number' | 'uncalculated' | 'error';

const optionsOf = (dialect: Dialect): Options => ({
  delimiter: dialect.separator,
  record_delimiter: ['\r\n', '\n', '\r'],
  quote: dialect.escapes === 'none' || hasEscapes(dialect) ? null : '"',
  escape: dialect.escapes === 'backslash' ? '\\' : '"',
  relax_column_count: true,
  max_record_size: documentLimits.documentBytes,
});

/** Takes a quote within a cell, as in `5" disk`, for what it is. */
const relaxed = (dialect: Dialect): Options => ({ ...optionsOf(dialect), relax_quotes: true, ltrim: dialect.isPadded });

/** The rows of the beginning of a file, as far as they are complete. */
export function firstRows(head: string, dialect: Dialect): readonly Row[] {
  const records = parseAll(head, {
    ...relaxed(dialect),
    skip_records_with_error: true,
    to: commandLimits.csvSampleRows,
  });
  let line = 1;
  return records.map((record) => {
    const row = rowOf(record, line, dialect);
    line += 1 + breaksIn(record);
    return row;
  });
}

/** Whether no quote stands where the dialect has none. */
export function isStrictly(text: string, dialect: Dialect): boolean {
  try {
    parseAll(text, { ...optionsOf(dialect), trim: dialect.isPadded });
    return true;
  } catch {
    return false;
  }
}

const quoteRemedy = 'close it, or give --escapes none if quotes are text';

export const unclosedQuote = (line: number): Error =>
  new Error(`line ${line}: a cell begins with a quote that is not closed: ${quoteRemedy}`);

export function overlongRow(line: number, text: string): Error {
  const problem = `line ${line}: the row is larger than a document may be (${documentLimits.documentBytes / 2 ** 20} MiB)`;
  return new Error(`${problem}: ${text.includes('"') ? `if a quote is open, ${quoteRemedy}` : 'shorten or remove it'}`);
}

/**
 * @param headerLine if all its cells have quotes, the program quotes missing values too, and `""` is no empty text;
 * undefined if `""` is one in any case
 * @throws {Error} a quote is not closed, so that rows would vanish in a cell
 */
export async function* rowsOf(
  texts: AsyncIterable<string>,
  dialect: Dialect,
  headerLine: number | undefined,
): AsyncGenerator<Row> {
  let line = 1;
  let quotesAll: boolean | undefined;
  const rows: Row[] = [];
  /** The cells of a row that continues on the next line. */
  let unfinished: string[] = [];
  // The rows are taken here, because a stream drops those that it holds when it fails.
  const take = (entry: unknown): undefined => {
    const { record: parts, raw }: { readonly record: string[]; readonly raw: string } = Object(entry);
    const record = hasEscapes(dialect) ? joinEscaped(unfinished, parts) : parts;
    unfinished = hasEscapes(dialect) && endsInEscape(record.at(-1) ?? '') && /[\r\n]$/.test(raw) ? record : [];
    if (unfinished.length > 0) return;
    const breaks = breaksIn(record);
    if (breaks > 0 && record.some((cell) => /^".*[\r\n]/s.test(cell)) && !isStrictly(raw, dialect))
      throw unclosedQuote(line);
    if (headerLine !== undefined && line >= headerLine)
      quotesAll ??= quotedIn(raw, dialect).every((isQuoted, at) => isQuoted || record[at] === '');
    let row = rowOf(record, line, dialect);
    if (!quotesAll && record.includes('') && raw.includes('""')) {
      const quoted = quotedIn(raw, dialect);
      row = { ...row, kinds: record.map((cell, at) => (cell === '' && quoted[at] ? 'text' : undefined)) };
    }
    rows.push(raw.endsWith('\n') || raw.endsWith('\r') ? row : { ...row, isUnended: true });
    line += 1 + breaks;
  };
  const parser = parse({ ...relaxed(dialect), raw: true, on_record: take }).resume();
  // Each failure also reaches the callback of the write that caused it.
  parser.on('error', () => {});
  const parsed = async (send: (done: (error?: Error | null) => void) => void) => {
    const error = await new Promise<Error | null | undefined>(send);
    if (error == null) return rows.splice(0);
    if (!(error instanceof CsvError)) throw error;
    throw error.code === 'CSV_MAX_RECORD_SIZE' ? overlongRow(line, String(error.raw)) : unclosedQuote(line);
  };
  for await (const text of texts) yield* await parsed((done) => parser.write(text, done));
  yield* await parsed((done) => parser.end(done));
  if (unfinished.length > 0) yield rowOf(unfinished, line, dialect);
}

/** Which cells of a row have quotes. csv-parse tells that only at several times the cost of a plain reading. */
const quotedIn = (raw: string, dialect: Dialect): readonly boolean[] =>
  parseAll(raw, { ...relaxed(dialect), cast: (_, { quoting }) => quoting })
    .flat()
    .map(Boolean);

/** In these tables a backslash escapes the next character, and quotes are text. */
export const hasEscapes = ({ separator, escapes }: Dialect): boolean => escapes === 'backslash' && separator === '\t';

export function endsInEscape(cell: string): boolean {
  let start = cell.length;
  while (cell[start - 1] === '\\') start -= 1;
  return (cell.length - start) % 2 === 1;
}

/** MySQL puts its backslash before a real tab or line break, at which csv-parse ends the cell all the same. */
function joinEscaped(cells: string[], parts: readonly string[]): string[] {
  for (const [index, part] of parts.entries()) {
    const former = cells.at(-1);
    if (former === undefined || !endsInEscape(former)) cells.push(part);
    else cells[cells.length - 1] = `${former}${index === 0 ? '\n' : '\t'}${part}`;
  }
  return cells;
}

function breaksIn(record: readonly string[]): number {
  let breaks = 0;
  for (const cell of record) breaks += cell.match(/\r\n?|\n/g)?.length ?? 0;
  return breaks;
}

export const isBlank = (cell: string): boolean => !/\S/.test(cell);

export function rowOf(record: readonly string[], line: number, { isPadded }: Pick<Dialect, 'isPadded'>): Row {
  const cells = record.slice(0, record.findLastIndex((cell) => !isBlank(cell)) + 1);
  return { line, cells: isPadded ? cells.map((cell) => cell.trim()) : cells, width: record.length };
}
