/** The first reading of a table: it shows each column its cells, and finds what the file leaves open. */
import { printable } from '../../../common/printable.ts';
import { listed, shown } from '../../client/notation.ts';
import type { Question, Reading } from '../../client/reading.ts';
import { isTotal } from './csv-cells.ts';
import type { Column } from './csv-column.ts';
import { endOfJoinedRows } from './csv-damage.ts';
import { type OpenKind, questionOfKinds } from './csv-kinds.ts';
import { isValue } from './csv-layout.ts';
import { endsInEscape, isBlank, type Row } from './csv-rows.ts';
import { type Table, valueRows } from './csv-table.ts';

export interface ColumnTable extends Table {
  /** Undefined for a column that is left out. */
  readonly columns: readonly (Column | undefined)[];
  readonly id: Column | undefined;
  /** Whether the first column is left out because it only numbers the rows. */
  readonly isNumbered: boolean;
}

/** Why the cells of a row cannot be matched with the columns. */
export function misfitOf({ cells, width, damage }: Row, { header, width: usual }: Table): string | undefined {
  if (damage !== undefined) return damage;
  if (width === 1 && header.cells.length > 1) return `it has one cell, but the header has ${header.cells.length}`;
  const index = cells.findIndex((cell, at) => at >= header.width && !isBlank(cell));
  if (index !== -1) return `${shown(cells[index] ?? '')} is in column ${index + 1}, which has no name`;
  return width > usual
    ? `it has ${width} cells, but other rows have ${usual}: put a value that has the separator in quotes`
    : undefined;
}

export interface SurveyedTable extends ColumnTable {
  /** What the cells leave open. */
  readonly questions: readonly Question[];
  /** A line for each flag without which the table cannot be read. */
  readonly problems: readonly string[];
  /** The first line on which a cell `""` writes an empty text. */
  readonly emptyTextLine: number | undefined;
}

/** The columns in which a row writes an empty text. */
export const emptyTextsOf = ({ cells, kinds = [] }: Row, { columns }: ColumnTable): readonly Column[] =>
  kinds.flatMap((kind, at) => (!cells[at] && columns[at]?.takesBlank(kind) ? columns[at] : []));

/** @throws {Error} the rows cannot be told apart, or do not fit the header */
export async function surveyed(table: ColumnTable, reading: Reading): Promise<SurveyedTable> {
  const escapes = new Escapes(table, reading);
  const unnamed = new UnnamedColumns(table);
  const rows = new FittingRows(table);
  for await (const row of valueRows(table, reading)) {
    reading.stopped.throwIfAborted();
    escapes.see(row);
    const misfit = misfitOf(row, table);
    unnamed.see(row, misfit === undefined);
    if (misfit === undefined) rows.see(row);
    else if (row.damage === undefined) rows.seeMisfit(row, misfit);
  }
  rows.checkMostFit();
  const { columns, isNumbered } = unnamed.settle(reading);
  const open = new Map<string, string>();
  const kept = columns.filter((each) => each !== undefined);
  const openKinds = await settleKinds(kept, reading);
  const questions = settle(kept);
  for (const { line, column, doubt } of questions) {
    if (!open.has(doubt.flag)) open.set(doubt.flag, `line ${line}: ${printable(column.name)}: ${doubt.message}`);
  }
  const { dialect, question } = escapes.settle();
  if (question !== undefined) open.set('--escapes', question);
  const total = reading.to === undefined ? rows.totalLine : undefined;
  if (total !== undefined)
    open.set(
      '--to',
      `line ${total} looks like a total: leave it out with --to ${total - 1}, or import it with --to ${total}`,
    );
  return {
    ...table,
    dialect,
    columns,
    isNumbered,
    questions,
    emptyTextLine: rows.emptyTextLine,
    problems: [...openKinds, ...open.values()],
  };
}

/** Shows the columns the rows that fit the header, and counts those that do not. */
class FittingRows {
  emptyTextLine: number | undefined;
  readonly #table: ColumnTable;
  #count = 0;
  #last: Row | undefined;
  #misfits = 0;
  #firstMisfit: string | undefined;

  constructor(table: ColumnTable) {
    this.#table = table;
  }

  /** The line of the last row, if that seems to sum up the others. */
  get totalLine(): number | undefined {
    return this.#last !== undefined && this.#count > 1 && sumsUp(this.#last) ? this.#last.line : undefined;
  }

  see(row: Row): void {
    const table = this.#table;
    this.#count += 1;
    this.#last = row;
    if (this.emptyTextLine === undefined && emptyTextsOf(row, table).length > 0) this.emptyTextLine = row.line;
    for (const [index, cell] of row.cells.entries()) {
      if (!isBlank(cell)) table.columns[index]?.see(cell, row.line, row.kinds?.[index]);
    }
  }

  seeMisfit({ line }: Row, misfit: string): void {
    this.#misfits += 1;
    this.#firstMisfit ??= `line ${line}: ${misfit}`;
  }

  /** @throws {Error} */
  checkMostFit(): void {
    if (this.#misfits <= this.#count) return;
    const remedy =
      'give the line of the header with --header, the separator with --separator, or the names with --columns';
    throw new Error(`${this.#firstMisfit}, and most rows are like it: ${remedy}`);
  }
}

const marksIn = (columns: readonly Column[], which: 'shown' | 'proven') =>
  new Set(columns.flatMap(({ marks }) => [...(marks?.[which] ?? [])]));

/** The kinds come first: a column that stays text is no evidence for the others. @returns what remains open */
async function settleKinds(columns: readonly Column[], reading: Reading): Promise<readonly string[]> {
  const proven = marksIn(columns, 'proven');
  const open: OpenKind[] = [];
  for (const column of columns) {
    const kind = await column.settleKind(proven);
    if (kind !== undefined) open.push(kind);
  }
  return open.length === 0 ? [] : [questionOfKinds(open, reading)];
}

function settle(columns: readonly Column[]): readonly Question[] {
  const ordersIn = (some: readonly Column[]) => new Set(some.flatMap(({ orders }) => [...orders]));
  const file = {
    shownMarks: marksIn(columns, 'shown'),
    provenMarks: marksIn(columns, 'proven'),
    hasComma: columns.some(({ showsComma }) => showsComma),
    orders: ordersIn(columns),
    dottedOrders: ordersIn(columns.filter(({ hasOnlyDottedDates }) => hasOnlyDottedDates)),
  };
  return columns.flatMap((column) => column.settle(file));
}

function sumsUp({ cells }: Row): boolean {
  const [label = '', ...others] = cells.filter((cell) => !isBlank(cell));
  return isTotal(label) && others.length > 0 && others.every(isValue);
}

/** A column without a name is stored, unless it is empty or numbers the rows, as pandas and R do from 0 and from 1. */
class UnnamedColumns {
  readonly #table: ColumnTable;
  readonly #indexes: readonly number[];
  readonly #empty: Set<number>;
  /** What the first cell of the next row may be, if that column numbers the rows. */
  #next: readonly number[];

  constructor(table: ColumnTable) {
    const { columns, header, id } = table;
    this.#table = table;
    this.#indexes = columns.flatMap((column, at) =>
      column && column !== id && isBlank(header.cells[at] ?? '') ? at : [],
    );
    this.#empty = new Set(this.#indexes);
    this.#next = this.#empty.has(0) ? [0, 1] : [];
  }

  see({ cells }: Row, fits: boolean): void {
    const number = this.#next.find((next) => String(next) === cells[0]?.trim());
    if (number !== undefined) this.#next = [number + 1];
    else if (fits) this.#next = [];
    if (!fits || this.#empty.size === 0) return;
    for (const [at, cell] of cells.entries()) if (!isBlank(cell)) this.#empty.delete(at);
  }

  settle({ warn }: Reading): Pick<ColumnTable, 'columns' | 'isNumbered'> {
    const isNumbered = this.#next.length === 1;
    const columns = this.#table.columns.map((column, at) =>
      this.#empty.has(at) || (at === 0 && isNumbered) ? undefined : column,
    );
    const names = this.#indexes.flatMap((at) => columns[at]?.heading.name ?? []);
    const remedy = `to name all columns, give --header ${this.#table.header.line} and --columns a,b,c`;
    if (names.length > 0) warn?.('unnamed', `columns without a name are stored as ${listed(names)}: ${remedy}`);
    return { columns, isNumbered };
  }
}

const escapeSequence = /\\[\\tnr]/g;

/** Whether quotes and backslashes are text, if the user has not said so. TSV has no standard that decides it. */
class Escapes {
  readonly #table: Table;
  readonly #reading: Reading;
  #hasNull = false;
  #hasOtherBackslash = false;
  #escaped: string | undefined;

  constructor(table: Table, reading: Reading) {
    this.#table = table;
    this.#reading = reading;
  }

  see(row: Row): void {
    const { dialect, width } = this.#table;
    if (dialect === undefined || this.#reading.escapes !== undefined) return;
    const end = endOfJoinedRows(row, dialect.separator, this.#table);
    if (end !== undefined) {
      const problem = `quotes join lines ${row.line} to ${end} into one row, but each looks like a whole row`;
      throw new Error(`${problem}: give --escapes none if quotes are text, or else --escapes quotes`);
    }
    if (dialect.separator !== '\t') return;
    if (row.width !== width && row.cells.some(endsInEscape)) {
      const choices = 'an escaped tab or line break (--escapes backslash) or a backslash (--escapes quotes)';
      throw new Error(`line ${row.line}: a cell may end in ${choices}: say which`);
    }
    for (const cell of row.cells) {
      if (!cell.includes('\\')) continue;
      if (cell === '\\N') this.#hasNull = true;
      else if (cell.replace(escapeSequence, '').includes('\\')) this.#hasOtherBackslash = true;
      else this.#escaped ??= `line ${row.line}: ${shown(cell)}`;
    }
  }

  settle(): Pick<Table, 'dialect'> & { readonly question?: string } {
    const { dialect } = this.#table;
    if (dialect === undefined || this.#escaped === undefined || this.#hasOtherBackslash) return { dialect };
    if (this.#hasNull) return { dialect: { ...dialect, escapes: 'backslash' } };
    const choices = 'the escapes of a database (--escapes backslash) or backslashes (--escapes quotes)';
    return { dialect, question: `${this.#escaped} may have ${choices}: say which` };
  }
}
