/** The totals of a counter cell, which both documents and wire operations have. */
import { minus } from '../../common/amounts.ts';

/** The sums added to a counter cell and subtracted from it; both are >= 0. */
export interface Totals {
  readonly up: number;
  readonly down: number;
}

/** An origin's totals since one birth, which only grow, and the part of them that was reset. */
export interface CellTotals extends Totals {
  readonly upFloor: number;
  readonly downFloor: number;
}

/** What an increment adds to its counter. */
export const amountOf = ({ before, after }: { readonly before: Totals; readonly after: Totals }): number =>
  minus(minus(after.up, before.up), minus(after.down, before.down));
