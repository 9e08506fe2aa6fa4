import * as fc from 'fast-check';
import { afterEach, expect, it, vi } from 'vitest';
import { queryLimits } from '../../../../common/limits/queries.ts';
import { searchWordsOf } from '../../../../replica/query/text/words.ts';
import { foldCase } from '../../../../replica/values/case.ts';
import { isWellFormed } from '../../../../replica/values/value.ts';

const wordsOf = (text: string) => searchWordsOf(text).words;

/** Most code points are unassigned, so those of the scripts in use get more weight. */
const characters = fc
  .oneof(fc.nat(0x2fff), fc.nat(0xd7ff), fc.integer({ min: 0xe000, max: 0x1ffff }))
  .map((point) => String.fromCodePoint(point));

afterEach(() => {
  vi.restoreAllMocks();
});

it.each([
  ['Dragons, of FIRE!', 'dragons of fire'],
  ["ENG-123 snake_case l'école l’école v3.14", 'eng 123 snake case l ecole l ecole v3 14'],
  ['Straße STRASSE Łódź Œuvre İstanbul Việt', 'strasse strasse lodz oeuvre istanbul viet'],
  ['cafe\u0301 Tren\u00adnung ﬁre ＡＢＣ１ Tide™', 'cafe trennung fire abc1 tide'],
  ['ΟΔΌΣ οδός Ёлка', 'οδοσ οδοσ елка'],
  ['كِتَاب שָׁלוֹם हिन्दी 한국어 공부', 'كتاب שלום हिन्दी 한국어 공부'],
  ['北京欢迎你', '北京 欢迎 你'],
  ['猫が好き ｶﾞﾗｽ', '猫 が 好き ガラス'],
  ['?! 🐉 ❤️', ''],
])('the words of %s are "%s"', (text, words) => {
  expect(wordsOf(text).join(' ')).toBe(words);
});

it('a long word counts as several', () => {
  for (const letter of ['a', 'é', '𐐨'])
    expect(wordsOf(letter.repeat(300)).map((word) => [...word].length)).toEqual([64, 64, 64, 64, 44]);
});

it('a text of ASCII alone has the same words as within any other text', async () => {
  const texts = fc.string({ unit: fc.oneof(fc.string({ unit: 'binary-ascii' }), fc.constant('Ab1'.repeat(40))) });
  await fc.assert(fc.property(texts, (text) => void expect(wordsOf(`${text} é`)).toEqual([...wordsOf(text), 'e'])));
});

it('the segmenter leaves the runs whole that skip it', async () => {
  const segmenter = new Intl.Segmenter('en', { granularity: 'word' });
  const letters = [...'abcdefghijklmnopqrstuvwxyz0123456789αβγδεζηθικλμνξοπρστυφχψωабвгдежзиклмнопрстуфхцчшщъыьэюя'];
  await fc.assert(
    fc.property(fc.string({ unit: fc.constantFrom(...letters), minLength: 1, maxLength: 30 }), (run) => {
      expect(wordsOf(run)).toEqual(Array.from(segmenter.segment(run), ({ segment }) => segment));
    }),
  );
});

it('the segmenter gets short runs, however long the text is', () => {
  const segment = vi.spyOn(Intl.Segmenter.prototype, 'segment');

  expect(wordsOf('北京'.repeat(2_000))).toEqual(Array(2_000).fill('北京'));
  expect(Math.max(...segment.mock.calls.map(([run]) => run.length))).toBe(256);
});

it('the words of any text are short, well formed and without spaces', async () => {
  await fc.assert(
    fc.property(fc.string({ unit: characters, maxLength: 40 }), (text) => {
      for (const word of wordsOf(text)) {
        expect(word).toMatch(/^\S+$/);
        expect(isWellFormed(word) && [...word].length <= queryLimits.wordCharacters).toBe(true);
      }
    }),
  );
});

it('a text folds as its parts do, and as its upper and lower case do', async () => {
  const texts = fc.string({ unit: fc.oneof(fc.constantFrom(...'aAßẞσςΣİıǅ '), characters) });
  await fc.assert(
    fc.property(texts, texts, (one, other) => {
      expect(foldCase(one + other)).toBe(foldCase(one) + foldCase(other));
      expect([one.toUpperCase(), one.toLowerCase()].map(foldCase)).toEqual([foldCase(one), foldCase(one)]);
    }),
  );
});
