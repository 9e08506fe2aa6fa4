/**
 * Splits a text into words.
 * Q60. A word consists of letters, digits and marks, with case and accents folded. All else separates words, and so
 *      does `Intl.Segmenter` within scripts that have no spaces. The time is linear in the length of the text.
 */
import { limits } from '../../../common/limits.ts';
import { foldCase, isAscii } from '../../values/case.ts';

/** Raise it when the same text gives other words or keys: indexes are then built again. */
export const wordsVersion = 1;

/** The locale is fixed, so that the words do not depend on the machine's. */
const segmenter = new Intl.Segmenter('en', { granularity: 'word' });

/**
 * Soft hyphens and joiners stand within words. The segmenter takes quadratic time, and so does `normalize` with many
 * marks in a row, so both get short runs.
 */
const runs = new RegExp(`(?:[\\p{L}\\p{N}\\p{M}]|\u00ad|\u200c|\u200d|\u2060){1,${4 * limits.wordCharacters}}`, 'gu');
const foldedRuns = /[\p{L}\p{N}\p{M}]+/gu;
const pieces = new RegExp(`.{1,${limits.wordCharacters}}`, 'gu');
const asciiWords = new RegExp(`[a-z0-9]{1,${limits.wordCharacters}}`, 'g');
/** The segmenter leaves these whole, and takes longer than all else together. */
const alphabetic = /^[a-z0-9α-ωа-я]+$/;

/**
 * Accents, the vowel points of Hebrew and Arabic, and what is invisible. The marks of other scripts, such as the vowels
 * of Hindi, tell words apart.
 */
const ignored = /[\u0300-\u036f]|[\u0591-\u05c7]|[\u064b-\u065f]|\u0670|\u0640|\p{Default_Ignorable_Code_Point}/gu;

/** Letters that Unicode does not take apart. */
const plainLetters = new Map(Object.entries({ æ: 'ae', œ: 'oe', ø: 'o', ł: 'l', đ: 'd', ð: 'd', ħ: 'h', þ: 'th' }));
const specialLetters = new RegExp(`[${[...plainLetters.keys()].join('')}]`, 'g');

/** In the order of the text, with repetitions. A longer word than `limits.wordCharacters` counts as several. */
export function wordsOf(text: string): string[] {
  if (isAscii(text)) return text.toLowerCase().match(asciiWords) ?? [];
  const words: string[] = [];
  for (const run of text.match(runs) ?? [])
    for (const word of isAscii(run) ? [run.toLowerCase()] : (fold(run).match(foldedRuns) ?? []).flatMap(segments))
      words.push(...(word.length > limits.wordCharacters ? (word.match(pieces) ?? []) : [word]));
  return words;
}

const fold = (run: string): string =>
  foldCase(run.normalize('NFKD').replace(ignored, ''))
    .replace(specialLetters, (letter) => plainLetters.get(letter) ?? letter)
    .normalize('NFC');

const segments = (run: string): readonly string[] =>
  alphabetic.test(run) ? [run] : Array.from(segmenter.segment(run), ({ segment }) => segment);

const withoutSpaces = /^[\p{scx=Han}\p{scx=Hira}\p{scx=Kana}\p{scx=Thai}\p{scx=Laoo}\p{scx=Khmr}\p{scx=Mymr}]+$/u;
/** Each reading is a lookup of its own, and the beginning of a word rarely falls into more pieces. */
const mostPieces = 4;

/**
 * Q67. The dictionaries lack unfinished words, so the segmenter splits the ラー of ラーメン into ラ and ー. The last
 * words of a search therefore also count as the beginning of one word, if their script has no spaces.
 * @returns the words as they are, and with the last two or more of them joined
 */
export function readingsOf(words: readonly string[]): (readonly string[])[] {
  const readings = [words];
  for (let count = 2; count <= Math.min(words.length, mostPieces); count += 1) {
    const joined = words.slice(-count).join('');
    if (withoutSpaces.test(joined)) readings.push([...words.slice(0, -count), joined]);
  }
  return readings;
}
