/**
 * Splits a text into words.
 *
 * A word consists of letters, digits and marks, with case and accents folded. All else separates words, and so does
 * `Intl.Segmenter` within scripts that have no spaces. The time is linear in the length of the text.
 *
 * A text is also found by the variants of its words: `wifi` for Wi-Fi, and `c++` beside `c`.
 */
import { queryLimits } from '../../../common/limits/queries.ts';
import { once } from '../../../common/once.ts';
import { isAscii } from '../../values/case.ts';
import { fold, withWholeLetters } from './folding.ts';

/** Raise it when the same text gives other words or keys: indexes are then built again. */
export const wordsVersion = 2;

/** React Native has none. */
const hasSegmenter = Boolean(globalThis.Intl?.Segmenter);
/** It takes long to make. The locale is fixed, so that the words do not depend on the machine's. */
const segmenter = once(() => new Intl.Segmenter('en', { granularity: 'word' }));

/**
 * Soft hyphens and joiners stand within words. The segmenter takes quadratic time, and so does `normalize` with many
 * marks in a row, so both get short runs.
 */
const run = `[\\p{L}\\p{N}\\p{M}\\p{Join_Control}\u00ad\u2060]{1,${4 * queryLimits.wordCharacters}}`;
const runs = new RegExp(run, 'gu');
/** A mark that people leave out when they type. */
const link = "[-‐‑'’‘`´_&·׳״./]";
/** Without its mark, 3.14 or 1/2 would be another number. Safari 15 has no lookbehind to exclude this from `link`. */
const digitBeforeFraction = /\p{N}(?=[./]\p{N})/u;
/** As in C++, C# and A+, but not in a+b or x+1. */
const sign = '(?:[+＋]{2}|[#＃♯]|[+＋](?![+＋0-9]))(?![a-zA-Z])';
const terms = new RegExp(`(${run}(?:${link}${run}){0,7})(${sign})?`, 'gu');

/** Most words have neither a link nor a sign, and are split several times as fast together. */
const notPlain = /[\u0080-\uffff+#]|[-'`_&./][a-zA-Z0-9]/;
const plainCharacters = 4_096;
const plainWords = new RegExp(`[a-z0-9]{1,${queryLimits.wordCharacters}}`, 'g');

const foldedRuns = /[\p{L}\p{N}\p{M}]+/gu;
const pieces = new RegExp(`.{1,${queryLimits.wordCharacters}}`, 'gu');
const asciiWord = new RegExp(`^[a-zA-Z0-9]{1,${queryLimits.wordCharacters}}$`);
/** The segmenter leaves these whole, and takes longer than all else together. */
const alphabetic = /^[a-z0-9α-ωа-я]+$/;

/** Hermes refuses `scx` for the first three. Folding drops the few characters that it would add. */
const southeastAsian = '\\p{sc=Thai}\\p{sc=Laoo}\\p{sc=Khmr}\\p{scx=Mymr}';
const hasSoutheastAsian = new RegExp(`[${southeastAsian}]`, 'u');
/** The segmenter does not part these scripts from digits or Latin letters. */
const byScript = new RegExp(`[${southeastAsian}]+|[^${southeastAsian}]+`, 'gu');
const unspaced = `\\p{scx=Han}\\p{scx=Hira}\\p{scx=Kana}${southeastAsian}`;
const withoutSpaces = new RegExp(`^[${unspaced}]+$`, 'u');
const hasUnspaced = new RegExp(`[${unspaced}]`, 'u');
const bySpacing = new RegExp(`[${unspaced}]+|[^${unspaced}]+`, 'gu');

/** Whether this platform finds the words of a text. Without a segmenter, it finds those of scripts with spaces. */
export const canDivide = (text: string): boolean => hasSegmenter || !hasUnspaced.test(text);

/** A piece of a text: plain words, or some words that stand together without a space. */
export interface Term {
  /** In their order, with repetitions. A longer word than `queryLimits.wordCharacters` counts as several. */
  readonly words: readonly string[];
  /** The other words by which a search finds the term. */
  readonly variants: readonly string[];
  /** What the term asks for in a search, and the same without the marks within it. */
  readonly typed: readonly string[];
  readonly joined: readonly string[];
}

const none: readonly string[] = [];

const plainTerm = (words: readonly string[]): Term => ({ words, variants: none, typed: words, joined: words });

export function* termsOf(text: string): Generator<Term, void, undefined> {
  for (let place = 0; place < text.length;) {
    const ahead = text.slice(place, place + plainCharacters);
    const special = ahead.search(notPlain);
    const plainEnd = place + (special < 0 ? ahead.length : special);
    // No term reaches across a space.
    const length = plainEnd === text.length ? ahead.length : ahead.lastIndexOf(' ', plainEnd - place);
    if (length > 0) {
      yield plainTerm(ahead.slice(0, length).toLowerCase().match(plainWords) ?? none);
      place += length;
    }
    while (place <= plainEnd && place < text.length) {
      // Several texts are split in turns, so each keeps its own place.
      terms.lastIndex = place;
      const found = terms.exec(text);
      if (found === null) return;
      const digit = digitBeforeFraction.exec(found[0]);
      place = digit ? found.index + digit.index + digit[0].length : terms.lastIndex;
      yield digit ? termOf(text.slice(found.index, place), undefined) : termOf(found[1] ?? '', found[2]);
    }
  }
}

/** The method `flatMap` takes several times as long for short lists. */
function wordsOfEach<Item>(items: readonly Item[], wordsOf: (item: Item) => readonly string[]): string[] {
  const words: string[] = [];
  for (const item of items) for (const word of wordsOf(item)) words.push(word);
  return words;
}

function termOf(text: string, sign: string | undefined): Term {
  if (sign === undefined && asciiWord.test(text)) return plainTerm([text.toLowerCase()]);
  const parts = (text.match(runs) ?? []).map(divisionsOf);
  const words = wordsOfEach(parts, (part) => part.words);
  if (sign === undefined && parts.length === 1 && parts[0]?.typed === parts[0]?.words) return plainTerm(words);
  const chains = chainsOf(parts.map((part) => part.typed));
  const unsigned = wordsOfEach(chains, (chain) => chain);
  const last = unsigned.at(-1) ?? '';
  // A longer word is told apart without its sign, which may also be that of issue#12.
  const signed = sign && /^[a-z]$/.test(last) && last + sign.normalize('NFKC').replace('♯', '#');
  const typed = signed ? [...unsigned.slice(0, -1), signed] : unsigned;
  const variants = new Set(unsigned.concat(signed || none, wordsOfEach(chains, joinsOf)));
  for (const word of words) variants.delete(word);
  return { words, variants: [...variants], typed, joined: signed ? typed : wordsOfEach(chains, asOneWord) };
}

/**
 * Thai and Lao are divided twice. With whole letters, they give the words of the dictionary. With the letters apart,
 * compounds open: งาน finds ทำงาน.
 */
function divisionsOf(run: string): Pick<Term, 'words' | 'typed'> {
  const folded = isAscii(run) ? [run.toLowerCase()] : (fold(run).match(foldedRuns) ?? []);
  const words = wordsOfEach(folded, segments);
  if (!hasSoutheastAsian.test(run)) return { words, typed: words };
  const whole = folded.flatMap((part) => withWholeLetters(part).match(byScript) ?? []);
  if (whole.join(' ') === folded.join(' ')) return { words, typed: words };
  return { words: words.map(withWholeLetters), typed: whole.flatMap(segments) };
}

const divided = (run: string): readonly string[] =>
  hasSegmenter ? Array.from(segmenter().segment(run), ({ segment }) => segment) : (run.match(bySpacing) ?? []);

function segments(run: string): readonly string[] {
  const words = alphabetic.test(run) ? [run] : divided(run);
  return run.length > queryLimits.wordCharacters ? words.flatMap((word) => word.match(pieces) ?? []) : words;
}

/** Groups the words that a mark links. @param parts the words between the marks */
function chainsOf(parts: readonly (readonly string[])[]): string[][] {
  const chains: string[][] = [];
  for (const words of parts)
    for (const [place, word] of words.entries()) {
      const chain = place === 0 ? chains.at(-1) : undefined;
      if (chain && !withoutSpaces.test(word) && !withoutSpaces.test(chain[0] ?? '')) chain.push(word);
      else chains.push([word]);
    }
  return chains;
}

/** Wi-Fi-Router is found by `wifirouter`, and by `wifi router`. */
const joinsOf = (chain: readonly string[]): readonly string[] =>
  chain.length <= 2
    ? asOneWord(chain)
    : wordsOfEach([chain, ...chain.slice(1).map((_, place) => chain.slice(place, place + 2))], asOneWord);

function asOneWord(chain: readonly string[]): readonly string[] {
  const word = chain.join('');
  return word.length > queryLimits.wordCharacters ? chain : [word];
}

/** What the text of a search asks for. */
export interface SearchWords {
  readonly words: readonly string[];
  /** The other ways to divide the text into words, such as `wifi` for Wi-Fi. */
  readonly variants?: readonly (readonly string[])[] | undefined;
}

export function searchWordsOf(text: string): SearchWords {
  const all = [...termsOf(text)];
  const words = all.flatMap(({ typed }) => typed);
  const apart = all.flatMap((term) =>
    term.words.some((word) => hasSoutheastAsian.test(word)) ? term.words : term.typed,
  );
  const others = [all.flatMap(({ joined }) => joined), apart];
  return { words, variants: others.filter((other) => other.join(' ') !== words.join(' ')) };
}

/** Each reading is a lookup of its own, and the beginning of a word rarely falls into more pieces. */
const mostPieces = 4;

/** One word of a search. */
export interface Wanted {
  readonly word: string;
  /** Whether a longer word that begins with it matches. */
  readonly isPrefix: boolean;
  /** Only for the last word is such a match less relevant. */
  readonly isLast: boolean;
}

/**
 * The dictionaries lack unfinished words, so the segmenter splits the ラー of ラーメン into ラ and ー. The last
 * words of a search therefore also count as the beginning of one word, if their script has no spaces.
 * @returns the words as they are, their variants, and the words with the last two or more of them joined
 */
export function readingsOf({ words, variants = [] }: SearchWords): (readonly Wanted[])[] {
  const readings = [words, ...variants];
  for (let count = 2; count <= Math.min(words.length, mostPieces); count += 1) {
    const unfinished = words.slice(-count).join('');
    if (withoutSpaces.test(unfinished)) readings.push([...words.slice(0, -count), unfinished]);
  }
  return readings.map((reading) => reading.map((word, place) => wanted(word, place === reading.length - 1)));
}

/** A Korean word also matches as a prefix, because Korean attaches a particle or an ending to nearly every word. */
const wanted = (word: string, isLast: boolean): Wanted => ({
  word,
  isLast,
  isPrefix: isLast || /\p{sc=Hangul}$/u.test(word),
});
