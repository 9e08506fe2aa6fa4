/** `tideline check` lists all that would stop the start, before a deploy and without a server. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';
import { command } from '../../cli/commands/check.ts';
import { loadEnvFilesAnyway } from '../../server/config/env-files.ts';
import { signSpokeToken } from '../../server/identity/spoke-tokens.ts';
import { temporaryFolder } from '../replica/replicas.ts';
import { freePort } from '../servers/free-port.ts';
import { runCommand, startCommand } from './start-script.ts';

const secret = 'a-secret-that-nobody-can-guess-0123456789';
const keys = `ADMIN_SECRET=${secret}\nJWT_SECRET=${secret}\n`;

const definitions = (fields = 'text: t.string()', options = '') => `import * as t from 'tideline';
export default t.defineCollections({ notes: t.collection('Note', { ${fields} }) }, { ${options} });`;

const webhook =
  "sinks: { billing: t.webhook({ collections: ['notes'], urlFrom: 'HOOK_URL', secretFrom: 'HOOK_SECRET' }) }";

const serverFile = (line: string, definition = '{}') =>
  `import { defineServer } from 'tideline/server';\n${line}\nexport default defineServer(${definition});`;

/** Checks an app with these files. As in `--dotenv production.env`, that file has the settings if it is among them. */
async function check(files: Readonly<Record<string, string>>, ...args: readonly string[]) {
  await using folder = await temporaryFolder();
  for (const [name, text] of Object.entries({ 'collections.ts': definitions(), ...files }))
    await writeFile(join(folder.path, name), text);
  using _folder = vi.spyOn(process, 'cwd').mockReturnValue(folder.path);
  const dotenv = 'production.env' in files ? { TIDELINE_DOTENV: 'production.env' } : {};
  const { env } = process;
  process.env = { ...dotenv };
  try {
    loadEnvFilesAnyway();
    command.setOptionValueWithSource('url', `http://127.0.0.1:${await freePort()}/graphql`, 'default');
    command.setOptionValue('failOnWiderAccess', undefined);
    return await runCommand(command, ...args);
  } finally {
    process.env = env;
  }
}

it('lists the faults of the env file, the settings and the definitions at once', async () => {
  const { code, stderr } = await check({
    'production.env': 'JWT_SECRET=#abc\nLOG_LEVEL=loud\nPUBLIC_URL=https://app.example.org\nPUBLIC_DIR=.\n',
    'collections.ts': definitions('text: t.string({ maxLength: -1 })'),
  });

  expect(stderr).toMatch(/^The server would not start, and say:\n/);
  for (const name of ['JWT_SECRET', 'LOG_LEVEL', 'ACCESS', 'PUBLIC_DIR']) expect(stderr).toContain(`\n${name}: `);
  expect(stderr).toContain('maxLength');
  expect(code).toBe(1);
});

it('lists all unsafe rules, together with the faults of the schema', async () => {
  const { code, stderr } = await check({
    'collections.ts': `import * as t from 'tideline';
      const me = { eq: t.claim('sub') };
      const mayEnter = { seats: { some: { user: me } }, bans: { none: { user: me } } };
      const ofRoom = (reverse) => ({ room: t.reference('rooms', { reverse }), user: t.id() });
      export default t.defineCollections({
        rooms: t.collection('Room', { owners: t.mapOf(t.boolean()) }, {
          access: { read: t.signedIn(mayEnter), remove: t.signedIn(t.path('owners', t.claim('sub')).exists()) },
        }),
        seats: t.collection('Seat', ofRoom('seats'), { access: { create: t.signedIn } }),
        bans: t.collection('Ban', ofRoom('bans')),
      }, {
        spokes: { hall: { rooms: { read: true }, seats: { read: true } } },
        typeDefs: 'extend type Query { ghost: Ghost }',
      });`,
  });

  for (const text of ['.eq(true)', '{ room: { is: { _id: { exists: true } } } }', 'bans: { read: true }', 'Ghost'])
    expect(stderr).toContain(text);
  expect(code).toBe(1);
});

it('lists the faults that the start finds only after it has read the settings', async () => {
  const { code, stderr } = await check({
    'production.env': `LOG_LEVEL=loud\nJWT_JWKS_FILE=keys.json\nTRUSTED_DOCUMENTS=documents.json\nOFFLINE_PASS_HOURS=8
TLS_CERT_FILE=keys.json\nTLS_KEY_FILE=keys.json\n`,
    'collections.ts': definitions('text: t.string()', webhook),
    'keys.json': '{ "keys": [] }',
    'documents.json': '{ "a": "{ nothing }" }',
  });

  const names = ['LOG_LEVEL', 'JWT_JWKS_FILE', 'TRUSTED_DOCUMENTS', 'OFFLINE_PASS_HOURS', 'HOOK_URL', 'HOOK_SECRET'];
  for (const name of [...names, 'TLS_CERT_FILE, TLS_KEY_FILE']) expect(stderr).toContain(`\n${name}: `);
  expect(code).toBe(1);
});

it('passes before the first deploy, and names the paths that only the container may have', async () => {
  const paths =
    'PUBLIC_DIR=/app/dist\nTRUSTED_DOCUMENTS=/app/documents.json\nBACKUP_TO=/backups\nDATA_DIR=/data/site\n';

  const { code, stdout, stderr } = await check({ 'production.env': `${keys}${paths}` });

  expect(stdout).toContain('Warning: PUBLIC_DIR was not checked, as this machine has no /app/dist.');
  expect(stdout).toContain('Warning: TRUSTED_DOCUMENTS was not checked, as this machine has no /app/documents.json.');
  expect(stdout).toMatch(/The settings and the definitions have no faults\.\nNothing was compared: no server answers/);
  expect([code, stderr]).toEqual([0, '']);
});

it('fails without a server if it has to compare', async () => {
  const url = `http://127.0.0.1:${await freePort()}`;

  const { code, stderr } = await check({ 'production.env': 'LOG_LEVEL=loud' }, '--url', url);

  expect(stderr).toMatch(/\nLOG_LEVEL: .*\n+.*it cannot be reached \(ECONNREFUSED\)/);
  expect(code).toBe(1);
});

it('warns of a custom mutation whose checks users can go around', async () => {
  const collections = `import * as t from 'tideline';
    const notes = t.collection('Note', { text: t.string() }, { access: { read: t.signedIn, create: t.signedIn } });
    const resolvers = { Mutation: { jot: (_, __, { upsert }) => upsert('notes', { text: 'Hi' }) } };
    export default t.defineCollections({ notes }, { typeDefs: 'extend type Mutation { jot: Note }', resolvers });`;

  const { code, stdout } = await check({ 'collections.ts': collections });

  expect(stdout).toContain('Warning: Users can go around the checks of jot');
  expect(code).toBe(0);
});

it('finds a spoke that could make the token of any other', async () => {
  const token = await signSpokeToken({ name: 'store-7', kind: 'shop', claims: {} }, secret);

  const { code, stderr } = await check({ 'production.env': `${keys}HUB_URL=http://127.0.0.1:9\nHUB_TOKEN=${token}\n` });

  expect(stderr).toMatch(/\nHUB_TOKEN: is signed with the JWT_SECRET of this spoke.*SPOKE_SECRET/);
  expect(code).toBe(1);
});

it('counts the sign-in of tideline.config.ts', async () => {
  const files = { 'production.env': 'PUBLIC_URL=https://app.example.org' };
  const config = serverFile('', '{ authenticate: () => undefined }');

  expect((await check({ ...files, 'tideline.config.ts': config })).code).toBe(0);
  expect((await check(files)).stderr).toContain('\nACCESS: ');
});

it("misses variables only if it is given the server's env file", async () => {
  const files = {
    'collections.ts': definitions('text: t.string()', webhook),
    'tideline.config.ts': serverFile("throw new Error('Set SMTP_URL');"),
  };

  const withoutFile = await check(files);
  const withFile = await check({ ...files, 'production.env': 'PUBLIC_URL=https://app.example.org' });

  expect(withoutFile).toMatchObject({ code: 0, stdout: expect.stringMatching(/Set SMTP_URL.*HOOK_URL.*--dotenv/s) });
  expect(withFile).toMatchObject({ code: 1, stderr: expect.stringMatching(/Set SMTP_URL.*\nHOOK_URL: /s) });
  expect(withFile.stderr).not.toContain('ACCESS');
});

it('ends although tideline.config.ts keeps a timer', { timeout: 60_000 }, async () => {
  await using folder = await temporaryFolder();
  const path = (name: string) => join(folder.path, name);
  await writeFile(path('collections.ts'), definitions());
  await writeFile(path('tideline.config.ts'), serverFile('setInterval(() => {}, 1000);'));
  const settings = `COLLECTIONS=${path('collections.ts')}\nPORT=${await freePort()}\nJWT_SECRET=#a\nLOG_LEVEL=loud`;
  await writeFile(path('production.env'), settings);

  const { code, stderr } = await startCommand('check', '--dotenv', path('production.env')).ended;

  expect([code, stderr]).toEqual([1, expect.stringMatching(/\nJWT_SECRET: .*\nLOG_LEVEL: /)]);
});
