/** A reference implementation of relevance, from the words of the guide. */
import { valueAt } from '../../../../replica/crdt/document.ts';
import type { StoredDocument } from '../../../../replica/query/stored-document.ts';
import { searchAt } from '../../../../replica/query/text/search.ts';
import { searchWordsOf } from '../../../../replica/query/text/words.ts';
import type { Path } from '../../../../replica/values/keypath.ts';

/**
 * Another number than the product's, in the same order; 0 if the document does not match. Of unfinished words in
 * scripts without spaces, it knows only what the random searches need: two words of katakana.
 */
export function relevanceIn({ state }: StoredDocument, path: Path): number {
  const { fields, words } = searchAt(path);
  const byField = fields.map((field) => searchWordsOf([valueAt(state, field)].flat().filter(isText).join(' ')).words);
  const [one = '', other = ''] = words.slice(-2);
  const joined = /^[ァ-ー]+ [ァ-ー]+$/.test(`${one} ${other}`) ? [...words.slice(0, -2), one + other] : words;
  return Math.max(relevanceOf(words, byField), relevanceOf(joined, byField));
}

function relevanceOf(words: readonly string[], byField: readonly (readonly string[])[]): number {
  let [weights, wholes, occurrences] = [0, 0, 0];
  for (const [place, wanted] of words.entries()) {
    const fits = (word: string) => word === wanted || (place === words.length - 1 && word.startsWith(wanted));
    const best = byField.findIndex((found) => found.some(fits));
    if (best < 0) return 0;
    weights += byField.length - best;
    wholes += Number(byField[best]?.includes(wanted));
    occurrences += Math.min(30, byField.flat().filter(fits).length);
  }
  return 1e8 * weights + 1e4 * wholes + occurrences;
}

const isText = (value: unknown) => typeof value === 'string';
