/** An import of .xlsx files. */
import { Readable } from 'node:stream';
import { zipSync } from 'fflate';
import { expect, it, onTestFinished, vi } from 'vitest';
import { sheetsOf } from '../../cli/formats/workbook/workbook-sheets.ts';
import { readDocuments } from '../../cli/import/read-documents.ts';
import { commandLimits } from '../../common/limits/commands.ts';
import { documentsIn, mapOf, read } from './read-content.ts';
import { dated, edited, formatted, formula, workbookOf } from './workbooks.ts';

it('keeps the kinds that the cells have, and numbers the rows as the sheet does', async () => {
  const long = { attributes: '', xml: '<v>9007199254740993</v>' };
  const Stock = [
    ['Stock in March'],
    [],
    ['code', 'kg', 'sold', 'note'],
    ['12', 1.234, true, 'a\nb'],
    ['1.10', long, false, "'=1"],
  ];

  expect((await read(workbookOf({ Stock }), { chunkBytes: 3 })).items).toEqual([
    { number: 4, document: { code: '12', kg: 1.234, sold: true, note: 'a\nb' } },
    { number: 5, document: { code: '1.10', kg: { $int64: '9007199254740993' }, sold: false, note: "'=1" } },
  ]);
});

it('converts cells by the definition, and applies a decimal mark only to text', async () => {
  const definition = mapOf({ price: 'decimal', shop: 'reference' });
  const file = workbookOf({ A: [['Price', 'Shop ID'], [0.1 + 0.2, 7], [1.234], ['1.234']] });

  await expect(read(file, { definition })).rejects.toThrow(/^line 4: .*--decimal/);
  expect(await documentsIn(file, { definition, decimal: 'comma' })).toEqual([
    { price: '0.3', shop: '7' },
    { price: '1.234' },
    { price: '1234' },
  ]);
});

it('reads days, times and durations as the sheet shows them, and asks for the zone of an instant', async () => {
  const file = workbookOf({
    A: [['on', 'at', 'took'], [45_376, 45_376.5451388888, 0.25].map(dated), [1, 45_377, 1.5].map(dated)],
  });
  const definition = mapOf({ on: 'date', at: 'dateTime' });

  expect(await documentsIn(file)).toEqual([
    { on: '2024-03-25', at: '2024-03-25T13:05:00', took: '06:00:00' },
    { on: '1900-01-01', at: '2024-03-26T00:00:00', took: '36:00:00' },
  ]);
  await expect(read(file, { definition })).rejects.toThrow(/--time-zone/);
  expect(await documentsIn(file, { definition, timeZone: 'Europe/Berlin', to: 2 })).toMatchObject([
    { on: '2024-03-25', at: '2024-03-25T12:05:00.000Z' },
  ]);
});

it.each(['1', 'true'])('counts days from 1904 if date1904 is %s', async (value) => {
  const file = workbookOf(
    {
      A: [
        ['on', 'at'],
        [dated(43_914), dated(0.25)],
      ],
    },
    `date1904="${value}"`,
  );
  expect(await documentsIn(file)).toEqual([{ on: '2024-03-25', at: '06:00:00' }]);
});

it('takes the results of formulas, and rejects a row with a missing result', async () => {
  const results = [formula('n', '6'), formula('str', 'ab'), formula('str', ''), formula('e', '#N/A'), formula('n', '')];

  const file = workbookOf({ A: [[...'abcde'], results] });

  const { items, warnings } = await read(file, { omit: ['e'] });

  expect(items).toEqual([{ number: 2, document: { a: 6, b: 'ab', d: null } }]);
  expect(warnings).toEqual([]);
  expect(await documentsIn(file)).toEqual([expect.stringMatching(/^e: its formula has no saved result.*--omit e/)]);
});

it('rejects a row with the error of a formula, unless it stands for a missing value or is left out', async () => {
  const file = workbookOf({
    A: [
      ['a', 'b'],
      ['x', formula('e', '#REF!')],
      ['y', 2],
    ],
  });
  const second = { a: 'y', b: 2 };

  expect(await documentsIn(file)).toEqual([expect.stringMatching(/^b: .*#REF!.*--null '#REF!'/), second]);
  expect(await documentsIn(file, { null: ['#REF!'] })).toEqual([{ a: 'x', b: null }, second]);
  expect(await documentsIn(file, { omit: ['b'] })).toEqual([{ a: 'x' }, { a: 'y' }]);
});

it('keeps the zeros that a format puts before a code, unless the field holds numbers', async () => {
  const codes = [formatted('00000', 123), formatted('000\\-0000', 45_678), formatted('&quot;No. &quot;000', 7)];
  const numbers = [formatted('00000', 1.5), formatted('0.00%', 0.15), formatted('#,##0.00 &quot;days&quot;;[Red]0', 3)];
  const file = workbookOf({ A: [[...'abcdef'], [...codes, ...numbers]] });

  expect(await documentsIn(file)).toEqual([{ a: '00123', b: '004-5678', c: 'No. 007', d: 1.5, e: 0.15, f: 3 }]);
  expect(await documentsIn(file, { definition: mapOf({ a: 'int' }) })).toMatchObject([{ a: 123 }]);
});

it('knows a date in any format, and takes no zone from the machine', async () => {
  vi.stubEnv('TZ', 'Asia/Tokyo');
  onTestFinished(() => void vi.unstubAllEnvs());
  const spelled = { attributes: 't="d"', xml: '<v>2024-03-25T01:30:00</v>' };
  const file = workbookOf({
    A: [[...'abc'], [formatted('yyyymmdd', 45_376), formatted('d. mmm yyy;General', 45_376), spelled]],
  });

  expect(await documentsIn(file)).toEqual([{ a: '2024-03-25', b: '2024-03-25', c: '2024-03-25T01:30:00' }]);
});

it.each<[string, (text: string) => string]>([
  ['its parts in no folder', (text) => text.replace(/^xl\//, '')],
  ['another folder and absolute paths', (text) => text.replace(/^xl\//, 'b/').replace('Target="', 'Target="/b/')],
  ['backslashes in its paths', (text) => (text.startsWith('xl/') ? text.replaceAll('/', '\\') : text)],
  ['no addresses', (text) => text.replace(/ r="\w+"/g, '')],
  ['some addresses', (text) => text.replace(/ r="B\d"/g, '')],
  ['booleans as words', (text) => text.replace('<v>1</v>', '<v>true</v>')],
])('reads a workbook with %s', async (_, edit) => {
  const file = edited(workbookOf({ A: [[...'abc'], ['x', dated(45_376), true]] }), edit);

  expect((await read(file)).items).toEqual([{ number: 2, document: { a: 'x', b: '2024-03-25', c: true } }]);
});

it('keeps text that is written as CDATA', async () => {
  const file = workbookOf({ A: [[...'ab'], ['<![CDATA[<c> &amp;]]>', 'x <![CDATA[y]]> z']] });

  expect(await documentsIn(file)).toEqual([{ a: '<c> &amp;', b: 'x y z' }]);
});

it('asks which rows get the value of cells that are merged across rows', async () => {
  const merged = '<mergeCells><mergeCell ref="C1:D1"/><mergeCell ref="A2:A3"/></mergeCells>';
  const file = workbookOf({ A: [[...'ab'], ['North', 1], [null, 2]] });

  const withMerges = edited(file, (text) => text.replace('</sheetData>', `$&${merged}`));

  await expect(read(withMerges)).rejects.toThrow(/^line 2: .*A2:A3.*--merged first.*--merged each/);
  expect(await documentsIn(withMerges, { merged: 'first' })).toEqual([{ a: 'North', b: 1 }, { b: 2 }]);
  expect(await documentsIn(withMerges, { merged: 'each' })).toEqual([
    { a: 'North', b: 1 },
    { a: 'North', b: 2 },
  ]);
});

it('tells its progress by the rows that it has given', async () => {
  const file = workbookOf({ A: [['a'], [1], [2], [3]] });
  const { items, shareGiven } = await readDocuments(
    { path: '', read: () => Readable.from([file]), keep: async () => {}, sheetsOf },
    { definition: undefined, idField: undefined, from: 1, stopped: new AbortController().signal },
  );

  const shares = [];
  for await (const _ of items) shares.push(shareGiven?.());

  expect(shares).toEqual([0.5, 0.75, 1]);
});

it('reads the first sheet with cells and names the others, or reads the one that is asked for', async () => {
  const file = workbookOf({ Empty: [], North: [['a'], [1]], South: [['a'], [2]] });

  expect(await read(file)).toMatchObject({
    items: [{ document: { a: 1 } }],
    warnings: [expect.stringMatching(/^only the sheet "North" is read, not "South".*--sheet/)],
  });
  expect(await read(file, { sheet: 'south' })).toMatchObject({ items: [{ document: { a: 2 } }], warnings: [] });
  await expect(read(file, { sheet: 'West' })).rejects.toThrow('choose from "North", "South"');
});

it('refuses a workbook by the size that its archive declares, and by the area of its sheets', async () => {
  const large = Buffer.from(zipSync({ 'xl/workbook.xml': new Uint8Array(1) }, { level: 0 }));
  const unpackedSizeAt = large.lastIndexOf('PK\x01\x02') + 24;
  large.writeUInt32LE(commandLimits.workbookBytes + 1, unpackedSizeAt);
  const sparse = [[...Array(10_000).fill(null), 'far'], ...Array(commandLimits.workbookCells / 10_000).fill([1])];

  await expect(read(large)).rejects.toThrow(/may have 100 MiB.*CSV/);
  await expect(read(workbookOf({ sparse }))).rejects.toThrow(/may have 10,000,000 cells.*CSV/);
});

it.each([
  ['.xls', Buffer.from('d0cf11e0a1b11ae1', 'hex'), /\.xls workbook, or has a password: save it as \.xlsx/],
  ['another archive', Buffer.from(zipSync({ 'content.xml': new Uint8Array(1) })), /no \.xlsx workbook/],
  ['half a file', workbookOf({ A: [['a']] }).subarray(0, 300), /damaged or incomplete/],
])('says what to do with %s', async (_, content, message) => {
  await expect(read(content)).rejects.toThrow(message);
});

it.each(['hidden', 'veryHidden'])('reads a sheet that is %s only if it is asked for', async (state) => {
  const sheets = workbookOf({ Options: [['a'], [1]], Data: [['a'], [2]] });
  const file = edited(sheets, (text) => text.replace('name="Options"', `$& state="${state}"`));

  expect(await documentsIn(file)).toEqual([{ a: 2 }]);
  expect(await documentsIn(file, { sheet: 'Options' })).toEqual([{ a: 1 }]);
});

it('reads the line ends of XML as line feeds, and keeps an escaped carriage return', async () => {
  const file = workbookOf({ A: [[...'abc'], ['x\r\ny\rz', 'x_x000D_\r\ny', 'x&#13;\ny']] });

  expect(await documentsIn(file)).toEqual([{ a: 'x\ny\nz', b: 'x\r\ny', c: 'x\r\ny' }]);
});

it.each<[string, (text: string) => string]>([
  ['gaps', (text) => text.replace(/<row r="\d+"><\/row>/g, '')],
  ['unnumbered rows', (text) => text.replace(/<row r="\d+"/g, '<row').replaceAll('<row></row>', '<row/>')],
  ['prefixes', (text) => text.replace(/<(\/?)(?=\w)/g, '<$1x:')],
])('reads a long sheet with %s, however slow the machine is', async (_, edit) => {
  const rows = Array.from({ length: 6_000 }, (_, at) => (at % 7 === 6 ? [] : [at]));
  const file = edited(workbookOf({ A: [['a'], [1]], B: [['a', 'b'], ...rows] }), edit);
  let seconds = Date.UTC(2026, 0) / 1000;
  using _clock = vi.spyOn(Date, 'now').mockImplementation(() => 1000 * seconds++);

  const { items } = await read(file, { sheet: 'B' });

  expect(items).toEqual(rows.flat().map((a) => ({ number: a + 2, document: { a } })));
});
