/** Where a file allows several values, an import stores none of them until a flag decides. */
import { describe, expect, it } from 'vitest';
import { documentsIn, mapOf, read } from './read-content.ts';

const matching = (pattern: RegExp) => expect.stringMatching(pattern);

describe.each([
  ['a table', 'price,fee\n$100,€1\n¥100,€2\n7,€3\n'],
  ['JSON', '{"price":"$100","fee":"€1"}\n{"price":"¥100","fee":"€2"}\n{"price":"7","fee":"€3"}'],
])('a field of %s with two currencies', (_, text) => {
  const definition = mapOf({ price: 'decimal', fee: 'float' });

  it('rejects the amounts that are not in its first', async () => {
    expect((await read(text, { definition })).items).toMatchObject([
      { document: { price: '100', fee: 1 } },
      { problem: matching(/^price: "¥100" has another currency than \$.*--currencies '\$,¥'/), flag: '--currencies' },
      { document: { price: '7', fee: 3 } },
    ]);
  });

  it('takes those that --currencies lists', async () => {
    expect(await documentsIn(text, { definition, currencies: ['¥', '€'] })).toEqual([
      matching(/^price: "\$100" has another currency than ¥ or €/),
      { price: '100', fee: 2 },
      { price: '7', fee: 3 },
    ]);
  });
});

it('rejects a short row, whose cells are no evidence for their columns', async () => {
  const table = 'name,age,city\nAda,36,London\nBob,Paris\nCy,41,Rome\n';

  expect((await read(table)).items).toEqual([
    { number: 2, document: { name: 'Ada', age: 36, city: 'London' } },
    { number: 3, problem: matching(/^it has only 2 of 3 cells.*--short-rows/), flag: '--short-rows' },
    { number: 4, document: { name: 'Cy', age: 41, city: 'Rome' } },
  ]);
});

describe('a year of two digits', () => {
  const definition = mapOf({ born: 'date', at: 'dateTime' });

  it('needs --first-year, in a table and in JSON', async () => {
    const question = /born: "3\/25\/48" may be in 1948 or 2048.*--first-year/;

    await expect(read('born\n3/25/48', { definition })).rejects.toThrow(question);
    expect(await documentsIn('{"born":"3/25/48"}', { definition })).toEqual([matching(question)]);
  });

  it('is asked for together with the order and the zone', async () => {
    await expect(read('at\n1/2/48 10:00', { definition })).rejects.toThrow(
      /--dates.*\n.*--first-year.*\n.*--time-zone/,
    );
  });

  it('may be the first number', async () => {
    await expect(read('born\n26/03/25', { definition })).rejects.toThrow('--dates ymd');
  });

  it.each([
    [1930, ['1948-03-25', '2029-03-25', '1930-03-25']],
    [2000, ['2048-03-25', '2029-03-25', '2030-03-25']],
  ])('is one of the hundred years from %i', async (firstYear, days) => {
    const documents = await documentsIn('born\n3/25/48\n25-Mar-29\n3/25/30', { definition, firstYear });

    expect(documents).toEqual(days.map((born) => ({ born })));
  });
});

describe('a time at a change of the clocks', () => {
  const options = { definition: mapOf({ at: 'dateTime' }), timeZone: 'Europe/Berlin' };

  it.each([
    ['2024-03-31 02:30', '2024-03-31T00:30:00.000Z', '2024-03-31T01:30:00.000Z'],
    ['2024-10-27 02:30', '2024-10-27T00:30:00.000Z', '2024-10-27T01:30:00.000Z'],
  ])('such as %s needs --clock-change', async (cell, earlier, later) => {
    const table = `at\n${cell}`;

    await expect(read(table, options)).rejects.toThrow(`${earlier} (--clock-change earlier) or ${later}`);
    expect(await documentsIn(table, { ...options, clockChange: 'earlier' })).toEqual([{ at: earlier }]);
    expect(await documentsIn(table, { ...options, clockChange: 'later' })).toEqual([{ at: later }]);
  });

  it('needs no flag if it is the beginning of a day', async () => {
    const documents = await documentsIn('at\n2018-11-04', { ...options, timeZone: 'America/Sao_Paulo' });

    expect(documents).toEqual([{ at: '2018-11-04T03:00:00.000Z' }]);
  });
});

it('asks whether the reference 7.0 is a number', async () => {
  const definition = mapOf({ shop: 'reference' });

  await expect(read('shop\n7.0', { definition })).rejects.toThrow(/^line 2: shop: .*--values shop.*--text shop/);
  expect(await documentsIn('shop\n7.0', { definition, values: ['shop'] })).toEqual([{ shop: '7' }]);
  expect(await documentsIn('shop\n7.0', { definition, text: ['shop'] })).toEqual([{ shop: '7.0' }]);
});

it('takes a comma for a mark between thousands only if no format of fractions fits the column', async () => {
  await expect(read('kg,n\n"1,125",1\n12,1')).rejects.toThrow('--decimal');
  expect(await read('kg,n\n"1,120",1\n12,1')).toMatchObject({
    items: [{ document: { kg: 1120 } }, { document: { kg: 12 } }],
    warnings: [],
  });
});

it('asks whether 104,110 is a list', async () => {
  const table = 'sizes,kg\n"104,110",2.5';

  await expect(read(table, { isUnattended: true })).rejects.toThrow(/--values sizes\n.*--text sizes/);
  expect(await documentsIn(table)).toEqual([{ sizes: '104,110', kg: 2.5 }]);
  expect(await documentsIn(table, { values: ['sizes'] })).toEqual([{ sizes: 104_110, kg: 2.5 }]);
});

it.each([
  ['Micha\xb3', 'windows-1250', 'Michał'],
  ['Wa\xb3\xeasa', 'windows-1250', 'Wałęsa'],
  ['Nov\xfd', 'windows-1250', 'Nový'],
  ['Erd\xf5s', 'windows-1250', 'Erdős'],
  ['Erdo\xf0an', 'windows-1254', 'Erdoğan'],
  ['Dvo\xf8\xe1k', 'windows-1250', 'Dvořák'],
  ['J\xe2nis', 'windows-1257', 'Jānis'],
  ['Bj\xf8rn', 'windows-1252', 'Bjørn'],
  ['M\x9fller', 'macintosh', 'Müller'],
  ['Espa\x96a', 'macintosh', 'España'],
])('does not take %j in %s for Windows-1252', async (bytes, encoding, name) => {
  const table = Buffer.from(`name\n${bytes}\n`, 'latin1');

  for (const chunkBytes of [1, 1_000]) await expect(read(table, { chunkBytes })).rejects.toThrow('--encoding');
  expect(await documentsIn(table, { encoding })).toEqual([{ name }]);
});

it('takes a file for Windows-1252 if the other Latin code pages read it alike', async () => {
  const table = Buffer.from('name\nGr\xf6\xdfe \x96 l\x92\xe9t\xe9 5 \x80 20\xb0C\n', 'latin1');

  for (const encoding of [undefined, 'windows-1250', 'windows-1254', 'windows-1257'])
    expect(await documentsIn(table, { chunkBytes: 1, encoding })).toEqual([{ name: 'Größe – l’été 5 € 20°C' }]);
});
