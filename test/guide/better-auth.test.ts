/** The files of docs/guide/better-auth.md, as a reader runs them: with the installed package and Better Auth. */
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import libraries from '../clients/package.json' with { type: 'json' };
import { type App, emptyFolder, installed, installMilliseconds, npmInstall, run } from '../package/installed.ts';
import { startChild } from '../servers/child.ts';
import { compilerErrors } from '../servers/compiler.ts';
import { freePort } from '../servers/free-port.ts';
import { root } from '../tidy/source-files.ts';
import { blocksOf } from './pages.ts';

const port = await freePort();
const url = `http://127.0.0.1:${port}`;
const env = {
  PATH: process.env.PATH,
  BETTER_AUTH_TELEMETRY: '0',
};
const settings = { PUBLIC_URL: url, BETTER_AUTH_SECRET: 'a3f1c9e07b5d48629f0e1d2c3b4a5968' };
const cli = 'node_modules/tideline/dist/cli/main.js';
/** The page says only what to pass to `createTideline`. */
const embedded = `import { createServer } from 'node:http';
  import { createTideline } from 'tideline/server';
  import collections from './collections.ts';
  import config from './tideline.config.ts';

  const tideline = await createTideline({ ...config, collections, env: process.env });
  createServer(tideline.handler).listen(${port}, '127.0.0.1');`;
let app: App;

beforeAll(async () => {
  app = await emptyFolder();
  await writeFile(join(app.path, 'package.json'), '{ "type": "module" }');
  const files = blocksOf('docs/guide/better-auth.md').filter(({ testNote }) => testNote === undefined);
  for (const { text } of files) {
    const name = text.slice('// '.length, text.indexOf('\n'));
    await writeFile(join(app.path, name), text);
  }
  await writeFile(join(app.path, 'server.ts'), embedded);
  const { tarball } = await installed();
  await npmInstall(app.path, tarball, `better-auth@${libraries.dependencies['better-auth']}`);
}, installMilliseconds);
afterAll(() => app[Symbol.asyncDispose]());

it.each([
  ['command', [cli, 'serve']],
  ['embedded', ['--env-file=.env', 'server.ts']],
])('The %s server of the guide signs a user up, who then writes a task of their team', async (way, command) => {
  const lines = Object.entries({ ...settings, PORT: port, DATA_DIR: `data-${way}` }).map((pair) => pair.join('='));
  await writeFile(join(app.path, '.env'), lines.join('\n'));
  await using _removal = { [Symbol.asyncDispose]: () => rm(join(app.path, '.env')) };
  await using _server = startChild(process.execPath, command, { cwd: app.path, env });
  await expect.poll(async () => (await fetch(`${url}/health/ready`)).ok, { timeout: 100_000 }).toBe(true);
  const headers = { 'content-type': 'application/json', origin: url, cookie: '' };
  const post = (path: string, body: object) =>
    fetch(url + path, { method: 'POST', headers, body: JSON.stringify(body) });

  const signedUp = await post('/api/auth/sign-up/email', {
    name: 'Ann',
    email: 'ann@example.com',
    password: 'a long one',
  });
  headers.cookie = signedUp.headers.get('set-cookie')?.split(';')[0] ?? '';
  const team = await (await post('/api/auth/organization/create', { name: 'Acme', slug: 'acme' })).json();
  const query = `mutation { createTask(task: { organization: "${team.id}" }) { task { author { name } } } }`;

  expect(await (await post('/graphql', { query })).json()).toMatchObject({
    data: { createTask: { task: { author: { name: 'Ann' } } } },
  });
});

it('The test site of the guide shows a user their team', async () => {
  const { stdout } = await run(process.execPath, ['try-it.ts'], {
    cwd: app.path,
    env: { ...env, ...settings },
  });

  expect(JSON.parse(stdout)).toEqual({ organizations: { nodes: [{ name: 'Acme' }] } });
});

it('The command line loads the definitions without a secret', async () => {
  const { stdout } = await run(process.execPath, [cli, 'print-schema'], { cwd: app.path, env: {} });

  expect(stdout).toContain('type Member ');
  expect(stdout).not.toMatch(/betterAuthSession\(/);
});

it('The files of the guide pass the type checker, which knows the collections', async () => {
  const compilerOptions = {
    module: 'nodenext',
    strict: true,
    skipLibCheck: true,
    noEmit: true,
    allowImportingTsExtensions: true,
    types: ['node'],
    typeRoots: [join(root, 'node_modules/@types')],
  };
  await writeFile(join(app.path, 'tsconfig.json'), JSON.stringify({ compilerOptions }));
  await writeFile(join(app.path, 'wrong.ts'), "import all from './collections.ts';\nall.members;\nall.sessions;");

  const errors = await compilerErrors(app.path);

  expect(errors.match(/^\S+\(\d+/gm), errors).toEqual(['wrong.ts(3']);
});
