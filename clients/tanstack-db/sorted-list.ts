/**
 * The first rows of one filter and order, for all queries that ask for some of them. It grows by one more live query,
 * which begins at the last value, so no row travels again.
 * Invariant, once it has settled: each section has all rows from its own start to that of the next.
 */
import { anySignal } from '../connection/signals.ts';
import { valueAt } from './changes.ts';
import { allOf, emptyAt, isOrderedAlike, longestPage, type Order, type Selection } from './selection.ts';

type Rows = ReadonlyMap<string, unknown>;
type Value = string | number;

/** Runs a live query until the signal ends. Resolves with its result, which stays current. */
export type Follow = (selection: Selection, closed: AbortSignal, changed?: () => void) => Promise<Rows>;

interface Range {
  readonly from?: Value | undefined;
  /** Not included. */
  readonly to?: Value | undefined;
  readonly first?: number;
}

interface Section extends Range {
  readonly rows: Rows;
  readonly closed: AbortController;
}

/** Growing by half keeps the number of live queries logarithmic. */
const growth = 1.5;

/** New rows pile up at the top of a list. It begins anew if it has so many times the rows that are asked for. */
const mostExcess = 4;

export class SortedList {
  /** Whether it has failed, or nobody uses it. */
  hasEnded = false;
  readonly #where: Selection['where'];
  readonly #order: Order;
  readonly #follow: Follow;
  readonly #closed = new AbortController();
  /** How many rows each query asks for. */
  readonly #wanted = new Map<AbortSignal, number>();
  readonly #lent = new Set<{ readonly value: Value; lost(): void }>();
  readonly #sections: Section[] = [];
  #settled = Promise.resolve();

  constructor(where: Selection['where'], order: Order, follow: Follow) {
    this.#where = where;
    this.#order = order;
    this.#follow = follow;
  }

  /** Has at least so many rows until the signal ends. */
  keep(count: number, closed: AbortSignal): Promise<void> {
    this.#wanted.set(closed, count);
    closed.addEventListener('abort', () => {
      this.#wanted.delete(closed);
      if (this.#wanted.size > 0) return;
      this.hasEnded = true;
      this.#recall();
      this.#closed.abort();
    });
    return this.#settle();
  }

  /**
   * After each page, TanStack DB asks for all rows with its last value.
   * @param lost is called once the list may lack some of them @returns undefined if it may do so now
   */
  lend(value: unknown, closed: AbortSignal, lost: () => void): Promise<void> | undefined {
    if (!isValue(value) || !this.#hasAll(value)) return undefined;
    const loan = { value, lost };
    this.#lent.add(loan);
    closed.addEventListener('abort', () => this.#lent.delete(loan));
    return this.#settled;
  }

  #hasAll(value: Value): boolean {
    const last = this.#sections.at(-1);
    if (this.hasEnded || last === undefined) return false;
    return !isFull(last) || this.#values(last).some((other) => isValue(other) && this.#isBefore(value, other));
  }

  #recall(): void {
    for (const loan of this.#lent) if (!this.#hasAll(loan.value) && this.#lent.delete(loan)) loan.lost();
  }

  readonly #settle = (): Promise<void> => {
    this.#settled = this.#settled.then(() => this.#mend());
    const fail = () => {
      this.hasEnded = true;
    };
    void this.#settled.catch(fail).then(() => this.#recall());
    return this.#settled;
  };

  async #mend(): Promise<void> {
    if (this.hasEnded) return;
    const [sections, wanted] = [this.#sections, Math.max(...this.#wanted.values())];
    let above = 0;
    for (const [at, section] of sections.entries()) {
      const to = sections[at + 1]?.from;
      if (to === undefined) break;
      const count = this.#countBefore(section, to);
      // New rows have pushed its last ones out.
      if (count === section.first) return await this.#splice(at, 1, { from: section.from, to });
      above += count;
    }
    const last = sections.at(-1);
    if (last === undefined || above > mostExcess * wanted)
      return await this.#splice(0, sections.length, { first: wanted });
    const room = above + (last.first ?? 0);
    if (room >= wanted || !isFull(last)) return;
    const total = Math.min(Math.max(wanted + 1, Math.ceil(room * growth)), longestPage);
    const from = this.#lastValue(last);
    if (from === undefined || from === last.from) await this.#splice(-1, 1, { from: last.from, first: total - above });
    else await this.#splice(sections.length, 0, { from, first: total - above - this.#countBefore(last, from) });
  }

  /** Loads a section, and then closes those that it replaces. */
  async #splice(at: number, replaced: number, range: Range): Promise<void> {
    const { from, to, first } = range;
    const { path, direction } = this.#order;
    const before = (value: Value) =>
      direction === 'ASC' ? { or: [{ path, lt: value }, emptyAt(path)] } : { path, gt: value };
    const within = allOf(from === undefined ? from : { not: before(from) }, to === undefined ? to : before(to));
    const selection = { where: allOf(this.#where, within), orderBy: [{ path, direction }], first };
    const closed = new AbortController();
    const rows = await this.#follow(selection, anySignal([closed.signal, this.#closed.signal]), this.#settle);
    for (const old of this.#sections.splice(at, replaced, { ...range, rows, closed })) old.closed.abort();
    await this.#mend();
  }

  /** Undefined if the server may order the values otherwise. */
  #lastValue(section: Section): Value | undefined {
    const values = this.#values(section).filter((value) => value != null);
    if (!values.every(isValue) || new Set(values.map((value) => typeof value)).size !== 1) return undefined;
    return values.reduce((last, value) => (this.#isBefore(last, value) ? value : last));
  }

  #values({ rows }: Section): unknown[] {
    return Array.from(rows.values(), (row) => valueAt(row, this.#order.keys));
  }

  #countBefore(section: Section, bound: Value): number {
    return this.#values(section).filter((value) => this.#isBefore(value, bound)).length;
  }

  #isBefore(value: unknown, bound: Value): boolean {
    const isRising = this.#order.direction === 'ASC';
    if (value == null) return isRising;
    return typeof value === typeof bound && (isRising ? value < bound : value > bound);
  }
}

const isFull = ({ rows, first }: Section) => rows.size === first;

const isValue = (value: unknown): value is Value =>
  typeof value === 'number' || (typeof value === 'string' && isOrderedAlike(value));
