/** The server as a process: its output, errors that prevent its start, and its shutdown. */
import { existsSync } from 'node:fs';
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { request } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createClient } from 'graphql-ws';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { readConfiguration } from '../../server/config/configuration.ts';
import { faultsOf, firstWords } from '../../server/process/banner.ts';
import type { Child } from '../servers/child.ts';
import { freePort } from '../servers/free-port.ts';
import { type Environment, openServer, startServer, startServerProcess } from '../servers/tideline.ts';

let folder: string;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'tideline-process-'));
});
afterAll(() => rm(folder, { recursive: true, force: true }));

/** Waits for the end of a process. @returns its exit code, and the lines of stdout (`words`) and stderr (`faults`) */
async function wholeRun(child: Child): Promise<{ code: number | null; words: string[]; faults: string[] }> {
  const said = { stdout: '', stderr: '' };
  child.process.stdout?.on('data', (chunk) => {
    said.stdout += chunk;
  });
  child.process.stderr?.on('data', (chunk) => {
    said.stderr += chunk;
  });
  const code = await new Promise<number | null>((resolve) => child.process.once('close', resolve));
  const lines = (text: string) => text.split('\n').filter((line) => line !== '');
  return { code, words: lines(said.stdout), faults: lines(said.stderr) };
}

async function failedStart(environment: Environment) {
  await using child = startServerProcess({ DATA_DIR: join(folder, 'data'), ...environment });
  return await wholeRun(child);
}

const configurationOf = (environment: Environment) => readConfiguration(environment, 'test', folder);

/** The lines that a process would print for a start that fails. */
const faultsOfStart = (environment: Environment) =>
  openServer(environment).then(
    (server) => server[Symbol.asyncDispose](),
    (error: unknown) => faultsOf(error, configurationOf(environment)),
  );

describe('the start of a server', () => {
  it('prints where GraphiQL is, where data is kept, and how to join others', async () => {
    await using child = startServerProcess({ DATA_DIR: join(folder, 'words') });
    const run = wholeRun(child);
    await child.said('REDIS_URL');
    await child.end('SIGTERM');
    expect(await run).toEqual({
      code: 0,
      words: [
        expect.stringMatching(/^GraphiQL is at http:\/\/127\.0\.0\.1:\d+\/graphql$/),
        expect.stringMatching(/^The console is at http:\/\/127\.0\.0\.1:\d+\/console$/),
        expect.stringContaining('any port of this machine'),
        expect.stringContaining('everybody may read and write everything'),
        `Data is kept in ${join(folder, 'words')}`,
        expect.stringContaining('REDIS_URL=redis://'),
      ],
      faults: [],
    });
  });

  it('is refused if the server is open to other machines, unless ACCESS says so; then it warns', async () => {
    const exposed = { HOST: '0.0.0.0' };
    const faults = [expect.stringMatching(/^ACCESS: .*ACCESS=open/)];
    expect(() => configurationOf(exposed)).toThrow(expect.objectContaining({ faults }));
    await using server = await openServer();
    const words = firstWords(server.tideline, configurationOf({ ...exposed, ACCESS: 'open' }));
    expect(words.at(-1)).toContain('Listening on 0.0.0.0: anyone who can reach it can read and write everything');
  });

  it('prints the site without its password', async () => {
    const redis = await freePort();
    await using child = startServerProcess({
      REDIS_URL: `redis://user:secret@127.0.0.1:${redis}`,
      DATA_DIR: '',
      LOG_LEVEL: 'trace',
    });
    const run = wholeRun(child);
    await child.said('This is replica test.');
    await child.end('SIGTERM');
    const { code, words, faults } = await run;
    expect(code).toBe(0);
    expect(words).toContain(
      `Data is kept in the Redis at 127.0.0.1:${redis}, namespace tideline; nothing is kept here (no DATA_DIR)`,
    );
    expect([...words, ...faults].join('\n')).not.toContain('secret');
  });

  it('fails on faults of its environment, and lists all of them', async () => {
    expect(await failedStart({ PORT: 'x', LOG_LEVEL: 'loud' })).toEqual({
      code: 1,
      words: [],
      faults: [expect.stringMatching(/^PORT: /), expect.stringMatching(/^LOG_LEVEL: /)],
    });
  });

  it('fails on an address of another machine, before it creates a folder', async () => {
    const dataFolder = join(folder, 'never-made');
    const { code, faults } = await failedStart({ HOST: '192.0.2.1', ACCESS: 'open', DATA_DIR: dataFolder });
    expect([code, faults]).toEqual([
      1,
      [expect.stringMatching(/^HOST: 192\.0\.2\.1 is not a name or address of this/)],
    ]);
    expect(existsSync(dataFolder)).toBe(false);
  });

  it('says the same of a host name that does not resolve', () => {
    const unresolved = Object.assign(new Error('getaddrinfo'), { code: 'ENOTFOUND' });
    expect(faultsOf(unresolved, configurationOf({ HOST: 'nowhere.invalid', ACCESS: 'open' }))).toEqual([
      expect.stringMatching(/^HOST: nowhere\.invalid is not a name or address of this/),
    ]);
  });

  it('fails if another process has its port or its data folder, and reports each', async () => {
    await using other = await openServer();
    const [PORT, DATA_DIR] = [new URL(other.url).port, other.dataFolder];
    const ofPort = `PORT: ${PORT} is in use on 127.0.0.1: stop what listens there, or set another`;
    const ofFolder = expect.stringMatching(/is in use by .*: stop that one, or set another DATA_DIR$/);

    expect(await failedStart({ PORT, DATA_DIR })).toEqual({ code: 1, words: [], faults: [ofFolder, ofPort] });
    expect(await failedStart({ PORT })).toEqual({ code: 1, words: [], faults: [ofPort] });
    expect(await faultsOfStart({ DATA_DIR })).toEqual([ofFolder]);
  });

  it('fails on invalid definitions, and names the faults', async () => {
    const file = join(folder, 'collections.ts');
    await writeFile(file, `export default { dogs: { type: 'Dog', fields: { age: { kind: 'whole' } } } };`);
    const faults = String(await faultsOfStart({ COLLECTIONS: file }));
    expect(faults).toMatch(/dogs[\s\S]*age/);
    expect(faults).not.toMatch(/^ +at /m);
    expect(await faultsOfStart({ COLLECTIONS: join(folder, 'none.ts') })).toEqual([
      expect.stringContaining('COLLECTIONS'),
    ]);
  });
});

const upsert = 'mutation ($document: JSON!) { upsert(collection: "kept", document: $document) { document { _id } } }';

// A server that has not closed within shutdownLimits.shutdownMilliseconds exits with 1, so each 0 here means "in time".
describe('the shutdown of a server', () => {
  it('is graceful on SIGTERM, even with an open subscription and half of a request', async () => {
    await using server = await startServer();
    const client = createClient({ url: server.socketUrl, webSocketImpl: WebSocket, retryAttempts: 0 });
    const events = client.iterate({ query: 'subscription { documents(collection: "cars") { initial } }' });
    await events.next();
    const ended = events.next().then(
      () => 'completed',
      (event: { code?: number }) => event.code,
    );
    const body = JSON.stringify({ query: upsert, variables: { document: { _id: 'last' } } });
    const headers = { 'content-type': 'application/json', 'content-length': body.length, expect: '100-continue' };
    const sent = request(`${server.url}/graphql`, { method: 'POST', headers });
    const answered = new Promise<number | undefined>((resolve, reject) => {
      sent.on('response', (response) => resolve(response.resume().statusCode)).on('error', reject);
    });
    sent.flushHeaders();
    await new Promise((taken) => sent.once('continue', taken));

    const stopped = server.stop();
    expect(await ended).toBe(1001);
    await expect(fetch(`${server.url}/health/live`)).rejects.toThrow('fetch failed');
    sent.end(body);
    expect(await answered).toBe(200);
    expect(await stopped).toBe(0);
  });

  it('is in time even if one client never reads and another never ends its upload, of which nothing stays', async () => {
    await using server = await startServer();
    const socket = new WebSocket(server.socketUrl, 'graphql-transport-ws');
    await new Promise((opened) => socket.once('open', opened));
    socket.pause();
    const sent = request(`${server.url}/attachments`, {
      method: 'POST',
      headers: { 'content-type': 'multipart/form-data; boundary=x', 'x-requested-with': 'test' },
    });
    const cut = new Promise((resolve) => sent.once('error', resolve));
    sent.write('--x\r\nContent-Disposition: form-data; name="file"; filename="half"\r\n\r\nhalf of it');
    const files = () => readdir(join(server.dataFolder, 'blobs', 'partial'));
    await expect.poll(files).toHaveLength(1);
    expect(await server.stop()).toBe(0);
    await cut;
    expect(await files()).toEqual([]);
    socket.terminate();
  });

  it('keeps all answered writes', async () => {
    const data = join(folder, 'kept');
    const ids: string[] = [];
    {
      await using server = await startServer({ DATA_DIR: data });
      const writers = Array.from({ length: 4 }, async (_, writer) => {
        for (let number = 0; ; number += 1) {
          const document = { _id: `${writer}.${number}` };
          // A failed request means that the server has ended, and so ends the writer.
          const answer = await server.ask(upsert, { document }).catch(() => undefined);
          if (answer?.data == null) return;
          ids.push(document._id);
        }
      });
      await expect.poll(() => ids.length).toBeGreaterThan(100);
      await server.stop();
      await Promise.all(writers);
    }
    await using again = await openServer({ DATA_DIR: data });
    const answer = await again.run('{ documents(collection: "kept") { nodes { _id } } }');
    const kept = new Set(JSON.stringify(answer).match(/\d+\.\d+/g));
    expect(ids.filter((id) => !kept.has(id))).toEqual([]);
  });
});
