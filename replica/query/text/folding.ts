/** Gives the spellings of a word the same letters. */
import { foldCase } from '../../values/case.ts';

/**
 * Accents, the vowel points of Hebrew and Arabic, apostrophes that Unicode counts as letters, and what is invisible.
 * The marks of other scripts, such as the vowels of Hindi, tell words apart.
 */
const ignored =
  /[\u0300-\u036f]|[\u0591-\u05c7]|[\u0610-\u061a]|[\u064b-\u065f]|[\u06d6-\u06ed]|\u0670|\u0640|[\u02b9-\u02bf]|\p{Default_Ignorable_Code_Point}/gu;

/** Letters that Unicode does not take apart, and those in which Arabic, Persian and Urdu keyboards differ. */
const plainLetters = new Map([
  ...Object.entries({ æ: 'ae', œ: 'oe', ø: 'o', ł: 'l', đ: 'd', ð: 'd', ħ: 'h', þ: 'th' }),
  ...spelledAs('\u0627', '\u0671'), // alef
  ...spelledAs('\u0643', '\u06a9\u06aa'), // kaf
  ...spelledAs('\u0647', '\u0629\u06be\u06c1\u06c3\u06d5'), // heh
  ...spelledAs('\u064a', '\u0649\u06cc\u06d2'), // yeh
]);
const specialLetters = new RegExp(`[${[...plainLetters.keys()].join('')}]`, 'g');

function spelledAs(plain: string, letters: string): (readonly [string, string])[] {
  return Array.from(letters, (letter) => [letter, plain]);
}

const otherDigits = /(?![0-9])\p{Nd}/gu;

/** Unicode encodes the digits of each script in a row, from 0 to 9. Some rows follow each other without a gap. */
function plainDigit(digit: string): string {
  const point = digit.codePointAt(0) ?? 0;
  let first = point;
  while (/\p{Nd}/u.test(String.fromCodePoint(first - 1))) first -= 1;
  return String((point - first) % 10);
}

export const fold = (run: string): string =>
  foldCase(run.normalize('NFKD').replace(ignored, ''))
    .replace(specialLetters, (letter) => plainLetters.get(letter) ?? letter)
    .replace(otherDigits, plainDigit)
    .normalize('NFC');

/**
 * Joins the letters of Thai and Lao that NFKD takes apart, and NFC leaves so: the vowel am, in which typists may put
 * the tone mark, and two ligatures. The dictionaries know words only with the whole letters.
 */
export const withWholeLetters = (folded: string): string =>
  folded
    .replace(/\u0e4d([\u0e48-\u0e4b]?)\u0e32/g, '$1\u0e33')
    .replace(/\u0ecd([\u0ec8-\u0ecb]?)\u0eb2/g, '$1\u0eb3')
    .replaceAll('\u0eab\u0e99', '\u0edc')
    .replaceAll('\u0eab\u0ea1', '\u0edd');
