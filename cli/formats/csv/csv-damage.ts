/** Notices rows that a line break has split, that are cut off, or that stray quotes have joined. */
import type { FileOptions } from '../../client/reading.ts';
import type { Layout } from './csv-layout.ts';
import type { Row } from './csv-rows.ts';

const isShort = ({ line, cells, width }: Row, { header }: Layout): boolean =>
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

/** Nothing shows which cell a short row lacks, so its values may stand under the wrong names. */
function markedIfShort(row: Row, layout: Layout): Row {
  if (row.damage !== undefined || row.width === 1 || !isShort(row, layout)) return row;
  const problem = `it has only ${row.width} of ${layout.header.cells.length} cells`;
  const damage = `${problem}: add the others, or give --short-rows if only its last ones are missing`;
  return { ...row, damage, flag: '--short-rows' };
}

export async function* withDamageMarked(
  rows: AsyncIterable<Row>,
  layout: Layout,
  { shortRows }: FileOptions,
): AsyncGenerator<Row> {
  const parts = isRagged(layout) ? undefined : new Parts(layout);
  const marked = (row: Row) => (shortRows ? row : markedIfShort(row, layout));
  for await (const row of rows) for (const each of parts?.add(row) ?? [row]) yield marked(each);
  yield* parts?.end().map(marked) ?? [];
}

/** @returns the last line of a row of several lines, if each would be a whole row without the quotes */
export function endOfJoinedRows({ line, cells, width }: Row, separator: string, layout: Layout): number | undefined {
  if (!cells.some((cell) => cell.includes(separator) && /[\r\n]/.test(cell))) return undefined;
  // The commas of sentences may fit by chance, and an export sets its quotes rightly.
  if (separator === ',' && (cells.some((cell) => cell.includes(', ')) || layout.header.cells[0] === '_id'))
    return undefined;
  const lines = `${cells.join(separator)}${separator.repeat(width - cells.length)}`.split(/\r\n?|\n/);
  const areWhole = lines.every((text) => text === '' || text.split(separator).length === layout.width);
  return areWhole ? line + lines.length - 1 : undefined;
}
