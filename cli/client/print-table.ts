/** Prints rows in aligned columns. */
import { printable } from '../../common/printable.ts';

export function printTable(rows: readonly (readonly unknown[])[]): void {
  const cells = rows.map((row) => row.map((cell) => printable(String(cell))));
  const widthOf = (column: number) => cells.reduce((widest, row) => Math.max(widest, row[column]?.length ?? 0), 0);
  const widths = cells[0]?.map((_, column) => widthOf(column)) ?? [];
  for (const row of cells) {
    const line = row.map((cell, column) => cell.padEnd(widths[column] ?? 0)).join('  ');
    console.log(line.trimEnd());
  }
}
