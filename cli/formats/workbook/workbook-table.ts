/** One sheet of a workbook as a table, whose cells then go the way of those of CSV. */
import { commandLimits } from '../../../common/limits/commands.ts';
import { listed, shown } from '../../client/notation.ts';
import type { Reading } from '../../client/reading.ts';
import { layoutOfRows } from '../csv/csv-layout.ts';
import { type CellKind, isBlank, type Row, rowOf } from '../csv/csv-rows.ts';
import type { Table } from '../csv/csv-table.ts';
import { type Cell, errorMark, type Sheet, uncalculatedMark } from './sheet.ts';
import { withMergedCellsSettled } from './workbook-merges.ts';
import { type TimeWriter, timeWriterOf } from './workbook-times.ts';

/** @returns undefined if no sheet has a cell @throws {Error} the workbook lacks the sheet */
export function workbookTable(sheets: readonly Sheet[], reading: Reading): Table | undefined {
  const sheet = chosenOf(sheets, reading);
  if (sheet === undefined) return undefined;
  const timeText = timeWriterOf(sheet);
  let line = 0;
  // The layout comes from the cells as they are saved.
  let filledRows = sheet.rows;
  const rows = function* () {
    for (const row of rowsIn(filledRows, timeText)) {
      ({ line } = row);
      yield row;
    }
  };
  const shareGiven = () => line / sheet.rows.length;
  const first: Row[] = [];
  for (const row of rows()) {
    if (first.length > 0 || row.cells.length > 0) first.push(row);
    if (first.length === commandLimits.csvSampleRows) break;
  }
  const description = `sheet: ${shown(sheet.name)}`;
  const layout = layoutOfRows(first, reading);
  filledRows = withMergedCellsSettled(sheet, layout.header.line, reading);
  return { ...layout, rows, dialect: undefined, usualMarks: [], description, shareGiven };
}

function chosenOf(sheets: readonly Sheet[], { sheet: wanted, warn }: Reading): Sheet | undefined {
  const names = sheets.map(({ name }) => name);
  const first = sheets.find(({ isHidden }) => !isHidden)?.name ?? names[0];
  if (first === undefined) return undefined;
  const others = names.filter((name) => name !== first);
  if (wanted === undefined && others.length > 0)
    warn?.(
      'sheets',
      `only the sheet ${shown(first)} is read, not ${listed(others)}: import each of the others with --sheet`,
    );
  const found = sheets.find(({ name }) => name.toLowerCase() === (wanted ?? first).toLowerCase());
  if (found === undefined) throw new Error(`--sheet names no sheet with cells: choose from ${listed(names)}`);
  return found;
}

function* rowsIn(rows: Sheet['rows'], timeText: TimeWriter): Generator<Row> {
  for (const [index, cells] of rows.entries()) {
    const texts = cells.map((cell, at) => (cell instanceof Date ? timeText(cell, at) : textOf(cell)));
    const kinds = cells.map((cell, at) => (isBlank(texts[at] ?? '') ? undefined : kindOf(cell)));
    yield { ...rowOf(texts, index + 1, { isPadded: false }), kinds };
  }
}

const isError = (cell: Cell): cell is `${typeof errorMark}${string}` =>
  typeof cell === 'string' && cell.startsWith(errorMark);

function kindOf(cell: Cell): CellKind | undefined {
  if (cell === uncalculatedMark) return 'uncalculated';
  if (isError(cell)) return 'error';
  if (typeof cell === 'boolean') return undefined;
  return typeof cell === 'string' || cell instanceof Date ? 'text' : 'number';
}

function textOf(cell: Exclude<Cell, Date>): string {
  if (cell === null) return '';
  if (isError(cell)) return cell.slice(errorMark.length);
  if (typeof cell !== 'object') return String(cell);
  // Excel saves 1.1 as 1.1000000000000001.
  return /^-?\d+$/.test(cell.digits) ? cell.digits : String(Number(cell.digits));
}
