/** How a server serves the console, with a few files in the place of its build. */
import { once } from 'node:events';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer, get, type IncomingMessage } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { brotliCompressSync, gzipSync } from 'node:zlib';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { consoleHandler } from '../../server/console/console.ts';

const script = 'export default 1;';
const template = '<meta content="{root}"><meta content="{access}"><script src="./assets/a-1.js" nonce="{nonce}">';
let folder: string;
const answer = consoleHandler('secret', () => folder);
const server = createServer((request, response) => answer(request, response, request.url ?? ''));

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'tideline-console-'));
  await mkdir(join(folder, 'assets'));
  await writeFile(join(folder, 'assets/a-1.js.br'), brotliCompressSync(script));
  for (const path of ['assets/a-1.js.gz', 'beside.js.gz']) await writeFile(join(folder, path), gzipSync(script));
  await once(server.listen(0, '127.0.0.1'), 'listening');
});
beforeEach(() => writeFile(join(folder, 'index.html'), template));
afterAll(async () => {
  server.close();
  await rm(folder, { recursive: true });
});

/** Unlike fetch, it sends the path as it is, and leaves the body compressed. */
async function ask(path: string, headers = {}) {
  const { port } = Object(server.address());
  const response = await new Promise<IncomingMessage>((done) => get({ host: '127.0.0.1', port, path, headers }, done));
  return { status: response.statusCode, headers: response.headers, body: await buffer(response) };
}

it.each(['/console', '/console/', '/console/data', '/console/data/a%2Fb.js'])(
  'the page at %s finds the server and its script below any prefix',
  async (path) => {
    const [root = '', access, source = ''] = [...String((await ask(path)).body).matchAll(/"(.*?)"/g)].map(
      ([, it]) => it,
    );

    const page = `https://example.org/tide/line${path}`;
    expect(new URL(root, page).pathname).toBe('/tide/line/');
    expect(new URL(source, page).pathname).toBe('/tide/line/console/assets/a-1.js');
    expect(access).toBe('secret');
  },
);

it('each page has a nonce of its own, without which nothing runs, and is neither kept nor framed', async () => {
  const [{ headers, body }, other] = await Promise.all([ask('/console'), ask('/console')]);

  const [, nonce = ''] = /nonce="(.{24})"/.exec(String(body)) ?? [];
  expect(String(other.body)).not.toContain(nonce);
  expect(headers['cache-control']).toBe('no-store');
  expect(String(headers['content-security-policy']).split('; ')).toEqual(
    expect.arrayContaining([
      "default-src 'none'",
      `script-src 'nonce-${nonce}' 'strict-dynamic'`,
      `style-src 'nonce-${nonce}'`,
      "frame-ancestors 'none'",
    ]),
  );
});

it.each([
  ['gzip, br', 'br', brotliCompressSync(script)],
  ['gzip, br;q=0', 'gzip', gzipSync(script)],
  ['identity', undefined, Buffer.from(script)],
])('a client that accepts %s gets a file as %s, to keep for good', async (accepted, coding, bytes) => {
  const { headers, body } = await ask('/console/assets/a-1.js', { 'accept-encoding': accepted });

  expect([headers['content-encoding'], body]).toEqual([coding, bytes]);
  expect(headers).toMatchObject({
    'content-type': 'text/javascript; charset=utf-8',
    'cache-control': 'public, max-age=31536000, immutable',
  });
});

it.each(['../beside.js', '..%2Fbeside.js', '..\\beside.js', 'a/../../beside.js', 'a%00.js', 'b.js', 'a-1.js.gz', ''])(
  'there is no file named "%s"',
  async (name) => {
    const { status, headers } = await ask(`/console/assets/${name}`);
    expect([status, headers['cache-control']]).toEqual([404, undefined]);
  },
);

it('a server with a secret does not serve the sample data', async () => {
  expect((await ask('/console/assets/countries.json')).status).toBe(404);
});

it('without a build the page says how to make one, and looks again', async () => {
  await rm(join(folder, 'index.html'));

  const { status, headers, body } = await ask('/console/site');

  expect([status, headers.refresh]).toEqual([503, '3']);
  expect(String(body)).toContain('npm run build:console');
});
