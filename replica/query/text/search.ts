/**
 * A search, and the relevance of a document for it. The relevance is the value at a computed keypath, so filters,
 * orders, cursors and live queries treat it like any number.
 *
 * A document matches if its fields together have every word of the search; the last word, and each Korean word, may be
 * a prefix.
 *
 * Relevance depends on the document and the search only: statistics of the collection would tell of hidden documents,
 * and would reorder live results at every write. The fields of the words count first, then whether the last word is
 * whole, then how often the words occur.
 */

import { queryLimits } from '../../../common/limits/queries.ts';
import { memoized } from '../../../common/memoized.ts';
import type { DocumentState } from '../../crdt/document-node.ts';
import { formatKeypath, type Path, parseKeypath } from '../../values/keypath.ts';
import type { StoredDocument } from '../stored-document.ts';
import { type FieldWords, wordFinder } from './word-finder.ts';
import type { SearchWords, Wanted } from './words.ts';

/** A search has at least one word. */
export interface Search extends SearchWords {
  /** The most important first. */
  readonly fields: readonly Path[];
}

/** Keypaths refuse half of a surrogate pair, so no client can spell a search of fields that it may not read. */
const searchKey = '\ud800search';

/** The keypath at which a document has its relevance: 0 if it does not match. */
export const searchPath = ({ fields, words, variants = [] }: Search): Path => [
  searchKey,
  [words, ...variants].map((spelling) => spelling.join(' ')).join('|'),
  ...fields.map(formatKeypath),
];

export const isSearchPath = (path: Path): boolean => path[0] === searchKey;

/** The inverse of searchPath. */
export function searchAt([, spellings = '', ...fields]: Path): Search {
  const [words = [], ...variants] = spellings.split('|').map((spelling) => spelling.split(' '));
  return { words, variants, fields: fields.map((field) => parseKeypath(field, 'search')) };
}

/** Sorting a live result reads the same matches again and again, so their relevance is kept as long as they are. */
const relevancesAt = memoized((_: Path) => new WeakMap<DocumentState, number>());

/** For an index that knows the relevance of a match. */
export function noteRelevance(path: Path, { state }: StoredDocument, relevance: number): void {
  relevancesAt(path).set(state, relevance);
}

export const relevanceReader = memoized((path: Path): ((document: StoredDocument) => number) => {
  const { readingsOf, wordsAt } = wordFinder();
  const search = searchAt(path);
  const readings = readingsOf(search);
  const ofMatches = relevancesAt(path);
  return ({ state }) => {
    const known = ofMatches.get(state);
    if (known !== undefined) return known;
    const found = search.fields.map((field) => wordsAt(state, field));
    const relevance = Math.max(...readings.map((reading) => weighed(relevanceOf(found, reading), reading, search)));
    if (relevance > 0) ofMatches.set(state, relevance);
    return relevance;
  };
});

/** @param found the words of each field of a document */
function relevanceOf(found: readonly FieldWords[], reading: readonly Wanted[]): number {
  let relevance = 0;
  for (const { word: wanted, isPrefix, isLast } of reading) {
    let score = 0;
    for (const [field, { words, counts }] of found.entries())
      for (const word of words)
        if (isPrefix ? word.startsWith(wanted) : word === wanted)
          score = raised(score, found.length - field, !isLast || word === wanted, counts?.get(word) ?? 1);
    if (score === 0) return 0;
    relevance += score;
  }
  return relevance;
}

/** The relevance is a sum, and a reading must not gain by having more words than were typed. */
export const weighed = (sum: number, reading: readonly Wanted[], { words }: Search): number =>
  reading.length > words.length ? Math.floor((sum * words.length) / reading.length) : sum;

/** A word that occurs more often is no more relevant. */
export const mostOccurrences = 30;
/** More than the occurrences of all words together. */
const rankStep = (mostOccurrences + 1) * queryLimits.searchWords;

/**
 * The score of one word of a search, after further occurrences. Their order does not matter. The relevance is the sum
 * of the words' scores.
 * @param weight of the field: 1 for the least important one
 */
export function raised(score: number, weight: number, isWhole: boolean, occurrences: number): number {
  const rank = Math.max(Math.floor(score / rankStep), 2 * weight + (isWhole ? 1 : 0));
  return rank * rankStep + Math.min(mostOccurrences, (score % rankStep) + occurrences);
}
