/** Views of the matches of a filter. A table keeps the large ones up to date by each change. */
import { atOnce, done, type Steps } from '../../replica/environment/turns.ts';
import type { Predicate } from '../../replica/query/filters/filter.ts';
import { compileKeys, compileRankedOrder, type OrderField, type OrderKeys } from '../../replica/query/filters/order.ts';
import { compileCursorOrder } from '../../replica/query/pages/cursor.ts';
import type { Page, PageCut } from '../../replica/query/pages/page-request.ts';
import type { Follower, Row } from './row.ts';
import { type Ordering, type Point, type Reach, Run } from './run.ts';

export interface Matches {
  readonly isMatch: Predicate;
  /**
   * Makes something of all rows that may match.
   * @param keep gets it as soon as it is up to date, also after a pause @throws {Paused}
   */
  scan<Made extends Follower>(make: (candidates: Iterable<Row>) => Steps<Made>, keep: (made: Made) => void): Made;
}

/** For a view that serves one read, and so cannot pause. */
export const matchesAmong = (candidates: () => Iterable<Row>, isMatch: Predicate): Matches => ({
  isMatch,
  scan(make, keep) {
    const made = atOnce(make(candidates()));
    keep(made);
    return made;
  },
});

export interface View extends Follower {
  readonly matches: Matches;
}

export type ViewClass<Kind extends View, Detail> = new (matches: Matches, detail: Detail) => Kind;

/** So many more matches are sorted than a page needs, so that removals and further pages seldom cause another scan. */
const spare = 256;

const beforeAll: Point = () => false;
const afterAll: Point = () => true;

const sameKeysBy = (keysOf: (row: Row) => OrderKeys) => (before: Row, after: Row) => {
  const keys = keysOf(after);
  return keysOf(before).every((key, at) => key === keys[at]);
};

export class SortedView implements View {
  readonly matches: Matches;
  /** Whether two versions of a document have the same place in the order, and the same cursor. */
  readonly haveSameKeys: (before: Row, after: Row) => boolean;
  readonly #order: readonly OrderField[];
  readonly #ordering: Ordering;
  #runs: readonly Run[] = [];

  constructor(matches: Matches, order: readonly OrderField[]) {
    const keysOf = compileKeys(order);
    this.matches = matches;
    this.haveSameKeys = sameKeysBy(keysOf);
    this.#order = order;
    this.#ordering = { rank: (document) => ({ document, keys: keysOf(document) }), compare: compileRankedOrder(order) };
  }

  add(match: Row): void {
    for (const run of this.#runs) run.add(match);
  }

  remove(match: Row): void {
    for (const run of this.#runs) run.remove(match);
  }

  replace(before: Row, after: Row): boolean {
    if (!this.haveSameKeys(before, after)) return false;
    for (const run of this.#runs) run.swap(before, after);
    return true;
  }

  /** Cuts one page out of the matches, by Relay's pagination algorithm, as the server does. */
  page({ first, last, after, before, offset }: PageCut): Page {
    const compare = compileCursorOrder(this.#order);
    const lower: Point = after ? (match) => (compare(match, after) ?? 1) <= 0 : beforeAll;
    const upper: Point = before ? (match) => (compare(match, before) ?? -1) < 0 : afterAll;
    const run =
      first === undefined && last !== undefined
        ? this.#runFor({ point: upper, behind: last, ahead: 1 })
        : this.#runFor({ point: lower, behind: 1, ahead: offset + (first ?? Number.POSITIVE_INFINITY) });
    const { total } = run;
    const from = after ? this.#countBefore(lower) : 0;
    const to = before ? Math.max(from, this.#countBefore(upper)) : total;
    const start = Math.min(to, from + offset);
    const end = Math.min(to, start + (first ?? total));
    return {
      documents: run.slice(Math.max(start, end - (last ?? total)), end),
      order: this.#order,
      hasNextPage: () => done(first === undefined ? to < total : end < to),
      hasPreviousPage: () => done(last === undefined ? start > 0 : to - from > last),
      totalCount: () => done(total),
    };
  }

  all(): readonly Row[] {
    const run = this.#runFor({ point: beforeAll, behind: 1, ahead: Number.POSITIVE_INFINITY });
    return run.slice(0, run.total);
  }

  #countBefore(point: Point): number {
    return this.#runFor({ point, behind: 1, ahead: 1 }).countBefore(point);
  }

  /** A new run is longer than all others together. So runs are few, and a walk through all pages takes few scans. */
  #runFor(reach: Reach): Run {
    const known = this.#runs.find((run) => run.covers(reach));
    if (known) return known;
    const more = this.#runs.reduce((sum, { length }) => sum + length, spare);
    const widened = (count: number) => (count === 0 ? 0 : 2 * count + more);
    const wider = { point: reach.point, behind: widened(reach.behind), ahead: widened(reach.ahead) };
    return this.matches.scan(
      (candidates) => new Run(this.#ordering).filled(candidates, this.matches.isMatch, wider),
      (made) => {
        this.#runs = [...this.#runs.filter((run) => !made.contains(run)), made];
      },
    );
  }
}
