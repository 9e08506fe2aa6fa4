/** What `npx tideline check` says of the stored fields that have no definition. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { temporaryFolder } from '../replica/replicas.ts';
import { adminSecret, bearer, jwtSecret } from '../server/identity/tokens.ts';
import { openServer } from '../servers/tideline.ts';
import { startCommand } from './start-script.ts';

const documents = [
  { _id: 'a', name: 'Ann', hash: 'x', phones: [{ pin: 1 }, { pin: 2 }] },
  { _id: 'b', title: 'Bo', hash: 'y' },
];

/** @param deployed @param changed the options of the collection */
async function check(deployed: string, changed: string) {
  await using folder = await temporaryFolder();
  const definitionsWith = async (file: string, options: string) => {
    const fields = "title: t.string({ was: 'name' }), phones: t.list(t.map({ number: t.string() }))";
    const users = `users: t.collection('User', { ${fields} }, { access: { read: t.signedIn }, ${options} })`;
    const path = join(folder.path, file);
    await writeFile(path, `import * as t from 'tideline'; export default t.defineCollections({ ${users} });`);
    return path;
  };
  const secrets = { ADMIN_SECRET: adminSecret, JWT_SECRET: jwtSecret };
  await using server = await openServer({ COLLECTIONS: await definitionsWith('deployed.ts', deployed), ...secrets });
  const write = 'mutation ($d: [JSON!]!) { upsertMany(collection: "users", documents: $d) { __typename } }';
  await server.ask(write, { d: documents }, bearer(adminSecret));
  onTestFinished(() => void vi.unstubAllEnvs());
  vi.stubEnv('COLLECTIONS', await definitionsWith('changed.ts', changed));
  for (const [name, value] of Object.entries(secrets)) vi.stubEnv(name, value);
  return await startCommand('check', '--url', server.url).ended;
}

it('names each stored field that users lose, and fails', async () => {
  const { code, stdout } = await check('strict: false', '');

  expect(stdout.match(/users\.\S+ is not defined.*/g)).toEqual([
    'users.hash is not defined, so users neither read nor write it any more; documents with it: 2.',
    'users.phones.*.pin is not defined, so users neither read nor write it any more; documents with it: 1.',
  ]);
  expect(code).toBe(1);
});

it('says nothing of the fields that users did not have', async () => {
  expect(await check('', '')).toMatchObject({ code: 0, stdout: 'The schema stays as it is.\n' });
});

it('calls a collection that becomes schemaless wider access', async () => {
  const { stdout } = await check('', 'strict: false');

  expect(stdout).toMatch(/^Wider access.*\n {2}users becomes schemaless/);
});
