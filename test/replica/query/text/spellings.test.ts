/** What people type, and the texts that they mean by it. */
import { expect, it } from 'vitest';
import { queryLimits } from '../../../../common/limits/queries.ts';
import { atOnce } from '../../../../replica/environment/turns.ts';
import { searchPath } from '../../../../replica/query/text/search.ts';
import { countWords } from '../../../../replica/query/text/word-counts.ts';
import { searchWordsOf } from '../../../../replica/query/text/words.ts';
import { pageOf } from '../at-once.ts';
import { idsOf, storeOf, withoutIndexes } from '../store.ts';
import { textIndex } from './texts.ts';

/** By relevance. The index and a scan must agree. */
function found(search: string, ...texts: string[]): string[] {
  const store = storeOf(Object.fromEntries(texts.map((c) => [c, { c }])), [textIndex(undefined)]);
  const path = searchPath({ fields: [['c']], ...searchWordsOf(search) });
  const query = {
    collection: 'things',
    filter: { kind: 'gt', path, value: 0 },
    order: [{ path, direction: 'DESC' }],
  } as const;
  const ids = idsOf(pageOf(store, query).documents);
  expect(idsOf(pageOf(withoutIndexes(store), query).documents)).toEqual(ids);
  return ids;
}

it.each([
  ['ราคาน้ำตาลทราย', ['ราคา', 'น้ำตาล', 'น\u0e4d\u0e49\u0e32ตาล']],
  ['ยกเลิกคำขอทำงาน', ['ยกเลิก', 'ทำงาน', 'งาน']],
  ['เป็นเลขจำนวนเต็ม', ['จำนวนเต็ม']],
  ['ซื้อiPhoneราคา๙๐๐บาท', ['iphone', '900 บาท']],
  ['ລາຄານ້ຳມັນ', ['ລາຄາ', 'ນ້ຳມັນ']],
  ['ເປົ້າໝາຍຫົວໜ້າ', ['ຫົວໜ້າ', 'ຫົວຫນ້າ']],
  ['مكتبة علي الكبرى', ['مکتبه', 'علی', 'الكبري']],
  ['کیف ۴۵۶', ['كيف', '456', '٤٥٦']],
  ["Don't reset the Wi-Fi", ['dont reset', 'don’t wifi', 'wi fi', 'fi', 'wi-f']],
  ['wifi and email', ['Wi-Fi e-mail']],
  ['Vue.js-based U.S.A. AT&T I/O', ['vuejs based', 'js', 'usa att io']],
  ['连接Wi-Fi网络', ['wifi 网络']],
  ['Oʻahu мʼяч', ['oahu', "o'ahu", 'мяч', 'м’яч']],
  ['부산에서 친구를 만나요', ['부산 친구', '친구 부산']],
  ['C/C++17, 熟悉F#开发', ['c++', 'c++ 17', 'C+', 'c', 'f#', 'Ｆ＃']],
  ['issue 12 in Notepad: a b', ['issue#12', 'notepad++', 'a+b']],
])('%s is found by each of %j', (text, searches) => {
  for (const search of searches) expect(found(search, text, 'zzz'), search).toEqual([text]);
});

it('the digits of every script are those of ASCII', () => {
  for (const numberingSystem of Intl.supportedValuesOf('numberingSystem')) {
    const digits = new Intl.NumberFormat('en', { numberingSystem, useGrouping: false }).format(1234567890);
    if (/^\p{Nd}+$/u.test(digits)) expect(searchWordsOf(digits).words, numberingSystem).toEqual(['1234567890']);
  }
});

it('a sign tells languages apart, and a point numbers', () => {
  const texts = ['C', 'C#', 'C++', 'cat', '3.14'];

  expect(['C++', 'c#', '314'].map((search) => found(search, ...texts))).toEqual([['C++'], ['C#'], []]);
});

it('variants do not count as words, and their number is bounded', () => {
  const pairs = Array.from({ length: 150 ** 2 }, (_, at) => `a${Math.floor(at / 150)}-a${at % 150}`);

  const { distinct, occurrences } = atOnce(countWords(pairs));

  expect([distinct, occurrences.size]).toEqual([150, 150 + queryLimits.searchFieldVariants]);
});

it.each([' ', '\n'])('a term has the same words at any place among plain words and %j', (space) => {
  for (let length = 4_070; length < 4_100; length += 1) {
    const { words, variants } = searchWordsOf(`An${space.repeat(length)}open Wi-Fi café, in C++ too`);

    expect(words.join(' ')).toBe('an open wi fi cafe in c++ too');
    expect(variants?.[0]?.join(' ')).toBe('an open wifi cafe in c++ too');
  }
});

it('a long text is split in short steps, and only once', () => {
  const texts = ['北京欢迎你。'.repeat(5_000)];

  expect([...countWords(texts)].length).toBeGreaterThan(50);
  expect([...countWords(texts)]).toEqual([]);
  expect(Object.fromEntries(atOnce(countWords(texts)).occurrences)).toEqual({ 北京: 5_000, 欢迎: 5_000, 你: 5_000 });
});

it('counting ends at the first word too many', () => {
  const texts = [Array.from({ length: 50_000 }, (_, at) => `w${at}`).join(' ')];

  expect(atOnce(countWords(texts, 100)).occurrences.size).toBe(101);
  expect(atOnce(countWords(texts)).distinct).toBe(50_000);
});
