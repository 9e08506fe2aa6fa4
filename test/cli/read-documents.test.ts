/** JSON in its forms, as an import reads it. */
import { gzipSync } from 'node:zlib';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { parseExactly, stringifyExactly } from '../../cli/client/exact-json.ts';
import { commandLimits } from '../../common/limits/commands.ts';
import { documentLimits } from '../../common/limits/documents.ts';
import { scaled } from '../seed.ts';
import { documentsIn, mapOf, read } from './read-content.ts';

it('reads NDJSON by line, and skips blank lines', async () => {
  expect(await read('{"a":1}\n\n{"a":2}\n')).toEqual({
    unit: 'line',
    warnings: [],
    items: [
      { number: 1, document: { a: 1 } },
      { number: 3, document: { a: 2 } },
    ],
  });
});

it('reads one JSON array by element', async () => {
  expect(await read('\uFEFF\n [{"a":1},\n{"a":2}]')).toMatchObject({
    unit: 'element',
    items: [
      { number: 1, document: { a: 1 } },
      { number: 2, document: { a: 2 } },
    ],
  });
});

it('can begin and end in the middle of either', async () => {
  expect(await documentsIn('[{"a":1},{"a":2}]', { to: 1 })).toEqual([{ a: 1 }]);
  expect((await read('{"a":1}\n{"a":2}\n', { from: 2 })).items).toEqual([{ number: 2, document: { a: 2 } }]);
  expect((await read('[{"a":1},{"a":2}]', { from: 2 })).items).toEqual([{ number: 2, document: { a: 2 } }]);
});

it('reports an invalid line, and continues', async () => {
  const { items } = await read('{"a":1}\n{"a":\n[1]\n7\n{"a":2}\n');
  expect(items).toEqual([
    { number: 1, document: { a: 1 } },
    { number: 2, problem: expect.stringMatching(/^not valid JSON: /) },
    { number: 3, problem: 'a document must be a JSON object' },
    { number: 4, problem: 'a document must be a JSON object' },
    { number: 5, document: { a: 2 } },
  ]);
});

it('reports an invalid element of an array, and continues', async () => {
  expect((await read('[{"a":1},{"a":},7,,{"a":2}]')).items).toEqual([
    { number: 1, document: { a: 1 } },
    { number: 2, problem: expect.stringMatching(/^not valid JSON: /) },
    { number: 3, problem: 'a document must be a JSON object' },
    { number: 4, problem: expect.stringMatching(/nothing before this comma/) },
    { number: 5, document: { a: 2 } },
  ]);
  expect((await read('[,]')).items).toEqual([{ number: 1, problem: expect.stringMatching(/^not valid JSON/) }]);
});

it.each([
  ['has only another empty one behind it', '[][]', /several arrays, and no document/],
  ['does not end', '[{"a":1},{"a":2}', /does not end: its element 2/],
  ['has text behind it', '[{"a":1}] x', /text behind the array/],
])('refuses an array that %s, when it reaches that place', async (_, text, problem) => {
  await expect(read(text)).rejects.toThrow(problem);
});

it('reads documents over several lines, as jq prints them', async () => {
  const text = '{\n  "a": 1,\n  "b": "} \\" {"\n}\n{\n  "a": [\n    2\n  ]\n}\n{"a":3}\n{\n  "a": x\n}\n';
  expect(await read(text)).toEqual({
    unit: 'line',
    warnings: [],
    items: [
      { number: 1, document: { a: 1, b: '} " {' } },
      { number: 5, document: { a: [2] } },
      { number: 10, document: { a: 3 } },
      { number: 11, problem: expect.stringMatching(/^not valid JSON: /) },
    ],
  });
});

it('names gzip if a compressed file is incomplete', async () => {
  await expect(read(gzipSync('{"a":1}\n').subarray(0, -4))).rejects.toThrow('the gzip file is damaged or incomplete');
});

it('reads files compressed with gzip', async () => {
  const lines = Array.from({ length: 20_000 }, (_, a) => ({ a }));
  const { items } = await read(gzipSync(lines.map((line) => `${JSON.stringify(line)}\n`).join('')));
  expect(items.map((item) => 'document' in item && item.document)).toEqual(lines);
});

it.each([
  ['a line', Buffer.from('{"a":1}\n{"a":"Gr\xfc\xdfe"}\n', 'latin1'), /line 2 is not UTF-8.*iconv/],
  ['an array', Buffer.from('[{"a":1},\n{"a":"Gr\xfc\xdfe"}]', 'latin1'), /line 2 is not UTF-8.*--encoding/],
])('refuses %s in an encoding other than UTF-8', async (_, bytes, problem) => {
  await expect(read(bytes)).rejects.toThrow(problem);
});

it('refuses a document that is nested more deeply than the server accepts', async () => {
  const deep = (levels: number) => `{"a":${'['.repeat(levels)}${']'.repeat(levels)}}`;
  const { items } = await read(`${deep(5_000)}\n${deep(documentLimits.documentDepth)}\n`);
  expect(items[0]).toEqual({ number: 1, problem: 'it is nested more than 64 levels deep' });
  expect(items[1]).toHaveProperty('document');
});

it('returns the same documents in each form and encoding, however they are cut into chunks', async () => {
  const key = fc.string({ unit: 'binary' }).filter((text) => !text.startsWith('$'));
  const value = fc.jsonValue({ stringUnit: fc.constantFrom(...'ab"\\{}[],\n é語😀') });
  const documents = fc.array(fc.dictionary(key, value), { minLength: 1, maxLength: 4 });
  const layout = fc.record({
    indent: fc.constantFrom(undefined, 2, '\t'),
    end: fc.constantFrom('\n', '\r\n', '\r'),
    encoding: fc.constantFrom<BufferEncoding>('utf8', 'utf16le'),
    chunkBytes: fc.integer({ min: 1, max: 30 }),
  });
  const property = fc.property(documents, layout, async (all, { indent, end, encoding, chunkBytes }) => {
    const wanted = all.map((document) => JSON.parse(JSON.stringify(document)));
    const print = (json: unknown) => JSON.stringify(json, null, indent);
    const forms = [
      [print(wanted), { single: true }],
      [wanted.map(print).join('\n'), { single: true }],
      [wanted.map(print).join(',\n'), { single: true }],
      [print({ other: [{ items: [1] }], data: { items: wanted }, last: '[' }), { list: ['data', 'items'] }],
    ] as const;
    for (const [text, options] of forms) {
      const bytes = Buffer.from(`\uFEFF${text.replaceAll('\n', end)}`, encoding);
      expect(await documentsIn(bytes, { ...options, chunkBytes })).toEqual(wanted);
    }
  });
  await fc.assert(property, { numRuns: scaled(60) });
});

it('reads pretty documents of a file of any size, also behind one on a single line', async () => {
  const notes = Array.from({ length: 2_000 }, (_, index) => ({ _id: `n${index}`, tags: [{}] }));
  const pretty = notes.map((note) => JSON.stringify(note, null, 2)).join('\n');
  expect(pretty.length).toBeGreaterThan(commandLimits.importPeekBytes);
  expect(await documentsIn(pretty)).toEqual(notes);
  expect(await documentsIn(gzipSync(pretty))).toEqual(notes);
  expect(await documentsIn(`{"_id":"first"}\n${pretty}`)).toEqual([{ _id: 'first' }, ...notes]);
});

it.each([
  ['a first line that breaks off', '{"a":1,\n'],
  ['a string that does not end', '{"a":"b\n'],
  ['a pretty document that breaks off', '{\n  "a": [\n    {},\n'],
  ['a pretty document that lacks a brace', '{\n  "a": [\n    "b": 1 },\n    "c": 1 },\n    {}\n  ]\n}\n'],
  ['a line of a log', '{"a":x}\nexported 3 records\n  {}\n'],
])('takes nothing of %s for a document, and goes on behind it', async (_, damaged) => {
  const { items } = await read(`${damaged}{"_id":"next"}\n`);
  expect(items.flatMap((item) => ('document' in item ? [item.document] : []))).toEqual([{ _id: 'next' }]);
  expect(items[0]).toEqual({ number: 1, problem: expect.stringMatching(/^not valid JSON/) });
});

it('rejects a line that is too long, and continues', async () => {
  const { items } = await read(`{"a":"${'x'.repeat(documentLimits.documentBytes)}"}\n{"a":1}\n`);
  expect(items).toEqual([
    { number: 1, problem: expect.stringMatching(/^longer than \d+ bytes.*--list/) },
    { number: 2, document: { a: 1 } },
  ]);
});

describe('a list within an object', () => {
  it.each([
    ['{"page":1,"items":[{"n":1},{"n":2}]}', 'items', [{ n: 1 }, { n: 2 }]],
    ['{"links":[{}],"data":{"rows":[{"n":1},{"n":2}]}}', 'data.rows', [{ n: 1 }, { n: 2 }]],
    [
      '{"__collections__":{"users":{"a":{"n":1},"b":{"n":2}}}}',
      '__collections__.users',
      [
        { _id: 'a', n: 1 },
        { _id: 'b', n: 2 },
      ],
    ],
    [
      '{"a":{"n":1},"b":{"n":2}}',
      '.',
      [
        { _id: 'a', n: 1 },
        { _id: 'b', n: 2 },
      ],
    ],
  ])('needs a flag: %s', async (text, keypath, documents) => {
    await expect(read(text)).rejects.toThrow(
      `line 1: the file is one object that wraps others: import those with --list ${keypath},`,
    );
    expect(await documentsIn(text, { list: keypath.split('.').filter(Boolean) })).toEqual(documents);
    expect(await documentsIn(text, { single: true })).toEqual([JSON.parse(text)]);
  });

  it('belongs to the document if that has an id, a definition of the list, or others behind it', async () => {
    const order = '{"code":"a","items":[{"n":1}]}';
    expect(await documentsIn(order, { idField: 'code' })).toHaveLength(1);
    expect(await documentsIn(order, { definition: mapOf({ items: 'json' }) })).toHaveLength(1);
    expect(await documentsIn(`${order}\n${order}`)).toHaveLength(2);
    await expect(read(order, { list: ['rows'] })).rejects.toThrow('--list: the file has no list at "rows"');
  });
});

describe("MongoDB's Extended JSON", () => {
  it.each([
    ['{"$oid":"650000000000000000000001"}', '650000000000000000000001'],
    ['[{"$numberInt":"120"},{"$numberLong":"7"},{"$numberDouble":"1.0E20"}]', [120, 7, 1e20]],
    ['{"$numberLong":"9007199254740993"}', { $int64: '9007199254740993' }],
    ['{"$numberDecimal":"1.10"}', '1.10'],
    ['{"$date":{"$numberLong":"-1000"}}', '1969-12-31T23:59:59.000Z'],
    ['{"$date":"2026-03-01T12:00:00+0200"}', '2026-03-01T10:00:00.000Z'],
    ['{"$date":1772359200000}', '2026-03-01T10:00:00.000Z'],
    ['{"$binary":{"base64":"AAECAwQFBgcICQoLDA0ODw==","subType":"04"}}', '00010203-0405-0607-0809-0a0b0c0d0e0f'],
    ['{"$binary":{"base64":"AAE=","subType":"00"}}', 'AAE='],
    ['{"$regularExpression":{"pattern":"^a","options":"i"}}', '/^a/i'],
    ['{"$timestamp":{"t":1,"i":2}}', { t: 1, i: 2 }],
  ])('reads %s', async (json, value) => {
    expect(await documentsIn(`{"a":${json}}`, { single: true })).toEqual([{ a: value }]);
  });

  it('rejects a value that no document can hold, and names its field', async () => {
    expect((await read('{"a":{"b":{"$numberDouble":"NaN"}}}')).items).toEqual([
      { number: 1, problem: 'a.b: a document cannot hold MongoDB\'s $numberDouble "NaN"' },
    ]);
  });
});

it.each([
  ['decimal', '1234567890.1234567891', '1234567890.1234567891'],
  ['decimal', '9.50', '9.50'],
  ['decimal', '123456789012345678901234567890', '123456789012345678901234567890'],
  ['decimal', '"1.234"', '1.234'],
  ['reference', '1234567890123456789', '1234567890123456789'],
  ['reference', '7.0', '7'],
  ['reference', '{"$ref":"guilds","$id":{"$oid":"65"}}', '65'],
  ['int64', '384622082018771970', '384622082018771970'],
  ['float', '100000000000000000001', 1e20],
  ['float', '{"$numberDecimal":"1.50"}', 1.5],
  ['int', '"12"', 12],
  ['string', '1.10', '1.10'],
  ['boolean', '0', false],
  ['date', '{"$date":"2026-03-01T00:00:00Z"}', '2026-03-01'],
  ['dateTime', '"2026-03-01 10:00:00+00"', '2026-03-01T10:00:00.000Z'],
])('reads for a field of the kind %s the JSON %s', async (kind, json, value) => {
  expect(await documentsIn(`{"a":${json}}`, { definition: mapOf({ a: kind }) })).toEqual([{ a: value }]);
});

it('keeps 64-bit integers exact, and does not change strings and floats', async () => {
  const line =
    '{"a":9007199254740991,"b":9007199254740993,"c":-9223372036854775808,"d":18446744073709551615,' +
    '"e":"9007199254740993","f":9007199254740993.0,"g":1e20,"h":"\\"9007199254740993","i":384622082018771968,"j":0.33338966781859547}';
  const { items } = await read(`${line}\n`);
  expect(items).toEqual([
    {
      number: 1,
      document: {
        a: 9007199254740991,
        b: { $int64: '9007199254740993' },
        c: { $int64: '-9223372036854775808' },
        d: { $uint64: '18446744073709551615' },
        e: '9007199254740993',
        f: 9007199254740992,
        g: 1e20,
        h: '"9007199254740993',
        i: { $int64: '384622082018771968' },
        j: 0.33338966781859547,
      },
    },
  ]);
});

it.each([
  ['1e400', 'the number 1e400 is beyond the range of a double'],
  ['18446744073709551616', /^a: the integer 18446744073709551616 has more than 64 bits/],
  ['-9223372036854775809', /^a: the integer -9223372036854775809 has more than 64 bits/],
  ['01234567890123456789', /^not valid JSON/],
])('refuses the number %s, and continues', async (number, problem) => {
  const { items } = await read(`{"a":${number}}\n{"a":1}\n`);
  expect(items).toEqual([
    { number: 1, problem: expect.stringMatching(problem) },
    { number: 2, document: { a: 1 } },
  ]);
});

it('reads the doubles and integers that an export writes unchanged', async () => {
  const number = fc.oneof(fc.double({ noNaN: true, noDefaultInfinity: true }), fc.maxSafeInteger());
  await fc.assert(
    fc.property(number, (value) => {
      expect(parseExactly(stringifyExactly({ value }))).toEqual({ value: Object.is(value, -0) ? 0 : value });
    }),
    { examples: [[Number('384622082018771968')], [1e20], [2 ** 53], [-(2 ** 63)], [5e-324], [1.7976931348623157e308]] },
  );
});

it("reads Firestore's timestamps where the field is a dateTime", async () => {
  const stamp = { _seconds: 86_400, _nanoseconds: 250_000_000 };
  const damaged = { _seconds: 1e15, _nanoseconds: 0 };
  const values = [stamp, { seconds: 86_400, nanoseconds: 250_000_000 }, { __datatype__: 'timestamp', value: stamp }];
  const lines = [...values, damaged].map((at) => JSON.stringify({ at, other: stamp })).join('\n');
  expect(await documentsIn(lines, { definition: mapOf({ at: 'dateTime' }) })).toEqual([
    ...values.map(() => ({ at: '1970-01-02T00:00:00.250Z', other: stamp })),
    { at: damaged, other: stamp },
  ]);
});
