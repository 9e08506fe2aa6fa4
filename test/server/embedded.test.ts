/** Tideline within another process: its options, its place in the application, and its end. */
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { collection, defineCollections, string } from '../../definitions/language.ts';
import { readOptions } from '../../server/config/options.ts';
import { createTideline, type TidelineOptions } from '../../server/embedded.ts';
import { showing } from '../servers/answers.ts';
import { startChild } from '../servers/child.ts';
import { allowLoggedError } from '../servers/failure-guard.ts';
import { silentLogger as logger } from '../servers/silent-logger.ts';
import { root } from '../tidy/source-files.ts';

let dataDir: string;
beforeEach(async () => {
  dataDir = await mkdtemp(join(tmpdir(), 'tideline-embedded-'));
});
afterEach(async () => {
  vi.unstubAllEnvs();
  await rm(dataDir, { recursive: true, force: true });
});

const collections = defineCollections({ notes: collection('Note', { text: string() }) });
const open = (options: Partial<TidelineOptions> = {}) =>
  createTideline({ collections, dataDir, logger, access: 'open', ...options });

const post = (url: string, query = '{ notes { totalCount } }') =>
  new Request(url, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ query }),
  });
const none = showing({ notes: { totalCount: 0 } });

describe('the options', () => {
  it('are read as the variables are, and the environment of the process is not, except where a bucket is', () => {
    vi.stubEnv('AWS_ENDPOINT_URL_S3', 'http://localhost:9000');
    vi.stubEnv('REDIS_URL', 'redis://elsewhere');
    vi.stubEnv('NAMESPACE', 'elsewhere');
    const options = {
      access: 'open',
      blobStore: 's3://files',
      trustProxy: 2,
      corsOrigins: ['https://a.example', 'https://b.example'],
    } as const;
    const configuration = readOptions({ ...options, namespace: undefined }, '/srv/app', () => true);
    expect(configuration).toMatchObject({
      redisUrl: undefined,
      namespace: 'tideline',
      bucket: { name: 'files', endpoint: 'http://localhost:9000' },
      trustedHops: 2,
      dataFolder: '/srv/app/data',
    });
    expect(configuration.corsOrigins.list).toEqual(['https://a.example', 'https://b.example']);
  });

  it('are refused by their names, all faults at once', async () => {
    await expect(open({ access: undefined })).rejects.toMatchObject({
      code: 'CONFIGURATION',
      message: expect.stringMatching(
        /^access: .* set one of jwtSecret, .* or adminSecret; or access: 'open' if you mean it/,
      ),
    });
    await expect(open({ trustProxy: 99, redisUrl: 'localhost' })).rejects.toMatchObject({
      faults: expect.arrayContaining([expect.stringMatching(/^redisUrl: /), expect.stringMatching(/^trustProxy: /)]),
    });
    const invalid: object = { notes: { type: 'Note', fields: { text: { kind: 'words' } } } };
    await expect(open({ collections: { ...invalid } })).rejects.toMatchObject({ code: 'DEFINITION' });
  });

  it('that do not exist are refused, with the one that may be meant', async () => {
    const mistyped: object = { redisURL: 'redis://127.0.0.1:1', port: 4001, unset: undefined };
    await expect(open(mistyped)).rejects.toMatchObject({
      code: 'CONFIGURATION',
      faults: [
        'the option "redisURL" does not exist: did you mean redisUrl?',
        'the option "port" does not exist: remove it',
      ],
    });
  });

  it('need no collections, as a server needs no definitions', async () => {
    const tideline = await open({ collections: undefined });
    await tideline.ready;
    const query = '{ documents(collection: "notes") { totalCount } }';
    const answer = await (await tideline.fetch(post('http://localhost/graphql', query))).json();
    await tideline.close();
    expect(answer).toEqual(showing({ documents: { totalCount: 0 } }));
  });

  it('are named in the faults of later steps too, where paths stay as they are', async () => {
    const folder = join(dataDir, 'DATA_DIR');
    await (await open({ dataDir: folder })).close();

    await expect(open({ dataDir: folder, namespace: 'other' })).rejects.toMatchObject({
      faults: [expect.stringMatching(/^namespace: \S+DATA_DIR belongs to .* or another dataDir$/)],
    });
    await expect(open({ access: undefined, jwtSecret: 'https://issuer.example/keys' })).rejects.toMatchObject({
      faults: [expect.stringMatching(/^jwtSecret: .* in jwtJwksUrl$/)],
    });
  });

  it('open one data folder once, and say so by their names', async () => {
    const tideline = await open();
    await expect(open()).rejects.toThrow(/set another dataDir$/);
    await tideline.close();
  });
});

describe('the handler', () => {
  it('answers below the path of publicUrl', async () => {
    const tideline = await open({ publicUrl: 'https://example.org/api/' });
    await tideline.ready;
    const statusOf = async (url: string) => (await tideline.fetch(post(url))).status;
    expect(await statusOf('https://example.org/api/graphql')).toBe(200);
    expect(await statusOf('https://example.org/apis/graphql')).toBe(404);
    await tideline.close();
  });

  it('says so, also in the log, if a parser has read the body before it', async () => {
    allowLoggedError('a parser has read the body');
    const error = vi.fn();
    const tideline = await open({ logger: { ...logger, error } });
    await using server = createServer(async (request, response) => {
      for await (const _ of request);
      tideline.handler(request, response);
    });
    await new Promise<void>((listening) => server.listen(0, '127.0.0.1', listening));
    const address = server.address();
    const port = typeof address === 'object' ? address?.port : undefined;
    const response = await fetch(post(`http://127.0.0.1:${port}/graphql`));
    expect([response.status, await response.text()]).toEqual([
      500,
      expect.stringContaining('let Tideline answer before'),
    ]);
    expect(error).toHaveBeenCalledExactlyOnceWith(
      { pathname: '/graphql' },
      expect.stringContaining('a parser has read'),
    );
    await tideline.close();
  });

  it('refuses requests once it is closed, and a new one continues with the data', async () => {
    const first = await open();
    await first.ready;
    const url = 'http://localhost/graphql';
    expect(await (await first.fetch(post(url))).json()).toEqual(none);
    await first.fetch(post(url, 'mutation { upsertNote(note: { text: "kept" }) { note { text } } }'));
    await first.close();
    const refused = await first.fetch(post(url));
    expect([refused.status, await refused.json()]).toMatchObject([
      503,
      { errors: [{ extensions: { code: 'STORE_UNAVAILABLE', retry: 'elsewhere' } }] },
    ]);
    const second = await open();
    await second.ready;
    expect(await (await second.fetch(post(url))).json()).toEqual(showing({ notes: { totalCount: 1 } }));
    await second.close();
  });
});

it('can be opened and closed fifty times: no memory stays in use, and the process ends by itself', async () => {
  const file = join(root, 'test/server/embedded-child.ts');
  await using child = startChild(process.execPath, ['--expose-gc', file, '50'], { cwd: dataDir });
  const code = await new Promise((ended) => child.process.once('close', ended));
  const used = child.lastWords.trim().split('\n').map(Number);
  expect([code, used.length]).toEqual([0, 50]);
  // The least of several counts, as V8 frees buffers some time after a collection.
  const [early, late] = [Math.min(...used.slice(5, 10)), Math.min(...used.slice(45))];
  // One schema alone takes more than a fortieth of this.
  expect(late - early).toBeLessThan(8 * 1024 * 1024);
});
