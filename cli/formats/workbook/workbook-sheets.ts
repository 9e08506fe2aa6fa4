/**
 * The sheets of an .xlsx file. read-excel-file reads them, but gets the archive unpacked: by itself it would unpack any
 * amount, and in workers, which the console's content security policy forbids.
 */
import { strFromU8, strToU8, type Unzipped, unzipSync, zipSync } from 'fflate';
import readWorkbook, { type CellValue } from 'read-excel-file/universal';
import { limits } from '../../../common/limits.ts';
import { messageOf } from '../../client/server.ts';

/** A number keeps its digits, as it may be a 64-bit integer. */
export type Cell = CellValue<{ readonly digits: string }> | null;

export interface Sheet {
  readonly name: string;
  /** Whether the workbook counts days from 1904, as old Excel for Mac did. */
  readonly is1904: boolean;
  readonly rows: readonly (readonly Cell[])[];
}

/** No text of a cell begins with these noncharacters. They carry what the library would take for an empty cell. */
export const errorMark = '\ufdd0';
export const uncalculatedMark = '\ufdd1';

const tooLarge = (limit = `${limits.workbookBytes / 2 ** 20} MiB, packed or unpacked`): Error =>
  new Error(`a workbook may have ${limit}: save the sheet as CSV, which may have any size`);

const damaged = (cause: unknown): Error =>
  new Error(`the workbook is damaged or incomplete (${messageOf(cause)}): get it again, or save the sheet as CSV`, {
    cause,
  });

/** The sheets that have cells. @throws {Error} the file is too large, damaged, or another kind of archive */
export async function sheetsOf(chunks: AsyncIterable<Uint8Array>): Promise<readonly Sheet[]> {
  const parts = unpacked(await bytesOf(chunks));
  const { is1904 } = prepare(parts);
  const archive = zipSync(parts, { level: 0 });
  const sheets = await readWorkbook(archive, { trim: false, parseNumber: (digits) => ({ digits }) }).catch(
    (cause: unknown) => {
      throw damaged(cause);
    },
  );
  const isFilled = (cell: Cell) => (typeof cell === 'string' ? /\S/.test(cell) : cell !== null);
  // A chart on a sheet of its own has no data.
  return sheets.flatMap(({ sheet, data = [] }) =>
    data.some((row) => row.some(isFilled)) ? { name: sheet, is1904, rows: data } : [],
  );
}

async function bytesOf(chunks: AsyncIterable<Uint8Array>): Promise<Uint8Array> {
  const parts: Uint8Array<ArrayBuffer>[] = [];
  let size = 0;
  for await (const chunk of chunks) {
    size += chunk.length;
    if (size > limits.workbookBytes) throw tooLarge();
    parts.push(new Uint8Array(chunk));
  }
  return new Uint8Array(await new Blob(parts).arrayBuffer());
}

function unpacked(bytes: Uint8Array): Unzipped {
  let total = 0;
  let parts: Unzipped;
  try {
    parts = unzipSync(bytes, {
      filter({ name, size, originalSize }) {
        if (!/^xl\/(?!calcChain|pivot|drawings|externalLinks).*\.xml(?:\.rels)?$/.test(name)) return false;
        total += Math.max(size, originalSize);
        return total <= limits.workbookBytes;
      },
    });
  } catch (cause) {
    throw damaged(cause);
  }
  if (total > limits.workbookBytes) throw tooLarge();
  if ('xl/workbook.xml' in parts) return parts;
  throw new Error(
    'the file is an archive, but no .xlsx workbook: save the sheet as .xlsx or CSV, or unpack the archive',
  );
}

/** Changes the parts where the library would misread them. @throws {Error} the sheets have too many cells */
function prepare(parts: Unzipped): Pick<Sheet, 'is1904'> {
  let is1904 = false;
  let cells = 0;
  for (const [name, bytes] of Object.entries(parts)) {
    const xml = strFromU8(bytes);
    if (name === 'xl/workbook.xml') {
      is1904 = /date1904="(?:1|true)"/.test(xml);
      // LibreOffice writes "true", and the library would read its dates four years early.
      parts[name] = strToU8(xml.replace('date1904="true"', 'date1904="1"'));
    }
    if (!/<(?:\w+:)?sheetData\b/.test(xml)) continue;
    cells += areaOf(xml);
    if (cells > limits.workbookCells)
      throw tooLarge(`${limits.workbookCells.toLocaleString('en-US')} cells, with the empty ones between its values`);
    parts[name] = strToU8(withGapsMarked(xml));
  }
  return { is1904 };
}

/** The library fills the rectangle around all values, and makes each row, however far below them it is. */
function areaOf(xml: string): number {
  let [rows, columns, lastRow] = [0, 0, 0];
  for (const [tag] of xml.matchAll(/<(?:\w+:)?(?:c|row)\s[^<>]*>/g)) {
    const [, letters = '', row = 0] = /\sr=["']([A-Z]*)(\d+)/.exec(tag) ?? [];
    lastRow = Math.max(lastRow, Number(row));
    if (letters === '' || tag.endsWith('/>')) continue;
    rows = lastRow;
    columns = Math.max(
      columns,
      [...letters].reduce((sum, letter) => sum * 26 + Number.parseInt(letter, 36) - 9, 0),
    );
  }
  return Math.max(rows * columns, lastRow);
}

/** A cell with a formula, a value or both: ECMA-376, part 1, 18.3.1.4. */
const cellElement =
  /<(\w+:|)c(\s[^<>]*)>\s*(<\1f\b[^<>]*(?:\/>|>[^<]*<\/\1f>)\s*)?(?:<\1v>([^<]*)<\/\1v>\s*|<\1v\s*\/>\s*)?<\/\1c>/g;

function withGapsMarked(xml: string): string {
  if (!/ t="e"|[<:]f[ >]/.test(xml)) return xml;
  return xml.replace(cellElement, (cell, prefix: string, attributes: string, formula?: string, value = '') => {
    const isError = attributes.includes(' t="e"');
    if (!isError && (formula === undefined || value !== '' || attributes.includes(' t="str"'))) return cell;
    const text = isError ? `${errorMark}${value}` : uncalculatedMark;
    return `<${prefix}c${attributes.replace(/ t="\w+"/, '')} t="str"><${prefix}v>${text}</${prefix}v></${prefix}c>`;
  });
}
