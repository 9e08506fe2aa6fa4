/** Reading DynamoDB's exports, and what Amplify leaves in them. test/guide/coming-from.test.ts imports some. */
import { describe, expect, it } from 'vitest';
import type { Reading } from '../../cli/client/reading.ts';
import { type Content, readDocuments } from '../../cli/import/read-documents.ts';
import { proposalOfFile } from '../../cli/infer/proposals.ts';
import { mapOf } from './read-content.ts';

/** Gives the text in small pieces, as a pipe may. */
const contentOf = (text: string, pieceBytes = 1_000): Content => ({
  path: '-',
  async *read() {
    const bytes = Buffer.from(text);
    for (let at = 0; at < bytes.length; at += pieceBytes) yield bytes.subarray(at, at + pieceBytes);
  },
  keep: async () => {},
  sheetsOf: async () => [],
});

const usual = { format: 'dynamodb', idField: undefined, stopped: new AbortController().signal } as const;

async function read(text: string, options: Partial<Reading> = {}, pieceBytes?: number) {
  const warnings: string[] = [];
  const warn = (_: string, message: string) => warnings.push(message);
  const file = await readDocuments(contentOf(text, pieceBytes), {
    ...usual,
    definition: undefined,
    from: 1,
    warn,
    ...options,
  });
  const documents: unknown[] = [];
  for await (const { number, content } of file.items)
    documents.push('document' in content ? content.document : `${file.unit} ${number}: ${content.problem}`);
  return { documents, warnings };
}

const exported = (...items: readonly object[]) => items.map((Item) => `${JSON.stringify({ Item })}\n`).join('');

it('unwraps every type of attribute', async () => {
  const item = {
    ...{ s: { S: '007' }, n: { N: '-1.5' }, b: { B: 'AQI=' }, yes: { BOOL: true }, none: { NULL: true } },
    ...{ ss: { SS: ['a', 'b'] }, ns: { NS: ['1', '2E+1'] }, bs: { BS: ['AQ=='] } },
    m: { M: { S: { L: [{ M: {} }, { NULL: true }, { S: '' }] } } },
  };

  expect((await read(exported(item))).documents).toEqual([
    {
      s: '007',
      n: -1.5,
      b: 'AQI=',
      yes: true,
      none: null,
      ss: ['a', 'b'],
      ns: [1, 20],
      bs: ['AQ=='],
      m: { S: [{}, null, ''] },
    },
  ]);
});

it('keeps all digits of a number, with a definition or without', async () => {
  const [long, wide, fine] = ['9007199254740993', '9'.repeat(38), '0.12345678901234567890123'];
  const text = exported({ long: { N: long }, wide: { N: wide }, fine: { N: fine } });
  const fields = { long: { kind: 'int64' }, wide: { kind: 'decimal' }, fine: { kind: 'decimal' } };

  const plain = await read(text);

  expect(plain.documents).toEqual([{ long: { $int64: long }, wide, fine }]);
  expect(plain.warnings[0]).toMatch(/stored as a string.*decimal\(\)/);
  expect(await read(text, { definition: { kind: 'map', fields } })).toEqual({
    documents: [{ long, wide, fine }],
    warnings: [],
  });
  expect(Object.fromEntries((await proposalOfFile(contentOf(text), { ...usual, warn() {} })).fields)).toEqual(fields);
});

const items = [{ id: { S: 'a' } }, { id: { S: 'b' } }];

it.each([
  ['an export', exported(...items)],
  ['a scan', JSON.stringify({ Items: items, Count: 2, ConsumedCapacity: null }, null, 4)],
  ['the pages of a scan', items.map((item) => JSON.stringify({ Count: 1, Items: [item] })).join('\n')],
  ['an array of items', JSON.stringify(items)],
  ['lines of items', items.map((item) => JSON.stringify(item)).join('\r\n')],
])('reads %s', async (_, text) => {
  for (const pieceBytes of [1, 1_000])
    expect((await read(text, {}, pieceBytes)).documents).toEqual([{ id: 'a' }, { id: 'b' }]);
});

it('rejects an item that it cannot unwrap, and reads on', async () => {
  const change = '{"Metadata":{"WriteTimestampMicros":{"N":"1"}},"Keys":{"id":{"S":"a"}}}\n';
  const deep = `{"a":${'{"L":['.repeat(5_000)}${']}'.repeat(5_000)}}\n`;
  const text = `${exported({ a: { M: { b: { N: 'x' } } } }, { a: 'plain' })}${change}${deep}${exported({ a: { N: '1' } })}`;

  expect((await read(text)).documents).toEqual([
    expect.stringMatching(/^line 1: a.b: it is no value of DynamoDB/),
    expect.stringMatching(/^line 2: a: it is no value of DynamoDB/),
    expect.stringMatching(/^line 3: .*make a full export/),
    expect.stringMatching(/^line 4: .*nested more than 64/),
    { a: 1 },
  ]);
});

it("drops what DataStore has deleted or added, but not another app's fields of these names", async () => {
  const marks = { __typename: { S: 'Todo' }, _version: { N: '3' }, _lastChangedAt: { N: '1709287200000' } };
  const text = exported(
    { a: { S: 'x' }, b: { S: 'y' }, 'a#b': { S: 'x#y' }, 'no#': { N: '1' }, _deleted: { NULL: true }, ...marks },
    { a: { S: 'gone' }, _deleted: { BOOL: true }, _ttl: { N: '1' }, ...marks },
    { _version: { N: '1' }, _deleted: { BOOL: true } },
  );

  expect(await read(text)).toEqual({
    documents: [
      { a: 'x', b: 'y', 'no#': 1 },
      { _version: 1, _deleted: true },
    ],
    warnings: ['items that DataStore has marked as deleted are left out'],
  });
});

it('shortens only the owners that --owners names, and warns of others', async () => {
  const sub = '0b5f1c2e-7a41-4c0d-9e55-3f6a8d2b1c90';
  const owner = { S: `${sub}::ada` };
  const text = exported({
    owner,
    editors: { L: [owner, { S: sub }, { S: 'bob' }] },
    reviewer: owner,
    code: { S: 'a::b' },
  });

  expect(await read(text, { owners: ['owner', 'editors'] })).toEqual({
    documents: [{ owner: sub, editors: [sub, sub, 'bob'], reviewer: owner.S, code: 'a::b' }],
    warnings: [expect.stringMatching(/^editors: "bob" may be a username/), expect.stringMatching(/--owners reviewer$/)],
  });
  await expect(read(text, { format: 'json', owners: ['owner'] })).rejects.toThrow('--owners needs --format dynamodb');
});

it('fills a reference from the attribute with its id', async () => {
  const definition = { kind: 'map', fields: { post: { kind: 'reference' }, user: { kind: 'string' } } };

  const { documents } = await read(exported({ postID: { S: 'p' }, userId: { S: 'u' } }), { definition });

  expect(documents).toEqual([{ post: 'p', userId: 'u' }]);
});

it.each([1, 1_000])(
  'knows an export and the output of a scan without --format, in pieces of %i bytes',
  async (size) => {
    const item = { id: { S: 'a' }, rank: { N: '1' }, owner: { S: 'c0ffee::ada' } };

    for (const text of [exported(item), JSON.stringify({ Items: [item], Count: 1 }, null, 2)])
      expect(await read(text, { format: undefined, owners: ['owner'] }, size)).toEqual({
        documents: [{ id: 'a', rank: 1, owner: 'c0ffee' }],
        warnings: [],
      });
  },
);

it('reads such a file as it is with --format json', async () => {
  expect(await read(exported(...items), { format: 'json' })).toEqual({
    documents: items.map((Item) => ({ Item })),
    warnings: [],
  });
});

it.each([
  ['date', '2024-05-01Z', '2024-05-01'],
  ['date', '2024-05-01-07:00', '2024-05-01'],
  ['date', '2024-05-01+14:00:30', '2024-05-01'],
  ['dateTime', '2024-05-01T12:30+00:00', '2024-05-01T12:30:00.000Z'],
  ['dateTime', '2024-05-01T12:30:24.123456789+05:30', '2024-05-01T07:00:24.123Z'],
  ['dateTime', '2024-05-01T12:30:24-07:00:15', '2024-05-01T19:30:39.000Z'],
  ['dateTime', '2024-05-01T00:00+00:00:15', '2024-04-30T23:59:45.000Z'],
  ['string', '12:30:24.500+05:30:15', '12:30:24.500+05:30:15'],
])("reads for a field of the kind %s AppSync's %s", async (kind, text, due) => {
  const definition = mapOf({ due: kind });

  expect((await read(exported({ due: { S: text } }), { definition })).documents).toEqual([{ due }]);
});

it('rejects an item with null in a defined list, and keeps the null in JSON', async () => {
  const definition = mapOf({ words: { kind: 'list', of: { kind: 'string' } }, raw: 'json' });
  const list = { L: [{ S: 'a' }, { NULL: true }, { S: 'b' }] };

  expect(await read(exported({ words: list }, { raw: list }), { definition })).toEqual({
    documents: [expect.stringMatching(/null.*json\(\)/), { raw: ['a', null, 'b'] }],
    warnings: [],
  });
});

describe('a file with the items of named tables', () => {
  const puts = items.map((Item) => ({ PutRequest: { Item } }));
  const modelOf = (...DataModel: readonly object[]) => ({ ModelName: 'Shop', ModelMetadata: {}, DataModel });
  const documents = [{ id: 'a' }, { id: 'b' }];

  it.each([
    ['a batch of writes', [{ Forum: puts }]],
    ['a whole request', [{ RequestItems: { Forum: puts }, ReturnConsumedCapacity: 'TOTAL' }]],
    ['several batches', puts.map((put) => ({ Forum: [put] }))],
    ['a model', [modelOf({ TableName: 'Empty' }, { TableName: 'Forum', TableData: items, TableFacets: [] })]],
    ['facets', [modelOf({ TableName: 'Forum', TableData: [items[0]], TableFacets: [{ TableData: items }, {}] })]],
  ])('is read if it has %s', async (_, objects) => {
    const text = objects.map((object) => JSON.stringify(object, null, 2)).join('\n');

    for (const format of ['dynamodb', undefined] as const)
      for (const pieceBytes of [1, 1_000])
        expect((await read(text, { format }, pieceBytes)).documents).toEqual(documents);
  });

  it('asks which table to read', async () => {
    const text = JSON.stringify({ Forum: puts, 'shop.Reply': puts.slice(1) });

    await expect(read(text)).rejects.toThrow(/"Forum", "shop.Reply".*--list Forum/);
    await expect(read(text, { list: ['Other'] })).rejects.toThrow(/"Forum", "shop.Reply"/);
    expect((await read(text, { list: ['shop', 'Reply'] })).documents).toEqual([{ id: 'b' }]);
  });

  it('has its removals rejected', async () => {
    const text = JSON.stringify({ Forum: [{ DeleteRequest: { Key: items[0] } }, puts[1]] });

    expect((await read(text)).documents).toEqual([expect.stringMatching(/^element 1: .*DeleteRequest/), { id: 'b' }]);
  });

  it('is refused if a part of it is damaged', async () => {
    await expect(read(`${JSON.stringify({ Forum: puts })}\n{"Forum": [`)).rejects.toThrow(/^line 2: /);
  });
});
