/** Reads a table twice, to learn how it spells values and then for documents, so an open question stores nothing. */
import { limits } from '../../../common/limits.ts';
import { printable } from '../../../common/printable.ts';
import { formatKeypath, type Path } from '../../../replica/values/keypath.ts';
import { JsonProblem } from '../../client/exact-json.ts';
import { type Field, looseName } from '../../client/fields.ts';
import { Doubt, shown } from '../../client/notation.ts';
import type { DocumentFile, Item, Reading } from '../../client/reading.ts';
import { isRecord } from '../../client/server.ts';
import { isNumeric, isTime } from '../spelled-values.ts';
import { isTotal } from './csv-cells.ts';
import { Column } from './csv-column.ts';
import { type Heading, headingOf } from './csv-header.ts';
import { isValue, type Layout, layoutOf, noSeparator } from './csv-layout.ts';
import { endsInEscape, hasEscapes, isBlank, type Row, rowsOf } from './csv-rows.ts';

interface Table extends Layout {
  readonly texts: () => AsyncIterable<string>;
  /** Undefined for a column without a name. */
  readonly columns: readonly (Column | undefined)[];
}

/** @param texts gives the file from its beginning @throws {Error} the file leaves open how to read it */
export async function csvDocuments(texts: () => AsyncIterable<string>, reading: Reading): Promise<DocumentFile> {
  const layout = layoutOf(await headOf(texts()), reading);
  if (layout === undefined) return { unit: 'line', idField: undefined, items: (async function* () {})() };
  const headings = headingsOf(layout, reading);
  const id = idIn(headings, layout, reading);
  const columns = headings.map((heading) => heading && new Column(heading, reading, heading === id));
  const table = await surveyed({ ...layout, texts, columns }, reading);
  const others = headings.filter((heading) => heading !== undefined && heading !== id && heading.field === undefined);
  if (reading.definition !== undefined && others.length > 0) {
    const names = others.slice(0, 10).map((heading) => shown(heading?.name ?? ''));
    reading.warn?.('undefined', `these columns are stored, but are no defined fields: ${names.join(', ')}`);
  }
  return { unit: 'line', idField: id?.path[0], items: itemsOf(table, reading) };
}

async function headOf(texts: AsyncIterable<string>): Promise<string> {
  let head = '';
  for await (const text of texts) {
    head += text;
    if (head.length >= limits.documentBytes || (head.length >= limits.importPeekBytes && /[\r\n]/.test(text))) break;
  }
  return head;
}

function headingsOf({ header: { line, cells } }: Layout, { definition }: Reading): readonly (Heading | undefined)[] {
  if (cells.length > limits.csvColumns) throw new Error(`line ${line}: a table may have ${limits.csvColumns} columns`);
  const headings = cells.map((cell) => (isBlank(cell) ? undefined : headingOf(cell, definition)));
  const [values, objects] = [new Map<string, Heading>(), new Map<string, Heading>()];
  for (const heading of headings) {
    if (heading === undefined) continue;
    const own = formatKeypath(heading.path);
    const above = heading.path.map((_, length) => formatKeypath(heading.path.slice(0, length)));
    const other = objects.get(own) ?? [own, ...above].map((keypath) => values.get(keypath)).find(Boolean);
    if (other !== undefined) {
      const problem = `the columns ${shown(other.name)} and ${shown(heading.name)} are the same field`;
      throw new Error(`line ${line}: ${problem}: rename one, or name all with --header ${line} --columns a,b,c`);
    }
    values.set(own, heading);
    for (const keypath of above) objects.set(keypath, heading);
  }
  return headings;
}

function idIn(headings: readonly (Heading | undefined)[], { header }: Layout, reading: Reading): Heading | undefined {
  const { idField, definition } = reading;
  if (idField === undefined) return undefined;
  const [key] = headingOf(idField, definition).path;
  const plain = headings.filter((heading) => heading?.path.length === 1);
  const found =
    plain.find((heading) => heading?.path[0] === key) ??
    plain.find((heading) => looseName(heading?.name ?? '') === looseName(idField));
  if (found === undefined) throw new Error(`line ${header.line}: --id names no column: there is no ${shown(idField)}`);
  return found;
}

/** Leaves out empty rows, the header where joined files repeat it, and the rule and the count of psql and sqlcmd. */
async function* valueRows({ texts, dialect, header }: Table, { to, warn }: Reading): AsyncGenerator<Row> {
  for await (const row of rowsOf(texts(), dialect)) {
    const { line, cells } = row;
    if (to !== undefined && line > to) return;
    if (line <= header.line || cells.length === 0) continue;
    const isHeader = cells.length > 1 && header.cells.every((name, index) => name.trim() === cells[index]?.trim());
    if (isHeader) warn?.('header', `line ${line} repeats the header, and is left out`);
    const isCount = row.width === 1 && header.cells.length > 1 && /^\(\d+ rows?(?: affected)?\)$/.test(cells[0] ?? '');
    const isRule =
      line === header.line + 1 && cells.every((cell) => /^-+$/.test(cell)) && cells.join('').includes('--');
    if (!isHeader && !isCount && !isRule) yield row;
  }
}

/** Why the cells of a row cannot be matched with the columns. */
function misfitOf({ cells, width }: Row, { columns, width: usual }: Table): string | undefined {
  if (width === 1 && columns.length > 1) return `it has one cell, but the header has ${columns.length}`;
  // pandas and R number the rows in a first column without a name.
  const index = cells.findIndex(
    (cell, at) => columns[at] === undefined && !isBlank(cell) && (at > 0 || !/^\d+$/.test(cell)),
  );
  if (index !== -1) return `${shown(cells[index] ?? '')} is in column ${index + 1}, which has no name`;
  return width > usual
    ? `it has ${width} cells, but other rows have ${usual}: put a value that has the separator in quotes`
    : undefined;
}

async function surveyed(table: Table, reading: Reading): Promise<Table> {
  const { dialect, columns } = table;
  const mayEscape = reading.escapes === undefined && dialect.separator === '\t';
  let [fitting, misfits] = [0, 0];
  let firstMisfit: string | undefined;
  let [hasNull, hasOtherBackslash] = [false, false];
  let last: Row | undefined;
  let escaped: string | undefined;
  for await (const row of valueRows(table, reading)) {
    reading.stopped.throwIfAborted();
    if (mayEscape && row.width !== table.width && row.cells.some(endsInEscape)) {
      const choices = 'an escaped tab or line break (--escapes backslash) or a backslash (--escapes quotes)';
      throw new Error(`line ${row.line}: a cell may end in ${choices}: say which`);
    }
    const misfit = misfitOf(row, table);
    if (misfit !== undefined) {
      misfits += 1;
      firstMisfit ??= `line ${row.line}: ${misfit}`;
      continue;
    }
    fitting += 1;
    last = row;
    for (const [index, cell] of row.cells.entries()) {
      if (!isBlank(cell)) columns[index]?.see(cell, row.line);
      if (!mayEscape || !cell.includes('\\')) continue;
      if (cell === '\\N') hasNull = true;
      else if (cell.replace(escapeSequence, '').includes('\\')) hasOtherBackslash = true;
      else escaped ??= `line ${row.line}: ${shown(cell)}`;
    }
  }
  if (misfits > fitting) {
    const remedy =
      'give the line of the header with --header, the separator with --separator, or the names with --columns';
    throw new Error(`${firstMisfit}, and most rows are like it: ${remedy}`);
  }
  const named = columns.filter((column) => column !== undefined);
  const file = {
    marks: new Set(named.flatMap(({ marks }) => [...marks])),
    orders: new Set(named.flatMap(({ orders }) => [...orders])),
  };
  const hasCommas = dialect.separator === ',' || dialect.separator === noSeparator;
  const open = new Map<string, string>();
  for (const { line, column, doubt } of named.flatMap((each) => each.settle(file, hasCommas))) {
    if (!open.has(doubt.flag)) open.set(doubt.flag, `line ${line}: ${printable(column)}: ${doubt.message}`);
  }
  const isEscaped = escaped !== undefined && !hasOtherBackslash;
  if (isEscaped && !hasNull) {
    open.set(
      '--escapes',
      `${escaped} may have the escapes of a database (--escapes backslash) or backslashes (--escapes quotes): say which`,
    );
  }
  if (last !== undefined && fitting > 1 && reading.to === undefined && sumsUp(last)) {
    open.set(
      '--to',
      `line ${last.line} looks like a total: leave it out with --to ${last.line - 1}, or import it with --to ${last.line}`,
    );
  }
  if (open.size > 0) throw new Error([...open.values()].join('\n'));
  return isEscaped ? { ...table, dialect: { ...dialect, escapes: 'backslash' } } : table;
}

function sumsUp({ cells }: Row): boolean {
  const [label = '', ...others] = cells.filter((cell) => !isBlank(cell));
  return isTotal(label) && others.length > 0 && others.every(isValue);
}

const escapeSequence = /\\([\\tnr])/g;
const escapedCharacters: Readonly<Record<string, string>> = {
  t: '\t',
  n: '\n',
  r: '\r',
  b: '\b',
  f: '\f',
  v: '\v',
  0: '\0',
};

const unescaped = (cell: string): string =>
  cell === '\\N' ? cell : cell.replace(/\\(.)/gs, (_, character) => escapedCharacters[character] ?? character);

async function* itemsOf(table: Table, reading: Reading): AsyncGenerator<Item> {
  for await (const row of valueRows(table, reading)) {
    if (row.line >= reading.from) yield { number: row.line, content: contentOf(row, table) };
  }
}

function contentOf(row: Row, table: Table): Item['content'] {
  const misfit = misfitOf(row, table);
  if (misfit !== undefined) return { problem: misfit };
  const document: Record<string, unknown> = Object.create(null);
  for (const [index, written] of row.cells.entries()) {
    const column = table.columns[index];
    if (column === undefined || isBlank(written)) continue;
    const cell = hasEscapes(table.dialect) ? unescaped(written) : written;
    const { name, path } = column.heading;
    try {
      const value = column.read(cell);
      if (value instanceof Doubt) return { problem: `${name}: ${value.message}`, flag: value.flag };
      if (value === undefined) return { problem: `${name}: ${shown(cell)} is ${faultOf(column, cell)}` };
      put(document, path, value);
    } catch (error) {
      if (error instanceof JsonProblem) return { problem: `${name}: ${error.message}` };
      throw error;
    }
  }
  return { document };
}

function faultOf({ heading, field }: Column, cell: string): string {
  if (heading.isJson) return 'not JSON';
  return `no value of the kind ${field.kind}${remedyFor(field, cell.trim())}`;
}

function remedyFor(field: Field, text: string): string {
  if (isNumeric(field) && /^[\d.,]+e\+\d+$/i.test(text))
    return ': the spreadsheet has cut its digits: get them again, and format the column as text';
  if (!isTime(field)) return '';
  // A spreadsheet counts days, and saves that number if the cell has no format.
  if (/^\d{5}(?:[.,]\d+)?$/.test(text)) return ': format the column as dates, and save it again';
  if (text.startsWith('0000-00-00')) return ': replace this placeholder of MySQL by NULL';
  return /\d [A-Z]{3,5}$/.test(text)
    ? ': such a name stands for several zones: leave it out, and give --time-zone'
    : '';
}

function put(object: Record<string, unknown>, [key = '', ...rest]: Path, value: unknown): void {
  if (rest.length === 0) object[key] = value;
  else {
    object[key] ??= Object.create(null);
    const inner = object[key];
    if (isRecord(inner)) put(inner, rest, value);
  }
}
