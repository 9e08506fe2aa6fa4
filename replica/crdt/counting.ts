/**
 * Chooses the cell into which an origin counts an amount. A cell's totals are floats that only grow, so after enough
 * large amounts they cannot hold a small one. The origin then begins another cell. Each further cell admits only
 * amounts a tenth as large as the one before, and so takes ten times as many requests to fill. Thus an origin has few
 * cells, and there is always room for a small amount.
 */
import { plus, unitsOf } from '../../common/amounts.ts';
import { counterLimits } from '../../common/limits/counters.ts';
import type { Cell } from './counter.ts';
import type { Totals } from './totals.ts';

/** An increment as it travels. */
export interface Count {
  readonly birth: number;
  readonly before: Totals;
  readonly after: Totals;
}

type OwnCell = Pick<Cell, 'birth' | 'up' | 'down'>;

const { rounding } = counterLimits;

/** Below this total, rounding to 15 digits touches only places that are noise. */
const finestTotal = 10 ** (counterLimits.digits - counterLimits.exactPlaces);

/**
 * @param own the cells of the origin, oldest first
 * @param birth of a cell that this transaction begins
 * @returns undefined if no cell has room for the amount
 */
export function countFor(own: readonly OwnCell[], birth: number, by: number): Count | undefined {
  const side = by < 0 ? 'down' : 'up';
  const amount = Math.abs(by);
  const admits = (place: number) => place === 0 || amount <= counterLimits.value / 10 ** (place - 1);
  const admitting = own.filter((_, place) => admits(place));
  const mayBegin = admits(own.length) && own.every((cell) => cell.birth !== birth);
  const cell =
    admitting.findLast((one) => holdsExactly(one[side], amount)) ??
    (mayBegin ? { birth, up: 0, down: 0 } : admitting.findLast((one) => holdsRounded(one[side], amount)));
  if (cell === undefined) return undefined;
  const before = { up: cell.up, down: cell.down };
  // A total with noise may be rounded down, but must never fall.
  return { birth: cell.birth, before, after: { ...before, [side]: Math.max(cell[side], plus(cell[side], amount)) } };
}

function holdsExactly(total: number, amount: number): boolean {
  const sum = plus(total, amount);
  return sum < finestTotal || (Number.isFinite(sum) && unitsOf(sum) === unitsOf(total) + unitsOf(amount));
}

const holdsRounded = (total: number, amount: number): boolean =>
  total + amount < rounding.total && total <= amount * rounding.totalPerAmount;
