/** A table as its header and its rows, before any cell is given a meaning. */

import { commandLimits } from '../../../common/limits/commands.ts';
import { documentLimits } from '../../../common/limits/documents.ts';
import { type DecimalMark, shown } from '../../client/notation.ts';
import type { DocumentFile, Reading } from '../../client/reading.ts';
import { withDamageMarked } from './csv-damage.ts';
import { type Layout, layoutOf, noSeparator } from './csv-layout.ts';
import { type Dialect, overlongRow, type Row, rowsOf } from './csv-rows.ts';

export interface Table extends Layout, Pick<DocumentFile, 'shareGiven'> {
  /** Gives all rows from the beginning of the file. The first reading may correct the dialect. */
  readonly rows: (dialect: Dialect | undefined) => AsyncIterable<Row> | Iterable<Row>;
  /** Undefined for the sheet of a workbook. */
  readonly dialect: Dialect | undefined;
  /** The decimal marks that go with the separator. */
  readonly usualMarks: readonly DecimalMark[];
  /** Tells the user what is read. */
  readonly description: string;
}

/** @param texts gives the file from its beginning @returns undefined if it has no row */
export async function csvTable(texts: () => AsyncIterable<string>, reading: Reading): Promise<Table | undefined> {
  const head = await headOf(texts());
  const layout = layoutOf(head, reading);
  if (layout === undefined) return undefined;
  const { dialect, header } = layout;
  const { separator } = dialect;
  const quotingLine = reading.empty === 'text' ? undefined : header.line;
  return {
    ...layout,
    rows: (settled = dialect) => withDamageMarked(rowsOf(texts(), settled, quotingLine), layout, reading),
    usualMarks: usualMarksOf(separator, head),
    description: `separator: ${separator === noSeparator ? 'none' : separator === '\t' ? 'tab' : shown(separator)}`,
  };
}

/** Spreadsheets separate cells by semicolons where the comma is the decimal mark. */
function usualMarksOf(separator: string, head: string): readonly DecimalMark[] {
  // A single column has quotes around a comma only if the comma would separate its cells.
  if (separator === noSeparator) return /^"\d+,\d/m.test(head) ? ['point'] : ['point', 'comma'];
  return separator === ',' ? ['point'] : separator === ';' ? ['comma'] : [];
}

async function headOf(texts: AsyncIterable<string>): Promise<string> {
  let head = '';
  for await (const text of texts) {
    head += text;
    if (head.length >= commandLimits.importPeekBytes && /[\r\n]/.test(text)) break;
    if (head.length > commandLimits.importPeekBytes + documentLimits.documentBytes) {
      const lines = head.split(/\r\n?|\n/);
      throw overlongRow(lines.length, lines.at(-1) ?? '');
    }
  }
  return head;
}

/** Leaves out empty rows, the header where joined files repeat it, and the rule and the count of psql and sqlcmd. */
export async function* valueRows({ rows, dialect, header }: Table, { to, warn }: Reading): AsyncGenerator<Row> {
  for await (const row of rows(dialect)) {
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
