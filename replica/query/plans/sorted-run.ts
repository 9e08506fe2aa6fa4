/**
 * A run: the ranges of an index that share a prefix, and so are sorted by the fields after it. These may descend, while
 * ties ascend by `_id` (L8). An offset is the number of entries before one in this order.
 */
import { partitionPoint } from '../../values/binary-search.ts';
import { compareValues } from '../../values/value.ts';
import type { Key } from '../filters/key-set.ts';
import type { IndexShape } from '../indexes/index-shape.ts';
import type { IndexEntry, SortedIndex } from '../indexes/sorted-index.ts';
import { compareToPrefix, entriesAt, type Range } from './index-ranges.ts';

/** Holds for the entries before some point of an order, and for no others; also for entries that no index has. */
export type IsBefore = (key: Key, id: string) => boolean;

export type Run = Pick<SortedRun, 'length' | 'countWhile' | 'read'>;

export class SortedRun {
  readonly #shape: IndexShape;
  readonly #prefix: readonly Key[];
  readonly #isFalling: boolean;
  /** In the order of the run; `before` counts the entries before each. */
  readonly #ranges: readonly { readonly from: number; readonly to: number; readonly before: number }[];
  readonly length: number;

  /** @param ranges ascending; all entries with one key are in the same one */
  constructor(shape: IndexShape, prefix: readonly Key[], ranges: readonly Range[], isFalling: boolean) {
    this.#shape = shape;
    this.#prefix = prefix;
    this.#isFalling = isFalling;
    let length = 0;
    this.#ranges = (isFalling ? ranges.toReversed() : ranges).map(({ from, to }) => {
      const before = length;
      length += to - from;
      return { from, to, before };
    });
    this.length = length;
  }

  /** The offset of a point. */
  countWhile(index: SortedIndex, isBefore: IsBefore): number {
    const placeOf = (test: IsBefore) =>
      index.countWhile((key, id) => {
        const compared = compareToPrefix(this.#shape, key, this.#prefix);
        return compared === 0 ? test(key, id) : compared < 0;
      });
    if (!this.#isFalling) return this.#countBetween(0, placeOf(isBefore));
    // No id is less than the empty one. So the point is among the entries of this key, or just behind them.
    const start = placeOf((key) => !isBefore(key, ''));
    if (this.#countBetween(start, Number.POSITIVE_INFINITY) === 0) return 0;
    const tied = index.keyAt(start);
    const point = placeOf((key, id) => (compareValues(key, tied) || (isBefore(key, id) ? -1 : 1)) < 0);
    const end = placeOf((key) => compareValues(key, tied) <= 0);
    return this.#countBetween(start, point) + this.#countBetween(end, Number.POSITIVE_INFINITY);
  }

  /** The entries at the offsets [from, to). */
  read(index: SortedIndex, from: number, to: number): IndexEntry[] {
    const ranges = this.#ranges;
    const entries: IndexEntry[] = [];
    for (let at = partitionPoint(0, ranges.length, (one) => (ranges[one]?.before ?? 0) <= from) - 1; ; at += 1) {
      const range = ranges[at];
      if (range === undefined || range.before >= to) return entries;
      const first = Math.max(0, from - range.before);
      const end = Math.min(range.to - range.from, to - range.before);
      const some = this.#isFalling
        ? fallingEntries(index, range, range.to - end, range.to - first)
        : entriesAt(index, range.from + first, range.from + end);
      for (const entry of some) entries.push(entry);
    }
  }

  /** The number of the run's entries at the places [start, end) of the index. */
  #countBetween(start: number, end: number): number {
    let count = 0;
    for (const { from, to } of this.#ranges) count += Math.max(0, Math.min(to, end) - Math.max(from, start));
    return count;
  }
}

/**
 * The entries that a descending order has where the reversed range has the places [low, high). It reads them as one
 * block. Only a tie that goes on beyond the block needs a search, as the block then has other entries of that tie.
 */
function fallingEntries(index: SortedIndex, range: Omit<Range, 'prefix'>, low: number, high: number): IndexEntry[] {
  const start = Math.max(range.from, low - 1);
  const block = entriesAt(index, start, Math.min(range.to, high + 1));
  const entries: IndexEntry[] = [];
  const hasKey = (place: number, key: Key) => {
    const entry = block[place - start];
    return entry !== undefined && compareValues(entry.key, key) === 0;
  };
  for (let end = high; end > low;) {
    const key = block[end - 1 - start]?.key;
    let first = end - 1;
    while (first > low && hasKey(first - 1, key)) first -= 1;
    const beginsBefore = first === low && hasKey(low - 1, key);
    const endsBehind = end === high && hasKey(high, key);
    if (beginsBefore || endsBehind) {
      const from = beginsBefore ? index.countWhile((other) => compareValues(other, key) < 0) : first;
      const to = endsBehind ? index.countWhile((other) => compareValues(other, key) <= 0) : end;
      entries.push(...entriesAt(index, from + to - end, from + to - first));
    } else
      for (let place = first; place < end; place += 1) {
        const entry = block[place - start];
        if (entry !== undefined) entries.push(entry);
      }
    end = first;
  }
  return entries;
}
