/** Notices rows that a line break has split, that are cut off, or that stray quotes have joined. */
import type { Layout } from './csv-layout.ts';
import type { Row } from './csv-rows.ts';

export const isShort = ({ line, cells, width }: Row, { header }: Layout): boolean =>
  line > header.line && cells.length > 0 && width < header.cells.length;

/** The lines of one cell that lacks its quotes: some paragraphs. */
const mostParts = 100;

/** Holds short rows back until it is clear whether they add up to a whole one. */
class Parts {
  readonly #layout: Layout;
  readonly #held: Row[] = [];

  constructor(layout: Layout) {
    this.#layout = layout;
  }

  /** @returns the rows whose turn it is */
  add(row: Row): readonly Row[] {
    const held = this.#held;
    const isPart = row.width === 1 ? held.length > 0 : isShort(row, this.#layout);
    if (!isPart || held.length === mostParts) return [...held.splice(0), row];
    const first = held[0] ?? row;
    if (first === row || row.width === 1) {
      held.push(row);
      return [];
    }
    if (first.width + row.width - 1 !== this.#layout.width) return held.splice(0, held.length, row);
    const damage = `lines ${first.line} to ${row.line} look like one row: put the value with the line break in quotes`;
    return [...held.splice(0), row].map((part) => ({ ...part, damage }));
  }

  end(): readonly Row[] {
    const damage = (width: number) =>
      `the file ends after ${width} of ${this.#layout.width} cells: get the whole file, or end the line if nothing is missing`;
    return this.#held.map((row) => (row.isUnended && row.width > 1 ? { ...row, damage: damage(row.width) } : row));
  }
}

/** Some programs leave out the empty cells at the end of a row. In their files, short rows add up by chance. */
function isRagged(layout: Layout): boolean {
  const parts = new Parts(layout);
  const rows = layout.below.flatMap((row) => parts.add(row));
  const isUnexplained = (row: Row) => row.width > 1 && isShort(row, layout) && row.damage === undefined;
  return rows.some(isUnexplained) || rows.every((row) => isShort(row, layout));
}

export async function* withDamageMarked(rows: AsyncIterable<Row>, layout: Layout): AsyncGenerator<Row> {
  if (isRagged(layout)) return yield* rows;
  const parts = new Parts(layout);
  for await (const row of rows) for (const each of parts.add(row)) yield each;
  yield* parts.end();
}

/** @returns the last line of a row of several lines, if each would be a whole row without the quotes */
export function endOfJoinedRows({ line, cells, width }: Row, separator: string, layout: Layout): number | undefined {
  if (!cells.some((cell) => cell.includes(separator) && /[\r\n]/.test(cell))) return undefined;
  const lines = `${cells.join(separator)}${separator.repeat(width - cells.length)}`.split(/\r\n?|\n/);
  const areWhole = lines.every((text) => text === '' || text.split(separator).length === layout.width);
  return areWhole ? line + lines.length - 1 : undefined;
}
