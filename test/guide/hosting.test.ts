/** A local server with the settings that docs/guide/hosting.md gives a service. No service takes part. */
import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { parseEnv, promisify } from 'node:util';
import { expect, it } from 'vitest';
import { createClient } from '../../clients/client/client.ts';
import { instructionsOf } from '../package/image/dockerfile.ts';
import { appFolder } from '../server/app/app-folder.ts';
import { bearer } from '../server/identity/tokens.ts';
import { startBucket } from '../servers/bucket.ts';
import { freePort } from '../servers/free-port.ts';
import { startServer } from '../servers/tideline.ts';
import { root } from '../tidy/source-files.ts';
import { blockOf, blocksOf, readPage } from './pages.ts';

const page = 'docs/guide/hosting.md';
const template = 'create-tideline/template';

/** The values of fly.toml are also JSON, and its keys are unique. */
const fly = Object.fromEntries(
  [...blockOf(page, 'toml').text.matchAll(/^(\w+) = (.+)$/gm)].map(([, key, value = '']) => [key, JSON.parse(value)]),
);
const image = parseEnv(
  instructionsOf(readPage(`${template}/Dockerfile`))
    .filter(({ name }) => name === 'ENV')
    .flatMap(({ text }) => text.split(' '))
    .join('\n'),
);
const forFly = parseEnv(blockOf(page, 'ini').text);
const forRailway = parseEnv(/CLIENT_ADDRESS_HEADER=[\w-]+/.exec(readPage(page))?.[0] ?? '');

/** @returns the image's settings and those of `tideline env`, on loopback and with a folder in place of the volume */
async function productionSettings(): Promise<Record<string, string>> {
  const cwd = await appFolder({
    'package.json': readPage(`${template}/package.json`),
    'collections.ts': readPage(`${template}/collections.ts`),
    'resolvers.ts': readPage(`${template}/resolvers.ts`),
    'tideline.config.ts': blocksOf('docs/guide/one-server.md')[0]?.text ?? '',
    'dist/index.html': 'the page',
  });
  await promisify(execFile)(process.execPath, [join(root, 'scripts/cli.js'), 'env', `${fly.app}.fly.dev`], { cwd });
  return {
    ...parseEnv(await readFile(join(cwd, 'production.env'), 'utf8')),
    NODE_ENV: image.NODE_ENV ?? '',
    PORT: String(await freePort()),
    COLLECTIONS: join(cwd, 'collections.ts'),
    PUBLIC_DIR: join(cwd, image.PUBLIC_DIR ?? ''),
    DATA_DIR: join(cwd, image.DATA_DIR ?? ''),
    BACKUP_TO: '',
  };
}

it("fly.toml has the port of the template's image, and mounts the volume above its data", () => {
  expect(String(fly.internal_port)).toBe(image.PORT);
  expect(relative(fly.destination, image.DATA_DIR ?? '')).toMatch(/^\w/);
});

it("with Fly's settings, the server is healthy, backs up, and keeps a write that was made during a deploy", async () => {
  await using bucket = await startBucket();
  const { BLOB_STORE: _files, ...aws } = bucket.environment;
  const backupTo = forFly.BACKUP_TO?.replace('my-backups', bucket.name) ?? '';
  const settings: Record<string, string> = { ...(await productionSettings()), ...forFly, ...aws, BACKUP_TO: backupTo };
  const admin = settings.ADMIN_SECRET ?? '';
  const notes = '{ notes(orderBy: { text: ASC }) { nodes { text } } }';
  const create = 'mutation ($text: String!) { createNote(note: { text: $text }) { __typename } }';

  await using first = await startServer(settings);
  expect((await fetch(first.url + fly.path, { method: fly.method, redirect: 'manual' })).status).toBe(200);
  expect(await (await fetch(first.url)).text()).toBe('the page');
  const headers = { 'x-forwarded-for': 'forged, 192.0.2.7, 198.51.100.1' };
  expect(await (await fetch(`${first.url}/api/address`, { headers })).json()).toEqual({ address: '192.0.2.7' });
  await expect.poll(() => bucket.keys()).toContainEqual(expect.stringMatching(/^notes\//));

  const client = createClient({ url: `${first.url}/graphql`, accessToken: () => admin, autoSync: true });
  await using _closing = { [Symbol.asyncDispose]: () => client.close() };
  await first.ask(create, { text: 'before' }, bearer(admin));
  await client.preload(notes);
  expect(await first.stop()).toBe(0);
  await client.execute(create, { text: 'during' });
  await using second = await startServer(settings);
  await client.synced();

  expect((await second.ask(notes)).data).toEqual({ notes: { nodes: [{ text: 'before' }, { text: 'during' }] } });
}, 240_000);

it("with Railway's settings, the server finds the client's address, and allows only the page of CORS_ORIGINS", async () => {
  const origin = 'https://notes.example.org';
  await using server = await startServer({ ...(await productionSettings()), ...forRailway, CORS_ORIGINS: origin });
  const allowedFor = async (origin: string) =>
    (await fetch(`${server.url}/graphql`, { method: 'HEAD', headers: { origin } })).headers.get(
      'access-control-allow-origin',
    );

  const answer = await fetch(`${server.url}/api/address`, { headers: { 'x-real-ip': '192.0.2.7' } });

  expect(await answer.json()).toEqual({ address: '192.0.2.7' });
  expect(await allowedFor(origin)).toBe(origin);
  expect(await allowedFor('https://other.example.org')).toBeNull();
}, 240_000);
