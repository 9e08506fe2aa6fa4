/** An import changes no value on a weak guess, and loses no row or column in silence. */
import { describe, expect, it } from 'vitest';
import { documentLimits } from '../../common/limits/documents.ts';
import { documentsIn, mapOf, type Options, read } from './read-content.ts';

const warningsOf = async (content: string, options?: Options) => (await read(content, options)).warnings;
const matching = (pattern: RegExp) => expect.stringMatching(pattern);

describe('the decimal mark', () => {
  const definition = mapOf({ kg: 'float', price: 'float', count: 'int' });

  it.each([definition, undefined])('does not come from a list in a cell', async (definition) => {
    const table = 'sizes,kg\n"36,38",1.750\n40,2.125\n';

    expect(await documentsIn(table, { definition })).toEqual([
      { sizes: '36,38', kg: 1.75 },
      { sizes: '40', kg: 2.125 },
    ]);
    expect(await warningsOf(table, { definition })).toContainEqual(
      matching(/^sizes: "36,38" may be a list.*--decimal comma/),
    );
  });

  it.each([
    ['a list between commas', 'sizes,price\n"36,38","1,400"'],
    ['a list between semicolons', 'sizes;kg\n36,38;1.750'],
    ['a list between tabs', 'sizes\tkg\n36,38\t1.750'],
    ['a version between semicolons', 'model;kg\n2.1;1,750'],
    ['one odd cell of the column', '_id,kg\na,"2,5"\nb,1.750'],
    ['one odd cell of another column', 'price,kg\n"2,5",1.750'],
    ['a fraction among integers', 'count;kg\n2,5;1.750'],
  ])('is asked for if only %s shows it', async (_, table) => {
    await expect(read(table, { definition })).rejects.toThrow(/--decimal point.*--decimal comma/);
  });

  it.each<[string, object, Options?]>([
    ['a,b\n"1.234,5","2,5"', { a: 1234.5, b: 2.5 }],
    ['a,b\n"2,5",1.750', { a: 2.5, b: 1750 }, { decimal: 'comma' }],
    ['a,b\n"0,1",2.5', { a: '0,1', b: 2.5 }],
    ['a\tb\n52,5163\t2,5', { a: 52.5163, b: 2.5 }],
    ['a;b\n2,5;x', { a: 2.5, b: 'x' }],
    ['a;b\n2,5;0.5', { a: 2.5, b: 0.5 }],
    ['a;b\n36,38;0.5', { a: '36,38', b: 0.5 }],
    ['a\tb\n4,5\tx', { a: 4.5, b: 'x' }],
    ['a\tb\n8,10\tx', { a: '8,10', b: 'x' }],
    ['a\tb\n3,17\t0.5', { a: '3,17', b: 0.5 }],
    ['a|b\n12,75|x', { a: 12.75, b: 'x' }],
    ['a;b\n19,99;1.750', { a: 19.99, b: 1750 }],
    ['a;b\n2,5;1,750', { a: 2.5, b: 1.75 }],
    ['a\n"2,2"', { a: '2,2' }],
    ['price,kg\n"2,5",3', { price: 2.5, kg: 3 }, { definition }],
    ['price;kg\n2,5;1.750', { price: 2.5, kg: 1750 }, { definition }],
  ])('of %j gives %j', async (table, document, options) => {
    expect(await documentsIn(table, options)).toEqual([document]);
  });

  it.each(['a\tb\n4,50\t1.750', 'a,b\n"4,05",1.750', 'a;b\n1.5;1.750', 'a;b\n1234.5;1.750'])(
    'of %j does not come from another column, as the separator does not back it',
    (table) => expect(read(table)).rejects.toThrow(/^line 2: b: "1.750" may be .*--decimal/),
  );

  it('of prices between commas holds only for their column', async () => {
    expect(await documentsIn('a,b\n"19,99","3,17"\n"4,50","1,5"')).toEqual([
      { a: 19.99, b: '3,17' },
      { a: 4.5, b: '1,5' },
    ]);
    await expect(read('a,b\n"19,99",1.750\n"4,50",2')).rejects.toThrow(/--decimal/);
  });
});

describe('a column without a definition', () => {
  it.each<[string, string[], unknown[], Options?]>([
    ['a', ['2.10', '2.1'], ['2.10', '2.1']],
    ['a', ['2.9', '2.10'], ['2.9', '2.10']],
    ['App version', ['3.20', '4.1'], ['3.20', '4.1']],
    ['a', ['2.10', '3.50'], [2.1, 3.5]],
    ['a', ['2.10', '3.50'], ['2.10', '3.50'], { text: ['A'] }],
    ['a', ['2.10', '2.1'], [2.1, 2.1], { decimal: 'point' }],
    ['a', ['2.50', '2.5'], [2.5, 2.5]],
    ['a', ['2.10', '2.1', '4.99'], [2.1, 2.1, 4.99]],
    ['a', ['4', 'n/a'], [4, null]],
    ['a', ['NA', 'DE'], ['NA', 'DE']],
    ['a', ['NA'], ['NA']],
  ])('%s with %j holds %j', async (name, cells, values, options) => {
    expect(await documentsIn([name, ...cells].join('\n'), options)).toEqual(values.map((value) => ({ [name]: value })));
  });

  it('stays text, with a warning, if its thousands may be lists', async () => {
    expect(await warningsOf('sizes,people,kg\n"104,110","12,000",2.5')).toEqual([matching(/^sizes: .*--values sizes/)]);
  });

  it('is told with its kind, beside the marks of the defined ones', async () => {
    const table = ',on,n,kg,ok,size\n0,13/2/2024,1,0.5,true,4\n1,1/2/2024,n/a,2,false,XL\n';

    const { choices, warnings } = await read(table, { definition: mapOf({ on: 'date' }) });

    expect(choices).toEqual([
      'separator: ","',
      'dates in the order dmy: "on"',
      'numbers: "n"',
      'numbers with a decimal point: "kg"',
      'booleans: "ok"',
      'text, as line 3 has "XL": "size"',
      'left out: the first column, which numbers the rows',
    ]);
    expect(warnings).toContainEqual(matching(/^line 3: n: "n\/a" among numbers is read as null.*--text/));
  });
});

describe('a column without a name', () => {
  it('is stored, also below a title', async () => {
    const table = 'Rooms,,\nFloor,Door,\nA,,Ground\n,A-1,Kitchen\n';

    expect(await documentsIn(table)).toEqual([
      { Floor: 'A', column3: 'Ground' },
      { Door: 'A-1', column3: 'Kitchen' },
    ]);
    expect(await warningsOf(table)).toContainEqual(matching(/stored as "column3".*--header 2/));
  });

  it('is left out only if it numbers the rows, or the user says so', async () => {
    const without = [{ a: 'x' }, { a: 'y' }];

    expect(await documentsIn(',a\n1,x\n2,y')).toEqual(without);
    expect(await documentsIn(',a\n1,x\n7,y')).toEqual([
      { column1: 1, a: 'x' },
      { column1: 7, a: 'y' },
    ]);
    expect(await documentsIn(',a\n1,x\n7,y', { header: 1, columns: ['', 'a'] })).toEqual(without);
    expect(await documentsIn(',column1\n7,x')).toEqual([{ column1_: 7, column1: 'x' }]);
  });
});

describe('a damaged table', () => {
  it('does not become one column of whole lines', async () => {
    await expect(read('Rooms\nFloor,Door\nA,1,Hall\nB,2,Bath\n')).rejects.toThrow(/--header/);
    await expect(read('Readings\n1;2;3\n4;5;6\n')).rejects.toThrow(/--header/);
  });

  it('has its split rows and its cut end rejected', async () => {
    expect(await documentsIn('a,b,c,d\nw,one\ntwo\nthree,Oslo,3\nx,fine,Rome,4\ny,cu')).toEqual([
      ...Array(3).fill(matching(/^lines 2 to 4 look like one row/)),
      { a: 'x', b: 'fine', c: 'Rome', d: 4 },
      matching(/^the file ends after 2 of 4 cells/),
    ]);
  });

  it('is told from one that leaves out empty last cells, which needs a flag', async () => {
    const table = 'a,b,c\nw,1\nx,2,k\ny,3\nz,4';

    expect(await documentsIn(table, { shortRows: true })).toEqual([
      { a: 'w', b: 1 },
      { a: 'x', b: 2, c: 'k' },
      { a: 'y', b: 3 },
      { a: 'z', b: 4 },
    ]);
    const short = matching(/^it has only 2 of 3 cells.*--short-rows/);
    expect(await documentsIn(table)).toEqual([short, { a: 'x', b: 2, c: 'k' }, short, short]);
  });

  it('is noticed if stray quotes join its rows', async () => {
    const table = 'a\tb\tc\nx\t"Best\t1\ny\tNail\t2\nz\tPipe 3"\t3\n';
    const message = /^quotes join lines 2 to 4.*--escapes none/;

    await expect(read(table)).rejects.toThrow(message);
    expect(await documentsIn(table, { escapes: 'none' })).toMatchObject([{ b: '"Best' }, { c: 2 }, { b: 'Pipe 3"' }]);
    await expect(read(table.replaceAll('\t', ','))).rejects.toThrow(message);
    expect(await documentsIn('a,b\nx,"Main St\nOslo, Norway"')).toEqual([{ a: 'x', b: 'Main St\nOslo, Norway' }]);
    expect(await documentsIn('_id,b\nx,"1\n2,3"')).toEqual([{ _id: 'x', b: '1\n2,3' }]);
  });

  it('is refused for the size of a row, not for a quote that it lacks', async () => {
    const table = `a,b\nx,${'y'.repeat(documentLimits.documentBytes * 1.1)}\n`;
    await expect(read(table)).rejects.toThrow(/^line 2: the row is larger .*16 MiB\): shorten or remove it$/);
  });
});

it('keeps the line ends within quotes, and a quoted empty text unless the file quotes everything', async () => {
  const definition = mapOf({ n: 'int', b: 'string' });

  expect(await documentsIn('a,b,c\r\n"x\r\ny",,""\r\n')).toEqual([{ a: 'x\r\ny', c: '' }]);
  expect(await documentsIn('a,n,b\nx,"",""', { definition })).toEqual([{ a: 'x', b: '' }]);
  expect(await documentsIn('"a","b"\n"x",""')).toEqual([{ a: 'x' }]);
  expect(await documentsIn('"a","b"\n"x",""', { empty: 'text' })).toEqual([{ a: 'x', b: '' }]);
});

describe('values as other products export them', () => {
  const definition = mapOf({ done: 'boolean', at: 'dateTime', tags: { kind: 'list', of: { kind: 'string' } } });
  const at = '2025-06-03T07:30:00.000Z';

  it.each<[string, string, unknown, Options?]>([
    ['done', 'checked', true],
    ['at', 'June 3, 2025 9:30 AM (GMT+2)', at],
    ['at', 'June 3, 2025 1:00 PM (GMT+5:30)', at],
    ['at', 'June 3, 2025 7:30 (UTC)', at],
    ['at', '2025/06/03 4:30:00 AM GMT-3', at],
    ['at', 'Tue Jun 03 2025 09:30:00 GMT+0200 (Central European Summer Time)', at],
    ['at', '1748935800', at, { epoch: 'seconds' }],
    ['tags', '{"a b", "NULL" , c}', ['a b', 'NULL', 'c']],
  ])('%s: %s', async (name, cell, value, options) => {
    expect(await documentsIn(`_id\t${name}\nx\t${cell}`, { definition, ...options })).toEqual([
      { _id: 'x', [name]: value },
    ]);
  });

  it.each(['{a,NULL}', '{{a},{b}}'])('rejects the list %s', async (cell) => {
    expect(await documentsIn(`_id;tags\nx;${cell}`, { definition })).toEqual([matching(/^tags: .* cannot be an item/)]);
  });

  it('asks for the unit of a count since 1970', async () => {
    const json = '{"at":1748935800000.0}';

    expect(await documentsIn(json, { definition })).toEqual([matching(/--epoch milliseconds/)]);
    expect(await documentsIn(json, { definition, epoch: 'milliseconds' })).toEqual([{ at }]);
  });
});
