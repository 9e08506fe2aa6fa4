/** A sheet as plain data, which a worker can hand to a page. */
import type { CellValue } from './xlsx-libraries.ts';

/** A number keeps its digits, as it may be a 64-bit integer. */
export type Cell = CellValue<{ readonly digits: string }> | null;

export interface Sheet {
  readonly name: string;
  readonly isHidden: boolean;
  /** Whether the workbook counts days from 1904, as old Excel for Mac did. */
  readonly is1904: boolean;
  /** The ranges of merged cells that span rows, such as `A2:A5`. */
  readonly merged: readonly string[];
  readonly rows: readonly (readonly Cell[])[];
}

/** No text of a cell begins with these noncharacters. They carry what the library would take for an empty cell. */
export const errorMark = '\ufdd0';
export const uncalculatedMark = '\ufdd1';

/** 1 for `A`, and 27 for `AA`. */
export const columnOf = (letters: string): number =>
  [...letters].reduce((sum, letter) => sum * 26 + Number.parseInt(letter, 36) - 9, 0);
