/** A second import finds the documents of the first by their fields, and maps single columns. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import * as z from 'zod';
import { command } from '../../cli/commands/import.ts';
import { Repeats } from '../../cli/import/batcher.ts';
import { commandLimits } from '../../common/limits/commands.ts';
import { temporaryFolder } from '../replica/replicas.ts';
import { adminSecret, bearer, jwtSecret } from '../server/identity/tokens.ts';
import { openServer, type TestServer } from '../servers/tideline.ts';
import { documentsIn, mapOf, read } from './read-content.ts';
import { runCommand } from './start-script.ts';

const definitions = `
import { collection, decimal, defineCollections, email, int64, string } from 'tideline';
const person = { name: string(), email: email({ unique: { ignoreCase: true } }) };
export default defineCollections({
  guests: collection('Guest', person),
  hosts: collection('Host', person),
  cooks: collection('Cook', person),
  parts: collection('Part', { code: int64(), size: decimal(), name: string() }, { unique: [['code', 'size']] }),
});`;

let folder: Awaited<ReturnType<typeof temporaryFolder>>;
let server: TestServer;
beforeAll(async () => {
  folder = await temporaryFolder();
  const COLLECTIONS = join(folder.path, 'collections.ts');
  await writeFile(COLLECTIONS, definitions);
  server = await openServer({ COLLECTIONS, ADMIN_SECRET: adminSecret, JWT_SECRET: jwtSecret });
  vi.stubEnv('ADMIN_SECRET', adminSecret);
});
afterAll(async () => {
  vi.unstubAllEnvs();
  await server[Symbol.asyncDispose]();
  await folder[Symbol.asyncDispose]();
});

async function importText(collection: string, text: string, ...flags: readonly string[]) {
  const path = join(folder.path, 'file');
  await writeFile(path, text);
  return runCommand(command, collection, path, '--url', `${server.url}/graphql`, ...flags);
}

const pageType = z.object({ documents: z.object({ nodes: z.array(z.object({ value: z.looseObject({}) })) }) });

async function stored(collection: string) {
  const query = `{ documents(collection: "${collection}", first: 2000) { nodes { value } } }`;
  const { data } = await server.ask(query, {}, bearer(adminSecret));
  return pageType.parse(data).documents.nodes.map(({ value }) => value);
}

it('updates the documents that have the unique value of a row, and adds the other rows', async () => {
  await importText('guests', 'name,email\nAn,ann@example.com\n');
  const [first] = await stored('guests');
  const corrected = 'name,E-Mail\nAnn,ANN@example.com\nBob,bob@example.com\n';

  const refused = await importText('guests', 'name,email\nAnn,ann@example.com\n');
  const runs = [
    await importText('guests', corrected, '--match', 'email'),
    await importText('guests', corrected, '--match', 'E-Mail'),
  ];

  expect(refused).toMatchObject({ code: 1, stderr: expect.stringMatching(/NOT_UNIQUE.*--match/) });
  expect(runs).toMatchObject([{ code: 0 }, { code: 0 }]);
  expect(await stored('guests')).toEqual([
    { _id: first?._id, name: 'Ann', email: 'ANN@example.com' },
    { _id: expect.any(String), name: 'Bob', email: 'bob@example.com' },
  ]);
});

it('matches a combination of fields by their values, however they are spelled', async () => {
  await importText('parts', 'code,size,name\n9007199254740993,1.50,a\n9007199254740993,2,b\n7,1.5,c\n');

  const json = '{"code":9007199254740993,"size":1.5,"name":"A"}\n{"code":"7","size":"1.500","name":"C"}';
  const { code } = await importText('parts', json, '--match', 'code,size');

  expect(code).toBe(0);
  expect((await stored('parts')).map(({ name }) => name)).toEqual(['A', 'b', 'C']);
});

it('rejects a row without the value, with that of an earlier row, or with that of several documents', async () => {
  await importText('notes', '{"code":"1","n":1}\n{"code":"2","n":2}\n{"code":"2","n":3}');

  const { code, stderr } = await importText('notes', 'code,n\n1,4\n2,5\n,6\n3,7\n3,8\n', '--match', 'code');

  expect(code).toBe(1);
  expect(stderr).toMatch(/line 3: .*2 stored documents have its code/);
  expect(stderr).toMatch(/line 4: .*code is missing/);
  expect(stderr).toMatch(/line 6.*the same code as line 5.*--merge-repeats/);
  expect((await stored('notes')).map(({ n }) => n)).toEqual([4, 2, 3, 7]);
});

it('matches more rows than one request holds', async () => {
  const count = commandLimits.importDocuments + 2;
  const tableOf = (name: string) =>
    `name,email\n${Array.from({ length: count }, (_, at) => `${name},${at}@example.com\n`).join('')}`;
  await importText('hosts', tableOf('old'));

  await importText('hosts', tableOf('new'), '--match', 'email');

  expect((await stored('hosts')).map(({ name }) => name)).toEqual(Array(count).fill('new'));
});

it('asks before "" blanks the value of a matched document, and refuses --id beside --match', async () => {
  await importText('cooks', 'name,email\nAnn,ann@example.com\n');
  const table = 'name,email\n"",ann@example.com\n';

  expect((await importText('cooks', table, '--match', 'email')).stderr).toContain('--empty skip');
  expect((await importText('cooks', table, '--match', 'email', '--id', 'email')).stderr).toContain('choose one');
  expect(await stored('cooks')).toMatchObject([{ name: 'Ann' }]);
});

it('rejects a row with the _id of an earlier one, unless it is told to merge them', async () => {
  const table = 'id,a,b\nx,1,\nx,2,3\n';

  const refused = await importText('first', table, '--id', 'id');
  const merged = await importText('both', table, '--id', 'id', '--merge-repeats');

  expect(refused).toMatchObject({ code: 1, stderr: expect.stringMatching(/line 3, _id x: .*line 2.*--merge-repeats/) });
  expect(await stored('first')).toEqual([{ _id: 'x', id: 'x', a: 1 }]);
  expect(merged).toMatchObject({ code: 0, stderr: '' });
  expect(await stored('both')).toEqual([{ _id: 'x', id: 'x', a: 2, b: 3 }]);
});

it.each([
  ['--id', 'id,a\nx,1\ny,2\nx,3\n', 'id'],
  ['--match', 'name,a\nx,1\ny,2\nx,3\n', 'name'],
])('rejects such a row also after a resumption with %s', async (flag, table, key) => {
  const collection = `resumed_${key}`;
  await importText(collection, table, flag, key, '--to', '2');

  const resumed = await importText(collection, table, flag, key, '--from', '3');

  expect(resumed).toMatchObject({ code: 1, stderr: expect.stringMatching(/line 4.*line 2.*--merge-repeats/) });
  expect(await stored(collection)).toMatchObject([{ a: 1 }, { a: 2 }]);
});

it('stops at an id that it cannot compare with all earlier ones', () => {
  const kept = 10;
  const repeats = new Repeats({ unit: 'line' }, kept);
  const see = (id: string, number: number) => repeats.see({ number, id, hasNewId: false, json: '{}' });
  for (let number = 1; number <= kept; number += 1) see(`a${number}`, number);

  expect([see('x', kept + 1), see('y', kept + 2)]).toEqual([undefined, undefined]);
  expect(see('y', kept + 3)?.message).toContain(`line ${kept + 2}`);
  expect(see('a7', kept + 4)?.message).toContain('line 7');
  expect(() => see('x', kept + 5)).toThrow(/line 15: .* 10 unsorted ids.*--merge-repeats/);
});

it('gives the columns of --rename other names, and keeps the rest', async () => {
  const table = 'Title\n"Mail, private",Who,n\nann@example.com,Ann,1\n';

  const { code } = await importText('mapped', table, '--rename', 'Mail private=email', '--rename', 'who=name');

  expect(code).toBe(0);
  expect(await stored('mapped')).toEqual([{ _id: expect.any(String), email: 'ann@example.com', name: 'Ann', n: 1 }]);
});

it('reads a renamed column as its field', async () => {
  const options = { definition: mapOf({ zip: 'string' }), rename: [{ from: 'PLZ', to: 'zip' }] };

  expect(await documentsIn('PLZ\n80331', options)).toEqual([{ zip: '80331' }]);
});

it.each([
  ['c,d\n1,2', '--rename names no column: there is no "a"'],
  ['a,b\n1,2', '--rename gives two columns the name "b"'],
  ['{"a":1}', '--rename is for the columns of a table'],
])('refuses to rename a to b in %j', async (text, message) => {
  await expect(read(text, { rename: [{ from: 'a', to: 'b' }] })).rejects.toThrow(message);
});
