/** The matches of a filter, sorted or grouped. A table keeps the large ones up to date by each change. */
import { done } from '../replica/environment/turns.ts';
import {
  checkGroupCount,
  type Group,
  Grouping,
  type GroupingDefinition,
} from '../replica/query/aggregates/grouping.ts';
import type { Predicate } from '../replica/query/filters/filter.ts';
import { compileKeys, compileRankedOrder, type OrderField, type Ranked } from '../replica/query/filters/order.ts';
import { compileCursorOrder } from '../replica/query/pages/cursor.ts';
import type { Page, PageCut } from '../replica/query/pages/page-request.ts';
import { partitionPoint } from '../replica/values/binary-search.ts';
import type { Row } from './row.ts';

export interface Matches {
  readonly isMatch: Predicate;
  /** All rows that may match, as of now. */
  candidates(): Iterable<Row>;
}

export interface View {
  readonly matches: Matches;
  add(match: Row): void;
  remove(match: Row): void;
}

export type ViewClass<Kind extends View, Detail> = new (matches: Matches, detail: Detail) => Kind;

/** So many more matches are sorted than a page needs, so that removals seldom cause another scan. */
const spare = 256;

export class SortedView implements View {
  readonly matches: Matches;
  readonly #order: readonly OrderField[];
  readonly #rank: (row: Row) => Ranked<Row>;
  readonly #compare: (a: Ranked, b: Ranked) => number;
  /** The first matches, without a gap. */
  #head: Ranked<Row>[] = [];
  #total = 0;
  #isScanned = false;

  constructor(matches: Matches, order: readonly OrderField[]) {
    const keysOf = compileKeys(order);
    this.matches = matches;
    this.#order = order;
    this.#rank = (document) => ({ document, keys: keysOf(document) });
    this.#compare = compileRankedOrder(order);
  }

  add(match: Row): void {
    const ranked = this.#rank(match);
    const place = this.#placeOf(ranked);
    if (place < this.#head.length || place === this.#total) this.#head.splice(place, 0, ranked);
    this.#total += 1;
  }

  remove(match: Row): void {
    this.#head.splice(this.#placeOf(this.#rank(match)), 1);
    this.#total -= 1;
  }

  /** L9. */
  page({ first, last, after, before, offset }: PageCut): Page {
    const head = this.#sorted(first === undefined || after || before ? Number.POSITIVE_INFINITY : offset + first);
    const total = this.#total;
    const compare = compileCursorOrder(this.#order);
    const from = after ? this.#countWhile((one) => (compare(one, after) ?? 1) <= 0) : 0;
    const to = before
      ? Math.max(
          from,
          this.#countWhile((one) => (compare(one, before) ?? -1) < 0),
        )
      : total;
    const start = Math.min(to, from + offset);
    const end = Math.min(to, start + (first ?? total));
    return {
      documents: head.slice(Math.max(start, end - (last ?? total)), end).map(({ document }) => document),
      order: this.#order,
      hasNextPage: () => done(first === undefined ? to < total : end < to),
      hasPreviousPage: () => done(last === undefined ? start > 0 : to - from > last),
      totalCount: () => done(total),
    };
  }

  all(): readonly Row[] {
    return this.#sorted(Number.POSITIVE_INFINITY).map(({ document }) => document);
  }

  #placeOf(ranked: Ranked): number {
    return this.#countWhile((one) => this.#compare(one, ranked) < 0);
  }

  #countWhile(holds: (ranked: Ranked) => boolean): number {
    return partitionPoint(0, this.#head.length, (place) => {
      const ranked = this.#head[place];
      return ranked !== undefined && holds(ranked);
    });
  }

  /** At least so many of the first matches, if there are that many. */
  #sorted(needed: number): readonly Ranked<Row>[] {
    if (this.#isScanned && this.#head.length >= Math.min(needed, this.#total)) return this.#head;
    const kept = 2 * needed + spare;
    const head: Ranked<Row>[] = [];
    let bound: Ranked | undefined;
    this.#total = 0;
    for (const row of this.matches.candidates()) {
      if (!this.matches.isMatch(row)) continue;
      this.#total += 1;
      if (needed === 0) continue;
      const ranked = this.#rank(row);
      if ((bound && this.#compare(ranked, bound) > 0) || head.push(ranked) < 4 * kept) continue;
      head.sort(this.#compare).length = kept;
      bound = head.at(-1);
    }
    this.#isScanned = true;
    this.#head = head.sort(this.#compare);
    return head;
  }
}

export class GroupedView implements View {
  readonly matches: Matches;
  readonly #grouping: Grouping;

  constructor(matches: Matches, definition: GroupingDefinition) {
    this.matches = matches;
    this.#grouping = new Grouping(definition, true);
    for (const row of matches.candidates()) if (matches.isMatch(row)) this.add(row);
  }

  add(match: Row): void {
    this.#grouping.add(match);
  }

  remove(match: Row): void {
    this.#grouping.remove(match);
  }

  /** @throws {BadUserInputError} there are too many */
  groups(): readonly Group[] {
    checkGroupCount(this.#grouping.size);
    return this.#grouping.groups();
  }
}
