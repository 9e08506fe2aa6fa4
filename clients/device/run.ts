/**
 * A run is a sorted segment of a list's matches, around a page that was read. The matches before and after it are only
 * counted, which avoids sorting the whole list.
 */
import type { Steps } from '../../replica/environment/turns.ts';
import type { Predicate } from '../../replica/query/filters/filter.ts';
import type { Ranked } from '../../replica/query/filters/order.ts';
import { partitionPoint } from '../../replica/values/binary-search.ts';
import { sorted } from '../../replica/values/merge-sort.ts';
import { rowsPerStep } from './pace.ts';
import type { Follower, Row } from './row.ts';

type Compare = (a: Ranked, b: Ranked) => number;

export interface Ordering {
  readonly rank: (row: Row) => Ranked<Row>;
  readonly compare: Compare;
}

/** A point in an order, as the test of whether a match is before it. */
export type Point = (match: Ranked) => boolean;

/** So many matches on each side of a point. */
export interface Reach {
  readonly point: Point;
  readonly behind: number;
  readonly ahead: number;
}

export class Run implements Follower {
  readonly #ordering: Ordering;
  #before = 0;
  #matches: Ranked<Row>[] = [];
  #after = 0;

  constructor(ordering: Ordering) {
    this.#ordering = ordering;
  }

  get length(): number {
    return this.#matches.length;
  }

  get total(): number {
    return this.#before + this.length + this.#after;
  }

  *filled(candidates: Iterable<Row>, isMatch: Predicate, reach: Reach): Steps<this> {
    const { rank, compare } = this.#ordering;
    const behind = new Least(reach.behind, (a, b) => compare(b, a));
    const ahead = new Least(reach.ahead, compare);
    let count = 0;
    for (const row of candidates) {
      count += 1;
      if (count % rowsPerStep === 0) yield;
      if (!isMatch(row)) continue;
      const match = rank(row);
      const side = reach.point(match) ? behind : ahead;
      side.add(match);
      if (side.isFull) yield* side.trim();
    }
    yield* behind.trim();
    yield* ahead.trim();
    this.#before = behind.dropped;
    this.#matches = behind.kept.reverse().concat(ahead.kept);
    this.#after = ahead.dropped;
    return this;
  }

  add(row: Row): void {
    const match = this.#ordering.rank(row);
    const place = this.#placeOf((other) => this.#ordering.compare(other, match) < 0);
    if (place === 0 && this.#before > 0) this.#before += 1;
    else if (place === this.length && this.#after > 0) this.#after += 1;
    else this.#matches.splice(place, 0, match);
  }

  remove(row: Row): void {
    const match = this.#ordering.rank(row);
    const place = this.#placeOf((other) => this.#ordering.compare(other, match) < 0);
    if (this.#matches[place]?.document === row) this.#matches.splice(place, 1);
    else if (place === 0 && this.#before > 0) this.#before -= 1;
    else this.#after -= 1;
  }

  /** For two versions of a document that have the same keys. */
  swap(before: Row, after: Row): void {
    const match = this.#ordering.rank(after);
    const place = this.#placeOf((other) => this.#ordering.compare(other, match) < 0);
    if (this.#matches[place]?.document === before) this.#matches[place] = match;
  }

  covers({ point, behind, ahead }: Reach): boolean {
    const place = this.#placeOf(point);
    return (this.#before === 0 || place >= behind) && (this.#after === 0 || this.length - place >= ahead);
  }

  contains(other: Run): boolean {
    return other.length === 0 || (this.#before <= other.#before && this.#after <= other.#after);
  }

  /** For a point that the run covers. */
  countBefore(point: Point): number {
    return this.#before + this.#placeOf(point);
  }

  /** Start and end count from the first of all matches. */
  slice(start: number, end: number): readonly Row[] {
    return this.#matches.slice(start - this.#before, end - this.#before).map(({ document }) => document);
  }

  #placeOf(point: Point): number {
    return partitionPoint(0, this.length, (place) => {
      const match = this.#matches[place];
      return match !== undefined && point(match);
    });
  }
}

/** Selects the least of many matches. Most of them take one comparison. */
class Least {
  /** Sorted after `trim`. */
  kept: Ranked<Row>[] = [];
  dropped = 0;
  readonly #wanted: number;
  readonly #compare: Compare;
  #bound: Ranked | undefined;

  constructor(wanted: number, compare: Compare) {
    this.#wanted = wanted;
    this.#compare = compare;
  }

  get isFull(): boolean {
    return this.kept.length > 2 * this.#wanted;
  }

  add(match: Ranked<Row>): void {
    if (this.#wanted === 0 || (this.#bound && this.#compare(match, this.#bound) > 0)) this.dropped += 1;
    else this.kept.push(match);
  }

  *trim(): Steps<void> {
    this.kept = yield* sorted(this.kept, this.#compare);
    this.dropped += this.kept.splice(this.#wanted).length;
    this.#bound = this.kept.at(-1);
  }
}
