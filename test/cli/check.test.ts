/** `npx tideline check` against a real server. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, it, vi } from 'vitest';
import { openServer, type TestServer } from '../servers/tideline.ts';
import { startCommand } from './start-script.ts';

const secret = 'a-secret-that-nobody-can-guess-0123456789';

let folder: string;
let server: TestServer;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'tideline-check-'));
  const COLLECTIONS = await definitions(
    'deployed',
    `notes: t.collection('Note', {
      text: t.string(), rating: t.int(), status: t.enumeration('Status', ['OPEN', 'DONE']), old: t.int({ deprecated: 'No.' }),
    })`,
  );
  server = await openServer({ COLLECTIONS, ADMIN_SECRET: secret, INTROSPECTION: 'admin' });
  const documents = [
    { _id: 'a', text: 'A', rating: 5, status: 'DONE', due: 'soon' },
    { _id: 'b', text: 'B', status: 'OPEN', old: 1 },
  ];
  const write = 'mutation ($d: [JSON!]!) { upsertMany(collection: "notes", documents: $d) { __typename } }';
  await server.ask(write, { d: documents }, { authorization: `Bearer ${secret}` });
});
afterAll(async () => {
  await server[Symbol.asyncDispose]();
  await rm(folder, { recursive: true });
});
afterEach(() => vi.unstubAllEnvs());

async function definitions(name: string, collections: string): Promise<string> {
  const path = join(folder, `${name}.ts`);
  // test/schema/app/check.test.ts has the reports about non-null fields.
  const options = '{ api: { generic: true, nonNull: false } }';
  await writeFile(
    path,
    `import * as t from 'tideline'; export default t.defineCollections({ ${collections} }, ${options});`,
  );
  return path;
}

async function check(collections: string, adminSecret = secret) {
  vi.stubEnv('COLLECTIONS', await definitions('changed', collections));
  vi.stubEnv('ADMIN_SECRET', adminSecret);
  return startCommand('check', '--url', server.url).ended;
}

const unchanged = "rating: t.int(), status: t.enumeration('Status', ['OPEN', 'DONE'])";

it('ends with 0 if clients keep working, and counts documents that do not fit', async () => {
  const fields = `body: t.string({ was: 'text' }), ${unchanged}, due: t.date(), must: t.int({ required: true, default: 1 })`;
  const { code, stdout } = await check(`notes: t.collection('Note', { ${fields} })`);
  expect(stdout).toBe(`Additive: clients keep working
  notes.old is removed, after it was deprecated; documents with a value, which stays stored: 1.
  notes.body is the new name of text.
  notes.due is new; documents with another kind of value, which clients see as null: 1.
  notes.must is new; documents without a value, although it is required: 2; if it is the new name of the stored old, give it the option was: 'old'.
`);
  expect(code).toBe(0);
});

it('names the command that fills a new required field', async () => {
  const fields = `text: t.string(), ${unchanged}, old: t.int(), site: t.string({ required: true })`;
  const migrate = "(note) => (note.site === null ? { site: 'unknown' } : undefined)";
  const { code, stdout } = await check(`notes: t.collection('Note', { ${fields} }, { migrate: ${migrate} })`);
  expect([code, stdout]).toEqual([0, expect.stringMatching(/: npx tideline migrate notes\n$/)]);
});

it('ends with 1 if clients would fail, and names the steps that avoid it', async () => {
  const { code, stdout } = await check(
    "notes: t.collection('Note', { rating: t.string(), status: t.enumeration('Status', ['OPEN']) })",
  );
  expect(stdout).toBe(`To be deployed in two steps, so that clients keep working
  notes.text is removed; documents with a value, which stays stored: 2.
    1. Keep the field, mark it with the option deprecated, and deploy.
    2. Remove it when no client uses it any more.
  notes.rating was Int, and is String; documents with another kind of value, which clients see as null: 1.
    1. Keep the field as it was, mark it with the option deprecated, add one of the new kind that migrate fills, and deploy.
    2. Remove the old one when no client uses it any more.
  notes.status loses DONE; documents with another kind of value, which clients see as null: 1.
    1. Let no client write such values any more, and give the documents that have them another one.
    2. Remove the values from the definition.

Additive: clients keep working
  notes.old is removed, after it was deprecated; documents with a value, which stays stored: 1.

The server would not start, and say:
These definitions would hide stored documents or values:
  notes.rating is a string, but has other values in 1 document: "a". Do one of these:
    Keep it as an int, and add a new field.
    Convert it, in the options of the collection: migrate: (stored) => (typeof stored.rating === 'number' ? { rating: … } : undefined)
  notes.status is an enumeration, but has other values in 1 document: "a". Do one of these:
    Keep 'DONE' among its values.
    Convert it, in the options of the collection: migrate: (stored) => (stored.status === 'DONE' ? { status: … } : undefined)
`);
  expect(code).toBe(1);
});

it('ends with 1 for options that old clients cannot satisfy', async () => {
  const fields = `text: t.string({ maxLength: 9 }), ${unchanged}, old: t.int(), site: t.string({ required: true })`;
  const { code, stdout } = await check(`notes: t.collection('Note', { ${fields} })`);
  expect(stdout).toContain('  notes.text takes fewer values, with maxLength: 9.\n');
  expect(stdout).toContain('  notes.site is new and required, and has no default; documents without a value');
  expect(stdout).not.toContain('Additive');
  expect(code).toBe(1);
});

it('counts the documents of a collection that loses its definition', async () => {
  const { code, stdout } = await check("others: t.collection('Other', { a: t.int() })");
  expect(stdout).toContain('  notes is not defined any more; documents that stay stored: 2.\n');
  expect(code).toBe(1);
});

it('says that nothing changes, and what is wrong with the definitions or the server', async () => {
  const same = `text: t.string(), ${unchanged}, old: t.int({ deprecated: 'No.' })`;
  expect(await check(`notes: t.collection('Note', { ${same} })`)).toMatchObject({
    code: 0,
    stdout: 'The schema stays as it is.\n',
  });
  expect(await check('notes: t.collection()')).toMatchObject({ code: 1, stderr: expect.stringContaining('notes') });
  const misspelt = await check(`notes: t.collection('Note', { ${same} }, { indexes: [['old', 'texts']] })`);
  expect(misspelt).toMatchObject({ code: 1, stderr: expect.stringContaining('there is no field texts') });
  const refused = await check("notes: t.collection('Note', { a: t.int() })", '');
  expect(refused).toMatchObject({ code: 1, stderr: expect.stringContaining('ADMIN_SECRET') });
});

it('tells what the options that close a field or a collection mean for clients and documents', async () => {
  const fields = `text: t.string({ onCreate: t.claim('name') }), ${unchanged}, old: t.int(), day: t.date({ onCreate: t.now })`;
  const { code, stdout } = await check(`notes: t.collection('Note', { ${fields} }, { strict: true })`);
  expect(stdout).toContain('notes.text leaves the typed inputs, as the server sets it.\n    1. Let no client send it');
  expect(stdout).toContain(
    'notes.day is new; documents without a value, which the server gives to new documents only: 2.',
  );
  expect(stdout).toContain(
    'notes becomes strict, and refuses fields that it does not define; documents with fields that are not defined, which strict lets nobody write: 1.',
  );
  expect(code).toBe(1);

  const closed = await check(`notes: t.collection('Note', { text: t.string() }, { api: false })`);
  expect(closed.stdout).toBe(`Breaking: clients fail until they are changed, too
  notes has api: false, and leaves the API.
`);
});

it('names the documents that share a value which is to be unique', async () => {
  const write = 'mutation ($d: [JSON!]!) { upsertMany(collection: "parts", documents: $d) { __typename } }';
  const d = ['9.5', '9.50', '1', null, null].map((price, place) => ({ _id: `p${place}`, price }));
  await server.ask(write, { d }, { authorization: `Bearer ${secret}` });
  const { stdout } = await check("parts: t.collection('Part', { price: t.decimal({ unique: true }) })");
  expect(stdout).toContain(
    'parts.price: documents with the same price as another one, although that must be unique ("p0" = "p1"): 2.',
  );
});

it('counts the documents with a counter that is below its new min', async () => {
  const write = 'mutation ($d: [JSON!]!) { upsertMany(collection: "stock", documents: $d) { __typename } }';
  const d = [{ left: -1 }, { left: -2, sizes: { s: 1, m: -1 } }, { left: 0 }, {}];
  await server.ask(write, { d }, { authorization: `Bearer ${secret}` });

  const fields = 'left: t.counter({ min: 0 }), sizes: t.mapOf(t.counter({ min: 0 }))';
  const { stdout } = await check(`stock: t.collection('Item', { ${fields} })`);

  const finding = 'documents with a counter below its min of 0, which takes only increments until it is above that';
  expect(stdout).toContain(`.left: ${finding}: 2.`);
  expect(stdout).toContain(`.sizes: ${finding}: 1.`);
});
