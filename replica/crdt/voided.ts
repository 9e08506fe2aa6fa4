/**
 * The traces of void transactions in a counter's cell (M26). An increment names the totals of its origin before and
 * after it. If an earlier increment is void, the totals of later ones include its amount, which must not count. A void
 * reset drops cells for its writer, so a later reset by that writer names no floors for them. The amount of a
 * transaction that the log went on without is void, too (M28).
 */
import { minus, sumOfAmounts } from '../../common/amounts.ts';
import { documentLimits } from '../../common/limits/documents.ts';
import type { Stamp } from './stamp.ts';
import type { CellTotals, Totals } from './totals.ts';

/** The part of an origin's total above `from` and up to `upTo` contains `amount` that does not count. */
export interface VoidCount {
  readonly from: number;
  readonly upTo: number;
  readonly amount: number;
}

/** The totals that a void reset had seen, or that an increment reached which others may have seen as void. */
export interface VoidReset extends Totals {
  readonly stamp: Stamp;
}

/** At least one of the lists is not empty. Void counts are in rising order, do not overlap, and are above the floor. */
export interface Voided {
  readonly up: readonly VoidCount[];
  readonly down: readonly VoidCount[];
  /** In the order in which they were applied. Each one had seen totals above the floors. */
  readonly resets: readonly VoidReset[];
}

interface VoidableCell extends CellTotals {
  readonly voided?: Voided | undefined;
}

const nothing: Voided = { up: [], down: [], resets: [] };

const sumOf = (counts: readonly VoidCount[]): number => counts.reduce((sum, { amount }) => sum + amount, 0);

/** The decimal sum of void amounts. Each is stored as a difference of floats, with the noise of its totals. */
export const amountIn = (counts: readonly VoidCount[]): number =>
  sumOfAmounts(counts.map(({ from, upTo, amount }) => minus(Math.min(from + amount, upTo), from)));

/** The amount by which the totals of a cell are too high, as a sum of floats. */
export const without = ({ up, down }: Voided): number => sumOf(up) - sumOf(down);

/** Whether a cell has counted up to these totals. */
export const hasReached = (cell: Totals, { up, down }: Totals): boolean => cell.up >= up && cell.down >= down;

/** M26, M28. Raises the totals of a cell, and marks the difference as void. */
export function voidUpTo<Cell extends VoidableCell>(cell: Cell, totals: Totals): Cell {
  if (hasReached(cell, totals)) return cell;
  const { up, down, resets } = cell.voided ?? nothing;
  return aboveFloor({
    ...cell,
    up: Math.max(cell.up, totals.up),
    down: Math.max(cell.down, totals.down),
    voided: { up: withCount(up, cell.up, totals.up), down: withCount(down, cell.down, totals.down), resets },
  });
}

export function noteReset<Cell extends VoidableCell>(cell: Cell, reset: VoidReset): Cell {
  const { up, down, resets } = cell.voided ?? nothing;
  return aboveFloor({ ...cell, voided: { up, down, resets: [...resets, reset].slice(-documentLimits.voidsInCell) } });
}

/**
 * Drops void amounts and resets that the floors have passed. Raises a floor above void amounts that directly follow it.
 */
export function aboveFloor<Cell extends VoidableCell>(cell: Cell): Cell {
  const { voided } = cell;
  if (voided === undefined) return cell;
  const up = countsAbove(voided.up, cell.upFloor);
  const down = countsAbove(voided.down, cell.downFloor);
  const resets = voided.resets.filter((seen) => seen.up > up.floor || seen.down > down.floor);
  const isEmpty = up.counts.length + down.counts.length + resets.length === 0;
  return {
    ...cell,
    upFloor: up.floor,
    downFloor: down.floor,
    voided: isEmpty ? undefined : { up: up.counts, down: down.counts, resets },
  };
}

function withCount(counts: readonly VoidCount[], from: number, upTo: number): readonly VoidCount[] {
  if (upTo <= from) return counts;
  const last = counts.at(-1);
  const isOne = last !== undefined && last.upTo === from && isAllVoid(last);
  const begun = isOne ? last.from : from;
  const all = [...(isOne ? counts.slice(0, -1) : counts), { from: begun, upTo, amount: upTo - begun }];
  const [first, second, ...rest] = all;
  if (all.length <= documentLimits.voidsInCell || first === undefined || second === undefined) return all;
  const span = second.upTo - first.from;
  return [{ from: first.from, upTo: second.upTo, amount: Math.min(first.amount + second.amount, span) }, ...rest];
}

const isAllVoid = ({ from, upTo, amount }: VoidCount): boolean => amount === upTo - from;

function countsAbove(counts: readonly VoidCount[], floor: number) {
  let risen = floor;
  const kept: VoidCount[] = [];
  for (const count of counts) {
    if (count.upTo <= risen) continue;
    const from = Math.max(count.from, risen);
    const above = { from, upTo: count.upTo, amount: Math.min(count.amount, count.upTo - from) };
    if (from === risen && isAllVoid(above)) risen = count.upTo;
    else kept.push(from === count.from ? count : above);
  }
  return { floor: risen, counts: kept.length === counts.length && risen === floor ? counts : kept };
}
