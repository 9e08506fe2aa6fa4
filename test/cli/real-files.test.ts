/** Files as databases and spreadsheets write them: what `infer` proposes, and what an import then reads. */
import { Readable } from 'node:stream';
import { describe, expect, it } from 'vitest';
import type { FileOptions } from '../../cli/client/reading.ts';
import { sheetsOf } from '../../cli/formats/workbook/workbook-sheets.ts';
import { fieldNames } from '../../cli/infer/names.ts';
import { fieldOf, proposalOfFile } from '../../cli/infer/proposals.ts';
import { documentsIn, read } from './read-content.ts';
import { dated, workbookOf } from './workbooks.ts';

/** Proposes a definition, and reads the file with it and the same flags. */
async function inferred(content: string | Buffer, flags: FileOptions = {}) {
  const source = { path: '', read: () => Readable.from([Buffer.from(content)]), keep: async () => {}, sheetsOf };
  const warnings = new Map<string, string>();
  const warn = (topic: string, message: string) => warnings.set(topic, warnings.get(topic) ?? message);
  const stopped = new AbortController().signal;
  const proposal = await proposalOfFile(source, { ...flags, idField: undefined, stopped, warn });
  const definition = fieldOf({ kind: 'map', fields: proposal.fields });
  return {
    ...proposal,
    kinds: Object.fromEntries(proposal.fields.map(([key, { kind }]) => [key, kind])),
    documents: await documentsIn(content, { ...flags, definition }),
    said: [...warnings.values()].join('\n'),
  };
}

const tableOf = (cells: readonly string[]) => `a,n\n${cells.map((cell) => `"${cell}",1\n`).join('')}`;
const rowsOf = (values: readonly unknown[]) => values.map((a) => ({ a, n: 1 }));
const ten = '2026-03-25T10:00:00.000Z';
const days = ['2026-03-25', '2026-11-02'];

it.each<[string, number[], string, RegExp]>([
  ['Order Date', [46106, 46328], 'int', /^Order Date: line 2: 46106 may be 2026-03-25.*format the column as dates/],
  ['paidAt', [46106.5], 'float', /may be 2026-03-25/],
  ['created', [1774432800], 'int', /may be 2026-03-25.*dateTime.*--epoch seconds/],
  ['TIMESTAMP', [1774432800000], 'int64', /may be 2026-03-25.*--epoch milliseconds/],
  ['salary', [46106], 'int', /^$/],
  ['candidate', [46106], 'int', /^$/],
  ['day', [46106, 3], 'int', /^$/],
])('warns if the numbers of %s, %j, may be dates', async (name, numbers, kind, warning) => {
  const rows = [[name, 'n'], ...numbers.map((number) => [number, 1])];

  for (const content of [rows.join('\n'), workbookOf({ A: rows })])
    expect(await inferred(content)).toMatchObject({ kinds: { [name]: kind }, said: expect.stringMatching(warning) });
});

describe('a column', () => {
  it.each<[string[], string, unknown[], FileOptions?]>([
    [['2026-03-25 10:00:00+00', '2026-03-25T12:00:00+02:00'], 'dateTime', [ten, ten]],
    [['2026-03-25T10:00:00.000456Z'], 'dateTime', [ten]],
    [['2026-03-25 11:00:00', '3/25/2026 11:00 AM'], 'dateTime', [ten, ten], { timeZone: 'Europe/Berlin' }],
    [['Wed, 25 Mar 2026 10:00:00 GMT'], 'dateTime', [ten]],
    [['3/25/2026', '11/2/2026'], 'date', days],
    [['3/25/26', '11/2/26'], 'date', days, { firstYear: 1950 }],
    [['25.03.2026', '02.11.2026'], 'date', days],
    [['Mar 25 2026', '2026/11/02'], 'date', days],
    [['2026-03-25 00:00:00', 'NA'], 'date', ['2026-03-25', null]],
    [['2/11/2026', '?'], 'date', ['2026-11-02', null], { dates: 'dmy', null: ['?'] }],
    [['$9.50', '$1,200.00', '($3.00)'], 'decimal', ['9.50', '1200.00', '-3.00']],
    [['7', '(0.25)', '1.5-'], 'decimal', ['7', '-0.25', '-1.5']],
    [['$950', '$1,200'], 'decimal', ['950', '1200']],
    [['9%', '1.1 %'], 'float', [0.09, 0.011], { percent: 'fraction' }],
    [['9%', '1.125%'], 'float', [9, 1.125], { percent: 'number' }],
    [['9', '-', '#DIV/0!'], 'int', [9, null, null], { null: ['-', '#DIV/0!'] }],
    [['6,718', '776', '1,200'], 'int', [6718, 776, 1200]],
  ])('of %j is a %s', async (cells, kind, values, flags) => {
    expect(await inferred(tableOf(cells), flags)).toMatchObject({ kinds: { a: kind }, documents: rowsOf(values) });
  });

  it.each<[string[], RegExp, FileOptions?]>([
    [['2026-03-25 10:00:00'], /^a stays text: line 2: .*--time-zone/],
    [['1/1/2026', '11/2/2026'], /^a stays text: line 3: .*--dates dmy.*--dates mdy/],
    [['11/2/2026 10:00'], /--dates.*\n.*--time-zone/],
    [['26/03/25'], /--dates ymd/],
    [['3/25/26'], /^a stays text: line 2: .*--first-year/],
    [['3/25/2026', '25/3/2026'], /line 3: "25\/3\/2026"/],
    [['3/25/2026'], /line 2: "3\/25\/2026".*--dates/, { dates: 'dmy' }],
    [['2026-03-25', '2026-02-30'], /line 3: "2026-02-30" is no date/],
    [['9%', '10%'], /--percent fraction.*--percent number/],
    [['9%', '10'], /line 3: "10"/, { percent: 'fraction' }],
    [['-', '9'], /line 2: "-" is no number.*--null -/],
    [['9', '#DIV/0!'], /--null '#DIV\/0!'/],
    [['$1', '€2'], /line 3: "€2"/],
    [['$1,200'], /--decimal point/],
    [['1.2.10', '1.3.11'], /^$/],
    [['(1)', '(2)'], /^$/],
    [['10115', '01067'], /^$/],
    [['3/25/2026'], /^$/, { text: ['a'] }],
    [['2026-03-25T12:00:00+02:00'], /^$/, { text: ['a'] }],
  ])('of %j stays text, with the message %s', async (cells, message, flags) => {
    expect(await inferred(tableOf(cells), flags)).toMatchObject({
      kinds: { a: 'string' },
      documents: rowsOf(cells),
      said: expect.stringMatching(message),
    });
  });

  it('takes the order of dates from another column, unless that stays text or only this column has dots', async () => {
    expect(await inferred('a,b,c\n3/25/2026,11/2/2026,02.11.2026')).toMatchObject({
      documents: [{ a: '2026-03-25', b: '2026-11-02', c: '2026-11-02' }],
      convertedKeys: ['a', 'b', 'c'],
    });
    expect((await inferred('a,b\n3/25/2026 10:00,11/2/2026')).kinds).toEqual({ a: 'string', b: 'string' });
  });

  it('gets a warning for what its kind drops', async () => {
    const { said } = await inferred('a,b,c\n2026-03-25T10:00:00.000456Z,$1.50,2026-03-25T12:00:00+02:00');
    expect(said).toMatch(/^a: .*milliseconds.*\nb: .*\$.*\nc: .*UTC/);
  });

  it("of a workbook's times needs their zone", async () => {
    const file = workbookOf({ A: [['a'], [dated(46_106 + 10 / 24)]] });
    expect((await inferred(file)).said).toContain('--time-zone');
    expect((await inferred(file, { timeZone: 'UTC' })).documents).toEqual([{ a: ten }]);
  });

  it.each([
    'a,b\n"1,125",x\n2,x',
    'a,b\n"6,710",x\n776,x\n1500,x',
    'a;b\n6,710;x\n776;x',
    'a,b\n"6,710","2,5 €"\n776,',
  ])('in %j is not taken for counts', (table) => expect(read(table)).rejects.toThrow('--decimal'));
});

it('proposes dates at any depth of JSON, where each value must be clear by itself', async () => {
  const json = '[{"a":{"b":["Mar 25 2026"]},"c":"3/25/2026"},{"c":"11/2/2026"}]';

  expect(await inferred(json)).toMatchObject({
    documents: [{ a: { b: ['2026-03-25'] } }, { c: '11/2/2026' }],
    said: expect.stringMatching(/^c stays text: element 2: .*--dates/),
  });
  expect((await inferred(json, { dates: 'mdy' })).documents).toMatchObject(days.map((c) => ({ c })));
});

it.each([
  [['Peru', 'South Africa'], 'a'],
  [days, 'a'],
  [['Peru', 'Peru'], undefined],
  [Array.from({ length: 30 }, (_, at) => `$${at}`), undefined],
  [['2026-03-25T10:00:00.0001Z', '2026-03-25T10:00:00.0002Z'], undefined],
])('offers a first column as the id if it names its rows (%#)', async (cells, offeredId) => {
  expect(await inferred(tableOf(cells))).toMatchObject({ idField: undefined, offeredId });
});

it('asks for --list if the items of a wrapped list begin on its first line', async () => {
  const json = '{"features":[{"a":1},\n{"a":2},\n{"a":3}],"bbox":[0]}';

  await expect(inferred(json)).rejects.toThrow('--list features');
  expect((await inferred(json, { list: ['features'] })).documents).toEqual([{ a: 1 }, { a: 2 }, { a: 3 }]);
});

describe('a header', () => {
  it.each([
    ['Phone,Type,Phone', ['phone', 'type', 'phone2'], { Phone: 1, Type: 2, Phone2: 3 }],
    ['a,a,a2', ['a', 'a3', 'a2'], { a: 1, a3: 2, a2: 3 }],
    ['name,price,price.1', ['name', 'price', 'price1'], { name: 1, price: 2, 'price.1': 3 }],
    ['PM2.5,Art.Nr,address.city', ['pm25', 'artNr', 'address'], { 'PM2.5': 1, 'Art.Nr': 2, address: { city: 3 } }],
    ['a,Sepal.Length,Sepal.Width', ['a', 'sepal'], { a: 1, Sepal: { Length: 2, Width: 3 } }],
    ['_id,PM2.5,Art.Nr', ['pm2', 'art'], { _id: '1', PM2: { 5: 2 }, Art: { Nr: 3 } }],
    ['Item,2026-01-01,01.02.2026', ['item', '_20260101', '_01022026'], { Item: 1, '2026-01-01': 2, '01.02.2026': 3 }],
  ])('%s has the fields %j', async (header, names, document) => {
    const { kinds, documents } = await inferred(`${header}\n1,2,3`);
    expect(fieldNames(Object.keys(kinds), true)).toEqual(names);
    expect(documents).toEqual([document]);
  });

  it('gets a warning without a definition, if a name is repeated or may be no keypath', async () => {
    expect(await read('a,a,PM2.5\n1,2,3')).toMatchObject({
      items: [{ document: { a: 1, a2: 2, PM2: { 5: 3 } } }],
      warnings: [expect.stringMatching(/"a2".*--columns/), expect.stringMatching(/"PM2.5"/)],
    });
  });

  it('is missing if dates stand above dates', async () => {
    await expect(read('Ann,2026-01-01\nBob,2026-02-01')).rejects.toThrow('looks like a value');
  });
});
