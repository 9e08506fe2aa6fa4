/**
 * Reads an index in an order in which a missing value ties with null, as in the typed API. The index keeps the two
 * apart, for filters and for the generic API.
 *
 * A block is the entries that are equal up to a field in which they have null or no value. It has the same offsets in
 * both orders, so only a block that a page or a cursor touches is merged, by searches instead of a sort. A missing
 * counter ties with 0, so all entries that are equal up to a counter are a block too.
 */
import { invariant } from '../../../common/invariant.ts';
import { compareStrings, compareValues } from '../../values/value.ts';
import type { Key } from '../filters/key-set.ts';
import { type IndexShape, tupleOf } from '../indexes/index-shape.ts';
import type { IndexEntry, SortedIndex } from '../indexes/sorted-index.ts';
import { compareToPrefix, entriesAt, prefixOf, type Range } from './index-ranges.ts';
import { type IsBefore, type Run, SortedRun } from './sorted-run.ts';

/** Ascending ranges with a common prefix. */
interface Part {
  readonly prefix: readonly Key[];
  readonly ranges: readonly Range[];
}

export interface NullOrder {
  readonly shape: IndexShape;
  readonly isFalling: boolean;
  /** For each field of the index, whether a missing value ties with 0 instead. */
  readonly tiesZero: readonly boolean[];
  compare(one: IndexEntry, other: IndexEntry): number;
}

/** To sort so many entries in vain costs less than another round of searches. */
const spareEntries = 4;
const noValue: readonly Key[] = [undefined, null];
const end = Number.POSITIVE_INFINITY;

export class NullRun implements Run {
  readonly length: number;
  readonly #order: NullOrder;
  readonly #whole: Part;

  constructor(order: NullOrder, prefix: readonly Key[], ranges: readonly Range[]) {
    this.#order = order;
    this.#whole = { prefix, ranges };
    this.length = lengthOf([this.#whole]);
  }

  countWhile(index: SortedIndex, isBefore: IsBefore): number {
    return this.#count(index, this.#whole, isBefore);
  }

  read(index: SortedIndex, from: number, to: number): IndexEntry[] {
    return this.#read(index, [this.#whole], from, to);
  }

  /** Searches as if each block were one entry, and then counts within the blocks on both sides of that point. */
  #count(index: SortedIndex, part: Part, isBefore: IsBefore): number {
    const run = this.#stored(part);
    if (run.length === 0) return 0;
    const zeros = this.#cutAtZeros(index, part);
    if (zeros) return this.#count(index, zeros.equal, isBefore) + this.#count(index, zeros.greater, isBefore);
    const offset = run.countWhile(index, (key, id) => {
      const block = this.#blockOf(key, part);
      if (block === undefined) return isBefore(key, id);
      return isBefore(this.#order.shape.fields.length > 1 ? tupleOf([...block, null]) : null, '');
    });
    const first = Math.max(0, offset - 1);
    let count = offset;
    for (const [at, { key }] of run.read(index, first, Math.min(run.length, offset + 1)).entries()) {
      const block = this.#blockOf(key, part);
      if (block === undefined) continue;
      const isWhole = this.#order.tiesZero[block.length] && block.length > part.prefix.length;
      const prefixes = isWhole ? [block] : noValue.map((value) => [...block, value]);
      const halves = prefixes.map((prefix) => this.#cut(index, part, prefix).equal);
      if (first + at < offset) count -= lengthOf(halves);
      for (const half of halves) count += this.#count(index, half, isBefore);
    }
    return count;
  }

  /**
   * Quickselect, field by field: divides the parts at one entry, and goes on where the offsets [from, to) are.
   * @param all their prefixes tie
   */
  #read(index: SortedIndex, all: readonly Part[], from: number, to: number): IndexEntry[] {
    const parts = all.filter(({ ranges }) => ranges.length > 0).sort((a, b) => lengthOf([b]) - lengthOf([a]));
    const [longest] = parts;
    if (longest === undefined || from >= to) return [];
    const run = this.#stored(longest);
    const stored = parts.length === 1 && !this.#cutAtZeros(index, longest) ? run.read(index, from, to) : undefined;
    if (stored?.every(({ key }) => this.#blockOf(key, longest) === undefined)) return stored;
    if (lengthOf(parts) <= to - from + spareEntries) {
      const entries = parts.flatMap(({ ranges }) => ranges.flatMap((range) => entriesAt(index, range.from, range.to)));
      return entries.sort(this.#order.compare).slice(from, to);
    }
    const middle = Math.min(to, run.length >>> 1);
    const pivot = stored ? stored.at(from > 0 ? 0 : -1) : run.read(index, middle, middle + 1)[0];
    invariant(pivot !== undefined, 'a run has an entry at each offset');
    let passed = 0;
    return this.#divided(index, parts, longest.prefix.length, pivot).flatMap((side) => {
      const [start, length] = [passed, lengthOf(side)];
      passed += length;
      return this.#read(index, side, Math.max(0, from - start), Math.min(length, to - start));
    });
  }

  /** The entries before the pivot's value of a field, with it, and behind it. After the last field, the id decides. */
  #divided(index: SortedIndex, parts: readonly Part[], field: number, pivot: IndexEntry): readonly Part[][] {
    const { shape, isFalling } = this.#order;
    if (field === shape.fields.length)
      return sidesOf(parts.map((part) => this.#cut(index, part, part.prefix, pivot.id)));
    if (this.#order.tiesZero[field]) {
      const sides = sidesOf(parts.flatMap((part) => this.#cutCounter(index, part, shape.keyAt(pivot.key, field))));
      return isFalling ? sides.reverse() : sides;
    }
    const cutAt = (value: Key) => sidesOf(parts.map((part) => this.#cut(index, part, [...part.prefix, value])));
    const value = shape.keyAt(pivot.key, field) ?? null;
    const [less, equal, greater] = cutAt(value);
    // Only a missing value is less than null.
    const sides = value === null ? [[...cutAt(undefined)[1], ...equal], greater] : [less, equal, greater];
    return isFalling ? sides.reverse() : sides;
  }

  /** Undefined unless the part's first field is a counter that some entries lack. */
  #cutAtZeros(index: SortedIndex, part: Part): Cut | undefined {
    if (!this.#order.tiesZero[part.prefix.length]) return undefined;
    const cut = this.#cut(index, part, [...part.prefix, undefined]);
    return cut.equal.ranges.length > 0 ? cut : undefined;
  }

  /** Cuts at a value of the part's first field. The entries that lack it go to the side of 0. */
  #cutCounter(index: SortedIndex, part: Part, value: Key = 0): readonly Cut[] {
    const { less: none, equal: missing, greater: present } = this.#cut(index, part, [...part.prefix, undefined]);
    const side = compareValues(0, value);
    const undivided = { ...missing, prefix: part.prefix };
    return [
      this.#cut(index, present, [...part.prefix, value]),
      { less: side < 0 ? undivided : none, equal: side === 0 ? missing : none, greater: side > 0 ? undivided : none },
    ];
  }

  #cut(index: SortedIndex, part: Part, prefix: readonly Key[], id?: string): Cut {
    const compare = (key: Key, other: string) =>
      compareToPrefix(this.#order.shape, key, prefix) || (id === undefined ? 0 : compareStrings(other, id));
    const from = index.countWhile((key, other) => compare(key, other) < 0);
    const to = index.countWhile((key, other) => compare(key, other) <= 0);
    return {
      less: within(part, 0, from),
      equal: within({ ...part, prefix }, from, to),
      greater: within(part, to, end),
    };
  }

  /** A part in the order of the index. Within one key, that is the order of the ids. */
  #stored({ prefix, ranges }: Part): SortedRun {
    const { shape, isFalling } = this.#order;
    return new SortedRun(shape, prefix, ranges, isFalling && prefix.length < shape.fields.length);
  }

  /** The fields that the entries of a key's block agree in; undefined if the key is in no block of the part. */
  #blockOf(key: Key, { prefix }: Part): readonly Key[] | undefined {
    const { shape, tiesZero } = this.#order;
    for (let field = prefix.length; field < shape.fields.length; field += 1)
      if ((shape.keyAt(key, field) ?? null) === null || (tiesZero[field] && field > prefix.length))
        return prefixOf(shape, key, field);
    return undefined;
  }
}

type Cut = Readonly<Record<'less' | 'equal' | 'greater', Part>>;

const sidesOf = (cuts: readonly Cut[]): [Part[], Part[], Part[]] => [
  cuts.map(({ less }) => less),
  cuts.map(({ equal }) => equal),
  cuts.map(({ greater }) => greater),
];

const within = ({ prefix, ranges }: Part, low: number, high: number): Part => ({
  prefix,
  ranges: ranges
    .map(({ from, to }) => ({ prefix, from: Math.max(from, low), to: Math.min(to, high) }))
    .filter(({ from, to }) => from < to),
});

function lengthOf(parts: readonly Part[]): number {
  let length = 0;
  for (const { ranges } of parts) for (const { from, to } of ranges) length += to - from;
  return length;
}
