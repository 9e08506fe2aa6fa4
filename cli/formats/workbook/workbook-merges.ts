/** A workbook saves the value of merged cells once. It may be a name for each row, or one amount for them all. */
import type { FileOptions } from '../../client/reading.ts';
import { columnOf, type Sheet } from './sheet.ts';

function rangeOf(name: string) {
  const [, letters = '', first, last] = /^([A-Z]+)(\d+):[A-Z]+(\d+)$/.exec(name) ?? [];
  return { name, index: columnOf(letters) - 1, first: Number(first), last: Number(last) };
}

/** @throws {Error} a value is merged across rows below the header, and `--merged` does not say which rows get it */
export function withMergedCellsSettled(sheet: Sheet, headerLine: number, { merged }: FileOptions): Sheet['rows'] {
  const ranges = sheet.merged
    .map(rangeOf)
    .map((range) => ({ ...range, value: sheet.rows[range.first - 1]?.[range.index] ?? null }))
    .filter(({ last, value }) => last > headerLine && value !== null);
  const [example] = ranges;
  if (example === undefined || merged === 'first') return sheet.rows;
  if (merged === undefined) {
    const choices = 'to their first row (--merged first) or to each (--merged each)';
    throw new Error(
      `line ${example.first}: the value of the merged cells ${example.name} may belong ${choices}: say which`,
    );
  }
  const rows = sheet.rows.map((cells) => [...cells]);
  for (const { index, first, last, value } of ranges.filter((range) => range.first > headerLine))
    for (const cells of rows.slice(first, last)) {
      while (cells.length < index) cells.push(null);
      cells[index] = value;
    }
  return rows;
}
