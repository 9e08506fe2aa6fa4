/** Finds the matches of a search and their relevance in a text index. */
import { indexLimits } from '../../../common/limits/indexes.ts';
import { each, type Steps } from '../../environment/turns.ts';
import { partitionPoint } from '../../values/binary-search.ts';
import { formatKeypath } from '../../values/keypath.ts';
import { compareStrings } from '../../values/value.ts';
import type { SortedIndex } from '../indexes/sorted-index.ts';
import { raised, type Search, weighed } from '../text/search.ts';
import { occurrencesIn, partsOf, patternOf, type WordsField, wordLengthIn } from '../text/word-keys.ts';
import { readingsOf, type Wanted } from '../text/words.ts';

export interface WordLookup {
  readonly search: Search;
  /** It has all fields of the search. */
  readonly field: WordsField;
  /** The index, for the present turn. Its places are the same in all. */
  index(): SortedIndex;
  /** The names of the tenants that may have matches, ascending; undefined for all. */
  readonly tenants: readonly string[] | undefined;
  /** How many documents the query would read without the text index. */
  readonly documents: number;
  /** Reads a document, and tests it. */
  relevanceOf(id: string): number;
}

/** The entries of one word of a search. */
interface Entries {
  readonly wanted: Wanted;
  readonly ranges: readonly (readonly [from: number, to: number])[];
  readonly count: number;
}

/** Reading a document and splitting its texts takes about as long as reading so many entries, or finding one range. */
const entriesPerDocument = 40;
/** Entries, and documents or ranges, between two pauses: some tenths of a millisecond. */
const entriesAtOnce = 1_024;
const documentsAtOnce = 32;
/** A place is mostly near the one before if tenants are small, and finding it from the root takes far longer. */
const stepsBeforeSeek = 3;

/**
 * Finds the matches of a search. A search may be split into words in several ways, and a match gets the relevance of
 * the best one.
 * @returns the relevance of each match by its id; undefined if reading `documents` is cheaper, or takes less memory
 */
export function* lookUp(lookup: WordLookup): Steps<ReadonlyMap<string, number> | undefined> {
  let best: Map<string, number> | undefined;
  for (const words of readingsOf(lookup.search)) {
    const found = yield* matchesOf(lookup, words);
    if (found === undefined) return;
    if (best !== undefined) {
      const keepBest = ([id, score]: [string, number]) => found.set(id, Math.max(score, found.get(id) ?? 0));
      yield* each(best, keepBest, entriesAtOnce);
    }
    best = found;
  }
  return best;
}

/**
 * Intersects the entries of the words, the rarest first. It reads documents only if those that are left are
 * cheaper than the entries of the next word.
 */
function* matchesOf(lookup: WordLookup, words: readonly Wanted[]): Steps<Map<string, number> | undefined> {
  const { documents } = lookup;
  const all: Entries[] = [];
  for (const wanted of words) {
    const entries = yield* entriesOf(lookup, wanted);
    if (entries.count === 0) return new Map();
    all.push(entries);
  }
  const [rarest, ...others] = all.sort((one, other) => one.count - other.count);
  if (rarest === undefined || rarest.count > Math.min(documents * entriesPerDocument, indexLimits.searchCandidates))
    return;
  let found = yield* scoresOf(lookup, rarest, undefined);
  for (const entries of others) {
    if (entries.count > found.size * entriesPerDocument) return yield* tested(lookup, found.keys());
    found = yield* scoresOf(lookup, entries, found);
  }
  if (words.length > lookup.search.words.length)
    yield* each(found, ([id, sum]) => found.set(id, weighed(sum, words, lookup.search)), entriesAtOnce);
  return found;
}

/**
 * Skips through the keys that begin like the word, from one wanted tenant to the next. Once that has cost as much as
 * the documents would, it gives up, and counts the entries as too many.
 */
function* entriesOf(lookup: WordLookup, wanted: Wanted): Steps<Entries> {
  const { tenants, documents } = lookup;
  const pattern = patternOf(wanted.word, wanted.isPrefix);
  const ranges: [number, number][] = [];
  let count = 0;
  let index = lookup.index();
  let place = index.countWhile((key) => compareStrings(String(key), pattern.head) < 0);
  for (let skips = 1; place < index.length; skips += 1) {
    const key = String(index.keyAt(place));
    if (!key.startsWith(pattern.head)) break;
    if (skips > documents) return { wanted, ranges: [], count: Number.MAX_VALUE };
    const { head, tenant } = partsOf(key);
    const passed = partitionPoint(0, tenants?.length ?? 0, (at) => (tenants?.[at] ?? '') <= tenant);
    if (tenants === undefined || tenants[passed - 1] === tenant) {
      const from = placeOf(index, place, head + tenant + pattern.tail);
      place = placeAfter(index, from, head + tenant + pattern.tail);
      if (from < place) ranges.push([from, place]);
      count += place - from;
    }
    // Each seek may decode a leaf, so it goes straight to where the next entries can be.
    const next = tenants?.[passed];
    if (next !== undefined) place = placeOf(index, place, head + next + pattern.tail);
    else if (tenants === undefined) place = placeAfter(index, place, head + tenant);
    else if (head === pattern.head) break;
    else place = placeAfter(index, place, head);
    if (skips % documentsAtOnce > 0) continue;
    yield;
    index = lookup.index();
  }
  return { wanted, ranges, count };
}

/** The first place, from one on, that is not before a key. */
const placeOf = (index: SortedIndex, from: number, key: string): number =>
  placeBeyond(index, from, (other) => compareStrings(other, key) < 0);

/** The first place, from one on, after all keys with a beginning. */
const placeAfter = (index: SortedIndex, from: number, beginning: string): number =>
  placeBeyond(index, from, (key) => key.startsWith(beginning) || compareStrings(key, beginning) < 0);

/** @param passes holds for the keys before `from`, and for some that follow */
function placeBeyond(index: SortedIndex, from: number, passes: (key: string) => boolean): number {
  const { length } = index;
  for (let place = from; place < from + stepsBeforeSeek; place += 1)
    if (place === length || !passes(String(index.keyAt(place)))) return place;
  return index.countWhile((key) => passes(String(key)));
}

/**
 * The documents that have a word in the fields of the search, with the sum of their scores so far.
 * @param among the same for the words before; undefined for the first
 */
function* scoresOf(
  lookup: WordLookup,
  { wanted: { word, isLast }, ranges }: Entries,
  among: ReadonlyMap<string, number> | undefined,
): Steps<Map<string, number>> {
  const stored = lookup.field.paths.map(formatKeypath);
  // The least important field first, so that its place tells its weight.
  const fromEnds = lookup.search.fields.map((path) => stored.length - stored.indexOf(formatKeypath(path))).reverse();
  const sums = new Map<string, number>();
  let index = lookup.index();
  let room = entriesAtOnce;
  for (const [from, to] of ranges) {
    for (let place = from; place < to;) {
      for (const id of index.ids(place, Math.min(to, place + room))) {
        place += 1;
        room -= 1;
        const before = among === undefined ? 0 : among.get(id);
        if (before === undefined) continue;
        const key = String(index.keyAt(place - 1));
        const isWhole = !isLast || wordLengthIn(key, stored.length) === word.length;
        let score = (sums.get(id) ?? before) - before;
        for (const [rank, fromEnd] of fromEnds.entries()) {
          const occurrences = occurrencesIn(key, fromEnd);
          if (occurrences > 0) score = raised(score, rank + 1, isWhole, occurrences);
        }
        if (score > 0) sums.set(id, before + score);
      }
      if (room > 0) continue;
      room = entriesAtOnce;
      yield;
      index = lookup.index();
    }
  }
  return sums;
}

function* tested(lookup: WordLookup, ids: Iterable<string>): Steps<Map<string, number>> {
  const found = new Map<string, number>();
  let read = 0;
  for (const id of ids) {
    const relevance = lookup.relevanceOf(id);
    if (relevance > 0) found.set(id, relevance);
    read += 1;
    if (read % documentsAtOnce === 0) yield;
  }
  return found;
}
