/** The examples of Tideline within other applications, each as a process, and used as an own server is. */
import { execFileSync } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { build } from 'esbuild';
import { createClient as createEventClient } from 'graphql-sse';
import { createClient as createSocketClient } from 'graphql-ws';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { showing } from '../servers/answers.ts';
import { type Child, startChild } from '../servers/child.ts';
import { freePort } from '../servers/free-port.ts';
import { root } from '../tidy/source-files.ts';

/** Beside the examples, where a program finds their packages and the built `tideline`. */
let compiled: string;
beforeAll(async () => {
  execFileSync(process.execPath, ['scripts/build.js'], { cwd: root });
  compiled = await mkdtemp(join(root, 'examples/dist-'));
});
afterAll(() => rm(compiled, { recursive: true, force: true }));

let folder: string;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'tideline-embedding-'));
});
afterEach(() => rm(folder, { recursive: true, force: true }));

/** Compiles a file, and runs it in a folder of its own, where it keeps its data. */
async function start(file: string, port: number, url: string): Promise<Child> {
  const outfile = join(compiled, 'app.mjs');
  // Our tsconfig.json would lead the name `tideline` to the sources.
  await build({
    entryPoints: [join(root, file)],
    outfile,
    bundle: true,
    format: 'esm',
    packages: 'external',
    tsconfigRaw: {},
  });
  const env = { ...process.env, PORT: `${port}`, PUBLIC_URL: url };
  return startChild(process.execPath, [outfile], { cwd: folder, env });
}

const watch = 'subscription { notes { inserted { node { text } } } }';
const note = (text: string) => showing({ notes: { inserted: [{ node: { text } }] } });

type Events = AsyncIterableIterator<unknown>;
const byWebSocket = (url: string): Events =>
  createSocketClient({ url: url.replace('http', 'ws'), webSocketImpl: WebSocket }).iterate({ query: watch });
const byEvents = (url: string): Events => createEventClient({ url }).iterate({ query: watch });

describe('Tideline embedded in', () => {
  it.each([
    ['node:http', 'examples/embedding/node-http.ts', '', byWebSocket],
    ['Express', 'examples/embedding/express.ts', '', byWebSocket],
    ['Fastify', 'examples/embedding/fastify.ts', '', byWebSocket],
    ['Hono', 'examples/embedding/hono.ts', '', byWebSocket],
    ['a route of Next.js', 'test/clients/next-route.ts', '/api', byEvents],
  ])(
    '%s answers queries, mutations, uploads, live queries and the adapters, and ends',
    async (_, file, path, subscribe) => {
      const port = await freePort();
      const url = `http://127.0.0.1:${port}${path}`;
      await using child = await start(file, port, url);
      const ask = async (query: string, variables = {}) => {
        const headers = { 'content-type': 'application/json' };
        const response = await fetch(`${url}/graphql`, {
          method: 'POST',
          headers,
          body: JSON.stringify({ query, variables }),
        });
        return await response.json();
      };
      const count = () => ask('{ notes { totalCount } }');
      await expect.poll(count, { timeout: 30_000 }).toEqual(showing({ notes: { totalCount: 0 } }));

      const events = subscribe(`${url}/graphql`);
      expect((await events.next()).value).toEqual(showing({ notes: { inserted: [] } }));

      const form = new FormData();
      form.set('file', new File(['a picture'], 'picture.txt', { type: 'text/plain' }));
      const upload = async () => (await fetch(`${url}/attachments`, { method: 'POST', body: form })).json();
      // A starting server answers queries before it takes uploads, and not every example mounts /health/ready.
      await expect.poll(upload).toHaveProperty('id');
      const { id, url: download } = await upload();
      expect(await (await fetch(new URL(download, url))).text()).toBe('a picture');

      const write =
        'mutation ($picture: ID!) { upsertNote(note: { text: "new", picture: $picture }) { note { picture { size } } } }';
      expect(await ask(write, { picture: id })).toEqual(showing({ upsertNote: { note: { picture: { size: 9 } } } }));
      expect((await events.next()).value).toEqual(note('new'));
      await events.return?.();

      // The adapters find the path beside that of GraphQL.
      const pulled = await fetch(new URL('api/v1/replication/notes/pull', `${url}/graphql`), {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: '{}',
      });
      expect(await pulled.json()).toMatchObject({ documents: [{ text: 'new' }] });
      expect(await (await fetch(`${url}/console`)).text()).toContain('<title>Tideline</title>');
      // Next.js owns its server, so only the others have Tideline's timeouts.
      if (subscribe === byWebSocket)
        expect((await fetch(`${url}/console`)).headers.get('keep-alive')).toBe('timeout=75');

      await child.end('SIGTERM');
      expect([child.process.exitCode, child.lastWords]).toEqual([0, expect.not.stringMatching(/error/i)]);
    },
  );
});
