/**
 * Counter: a number to which concurrent increments add up.
 *
 * Why totals, not steps: a cell's totals only grow, so applying an increment is a maximum. A remove raises the floors
 * to the totals that it had seen, so an increment that it had not seen survives (M8). Such an increment may bring back
 * a cell that the remove dropped; the cell then starts at the increment's own `before`, or the removed amount would be
 * counted again.
 *
 * Source: PN-counter, Shapiro et al., A comprehensive study of Convergent and Commutative Replicated Data Types (INRIA
 * RR-7506, 2011). Births and floors are ours.
 */

import { sumOfAmounts } from '../../common/amounts.ts';
import { type Entry, type Stamp, sameStamp } from './stamp.ts';
import type { CellTotals, Totals } from './totals.ts';
import type { Origin, Writer } from './version.ts';
import { aboveFloor, amountIn, noteReset, type Voided, voidUpTo, without } from './voided.ts';

/** The count of one origin since one birth. Each floor is <= its total, and at least one is below it. */
export interface Cell extends CellTotals {
  readonly origin: Origin;
  /** The sequence number of the transaction that created the cell. */
  readonly birth: number;
  /** M26. The effect of void transactions on the cell; nearly always undefined. */
  readonly voided?: Voided | undefined;
}

/** Presence and bases are sorted latest first, cells by origin, then birth. A counter without presence is hidden. */
export interface Counter {
  readonly presence: readonly Stamp[];
  readonly bases: readonly Entry<number>[];
  readonly cells: readonly Cell[];
}

export const emptyCounter: Counter = { presence: [], bases: [], cells: [] };

/** The latest base plus the decimal sum of the cells. The value saturates at the largest finite number. */
export function counterValue({ bases, cells }: Counter): number {
  const base = bases[0]?.value ?? 0;
  return cells.length === 0 ? base : saturated(sumOfAmounts(termsOf(base, cells)));
}

function termsOf(base: number, cells: readonly Cell[]): readonly number[] {
  const terms = [base];
  for (const { up, down, upFloor, downFloor, voided } of cells) {
    terms.push(up, -upFloor, -down, downFloor);
    if (voided) terms.push(-amountIn(voided.up), amountIn(voided.down));
  }
  return terms;
}

/**
 * The value as a sum of floats, by which the log judges minimums. That is part of the log's format: replicas of every
 * release must come to the same ruling. Such a sum depends on its order, so the order of the cells is fixed.
 */
export function floatValue({ bases, cells }: Counter): number {
  let counted = 0;
  for (const cell of cells) counted += countOf(cell);
  return saturated((bases.at(0)?.value ?? 0) + counted);
}

/** The most by which `floatValue` may miss the value, apart from noise in the totals. */
export function floatError({ bases, cells }: Counter): number {
  const terms = termsOf(bases.at(0)?.value ?? 0, cells);
  const size = terms.reduce((sum, term) => sum + Math.abs(term), 0);
  return size <= Number.MAX_SAFE_INTEGER && terms.every(Number.isInteger) ? 0 : size * Number.EPSILON;
}

const saturated = (value: number): number => Math.min(Math.max(value, -Number.MAX_VALUE), Number.MAX_VALUE);

function countOf({ up, down, upFloor, downFloor, voided }: Cell): number {
  const counted = up - upFloor - (down - downFloor);
  return voided === undefined ? counted : counted - without(voided);
}

export function compareCells(a: Pick<Cell, 'origin' | 'birth'>, b: Pick<Cell, 'origin' | 'birth'>): number {
  if (a.origin !== b.origin) return a.origin < b.origin ? -1 : 1;
  return a.birth - b.birth;
}

/** A spent cell contributes nothing and is dropped. */
const isSpent = ({ up, down, upFloor, downFloor }: CellTotals): boolean => up === upFloor && down === downFloor;

/** Whether a write that resets the counter must name this cell's floors. */
export const aboveFloors = (cell: CellTotals): boolean => !isSpent(cell);

/** Applies an increment to the cells. M28: if its cell is below `before`, the log lacks the increments between. */
export function countInto(
  cells: readonly Cell[],
  origin: Origin,
  birth: number,
  before: Totals,
  after: Totals,
): readonly Cell[] {
  const here = cells.find((cell) => cell.origin === origin && cell.birth === birth);
  const from = here
    ? voidUpTo(here, before)
    : { origin, birth, up: before.up, down: before.down, upFloor: before.up, downFloor: before.down };
  return replaceCell(cells, { ...from, up: Math.max(from.up, after.up), down: Math.max(from.down, after.down) });
}

/** M8. Applies a reset that had seen these totals. If the cell does not exist here, there is nothing to reset. */
export function raiseFloors(cells: readonly Cell[], origin: Origin, birth: number, seen: Totals): readonly Cell[] {
  const here = cells.find((cell) => cell.origin === origin && cell.birth === birth);
  return here === undefined ? cells : replaceCell(cells, reset(here, seen));
}

function reset(cell: Cell, seen: Totals): Cell {
  return aboveFloor({
    ...cell,
    // Never above the totals here: an increment that the reset had seen may have been refused since.
    upFloor: Math.min(Math.max(cell.upFloor, seen.up), cell.up),
    downFloor: Math.min(Math.max(cell.downFloor, seen.down), cell.down),
  });
}

/**
 * M26. Applies an increment of a void transaction. It does not count, but later increments of its origin continue from
 * `after`.
 */
export function countNothing(cells: readonly Cell[], origin: Origin, birth: number, after: Totals): readonly Cell[] {
  const here = cells.find((cell) => cell.origin === origin && cell.birth === birth);
  return here === undefined ? cells : replaceCell(cells, voidUpTo(here, after));
}

/** M26. Notes that writers who had seen a transaction had seen these totals, even if they had no such cell. */
export function noteSeen(
  cells: readonly Cell[],
  origin: Origin,
  birth: number,
  seen: Totals,
  stamp: Stamp,
): readonly Cell[] {
  const here = cells.find((cell) => cell.origin === origin && cell.birth === birth);
  return here === undefined ? cells : replaceCell(cells, noteReset(here, { stamp, up: seen.up, down: seen.down }));
}

/**
 * M26. Applies a reset by a writer who had seen noted transactions. For that writer the cells did not exist, so
 * the reset has no floors for them.
 */
export function resetSeen(cells: readonly Cell[], writer: Writer): readonly Cell[] {
  let kept = cells;
  for (const cell of cells)
    for (const seen of cell.voided?.resets ?? [])
      if (writer.covers(seen.stamp)) kept = raiseFloors(kept, cell.origin, cell.birth, seen);
  return kept;
}

function replaceCell(cells: readonly Cell[], cell: Cell): readonly Cell[] {
  const [only] = cells;
  if (only === undefined || (cells.length === 1 && compareCells(only, cell) === 0)) return isSpent(cell) ? [] : [cell];
  const before = cells.filter((other) => compareCells(other, cell) < 0);
  const after = cells.filter((other) => compareCells(other, cell) > 0);
  return isSpent(cell) ? [...before, ...after] : [...before, cell, ...after];
}

export function sameCounter(a: Counter, b: Counter): boolean {
  return (
    a.presence.length === b.presence.length &&
    a.bases.length === b.bases.length &&
    a.cells.length === b.cells.length &&
    a.presence.every((stamp, index) => isSame(stamp, b.presence[index])) &&
    a.bases.every(
      ({ stamp, value }, index) => value === b.bases[index]?.value && isSame(stamp, b.bases[index]?.stamp),
    ) &&
    a.cells.every((cell, index) => isSameCell(cell, b.cells[index]))
  );
}

const isSame = (a: Stamp, b: Stamp | undefined): boolean => b !== undefined && sameStamp(a, b);

/** Whether both have the same count. Void transactions change the totals of a cell, but not its count. */
const isSameCell = (a: Cell, b: Cell | undefined): boolean =>
  b !== undefined && compareCells(a, b) === 0 && decimalCountOf(a) === decimalCountOf(b);

const decimalCountOf = (cell: Cell): number => sumOfAmounts(termsOf(0, [cell]));
