/** Draws the result of a live query as a table of text. */
import { styleText } from 'node:util';

export interface Row {
  readonly id: string;
  readonly value: Readonly<Record<string, unknown>>;
}

/** What the last event did to a row. */
export type Mark = 'new' | 'changed' | 'moved';

const marks = {
  new: { sign: '+', colour: 'green' },
  changed: { sign: '~', colour: 'yellow' },
  moved: { sign: '↕', colour: 'cyan' },
} as const satisfies Readonly<Record<Mark, unknown>>;

const widestColumn = 32;
const gap = '  ';

export interface TableOptions {
  readonly rows: readonly Row[];
  readonly marked: ReadonlyMap<string, Mark>;
  /** In characters. Columns for which there is no room are left out. */
  readonly width: number;
  readonly isColoured: boolean;
}

/** @returns the lines of the table: a header, and one for each row */
export function tableOf({ rows, marked, width, isColoured }: TableOptions): readonly string[] {
  const names = [...new Set(['_id', ...rows.flatMap(({ value }) => Object.keys(value))])];
  let left = width - 1;
  const columns = names.flatMap((name) => {
    const cells = rows.map(({ value }) => textOf(value[name]));
    const widest = Math.min(widestColumn, Math.max(...[textOf(name), ...cells].map((cell) => [...cell].length)));
    if (gap.length + widest > left) return [];
    left -= gap.length + widest;
    return [{ name: textOf(name), cells, widest }];
  });
  const lineOf = (sign: string, cells: readonly string[]) =>
    [sign, ...cells.map((cell, index) => padded(cell, columns[index]?.widest ?? 0))].join(gap).trimEnd();
  const header = lineOf(
    ' ',
    columns.map(({ name }) => name),
  );
  return [
    isColoured ? styleText('bold', header) : header,
    ...rows.map(({ id }, index) => {
      const mark = marked.get(id);
      const line = lineOf(
        mark === undefined ? ' ' : marks[mark].sign,
        columns.map(({ cells }) => cells[index] ?? ''),
      );
      return mark === undefined || !isColoured ? line : styleText(marks[mark].colour, line);
    }),
  ];
}

/** A document may contain anything, also sequences that would control the terminal. */
function textOf(value: unknown): string {
  if (value === undefined || value === null) return '';
  return (typeof value === 'string' ? value : JSON.stringify(value)).replaceAll(/\p{C}+/gu, ' ');
}

function padded(cell: string, width: number): string {
  const characters = [...cell];
  const text = characters.length > width ? `${characters.slice(0, width - 1).join('')}…` : cell;
  return text + ' '.repeat(width - Math.min(width, characters.length));
}
