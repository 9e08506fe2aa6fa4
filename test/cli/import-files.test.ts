/** Users' files into a server with definitions and rules. The commands run in this process. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Command } from 'commander';
import { afterAll, afterEach, beforeAll, expect, it, vi } from 'vitest';
import { jsonObject } from '../../cli/client/command-line.ts';
import { definitionOf } from '../../cli/client/definition.ts';
import { Server } from '../../cli/client/server.ts';
import { unknownPathIn } from '../../cli/client/unknown-paths.ts';
import { exportPages, pageReaderOf } from '../../cli/export/export-collection.ts';
import { asCsv } from '../../cli/export/spooled-csv.ts';
import { type FileImport, importFile } from '../../cli/import/import-file.ts';
import { withReadingOptions } from '../../cli/import/reading-options.ts';
import { idOf } from '../../uploads/records/attachments.ts';
import { adminSecret, bearer, jwtSecret, tokenOf } from '../server/identity/tokens.ts';
import { openServer, type TestServer } from '../servers/tideline.ts';
import { collect } from './collect.ts';
import { workbookOf } from './workbooks.ts';

const definitions = `
import { claim, collection, counter, dateTime, decimal, defineCollections, email, int64, map, mapOf, reference, role, sequence, setOf, signedIn, string } from 'tideline';
const member = signedIn({ shop: { is: { owner: { eq: claim('sub') } } } });
const sale = { price: decimal(), number: int64(), at: dateTime(), shop: reference('shops'), title: string({ was: 'name' }) };
export default defineCollections({
  shops: collection('Shop', { owner: string() }, { access: { read: role('boss') } }),
  sales: collection('Sale', { ...sale, margin: decimal({ read: role('boss') }) }, { access: { read: member, create: member, update: member } }),
  orders: collection('Purchase', sale),
  copies: collection('Copy', sale),
  guests: collection('Guest', { name: string(), email: email({ unique: true }), at: dateTime() }),
  depots: collection('Depot', { title: string(), stock: mapOf(counter()) }),
  photos: collection('Photo', { number: sequence({ reserve: 5 }), shop: reference('shops'), fans: setOf(reference('guests')) }),
  tickets: collection('Ticket', { number: sequence() }),
  posts: collection('Post', { title: string(), votes: counter(), seen: map({ times: counter() }) }),
}, { api: { generic: true } });`;

let server: TestServer;
let folder: string;
let ann: string;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'tideline-files-'));
  const COLLECTIONS = join(folder, 'collections.ts');
  await writeFile(COLLECTIONS, definitions);
  server = await openServer({ COLLECTIONS, JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret, INTROSPECTION: 'admin' });
  ann = await tokenOf({ sub: 'ann' });
  await importText('shops', '{"_id":1,"owner":"ann"}\n{"_id":2,"owner":"bob"}');
});
afterEach(() => vi.restoreAllMocks());
afterAll(async () => {
  await server[Symbol.asyncDispose]();
  await rm(folder, { recursive: true });
});

const stopped = new AbortController().signal;
const clientOf = (secret = adminSecret) =>
  new Server({ url: `${server.url}/graphql`, bearer: secret, stopped, onAway: () => {} });

async function importText(collection: string, text: string | Buffer, options: Partial<FileImport> = {}) {
  const path = join(folder, 'file');
  await writeFile(path, text);
  const said: string[] = [];
  const hear = (line: unknown) => said.push(String(line).trimEnd()) > 0;
  vi.spyOn(console, 'log').mockImplementation(() => {});
  vi.spyOn(console, 'error').mockImplementation(hear);
  vi.spyOn(process.stderr, 'write').mockImplementation(hear);
  const usual = { url: `${server.url}/graphql`, bearer: adminSecret, idField: undefined, batchDocuments: 500, from: 1 };
  const code = await importFile({ ...usual, collection, path, stopped, commandFrom: String, ...options });
  // A slow machine reports progress.
  return { code, said: said.filter((line) => !line.endsWith('/s')) };
}

const pagesOf = (collection: string) => exportPages(pageReaderOf(clientOf(), collection), stopped, () => {});

async function stored(collection: string): Promise<readonly unknown[]> {
  const lines = (await collect(pagesOf(collection))).join('').split('\n').filter(Boolean);
  return lines.map((line) => JSON.parse(line));
}

it("imports a member's spreadsheet by the server's definition, as far as the rules allow", async () => {
  const table =
    'Sales\r\n\r\nNumber;Title;Price;At;Shop ID\r\n1;007;1.234,50;01.03.2026 11:00;1\r\n2;b;2,00;;2\r\n3;c;3,10;;1\r\n';
  expect(await importText('sales', table, { bearer: ann, idField: 'Number' })).toEqual({
    code: 1,
    said: [
      expect.stringMatching(/^warning: line 3 is taken for the header/),
      expect.stringMatching(/^line 4: At: .*--time-zone/),
    ],
  });
  expect(await stored('sales')).toEqual([]);

  const { code, said } = await importText('sales', table, {
    bearer: ann,
    idField: 'Number',
    timeZone: 'Europe/Berlin',
  });
  expect([code, ...said.slice(1)]).toEqual([1, expect.stringMatching(/^rejected: line 5, _id 2: FORBIDDEN: /)]);
  const { data } = await server.ask('{ sales { nodes { _id title price at shopId } } }', {}, bearer(ann));
  expect(data).toEqual({
    sales: {
      nodes: [
        { _id: '1', title: '007', price: '1234.50', at: '2026-03-01T10:00:00.000Z', shopId: '1' },
        { _id: '3', title: 'c', price: '3.10', at: null, shopId: '1' },
      ],
    },
  });
});

it('sends a row less than three times on average if the rules refuse one in a hundred', async () => {
  const rows = Array.from({ length: 500 }, (_, index) => `r${index},${index % 100 === 50 ? 2 : 1}`);
  const ask = vi.spyOn(Server.prototype, 'ask');

  const { said } = await importText('sales', ['_id,shop', ...rows].join('\n'), { bearer: ann });

  expect(said.map((line) => /_id (\w+): FORBIDDEN/.exec(line)?.[1])).toEqual(['r50', 'r150', 'r250', 'r350', 'r450']);
  expect(ask.mock.calls.flatMap(([, { documents }]) => documents).length).toBeLessThan(3 * rows.length);
  const { data } = await server.ask(
    '{ sales(where: { at: { exists: false }, title: { exists: false } }) { totalCount } }',
    {},
    bearer(ann),
  );
  expect(data).toEqual({ sales: { totalCount: 495 } });
});

it('writes the other fields of a document whose counters have moved, if it is told to keep these', async () => {
  await importText('posts', '_id,title,votes,seen.times\na,old,1,1');
  const increment = 'mutation { updatePost(id: "a", increment: { votes: 1, seen: { times: 2 } }) { __typename } }';
  await server.ask(increment, {}, bearer(adminSecret));
  const table = '_id,title,votes,seen.times\na,new,1,1\nb,other,5,6';

  expect((await importText('posts', table, { to: 2 })).said).toEqual([
    expect.stringMatching(/votes: .*--keep-counters/),
  ]);
  expect(await importText('posts', table, { keepCounters: true })).toEqual({ code: 0, said: [] });
  expect(await stored('posts')).toEqual([
    { _id: 'a', title: 'new', votes: 2, seen: { times: 3 } },
    { _id: 'b', title: 'other', votes: 5, seen: { times: 6 } },
  ]);
});

it('imports counters by key, and keeps them if it is told to', async () => {
  const file = (title: string) => JSON.stringify({ _id: 'a', title, stock: { tea: 5, 'a.b': 1 } });
  await importText('depots', file('old'));
  const increment = 'mutation { updateDepot(id: "a", increment: { stock: { tea: 1 } }) { __typename } }';
  await server.ask(increment, {}, bearer(adminSecret));

  expect((await importText('depots', file('new'))).said).toEqual([expect.stringMatching(/tea: .*--keep-counters/)]);
  expect(await importText('depots', file('new'), { keepCounters: true })).toEqual({ code: 0, said: [] });
  expect(await stored('depots')).toEqual([{ _id: 'a', title: 'new', stock: { tea: 6, 'a.b': 1 } }]);
});

it("refuses an update that takes the typed API's name of a reference for a keypath, but not a new name or field", async () => {
  const work = {
    server: clientOf(ann),
    collection: 'sales',
    where: undefined,
    set: undefined,
    batchDocuments: 1,
    stopped,
  };

  expect(await unknownPathIn({ ...work, where: { not: { path: 'shopId', eq: '1' } } })).toMatch(/: write shop$/);
  expect(await unknownPathIn({ ...work, set: { title: 'x' } })).toBeUndefined();
  expect(await unknownPathIn({ ...work, where: { path: 'seen', ne: true }, set: { seen: true } })).toBeUndefined();
});

it('tells a user only the fields that the rules let them see', async () => {
  const namesFor = async (collection: string, secret: string) =>
    Object.keys((await definitionOf(clientOf(secret), collection, expect.unreachable))?.fields ?? {});
  expect(await namesFor('sales', ann)).toEqual(['price', 'number', 'at', 'shop', 'name']);
  expect(await namesFor('sales', adminSecret)).toContain('margin');
  expect(await namesFor('shops', ann)).toEqual([]);
  expect(await namesFor('orders', ann)).toEqual([]);
  expect(await (await fetch(`${server.url}/api/v1/collections/sales/fields`)).json()).toEqual({ fields: null });
});

it('imports what SQL and MongoDB export, and reads its own CSV back', async () => {
  const lines = [
    '{"_id":1,"price":1234567890.1234567891,"shop":7,"title":"=1+1"}',
    '{"_id":"2","number":"9007199254740993","at":"2026-03-01 10:00:00+00"}',
    '{"_id":{"$oid":"65"},"price":{"$numberDecimal":"-1E+3"},"at":{"$date":{"$numberLong":"0"}},"more":{"a":[1]}}',
  ];
  const warning = expect.stringContaining('no defined fields: "more"');
  expect(await importText('orders', lines.join('\n'))).toEqual({ code: 0, said: [warning] });
  const documents = [
    { _id: '1', price: '1234567890.1234567891', shop: '7', name: '=1+1' },
    { _id: '2', number: { $int64: '9007199254740993' }, at: '2026-03-01T10:00:00.000Z' },
    { _id: '65', price: '-1000', at: '1970-01-01T00:00:00.000Z', more: { a: [1] } },
  ];
  expect(await stored('orders')).toEqual(documents);

  const csv = await collect(asCsv(pagesOf('orders'), await definitionOf(clientOf(), 'orders', expect.unreachable)));
  expect(await importText('copies', csv.join(''))).toMatchObject({ code: 0 });
  expect(await stored('copies')).toEqual(documents);

  const where = jsonObject('{"path":"price","eq":1234567890.1234567891}');
  const query = 'query ($where: Filter) { documents(collection: "copies", where: $where) { totalCount } }';
  expect(await clientOf().ask(query, { where })).toEqual({ documents: { totalCount: 1 } });
});

it('prints one line for an open question, and a few for a common cause, unless it is asked for all', async () => {
  const lines = Array.from(
    { length: 20 },
    (_, index) => `{"at":"2026-03-01 10:00"}\n{"_id":"\\u001b","price":"x${index}"}`,
  );
  const { code, said } = await importText('orders', lines.join('\n'), { mergeRepeats: true });
  expect(code).toBe(1);
  expect(said.filter((line) => !line.startsWith('warning'))).toEqual([
    expect.stringMatching(/^rejected: line 1: NOT_SENT: at: "2026-03-01 10:00" has no time zone: .*--time-zone/),
    ...Array(5).fill(expect.stringMatching(/^rejected: line \d+, _id '\\u001b': BAD_USER_INPUT: price: /)),
    '34 more are rejected: --verbose lists each',
  ]);
  const verbose = await importText('orders', lines.join('\n'), { verbose: true });
  expect(verbose.said.filter((line) => line.startsWith('rejected'))).toHaveLength(40);
});

it('takes an empty text for no value where the field can have none', async () => {
  const guests = ['a', 'b'].map((_id) => ({ _id, name: '', email: '', at: '' }));

  expect(await importText('guests', JSON.stringify(guests))).toEqual({ code: 0, said: [] });
  expect(await stored('guests')).toEqual([
    { _id: 'a', name: '' },
    { _id: 'b', name: '' },
  ]);
});

it('prints the kinds and marks that it chose', async () => {
  await importText('parcels', '_id;kg;to\na;0,5;Oslo\n');

  expect(vi.mocked(console.log).mock.calls.flat().slice(1)).toEqual([
    '  separator: ";"',
    '  numbers with a decimal comma: "kg"',
    '  text: "to"',
  ]);
});

it('rejects an _id that comes twice', async () => {
  expect(await importText('twice', '{"_id":"a","phone":"1"}\n{"_id":"b"}\n{"_id":"a"}')).toEqual({
    code: 1,
    said: [
      expect.stringMatching(/^rejected: line 3, _id a: NOT_SENT: it has the same _id as line 1: .*--merge-repeats/),
    ],
  });
});

it('finds the file of an attachment whose id in the export covers the type that a client claimed', async () => {
  const bytes = Buffer.from('GIF89a\x01\0\x01\0\0\0\0;', 'latin1');
  const form = new FormData();
  form.set('metadata', '{"by":"ann"}');
  form.set('file', new Blob([bytes], { type: 'image/jpeg' }), 'dot.jpg');
  const upload = { method: 'POST', body: form, headers: { ...bearer(adminSecret), 'x-requested-with': 'test' } };
  const { id, sha256 } = await (await fetch(`${server.url}/attachments`, upload)).json();
  const former = idOf({
    sha256,
    size: bytes.length,
    filename: 'dot.jpg',
    contentType: 'image/jpeg',
    metadata: { by: 'ann' },
  });
  const lost = `attachment_${'0'.repeat(64)}`;
  expect(former).not.toBe(id);

  const files = (...ids: readonly string[]) => ({ _id: 'a', files: ids.map(($attachment) => ({ $attachment })) });
  expect(await importText('albums', JSON.stringify(files(former, id, lost)))).toEqual({
    code: 0,
    said: [expect.stringContaining(`the server lacks ${lost}`)],
  });
  expect(await stored('albums')).toEqual([files(id, id, lost)]);
});

it('gives ids that ascend in the order of the file, across batches and a resumed import', async () => {
  const ranks = Array.from({ length: 40 }, (_, at) => at);
  const table = `rank\n${ranks.join('\n')}`;

  await importText('ranks', table, { batchDocuments: 7, to: 20 });
  await importText('ranks', table, { batchDocuments: 7, from: 21 });

  expect(await stored('ranks')).toMatchObject(ranks.map((rank) => ({ rank })));
});

const nightly = '_id,price,qty\n1,"3,17",n/a\n2,"4,50",5\n';

it.each([
  ['numbers', { price: 1.5, qty: 1 }, { price: 3.17, qty: null }, { price: 4.5, qty: 5 }],
  ['texts', { price: '1,5', qty: '1' }, { price: '3,17', qty: 'n/a' }, { price: '4,50', qty: '5' }],
])('reads a doubtful column as %s if its field holds these', async (collection, before, first, second) => {
  await importText(collection, JSON.stringify({ _id: '1', ...before }));

  expect((await importText(collection, nightly)).code).toBe(0);

  expect(await stored(collection)).toMatchObject([first, second]);
});

it.each([
  ['both', '{"_id":"1","price":1,"qty":1}\n{"_id":"2","price":"x","qty":"x"}'],
  ['neither', '{"_id":"1"}'],
])('stops at a doubtful column if its field holds %s of the kinds, until flags decide', async (collection, json) => {
  await importText(collection, json);
  const before = await stored(collection);

  const { code, said } = await importText(collection, nightly);

  expect(code).toBe(1);
  expect(said.join()).toMatch(/--values 'price,qty'.*--text 'price,qty'/s);
  expect(await stored(collection)).toEqual(before);
  await importText(collection, nightly, { decimal: 'comma', text: ['qty'] });
  expect((await stored(collection))[1]).toEqual({ _id: '2', price: 4.5, qty: '5' });
  await importText(collection, nightly, { null: ['n/a'], text: ['price'] });
  expect((await stored(collection))[1]).toEqual({ _id: '2', price: '4,50', qty: 5 });
});

/** The flags at the end of a message's line, as the command reads them. */
function flagsAfter(label: string, said: readonly string[]): Partial<FileImport> {
  const [, flags = ''] = new RegExp(`${label}: (--.*)`).exec(said.join('\n')) ?? [];
  const words = Array.from(flags.matchAll(/'([^']*)'|\S+/g), ([word, inner]) => inner ?? word);
  return withReadingOptions(new Command()).parse(words, { from: 'user' }).opts();
}

it.each([
  ['booleans', { 'Net, EUR': 3.17, part: 1.1, qty: null, paid: true }],
  ['text', { 'Net, EUR': '3,17', part: '1.10', qty: 'n/a', paid: 'true' }],
])('stops at the doubtful columns of an empty collection, and gives all flags for %s', async (label, first) => {
  const collection = `fresh_${label}`;
  const table = '_id,"Net, EUR",part,qty,paid,kg\n1,"3,17",1.10,n/a,true,2.5\n2,"4,50",1.9,5,NA,1\n3,1,2,NaN,false,1\n';

  const { code, said } = await importText(collection, table);

  expect(code).toBe(1);
  expect(await stored(collection)).toEqual([]);
  expect((await importText(collection, table, flagsAfter(label, said))).code).toBe(0);
  expect((await stored(collection))[0]).toEqual({ _id: '1', ...first, kg: 2.5 });
});

it('repeats the columns that a flag names already, as only its last use counts', async () => {
  const { said } = await importText('halves', nightly, { values: ['price'] });

  expect(flagsAfter('booleans', said)).toEqual({ values: ['price', 'qty'] });
});

it.each<[string, string | Buffer, object, Partial<FileImport>?]>([
  ['doubtful in two ways', 'a,n\n"3,17",1\nn/a,1', { a: '3,17' }],
  ['named as versions', 'version,n\n1.10,1', { version: '1.10' }],
  ['in a workbook', workbookOf({ A: [['a'], [5], ['n/a']] }), { a: 5 }],
  ['beside one with the text flag', 'a,n\n5,1\nn/a,1', { a: 5, n: '1' }, { text: ['n'] }],
])('only warns of a doubtful column that is %s', async (name, content, first, flags) => {
  const collection = name.replaceAll(' ', '_');

  expect(await importText(collection, content, flags)).toEqual({ code: 0, said: [expect.stringMatching(/^warning/)] });

  expect((await stored(collection))[0]).toMatchObject(first);
});

it.each<[Partial<FileImport>, RegExp]>([
  [{ values: ['a'] }, /line 3: a: "many" .*--values/],
  [{ values: ['b'] }, /--values names no column/],
  [{ values: ['n'], text: ['n'] }, /both name "n"/],
])('stores nothing if %j does not fit the table', async (flags, problem) => {
  const outcome = await importText('misfits', 'a,n\n5,1\nmany,1', flags);

  expect(outcome).toEqual({ code: 1, said: [expect.stringMatching(problem)] });
  expect(await stored('misfits')).toEqual([]);
});

it('stops before it makes stored numbers of likely versions or sizes', async () => {
  await importText('parts', '{"version":1.9,"size":40}');

  expect((await importText('parts', 'version,n\n1.10,1')).said.join()).toMatch(/--values version.*--text version/s);
  expect((await importText('parts', 'size,n\n"36,38",1')).said.join()).toMatch(/--values size.*--text size/s);
  expect(await stored('parts')).toHaveLength(1);
});

it.each(['memos', 'sales'])('stops before "" blanks a stored text of %s, until --empty decides', async (collection) => {
  const user = { bearer: collection === 'sales' ? ann : adminSecret };
  const table = '_id,shop,name\nm0,1,""\nm1,1,""\n';
  const memo = (_id: string, name: string) => expect.objectContaining({ _id, name });
  await importText(collection, '_id,shop,name\nm0,1,NULL\nm1,1,kept');
  const before = await stored(collection);

  const { code, said } = await importText(collection, table, { ...user, batchDocuments: 1 });

  expect(code).toBe(1);
  expect(said.join()).toMatch(/line 3: name: .*--empty skip.*--empty text/);
  expect(await stored(collection)).toEqual(before);
  await importText(collection, table, { ...user, empty: 'skip' });
  expect(await stored(collection)).toContainEqual(memo('m1', 'kept'));
  await importText(collection, table, { ...user, empty: 'text' });
  expect(await stored(collection)).toContainEqual(memo('m1', ''));
  expect(await importText(collection, table, user)).toEqual({
    code: 0,
    said: [expect.stringContaining('--empty skip')],
  });
});

it('keeps the integer ids and the foreign keys of rows from a database or a GraphQL API', async () => {
  const rows = [
    { id: 30, shopId: 1 },
    { id: '7', shop_id: 2 },
    { id: 12, shop: { id: 1, owner: 'ann' }, fans: [{ id: 4 }] },
    { id: 13, number: 2, shop: 2, shopId: 1 },
  ];
  const done = { code: 0, said: [] };
  // The last row has the reference itself, so its shopId stays a field of its own.
  const warned = { code: 0, said: [expect.stringContaining('no defined fields: "shopId"')] };

  expect(await importText('photos', JSON.stringify(rows), { idField: 'id' })).toEqual(warned);
  expect(await importText('photos', 'id,shop_id\n21,1\n', { idField: 'id' })).toEqual(done);
  expect(await importText('photos', '{"id":"new"}', { idField: 'id' })).toEqual(done);
  expect(await stored('photos')).toMatchObject([
    { _id: '12', number: 12, shop: '1', fans: { ':4': true } },
    { _id: '13', number: 2, shop: '2' },
    { _id: '21', number: 21, shop: '1' },
    { _id: '30', number: 30, shop: '1' },
    { _id: '7', number: 7, shop: '2' },
    { _id: 'new', number: 31 },
  ]);
});

it('lets the server number the rows of a sequence without reserve', async () => {
  await importText('tickets', '{"id":30}', { idField: 'id' });

  expect(await stored('tickets')).toMatchObject([{ _id: '30', number: 1 }]);
});
