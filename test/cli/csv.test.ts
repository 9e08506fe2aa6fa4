/** Tables as spreadsheets and databases save them, and as an export writes them. */
import { Readable } from 'node:stream';
import { parse } from 'csv-parse/sync';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { stringifyExactly } from '../../cli/client/exact-json.ts';
import type { Field } from '../../cli/client/fields.ts';
import { fileNameOf } from '../../cli/export/file-names.ts';
import { asCsv } from '../../cli/export/spooled-csv.ts';
import { commandLimits } from '../../common/limits/commands.ts';
import { blockOf } from '../guide/pages.ts';
import { collect } from './collect.ts';
import { documentsIn, mapOf, type Options, read } from './read-content.ts';

describe.each(['utf8', 'latin1'] as const)('a table in %s with a single accent', (encoding) => {
  const rows = 'Ada\r\n'.repeat(50);
  it.each(['Müller', 'Peña', 'Søren', 'Niccolò', 'José'])('keeps %s, wherever a chunk ends', async (name) => {
    const table = Buffer.from(`name\r\n${rows}${name}`, encoding);
    // In Windows-1250, these bytes are ń, ř and ň.
    const given = encoding === 'latin1' && /[ñøò]/.test(name) ? 'windows-1252' : undefined;
    for (const chunkBytes of [1, 7, 1_000]) {
      if (given) await expect(read(table, { chunkBytes })).rejects.toThrow(`--encoding ${given}`);
      expect((await documentsIn(table, { chunkBytes, encoding: given })).at(-1)).toEqual({ name });
    }
  });
});

it('reads a table with U+FFFD as the UTF-8 that it is', async () => {
  expect(await documentsIn('name\nGr\uFFFDn\n')).toEqual([{ name: 'Gr\uFFFDn' }]);
});

it('names the line of a byte that is not in the given encoding', async () => {
  const bytes = Buffer.from('name\nAda\n\x82\n', 'latin1');
  await expect(read(bytes, { encoding: 'shift_jis' })).rejects.toThrow(/^line 3 is not SHIFT_JIS: /);
});

describe.each([
  ['with a definition', mapOf({ name: 'string', zip: 'string', price: 'float', sold: 'boolean' })],
  ['without a definition', undefined],
])('the same table %s', (_, definition) => {
  const clean = 'name,zip,price,sold\n"Käse, 5"" €",01234,1234.5,true\n"two\nlines",80331,0.25,false\n';
  const german = 'name;zip;price;sold\n"Käse, 5"" €";01234;1.234,50;TRUE\n"two\nlines";80331;0,25;FALSE\n';
  const [header = '', ...rest] = clean.split('\n');
  it.each([
    ['clean', clean],
    ['with CRLF', clean.replaceAll(/(?<!two)\n/g, '\r\n')],
    ['with CR', clean.replaceAll(/(?<!two)\n/g, '\r')],
    ['without a last line end', clean.trimEnd()],
    ['with a byte order mark', `\uFEFF${clean}`],
    ['in UTF-16', Buffer.from(`\uFEFF${clean}`, 'utf16le')],
    ['in UTF-16, big-endian and unmarked', Buffer.from(clean, 'utf16le').swap16()],
    ['in Windows-1252', Buffer.from(clean.replace('€', '\x80'), 'latin1')],
    ['with semicolons and decimal commas', german],
    ['with tabs', german.replaceAll(';', '\t')],
    ['with a line that names the separator', `sep=:\n${german.replaceAll(';', ':')}`],
    ['with thousands', clean.replace('1234.5', '"1,234.50"')],
    ['under a title', `Sales, March\n\n${german}`],
    ['under a title with empty cells', `Sales,,,\nPrinted:,2026-03-01,,\n,,,\n${clean}`],
    ['with empty rows and columns', `\n${clean.replaceAll(/(sold|true|false)\n/g, '$1,,\n,,,,,\n\n')}`],
    ['with spaces behind the separators', german.replaceAll(';', '; ')],
    ['with the row numbers of pandas', `,${header}\n0,${rest[0]}\n1,${rest.slice(1).join('\n')}`],
    ['with the escapes of MySQL', clean.replace('""', '\\"')],
    [
      'with the rule and the count of sqlcmd',
      `${header}\n----,---,-----,----\n${rest.join('\n')}\n(2 rows affected)\n`,
    ],
    ['with a repeated header and a count', `${clean}${header}\n(2 rows)\n`],
  ])('%s', async (_, content) => {
    expect(await documentsIn(content, { definition, chunkBytes: 7 })).toEqual([
      { name: 'Käse, 5" €', zip: '01234', price: 1234.5, sold: true },
      { name: 'two\nlines', zip: '80331', price: 0.25, sold: false },
    ]);
  });
});

it("reads the guide's table", async () => {
  const { text } = blockOf('docs/guide/file-formats.md', 'csv');
  expect(await documentsIn(text)).toEqual([{ name: 'Ada', age: 36, address: { city: 'London' } }]);
});

it('matches the names of columns with the definition', async () => {
  const definition = mapOf({
    firstName: 'string',
    name: { kind: 'string', renamed: 'title' },
    owner: 'reference',
    address: mapOf({ zip: 'string' }),
  });
  const { items, warnings } = await read('_ID, First Name ,TITLE,owner_id,Address.Zip,No.\n1,a,b,7,123,5', {
    definition,
  });
  const document = { _id: '1', firstName: 'a', name: 'b', owner: '7', address: { zip: '123' }, 'No.': 5 };
  expect(items).toEqual([{ number: 2, document }]);
  expect(warnings).toEqual(['these columns are stored, but are no defined fields: "No."']);
});

const column = (field: Field | string | undefined, cells: readonly string[], options: Options = {}) =>
  documentsIn(['k;a', ...cells.map((cell) => `x;${cell}`)].join('\n'), {
    definition: field === undefined ? undefined : mapOf({ k: 'string', a: field }),
    ...options,
  }).then((documents) => documents.map((document) => (typeof document === 'string' ? document : Object(document).a)));

const list = { kind: 'list', of: { kind: 'string' } };

it.each<[Field | string | undefined, string[], unknown[], Options?]>([
  ['decimal', ['1.234', '2,50 €', '(3,10)', '−1 000'], ['1234', '2.50', '-3.10', '-1000']],
  ['decimal', ['1.234', '$1,23,456.7', "1'000", '1E-7'], ['1.234', '123456.7', '1000', '0.0000001']],
  ['decimal', ['1.234', '1.5'], ['1234', 'a: "1.5" is no value of the kind decimal'], { decimal: 'comma' }],
  ['int', ['1.234', '7', 'N/A', '\\N', '', '４-'], [1234, 7, null, null, undefined, -4]],
  ['int64', ['9007199254740993', '1.23457E+18'], ['9007199254740993', expect.stringContaining('has cut its digits')]],
  [
    'decimal',
    [' $-   ', ' -   € ', '-'],
    ['0', '0', expect.stringContaining('is no value')],
    { currencies: ['$', '€'] },
  ],
  ['reference', ['7.0', '', '12.0'], ['7', undefined, '12'], { values: ['a'] }],
  ['reference', ['7.0', '7.1'], ['7.0', '7.1']],
  [
    'dateTime',
    ['2026-03-01 10:00 EST', '0000-00-00 00:00:00'],
    [expect.stringContaining('--time-zone'), expect.stringContaining('NULL')],
  ],
  ['boolean', ['TRUE', 'f', 'Yes', '0'], [true, false, true, false]],
  [
    'string',
    ['007', 'NULL', 'Null', "'t Hooft", "'=1", '="007"', '5" disk'],
    ['007', null, 'Null', "'t Hooft", '=1', '007', '5" disk'],
  ],
  [{ kind: 'enumeration', values: ['IN_PROGRESS', 'NA'] }, ['In progress', 'NA'], ['IN_PROGRESS', 'NA']],
  ['date', ['1/2/2024', '13/2/2024'], ['2024-02-01', '2024-02-13']],
  ['date', ['1/2/2024', '2/13/24 0:00'], ['2024-01-02', '2024-02-13'], { firstYear: 1950 }],
  [
    'date',
    ['01.02.2024', '2024/2/1', '1-Feb-24', 'Thursday, February 1, 2024', '20240201'],
    Array(5).fill('2024-02-01'),
    { firstYear: 1950 },
  ],
  ['date', ['24/02/01'], ['2024-02-01'], { dates: 'ymd', firstYear: 1950 }],
  ['date', ['30.02.2024', '45323'], Array(2).fill(expect.stringContaining('is no value of the kind date'))],
  [
    'dateTime',
    ['2/13/2024 12:05 AM', '2024-07-01', '2024-07-01 10:00:00-03'],
    ['2024-02-12T23:05:00.000Z', '2024-06-30T22:00:00.000Z', '2024-07-01T13:00:00.000Z'],
    { timeZone: 'Europe/Berlin' },
  ],
  [
    'dateTime',
    ['2024-03-31 02:30', '2024-10-27 02:30', '2024-10-27 03:30'],
    ['2024-03-31T01:30:00.000Z', '2024-10-27T01:30:00.000Z', '2024-10-27T02:30:00.000Z'],
    { timeZone: 'Europe/Berlin', clockChange: 'later' },
  ],
  ['dateTime', ['1.2.2024 10:00:00,5'], ['2024-02-01T04:30:00.500Z'], { timeZone: '+05:30' }],
  [list, ['a', '{a,"b c"}', '{}', '"[""a""]"'], [['a'], ['a', 'b c'], [], ['a']]],
  [list, ['a, b'], [['a', 'b']], { items: ',' }],
  [undefined, ['1', '2.5', 'NULL', '9007199254740993'], [1, 2.5, null, { $int64: '9007199254740993' }]],
  [undefined, ['1.5', '1,5'], ['1.5', '1,5']],
  ...['007', '+4930', '12E3', '192.168.100.200', '0.12345678901234567891', '1'.repeat(21), '1/2/2024', 'true'].map(
    (text): [undefined, string[], string[]] => [undefined, ['1', text], ['1', text]],
  ),
])('reads a column of %j with the cells %j', async (field, cells, values, options) => {
  expect(await column(field, cells, options)).toEqual(values);
});

it('settles one column by another, and takes a point between commas for a decimal point', async () => {
  expect(await documentsIn('a;b\n1.234;0,5')).toEqual([{ a: 1234, b: 0.5 }]);
  expect(await documentsIn('a,b\n1.234,x')).toEqual([{ a: 1.234, b: 'x' }]);
});

it('takes neither separators within values nor the commas of a title for those of the table', async () => {
  expect(await documentsIn('a,b\nx,p;q;r\ny,s;t;u')).toEqual([
    { a: 'x', b: 'p;q;r' },
    { a: 'y', b: 's;t;u' },
  ]);
  expect(await documentsIn('a;b\nx;p, q, r\ny;s, t, u')).toEqual([
    { a: 'x', b: 'p, q, r' },
    { a: 'y', b: 's, t, u' },
  ]);
  expect(await documentsIn('Sales\nBy Ann, in March\n\na,b\nx,y')).toEqual([{ a: 'x', b: 'y' }]);
  expect(await documentsIn('Sales, March\na,b,c\nx,y,z')).toEqual([{ a: 'x', b: 'y', c: 'z' }]);
});

it('rejects a row whose values an unquoted separator has moved', async () => {
  expect(await documentsIn('a,b,c\nx,1,50,\ny,2,\nz,3,')).toEqual([
    expect.stringMatching(/^it has 4 cells/),
    { a: 'y', b: 2 },
    { a: 'z', b: 3 },
  ]);
});

it('reads a single column, whatever its values hold', async () => {
  expect(await documentsIn('price\n1,5\n2,5\n')).toEqual([{ price: 1.5 }, { price: 2.5 }]);
  expect(await documentsIn('name\nDoe, Jane\nRoe, Jo\n')).toEqual([{ name: 'Doe, Jane' }, { name: 'Roe, Jo' }]);
});

it("reads the escapes of PostgreSQL's text format", async () => {
  const documents = await documentsIn('"x\\ty\\\\\t\\N\n', {
    columns: ['a', 'b'],
    separator: '\t',
    escapes: 'backslash',
  });
  expect(documents).toEqual([{ a: '"x\ty\\', b: null }]);
  expect(await documentsIn('a\tb\nx\\ny\t\\N\n')).toEqual([{ a: 'x\ny', b: null }]);
  expect(await documentsIn('a\tb\nC:\\Users\\new\t1\n')).toEqual([{ a: 'C:\\Users\\new', b: 1 }]);
});

it("reads MySQL's escapes of real tabs and line breaks, and counts their lines", async () => {
  const table = 'a\tb\nC:\\\\\\\nx\\\ty\t5\nz\\\\\t6\n';

  expect((await read(table, { escapes: 'backslash' })).items).toEqual([
    { number: 2, document: { a: 'C:\\\nx\ty', b: 5 } },
    { number: 4, document: { a: 'z\\', b: 6 } },
  ]);
  await expect(read(table)).rejects.toThrow(/^line 2: .*--escapes backslash/);
});

it('warns of spaces around an id', async () => {
  const { warnings } = await read('buyer,n\na,1\nb ,2', { definition: mapOf({ buyer: 'reference', n: 'int' }) });

  expect(warnings).toEqual(['line 3: buyer: the spaces of "b " are part of the id']);
});

it.each<[string | Buffer, RegExp, Options?]>([
  [
    'a;b\nx;1\nx;1.234\nx;2.345',
    /^line 3: b: "1.234" may be 1.234 \(--decimal point\) or 1234 \(--decimal comma\): say which$/,
  ],
  ['a,b\nx,"1,234"', /^line 2: b: .*--decimal/],
  [
    'a\n01/02/2024',
    /^line 2: a: .* 2024-02-01 \(--dates dmy\) or 2024-01-02 \(--dates mdy\)/,
    { definition: mapOf({ a: 'date' }) },
  ],
  [
    'a\n01/02/2024 10:00',
    /^line 2: .*--dates.*\nline 2: .*has no time zone.*--time-zone[^\n]*$/,
    { definition: mapOf({ a: 'dateTime' }) },
  ],
  ['a,b\nx|y,1', /^line 2: a: .*--items '\|'/, { definition: mapOf({ a: list }) }],
  ['a\tb\nC:\\new\t1', /^line 2: .*--escapes backslash/],
  ['1,Ann\n2,Bob', /^line 1: "1" looks like a value.*--columns/],
  [
    'Ann,x\nBob,y',
    /^line 1: no column is named after a field .*\(name\).*--columns/,
    { definition: mapOf({ name: 'string' }) },
  ],
  ['a,b\nx,1\ny,2\nTotal,3', /^line 4 looks like a total: leave it out with --to 3,/],
  ['INSERT INTO t VALUES (1,2);', /^line 1: the file is SQL: /],
  ['a:json,b,a.c\n1,2,3', /^line 1: the columns "a:json" and "a.c" are the same field/],
  ['a,b\n1,2', /^line 1: --id names no column/, { idField: 'code' }],
  ['a,b\n1,2,3\n4,5,6', /^line 2: "3" is in column 3, which has no name, and most rows are like it.*--header/],
  ['a,b\n1,2\n3,"x\n4,y\n', /^line 3: .*quote that is not closed.*--escapes none/],
  ['a,b\n1,"x\n2,"y"\n3,z\n', /^line 2: .*quote that is not closed/],
  [Buffer.from('a,b\n1,\xcc\xee\xf1\xea\xe2\xe0', 'latin1'), /^line 2 is not UTF-8.*--encoding/],
  [Buffer.from('PK\x03\x04…'), /workbook.*save the sheet as CSV/],
  [Array.from({ length: commandLimits.csvColumns + 1 }, (_, index) => `c${index}`).join(), /may have 16384 columns/],
])('asks one question about table %#', async (content, message, options) => {
  await expect(read(content, options)).rejects.toThrow(message);
});

it('rejects a row that does not fit, by the line on which it begins, and can begin and end at a line', async () => {
  const text = 'a,b\r\n1,"x\r\ny"\r\n\r\n2,x,stray\r\nTotal\r\n3,z\r\nSum,4';
  expect((await read(text, { from: 3, to: 7 })).items).toEqual([
    { number: 5, problem: '"stray" is in column 3, which has no name' },
    { number: 6, problem: 'it has one cell, but the header has 2' },
    { number: 7, document: { a: 3, b: 'z' } },
  ]);
});

describe('an export', () => {
  const exported = async (documents: readonly unknown[], definition?: Field) =>
    (await collect(asCsv(Readable.from(documents.map((each) => `${stringifyExactly(each)}\n`)), definition))).join('');

  it('is a plain table', async () => {
    const documents = [
      { _id: '1', price: '-9.50', note: '=1+1', size: { width: 2 }, tags: ['a'] },
      { _id: '2', price: null, note: '' },
    ];
    expect(await exported(documents, mapOf({ price: 'decimal' }))).toBe(
      `_id,price,note,size.width,tags:json\n1,-9.50,'=1+1,2,"[""a""]"\n2,NULL,',,\n`,
    );
  });

  it('has brackets only around a name that an import would take apart', async () => {
    expect(await exported([{ _id: '1', 'Ext. Beleg-Nr': 1, 'kg [net]': 2, 'a.b': 3 }])).toBe(
      '_id,Ext. Beleg-Nr,kg [net],"[""a.b""]"\n1,1,2,3\n',
    );
  });

  it('has no formula, and is read back as the same documents', async () => {
    const words = [
      '',
      ' ',
      "'",
      '=',
      '+',
      '-',
      '@',
      '\t',
      '\r',
      '\n',
      '\0',
      '"',
      '\\',
      ',',
      ';',
      '.',
      '1',
      '0',
      '234',
      'e',
      'a',
      'é',
      'e\u0301',
      'NULL',
      '\\N',
      'true',
      '_ID',
      'total',
      ':json',
      '["',
    ];
    const text = fc.array(fc.constantFrom(...words), { maxLength: 3 }).map((parts) => parts.join(''));
    const key = fc.oneof(fc.constantFrom('a', 'b'), text);
    const number = fc.oneof(
      fc.double({ noNaN: true, noDefaultInfinity: true }),
      fc.constantFrom(1.234, { $int64: '-9007199254740993' }),
    );
    const single = fc.oneof(text, text, number, fc.boolean(), fc.constant(null));
    const value = fc.oneof(
      single,
      single,
      fc.array(single, { maxLength: 2 }),
      fc.dictionary(key, single, { maxKeys: 2 }),
    );
    const document = fc.tuple(text, fc.dictionary(key, value, { maxKeys: 3 }), text);
    const property = fc.property(fc.array(document, { maxLength: 4 }), fc.boolean(), async (parts, isDefined) => {
      const documents = parts.map(([_id, fields, name]) =>
        JSON.parse(JSON.stringify({ _id, ...fields, ...(isDefined && { name }) })),
      );
      const definition = isDefined ? mapOf({ name: 'string' }) : undefined;
      const csv = await exported(documents, definition);
      const formulas = parse(csv, { bom: true })
        .flat()
        .filter((cell) => /^\s*[-=+@]|^[\t\r]/.test(cell) && !/^-[\d.e+-]+$/.test(cell));
      expect(formulas).toEqual([]);
      expect(await documentsIn(csv, { definition })).toEqual(documents);
    });
    await fc.assert(property);
  });

  it('keeps an object with many keys in one column, and refuses more columns than a table has', async () => {
    const wide = (keys: number) => Object.fromEntries(Array.from({ length: keys }, (_, index) => [`k${index}`, 1]));
    expect(await exported([{ _id: 'a', votes: wide(commandLimits.csvObjectColumns + 1) }])).toMatch(
      /^_id,votes:json\n/,
    );
    await expect(exported([wide(commandLimits.csvColumns)])).rejects.toThrow(/more than 16384 columns/);
  });

  it.each([
    ['notes', ['notes.csv'], 'notes.csv'],
    ['case', ['Case.csv'], '%63%61%73%65.csv'],
    ['CON', [], '%43ON.csv'],
    ['nul.a*', [], '%6Eul.a%2A.csv'],
  ])('of %s beside %j has a name that each system keeps apart', (collection, taken, name) => {
    expect(fileNameOf(collection, 'csv', taken)).toBe(name);
  });
});

it.each(['ada@example.org', 'https://example.org/ada'])('does not take a row with %s for the header', async (cell) => {
  const content = `Ada,${cell}\nBob,none\n`;
  await expect(read(content)).rejects.toThrow(/^line 1: .* looks like a value.*--columns/);
  expect(await documentsIn(content, { columns: ['name', 'contact'] })).toEqual([
    { name: 'Ada', contact: cell },
    { name: 'Bob', contact: 'none' },
  ]);
});
