/** The places in an index at which the matches of a filter have their entries. */
import { HistoryUnavailableError } from '../../../common/errors.ts';
import { compareValues } from '../../values/value.ts';
import { type Cut, hasKey, isBefore, type Key } from '../filters/key-set.ts';
import type { DocumentReader } from '../indexes/document-reader.ts';
import type { IndexShape } from '../indexes/index-shape.ts';
import type { IndexEntry, SortedIndex } from '../indexes/sorted-index.ts';
import type { Condition } from './conditions.ts';
import type { IndexFit } from './index-fit.ts';

/** The places [from, to), whose keys all begin with `prefix`. */
export interface Range {
  readonly prefix: readonly Key[];
  readonly from: number;
  readonly to: number;
}

/** In a view, the places hold in every turn. */
export interface IndexRanges {
  readonly kind: 'ranges';
  readonly fit: IndexFit;
  /** The index, for this turn. @throws {HistoryUnavailableError} it is gone */
  readonly index: () => SortedIndex;
  /** Ascending, and none is empty. No document has two entries in them that pass. */
  readonly ranges: readonly Range[];
  /** The number of their entries. */
  readonly length: number;
  /** The test of their keys; undefined if all pass. */
  readonly passes: ((key: Key) => boolean) | undefined;
  /** What is left to test on the documents of the entries that pass. */
  readonly rest: readonly Condition[];
}

/** The entries that are read before a query may pause: some tenths of a millisecond, with their documents. */
export const entriesAtOnce = 256;

/** Undefined if the index is not whole. */
export function rangesOf(reader: DocumentReader, collection: string, fit: IndexFit): IndexRanges | undefined {
  const index = reader.index(collection, fit.shape.path);
  return index && rangesIn(index, fit, () => indexNow(reader, collection, fit.shape));
}

/** An index that was whole when the query began. @throws {HistoryUnavailableError} it is gone */
export function indexNow(reader: DocumentReader, collection: string, { path }: IndexShape): SortedIndex {
  const index = reader.index(collection, path);
  if (index === undefined) throw new HistoryUnavailableError('an index that this operation reads is built again');
  return index;
}

export function rangesIn(index: SortedIndex, fit: IndexFit, indexAgain: () => SortedIndex): IndexRanges {
  const { shape, levels, tests, unlessText } = fit;
  const ranges: Range[] = [];
  if (levels.length > 0) addRanges(ranges, index, fit, []);
  else if (index.length > 0) ranges.push({ prefix: [], from: 0, to: index.length });
  let length = 0;
  for (const { from, to } of ranges) length += to - from;
  const hasText = unlessText !== undefined && ranges.some(({ prefix }) => prefix[shape.several ?? 0] === undefined);
  return {
    kind: 'ranges',
    fit,
    index: indexAgain,
    ranges,
    length,
    passes:
      tests.length === 0 ? undefined : (key) => tests.every(({ place, keys }) => hasKey(keys, shape.keyAt(key, place))),
    rest: hasText ? [...fit.rest, unlessText] : fit.rest,
  };
}

function addRanges(ranges: Range[], index: SortedIndex, fit: IndexFit, prefix: readonly Key[]): void {
  const { shape, levels, equal } = fit;
  const level = prefix.length;
  const placeOf = (cut: Cut | undefined) =>
    index.countWhile((key) => {
      const compared = compareToPrefix(shape, key, prefix);
      return compared === 0 ? isBefore(shape.keyAt(key, level), cut) : compared < 0;
    });
  for (const interval of levels[level] ?? []) {
    const longer = level < equal ? [...prefix, interval.from.key] : prefix;
    if (level + 1 < levels.length) addRanges(ranges, index, fit, longer);
    else {
      const from = placeOf(interval.from);
      const to = placeOf(interval.to);
      if (from < to) ranges.push({ prefix: longer, from, to });
    }
  }
}

/** Compares the leading fields of a key with a prefix. */
export function compareToPrefix(shape: IndexShape, key: Key, prefix: readonly Key[]): number {
  for (let place = 0; place < prefix.length; place += 1) {
    const compared = compareValues(shape.keyAt(key, place), prefix[place]);
    if (compared !== 0) return compared;
  }
  return 0;
}

/** The entries at the places [from, to). */
export function entriesAt(index: SortedIndex, from: number, to: number): IndexEntry[] {
  const entries: IndexEntry[] = [];
  for (const id of index.ids(from, to)) entries.push({ key: index.keyAt(from + entries.length), id });
  return entries;
}

/** The entries that pass, in the order of the index. The caller may pause after each batch. */
export function* passingEntries({
  index: indexNow,
  ranges,
  passes,
}: IndexRanges): Generator<readonly IndexEntry[], void, undefined> {
  let index: SortedIndex | undefined;
  let batch: IndexEntry[] = [];
  let room = entriesAtOnce;
  for (const { from, to } of ranges)
    for (let place = from; place < to;) {
      index ??= indexNow();
      const end = Math.min(to, place + room);
      for (const entry of entriesAt(index, place, end)) if (passes?.(entry.key) ?? true) batch.push(entry);
      room -= end - place;
      place = end;
      if (room > 0) continue;
      yield batch;
      [index, batch, room] = [undefined, [], entriesAtOnce];
    }
  yield batch;
}

/** Entries that agree in some leading fields. */
export interface AlikeEntries {
  /** The key of the first one. */
  readonly key: Key;
  readonly count: number;
}

/** Reading so many keys costs about as much as one search. */
const keysForSearch = 8;

/**
 * Counts the entries that pass by their leading fields, and jumps over equal ones. The caller may pause after each
 * batch.
 * @param fields how many leading fields the caller reads
 */
export function* alikeEntries(
  { fit: { shape, tests }, index: indexNow, ranges, passes }: IndexRanges,
  fields: number,
): Generator<readonly AlikeEntries[], void, undefined> {
  const depth = Math.max(fields, (tests.at(-1)?.place ?? -1) + 1);
  let index: SortedIndex | undefined;
  let batch: AlikeEntries[] = [];
  let steps = 0;
  for (const { prefix: common, from, to } of ranges)
    for (let place = from; place < to;) {
      index ??= indexNow();
      const key = index.keyAt(place);
      const prefix = prefixOf(shape, key, depth);
      const end = depth <= common.length ? to : endOfPrefix(index, shape, prefix, place, to);
      if (passes?.(key) ?? true) batch.push({ key, count: end - place });
      place = end;
      steps += 1;
      if (steps % entriesAtOnce > 0) continue;
      yield batch;
      [index, batch] = [undefined, []];
    }
  yield batch;
}

/**
 * The beginnings that the keys in the ranges have, whether or not they pass; undefined if there are more than `most`.
 * @param fields the length of each, which is more than that of the ranges' own
 */
export function prefixesIn(found: IndexRanges, fields: number, most: number): readonly (readonly Key[])[] | undefined {
  const { shape } = found.fit;
  const index = found.index();
  const prefixes: (readonly Key[])[] = [];
  for (const { from, to } of found.ranges)
    for (let place = from; place < to;) {
      const prefix = prefixOf(shape, index.keyAt(place), fields);
      if (prefixes.push(prefix) > most) return undefined;
      place = endOfPrefix(index, shape, prefix, place, to);
    }
  return prefixes;
}

export const prefixOf = (shape: IndexShape, key: Key, length: number): readonly Key[] =>
  Array.from({ length }, (_, place) => shape.keyAt(key, place));

function endOfPrefix(index: SortedIndex, shape: IndexShape, prefix: readonly Key[], from: number, to: number): number {
  const near = Math.min(to, from + keysForSearch);
  for (let place = from + 1; place < near; place += 1)
    if (compareToPrefix(shape, index.keyAt(place), prefix) !== 0) return place;
  return near === to
    ? to
    : Math.min(
        to,
        index.countWhile((key) => compareToPrefix(shape, key, prefix) <= 0),
      );
}
