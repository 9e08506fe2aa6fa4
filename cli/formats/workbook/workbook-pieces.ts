/**
 * Hands the rows of a sheet to the library in pieces, each as a sheet of its own. The library parses a sheet in chunks,
 * halves their size after a slow one, and calls itself for the next, so a long sheet overflows the stack of a slow
 * machine.
 */
import type { Sheet } from './sheet.ts';

/** The first two chunks hold at least so many. */
const pieceCharacters = 96 * 1024;

export interface Piece {
  /** A sheet whose rows are numbered from 1. Its cells keep their addresses, which the library's errors name. */
  readonly xml: string;
  /** The number that each row has in the whole sheet. */
  readonly lines: readonly number[];
}

const sheetData = /<\/?(?:\w+:)?sheetData\b[^<>]*>/;
const rowStart = /(?=<(?:\w+:)?row[\s/>])/;
const rowTag = /^(<(?:\w+:)?row)\b[^<>]*?(\/?>)/;
/** In the row's own tag, or else in that of its first cell. */
const rowNumber = /<[^<>]*?\sr=["'][A-Z]*(\d+)/;

/** @returns the sheet without the rows that are in the pieces */
export function inPieces(xml: string): { readonly rest: string; readonly pieces: readonly Piece[] } {
  if (xml.length <= pieceCharacters) return { rest: xml, pieces: [] };
  const [, content, end] = xml.split(sheetData);
  // The library reports a sheet that is cut off.
  if (content === undefined || end === undefined) return { rest: xml, pieces: [] };
  const pieces: Piece[] = [];
  let rows = '';
  let lines: number[] = [];
  const close = () => {
    pieces.push({ xml: sheetOf(rows), lines });
    rows = '';
    lines = [];
  };
  for (const row of content.split(rowStart)) {
    const line = rowNumber.exec(row)?.[1];
    if (line === undefined) continue;
    if (rows.length + row.length > pieceCharacters) close();
    lines.push(Number(line));
    rows += row.replace(rowTag, `$1 r="${lines.length}"$2`);
  }
  close();
  return { rest: sheetOf(''), pieces };
}

const sheetOf = (rows: string): string => `<worksheet><sheetData>${rows}</sheetData></worksheet>`;

export interface ParsedPiece extends Pick<Piece, 'lines'>, Pick<Sheet, 'rows'> {}

/** The rectangle around the values of all pieces. @throws {Error} a row is out of order */
export function joined(pieces: readonly ParsedPiece[]): Sheet['rows'] {
  const width = Math.max(...pieces.map(({ rows }) => rows[0]?.length ?? 0));
  const empty: Sheet['rows'][number] = Array(width).fill(null);
  const all: Sheet['rows'][number][] = [];
  for (const { lines, rows } of pieces) {
    for (const [at, line] of lines.entries()) {
      const row = rows[at];
      if (row === undefined) break;
      if (line <= all.length) throw new Error(`row ${line} follows row ${all.length}`);
      while (all.length < line - 1) all.push(empty);
      all.push(row.length === width ? row : [...row, ...empty.slice(row.length)]);
    }
  }
  return all;
}
