/** The bundled server, as a process: what it loads, and what a bundle could break. */

import { execFileSync } from 'node:child_process';
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { beforeAll, expect, it } from 'vitest';
import { bulkType } from '../../common/bulk-format.ts';
import packageFile from '../../package.json' with { type: 'json' };
import { startChild } from '../servers/child.ts';
import { allowAnswer, allowLoggedError } from '../servers/failure-guard.ts';
import { freePort } from '../servers/free-port.ts';
import { root } from '../tidy/source-files.ts';

const node = (...args: readonly string[]) => execFileSync(process.execPath, args, { cwd: root, encoding: 'utf8' });

beforeAll(() => void node('scripts/build.js'));

const asUrl = (code: string) => `data:text/javascript,${encodeURIComponent(code)}`;

/** A module that lists in a file each module that `import` loads. */
function listingImports(list: string): string {
  const hooks = `import { appendFileSync } from 'node:fs';
    export function load(url, context, next) {
      if (url.startsWith('file:')) appendFileSync(${JSON.stringify(list)}, url + '\\n');
      return next(url, context);
    }`;
  return asUrl(`import { register } from 'node:module'; register(${JSON.stringify(asUrl(hooks))});`);
}

const packageOf = (path: string) => /node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(path)?.[1];

/** @param prelude code that runs before the server */
async function startServer(checkout = root, prelude = '') {
  const folder = mkdtempSync(join(tmpdir(), 'tideline-built-'));
  const list = join(folder, 'imports.txt');
  const port = await freePort();
  const args = ['--import', listingImports(list), '--import', asUrl(prelude), join(checkout, 'dist/server/main.js')];
  const child = startChild(process.execPath, args, { cwd: folder, env: { PORT: `${port}` } });
  const url = `http://127.0.0.1:${port}`;
  await child.said('/graphql\n');
  await expect.poll(async () => (await fetch(`${url}/health/ready`)).ok).toBe(true);
  const imported = () => (readFileSync(list, 'utf8').match(/.+/g) ?? []).map((line) => fileURLToPath(line));
  return {
    url,
    ownFiles: () => imported().filter((path) => path.startsWith(join(root, 'dist'))),
    packages: () => [...new Set(imported().flatMap((path) => packageOf(path) ?? []))].sort(),
    post: (path: string, body: object) =>
      fetch(url + path, {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify(body),
      }),
    async [Symbol.asyncDispose]() {
      await child.end('SIGKILL');
      rmSync(folder, { recursive: true });
    },
  };
}

it('A plain server starts and answers with few files, and without the libraries of other features', async () => {
  await using server = await startServer();
  const query = 'mutation { upsert(collection: "notes", document: { _id: "milk" }) { document { _id } } }';

  const answer = await server.post('/graphql', { query });

  expect(await answer.json()).toMatchObject({ data: { upsert: { document: { _id: 'milk' } } } });
  expect(server.packages().filter((name) => name in packageFile.dependencies)).toEqual([
    '@noble/hashes',
    '@pothos/core',
    'croner',
    'fastest-levenshtein',
    'graphql-ws',
    'jose',
    'lmdb',
    'lru-cache',
    'negotiator',
    'pino',
    'prom-client',
    'ws',
  ]);
  expect(server.ownFiles().length).toBeLessThan(30);
  expect(server.ownFiles().reduce((sum, path) => sum + statSync(path).size, 0)).toBeLessThan(4_500_000);
});

it('A plain server starts without Intl, whose tables of zones and languages would take 8 MB of memory', async () => {
  await using server = await startServer(root, 'delete globalThis.Intl;');

  const answer = await server.post('/graphql', { query: '{ __typename }' });

  expect(await answer.json()).toMatchObject({ data: { __typename: 'Query' } });
});

it('A server without typeDefs does not load the code that serves them', async () => {
  await using server = await startServer();
  const servesTypeDefs = (path: string) => readFileSync(path, 'utf8').includes('function readTypeDefs(');
  const chunks = readdirSync(join(root, 'dist/chunks')).map((name) => join(root, 'dist/chunks', name));

  expect(chunks.filter(servesTypeDefs)).toHaveLength(1);
  expect(server.ownFiles().filter(servesTypeDefs)).toEqual([]);
});

it("A device's load does not wait for the import of Yoga", async () => {
  await using server = await startServer();
  const query = 'subscription { document(collection: "notes", id: "milk") { token } }';

  const answer = await fetch(`${server.url}/graphql`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', accept: bulkType },
    body: JSON.stringify({ query }),
  });
  await answer.body?.cancel();

  expect(Object.fromEntries(answer.headers)).toMatchObject({ 'content-type': bulkType, 'cache-control': 'no-store' });
  expect(server.packages()).not.toContain('graphql-yoga');
});

it('The first request for a feature loads its libraries', async () => {
  await using server = await startServer();

  const byGet = await fetch(`${server.url}/graphql?query={__typename}`);
  const form = new FormData();
  form.set('file', new Blob(['%PDF-1.4\n']), 'tides.pdf');
  const uploaded = await fetch(`${server.url}/attachments`, { method: 'POST', body: form });

  expect(await byGet.json()).toMatchObject({ data: { __typename: 'Query' } });
  expect(await uploaded.text()).toContain('"contentType":"application/pdf"');
  expect(server.packages()).toEqual(expect.arrayContaining(['file-type', 'graphql-yoga', 'multer']));
});

it('A server whose package is gone keeps what it has loaded, and tells other requests to try again', async () => {
  allowLoggedError('the package was replaced under this server');
  for (const path of ['/graphql', '/api/openapi.json', '/attachments/any']) allowAnswer(503, path);
  const copy = mkdtempSync(join(tmpdir(), 'tideline-replaced-'));
  for (const name of ['dist', 'package.json']) cpSync(join(root, name), join(copy, name), { recursive: true });
  symlinkSync(join(root, 'node_modules'), join(copy, 'node_modules'));
  await using server = await startServer(copy);

  rmSync(copy, { recursive: true });

  for (const path of ['/graphql?query={__typename}', '/api/openapi.json', '/attachments/any']) {
    const answer = await fetch(server.url + path);
    expect([answer.status, answer.headers.get('retry-after')], path).toEqual([503, '1']);
    expect(await answer.text()).toContain('needs a restart');
  }
  expect(await (await server.post('/graphql', { query: '{ __typename }' })).text()).toContain('Query');
});

it('A command that only talks to a server does not load one', () => {
  const folder = mkdtempSync(join(tmpdir(), 'tideline-built-'));
  const list = join(folder, 'imports.txt');

  node('--import', listingImports(list), 'dist/cli/main.js', 'import', '--help');

  const packages = readFileSync(list, 'utf8').split('\n').map(packageOf);
  rmSync(folder, { recursive: true });
  expect(packages).toContain('commander');
  expect(packages.filter((name) => name === 'graphql' || name === 'lmdb')).toEqual([]);
});

it('The part of zod that the bundle contains still says what is wrong', async () => {
  await using server = await startServer();

  const answer = await server.post('/graphql', { tunnel: 1 });

  expect(await answer.text()).toContain('expected object, received number');
});

it('The entries share their error classes with the clients, and a stack names our functions', () => {
  const program = `import { createTideline } from 'tideline/server';
    import { parseKeypath } from 'tideline/replica';
    import { TidelineError } from './dist/common/errors.js';
    try { parseKeypath('['); } catch (error) { console.log(error instanceof TidelineError); }
    const collections = { get notes() { console.log(new Error().stack); } };
    const error = await createTideline({ access: 'open', collections }).catch((error) => error);
    console.log(error instanceof TidelineError);`;

  const printed = node('--input-type=module', '--eval', program);

  expect(printed.match(/^(?:true|false)$/gm)).toEqual(['true', 'true']);
  expect(printed).toMatch(/at checkDefinitions \(.*\n\s*at definitionsOf \(.*\n\s*at createTideline \(/);
});
