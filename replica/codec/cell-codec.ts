/** The cells of counters as bytes. See docs/internals/formats.md, "Documents". */
import { aboveFloors, type Cell, compareCells } from '../crdt/counter.ts';
import type { VoidCount, Voided, VoidReset } from '../crdt/voided.ts';
import type { ByteReader } from './byte-reader.ts';
import type { ByteWriter } from './byte-writer.ts';
import type { SkippingReader } from './skipping-reader.ts';
import type { StampReader, StampWriter } from './stamp-codec.ts';
import { readNumber, readOrigin, readTotals, skipValue, writeNumber, writeTotals } from './value-codec.ts';

/** Written in place of an origin. A cell's void counts and resets follow, and then the cell itself. */
const noOrigin = '';

export function writeCells(writer: ByteWriter, stamps: StampWriter, cells: readonly Cell[]): void {
  if (cells.length > 0) writer.varint(cells.length);
  for (const cell of cells) {
    if (cell.voided) writeVoided(writer, stamps, cell.voided);
    writer.string(cell.origin);
    writer.varint(cell.birth);
    writeTotals(writer, cell);
    writeTotals(writer, { up: cell.upFloor, down: cell.downFloor });
  }
}

function writeVoided(writer: ByteWriter, stamps: StampWriter, { up, down, resets }: Voided): void {
  stamps.hasVoided = true;
  writer.string(noOrigin);
  for (const counts of [up, down]) {
    writer.varint(counts.length);
    for (const { from, upTo, amount } of counts) for (const number of [from, upTo, amount]) writeNumber(writer, number);
  }
  writer.varint(resets.length);
  for (const reset of resets) {
    stamps.write(writer, reset.stamp);
    writeTotals(writer, reset);
  }
}

/** @param count the number of cells */
export function readCells(reader: ByteReader, stamps: StampReader, count: number): readonly Cell[] {
  const cells: Cell[] = [];
  let last: Cell | undefined;
  for (let left = count; left > 0; left--) {
    let origin = reader.string();
    let voided: Voided | undefined;
    if (stamps.mayBeVoided && origin === noOrigin) {
      voided = readVoided(reader, stamps);
      origin = reader.string();
    }
    readOrigin(reader, origin);
    const birth = reader.varint();
    const { up, down } = readTotals(reader);
    const floors = readTotals(reader);
    const cell: Cell = { origin, birth, up, down, upFloor: floors.up, downFloor: floors.down, voided };
    if (floors.up > up || floors.down > down || !aboveFloors(cell)) throw reader.malformed('a cell counts nothing');
    if (voided) checkVoided(reader, cell, voided);
    if (last && compareCells(last, cell) >= 0) throw reader.malformed('cells are out of order');
    last = cell;
    cells.push(cell);
  }
  return cells;
}

/** Passes a cell that has no void amounts. */
export function skipCell(reader: SkippingReader): void {
  reader.skipString();
  reader.skipVarint();
  // Two totals, and their floors.
  for (let left = 4; left > 0; left--) skipValue(reader, 0);
}

function readVoided(reader: ByteReader, stamps: StampReader): Voided {
  const counts = () =>
    reader.list(3, (): VoidCount => {
      const [from, upTo, amount] = [readNumber(reader), readNumber(reader), readNumber(reader)];
      return { from, upTo, amount };
    });
  const up = counts();
  const down = counts();
  const resets = reader.list(3, (): VoidReset => ({ stamp: stamps.read(reader), ...readTotals(reader) }));
  if (up.length + down.length + resets.length === 0) throw reader.malformed('a part is empty');
  return { up, down, resets };
}

function checkVoided(reader: ByteReader, { up, down, upFloor, downFloor }: Cell, voided: Voided): void {
  for (const [counts, floor, total] of [[voided.up, upFloor, up] as const, [voided.down, downFloor, down] as const]) {
    let last = floor;
    for (const { from, upTo, amount } of counts) {
      if (from < last || upTo > total || amount <= 0 || amount > upTo - from)
        throw reader.malformed('the void amounts of a cell do not match its totals');
      last = upTo;
    }
  }
}
