/**
 * The entries of some ranges in the order of a query. It merges their runs, and finds a place or a cursor by searches,
 * without a walk. A place is the number of entries before one in this order.
 */
import { invariant } from '../../../common/invariant.ts';
import { partitionPoint } from '../../values/binary-search.ts';
import { compareStrings, compareValues } from '../../values/value.ts';
import type { Key } from '../filters/key-set.ts';
import { comparerOf } from '../filters/order.ts';
import type { IndexEntry } from '../indexes/sorted-index.ts';
import { entriesAtOnce, type IndexRanges, type Range } from './index-ranges.ts';
import { type NullOrder, NullRun } from './null-run.ts';
import { type IsBefore, type Run, SortedRun } from './sorted-run.ts';

/** How the fields of an index give the order of a query. */
export interface IndexOrder {
  /** The number of leading fields that are not part of the order. Each of their combinations is a run. */
  readonly leading: number;
  readonly areKeysFalling: boolean;
  readonly areIdsFalling: boolean;
  readonly isMissingNull: boolean;
  /** The fields of the order in which a missing value ties with 0. */
  readonly zeroPlaces: readonly number[];
}

/** A point in the merged runs: its offset in each, and their sum. */
interface Point {
  readonly offsets: readonly number[];
  readonly place: number;
}

const pointOf = (offsets: readonly number[]): Point => ({ offsets, place: offsets.reduce((a, b) => a + b, 0) });

/** One run during a merge. */
interface Stream {
  readonly run: Run;
  /** Where the next block begins. */
  offset: number;
  size: number;
  /** What is left of the last block, with the next entry at the end. */
  block: IndexEntry[];
}

export class OrderedEntries {
  readonly length: number;
  readonly #ranges: IndexRanges;
  readonly #leading: number;
  /** Falling ids are read as the reverse of the opposite order. The private members know only rising ones. */
  readonly #isReversed: boolean;
  readonly #isFalling: boolean;
  readonly #runs: readonly Run[];
  readonly #comparers: readonly (typeof compareValues)[];
  /** The points that were found besides the two ends. A page begins at one. */
  readonly #known: Point[] = [];

  constructor(ranges: IndexRanges, { leading, areKeysFalling, areIdsFalling, isMissingNull, zeroPlaces }: IndexOrder) {
    this.length = ranges.length;
    this.#ranges = ranges;
    this.#leading = leading;
    this.#isReversed = areIdsFalling;
    this.#isFalling = areKeysFalling !== areIdsFalling;
    const { shape } = ranges.fit;
    const tiesZero = shape.fields.map((_, place) => zeroPlaces.includes(place - leading));
    this.#comparers = tiesZero.map((isMissingZero) => comparerOf({ isMissingNull, isMissingZero }));
    const order: NullOrder = {
      shape,
      tiesZero,
      isFalling: this.#isFalling,
      compare: (a, b) => this.#compare(a.key, a.id, b),
    };
    this.#runs = byPrefix(ranges.ranges, leading).map(({ prefix, members }) =>
      isMissingNull ? new NullRun(order, prefix, members) : new SortedRun(shape, prefix, members, this.#isFalling),
    );
  }

  /** The place of a point. */
  countWhile(isBefore: IsBefore): number {
    const index = this.#ranges.index();
    const test: IsBefore = this.#isReversed ? (key, id) => !isBefore(key, id) : isBefore;
    const point = pointOf(this.#runs.map((run) => run.countWhile(index, test)));
    this.#known.push(point);
    return this.#isReversed ? this.length - point.place : point.place;
  }

  /**
   * The entries between two places: from the first up to the second, or down to it. The caller may pause after each
   * batch.
   * @param expected about how many the caller reads
   */
  *walk(first: number, second: number, expected: number): Generator<readonly IndexEntry[], void, undefined> {
    const from = this.#isReversed ? this.length - first : first;
    const to = this.#isReversed ? this.length - second : second;
    if (from === to) return;
    const step = from < to ? 1 : -1;
    const start = yield* this.#pointNear(from, step);
    let skipped = Math.abs(from - start.place);
    let left = Math.abs(to - from);
    let size = Math.max(1, Math.min(expected, left, entriesAtOnce));
    const firstBlock = Math.min(entriesAtOnce, Math.ceil((skipped + size) / this.#runs.length));
    /** Sorted by their next entries, the first of all at the end. */
    const streams: Stream[] = [];
    for (const [at, run] of this.#runs.entries()) {
      this.#enter(streams, { run, offset: start.offsets[at] ?? 0, size: firstBlock, block: [] }, step);
      if (at % runsAtOnce === runsAtOnce - 1) yield [];
    }
    let batch: IndexEntry[] = [];
    for (let stream = streams.pop(); stream !== undefined; stream = streams.pop()) {
      const entry = stream.block.pop();
      if (skipped > 0) skipped -= 1;
      else if (entry !== undefined && batch.push(entry) === Math.min(size, left)) {
        yield batch;
        left -= batch.length;
        if (left === 0) return;
        [batch, size] = [[], Math.min(2 * size, entriesAtOnce)];
      }
      this.#enter(streams, stream, step);
    }
  }

  /** Puts a stream among the others, unless its run is at its end. */
  #enter(streams: Stream[], stream: Stream, step: 1 | -1): void {
    if (stream.block.length === 0) {
      const { run, offset, size } = stream;
      const next = Math.max(0, Math.min(run.length, offset + step * size));
      if (next === offset) return;
      const block = run.read(this.#ranges.index(), Math.min(offset, next), Math.max(offset, next));
      stream.block = step > 0 ? block.reverse() : block;
      stream.offset = next;
      stream.size = Math.min(2 * size, entriesAtOnce);
    }
    const head = stream.block.at(-1);
    if (streams.length === 0 || head === undefined) {
      streams.push(stream);
      return;
    }
    const place = partitionPoint(0, streams.length, (at) => {
      const other = streams[at]?.block.at(-1) ?? head;
      return step * this.#compare(other.key, other.id, head) > 0;
    });
    streams.splice(place, 0, stream);
  }

  /**
   * A point from which a walk reaches a place after a few entries for each run. Each round takes the middle entry
   * of what is left of one run, finds it in the other runs, and keeps the side that has the place.
   */
  *#pointNear(place: number, step: 1 | -1): Generator<readonly never[], Point, undefined> {
    const runs = this.#runs;
    if (runs.length === 1) return { offsets: [place], place };
    let low = pointOf(runs.map(() => 0));
    let high = pointOf(runs.map(({ length }) => length));
    for (const point of this.#known) {
      if (point.place <= place && point.place > low.place) low = point;
      if (point.place >= place && point.place < high.place) high = point;
    }
    for (;;) {
      const near = step > 0 ? low : high;
      if (Math.abs(place - near.place) <= entriesForSearch * runs.length) return near;
      const middle = this.#pointBetween(low, high);
      if (middle.before.place < place) low = middle.behind;
      else high = middle.before;
      yield [];
    }
  }

  /** The points before and behind one entry between two points. */
  #pointBetween(low: Point, high: Point): { readonly before: Point; readonly behind: Point } {
    const index = this.#ranges.index();
    const windows = this.#runs.map((run, at) => ({ run, from: low.offsets[at] ?? 0, to: high.offsets[at] ?? 0 }));
    // The run that has the middle of all windows: runs may also follow each other without overlap.
    let left = (high.place - low.place) >>> 1;
    const chosen = windows.find(({ from, to }) => {
      left -= to - from;
      return left < 0;
    });
    invariant(chosen !== undefined, 'there is an entry between two different points');
    const offset = (chosen.from + chosen.to) >>> 1;
    const [pivot] = chosen.run.read(index, offset, offset + 1);
    invariant(pivot !== undefined, 'a run has an entry at each offset');
    const isBefore: IsBefore = (key, id) => this.#compare(key, id, pivot) < 0;
    const offsets = windows.map(({ run, from, to }) => {
      if (run === chosen.run) return offset;
      return from === to ? from : run.countWhile(index, isBefore);
    });
    return { before: pointOf(offsets), behind: pointOf(offsets.with(windows.indexOf(chosen), offset + 1)) };
  }

  #compare(key: Key, id: string, other: IndexEntry): number {
    const { shape } = this.#ranges.fit;
    for (let place = this.#leading; place < shape.fields.length; place += 1) {
      const compare = this.#comparers[place] ?? compareValues;
      const compared = compare(shape.keyAt(key, place), shape.keyAt(other.key, place));
      if (compared !== 0) return this.#isFalling ? -compared : compared;
    }
    return compareStrings(id, other.id);
  }
}

/** Merging so many entries costs about as much as one search in a run. */
const entriesForSearch = 8;
/** The runs whose first block is read before a query may pause. */
const runsAtOnce = 32;

function byPrefix(ranges: readonly Range[], length: number) {
  const runs: { readonly prefix: readonly Key[]; readonly members: Range[] }[] = [];
  for (const range of ranges) {
    const last = runs.at(-1);
    if (last?.prefix.every((key, place) => compareValues(key, range.prefix[place]) === 0)) last.members.push(range);
    else runs.push({ prefix: range.prefix.slice(0, length), members: [range] });
  }
  return runs;
}
