/** A file may have more fields than its collection defines, such as the password hashes of a table of users. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { command } from '../../cli/commands/import.ts';
import { temporaryFolder } from '../replica/replicas.ts';
import { adminSecret, jwtSecret } from '../server/identity/tokens.ts';
import { openServer } from '../servers/tideline.ts';
import { runCommand } from './start-script.ts';

const ownSchema = "typeDefs: 'extend type Query { hi: String }', resolvers: { Query: { hi: () => '' } }";
const withoutGenerated = `${ownSchema}, api: { generated: false }`;

async function openSite(siteOptions: string, collectionOptions = '') {
  const folder = await temporaryFolder();
  onTestFinished(() => folder[Symbol.asyncDispose]());
  const COLLECTIONS = join(folder.path, 'collections.ts');
  await writeFile(
    COLLECTIONS,
    `import * as t from 'tideline';
    const fields = { name: t.string(), phones: t.list(t.map({ number: t.string() })) };
    export default t.defineCollections({ users: t.collection('User', fields, { ${collectionOptions} }) }, { ${siteOptions} });`,
  );
  const server = await openServer({ COLLECTIONS, JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret });
  onTestFinished(() => server[Symbol.asyncDispose]());
  vi.stubEnv('ADMIN_SECRET', adminSecret);
  onTestFinished(() => void vi.unstubAllEnvs());

  async function importText(name: string, text: string, ...flags: readonly string[]) {
    const path = join(folder.path, name);
    await writeFile(path, text);
    return runCommand(command, 'users', path, '--id', 'id', '--url', `${server.url}/graphql`, ...flags);
  }
  async function stored() {
    const headers = { authorization: `Bearer ${adminSecret}`, 'content-type': 'application/json' };
    const body = JSON.stringify({ query: '{ documents(collection: "users") { nodes { value } } }' });
    const answer = await (await fetch(`${server.url}/graphql`, { method: 'POST', headers, body })).text();
    return JSON.parse(answer).data.documents.nodes.map(({ value }: { value: unknown }) => value);
  }
  return { importText, stored };
}

const ann = { _id: 'ann', id: 'ann', name: 'Ann' };
const json = JSON.stringify([{ id: 'ann', name: 'Ann', passwordHash: 'secret' }]);

describe.each([
  ['users.json', json],
  ['users.csv', 'id,name,passwordHash\nann,Ann,secret\n'],
])('%s', (name, text) => {
  it('is stored whole, with a warning that names the undefined field', async () => {
    const { importText, stored } = await openSite('');

    const run = await importText(name, text);

    expect(run).toMatchObject({ code: 0, stderr: expect.stringMatching(/no defined fields: "passwordHash"/) });
    expect(await stored()).toEqual([{ ...ann, passwordHash: 'secret' }]);
  });

  it('is rejected where an SDL is all that users have', async () => {
    const { importText, stored } = await openSite(withoutGenerated);

    const run = await importText(name, text);

    expect(run).toMatchObject({ code: 1, stderr: expect.stringContaining('--omit passwordHash') });
    expect(run.stderr).not.toContain('are stored');
    expect(await stored()).toEqual([]);
  });

  it('loses the field by --omit, without a warning', async () => {
    const { importText, stored } = await openSite(withoutGenerated);

    expect(await importText(name, text, '--omit', 'passwordHash')).toMatchObject({ code: 0, stderr: '' });
    expect(await stored()).toEqual([ann]);
  });
});

it.each(['strict: false', 'api: false'])('a collection with %s takes undefined fields', async (option) => {
  const { importText, stored } = await openSite(withoutGenerated, option);

  expect(await importText('users.json', json)).toMatchObject({ code: 0 });
  expect(await stored()).toEqual([{ ...ann, passwordHash: 'secret' }]);
});

it('an undefined field within a list of maps is rejected too', async () => {
  const { importText, stored } = await openSite(withoutGenerated);

  const run = await importText('users.json', JSON.stringify([{ id: 'ann', phones: [{ number: '1', pin: '2' }] }]));

  expect(run).toMatchObject({ code: 1, stderr: expect.stringContaining('"phones.0.pin" is no defined field') });
  expect(await stored()).toEqual([]);
});

it('--omit cannot take away the field that gives the ids', async () => {
  const { importText } = await openSite('');

  const run = await importText('users.json', json, '--omit', 'id');

  expect(run).toMatchObject({ code: 1, stderr: expect.stringContaining('--omit: "id" gives the documents their _id') });
});

it('without the secret of a site that has no generated API, the command asks for it', async () => {
  const { importText } = await openSite(withoutGenerated);
  vi.stubEnv('ADMIN_SECRET', undefined);

  const run = await importText('users.json', json, '--omit', 'passwordHash');

  expect(run).toMatchObject({ code: 1, stderr: expect.stringContaining('set ADMIN_SECRET') });
});
