/** Large uploads pass through memory in small pieces. The test measures two server processes on one Redis. */
import { createHash } from 'node:crypto';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { startChild } from '../servers/child.ts';
import { startRedis } from '../servers/redis.ts';
import { answerOf } from '../servers/tideline.ts';
import { eventually } from '../servers/wait.ts';

const mebibyte = 1024 * 1024;
const size = 300 * mebibyte;
/** V8 lets some 40 MiB of buffers become garbage before it frees them. */
const addedMebibytes = 100;

it('uploads 300 MB, fetches them at a second replica and downloads them, each in 100 MB more than at rest', async () => {
  await using redis = await startRedis({ appendOnly: false });
  await using a = await start(redis.url, 'a');
  await using b = await start(redis.url, 'b');
  const peaksDuring = (work: Promise<void>) => Promise.all([peakDuring(a, work), peakDuring(b, work)]);
  const [restOfA, restOfB] = await peaksDuring(Promise.resolve());

  const transfer = passFile(a, b);
  const [peakOfA, peakOfB] = await peaksDuring(transfer);

  await transfer;
  expect(Math.max(peakOfA - restOfA, peakOfB - restOfB)).toBeLessThan(addedMebibytes);
}, 120_000);

async function passFile(from: Process, to: Process): Promise<void> {
  const { id, sha256, token } = await upload(from);
  await fetched(to, id, token);
  const hash = createHash('sha256');
  const response = await fetch(`${to.url}/attachments/${id}`);
  if (response.body === null) expect.unreachable();
  for await (const bytes of response.body) hash.update(bytes);
  expect(hash.digest('hex')).toBe(sha256);
}

interface Process extends AsyncDisposable {
  readonly url: string;
}

/** @returns the arguments that `npm start` gives to node: its script ends with `&& node …` */
async function startArguments(): Promise<string[]> {
  const { scripts }: { readonly scripts: { readonly start: string } } = JSON.parse(
    await readFile('package.json', 'utf8'),
  );
  return scripts.start.replace(/.* && node /, '').split(' ');
}

/** Starts a built server as `npm start` does. A server that runs from source needs more memory. */
async function start(redisUrl: string, name: string): Promise<Process> {
  const dataFolder = await mkdtemp(join(tmpdir(), 'tideline-memory-'));
  const settings = { PORT: '0', LOG_LEVEL: 'silent', REDIS_URL: redisUrl, REPLICA_ID: name, DATA_DIR: dataFolder };
  const child = startChild(process.execPath, await startArguments(), { env: { ...process.env, ...settings } });
  let output = '';
  child.process.stdout?.on('data', (chunk) => {
    output += chunk;
  });
  await child.said('This is replica');
  const url = /^GraphiQL is at (.+)\/graphql$/m.exec(output)?.[1] ?? '';
  await eventually('the server is ready', async () => (await fetch(`${url}/health/ready`)).status === 200);
  return {
    url,
    async [Symbol.asyncDispose]() {
      await child[Symbol.asyncDispose]();
      await rm(dataFolder, { recursive: true, force: true });
    },
  };
}

/** Uploads a large file by a GraphQL multipart request, whose body is made while it is sent. */
async function upload({ url }: Process) {
  const query = 'mutation ($file: File!) { uploadAttachment(file: $file) { id size sha256 state } }';
  const hash = createHash('sha256');
  function* body(): Generator<Buffer> {
    yield Buffer.from(part('operations') + JSON.stringify({ query, variables: { file: null } }));
    yield Buffer.from(`${part('map')}{"0":["variables.file"]}${part('0', 'large.bin')}`);
    for (let index = 0; index < size / mebibyte; index += 1) {
      const bytes = Buffer.alloc(mebibyte, index);
      hash.update(bytes);
      yield bytes;
    }
    yield Buffer.from('\r\n--boundary--\r\n');
  }
  const request: RequestInit & { duplex: 'half' } = {
    method: 'POST',
    headers: { 'content-type': 'multipart/form-data; boundary=boundary' },
    body: streamOf(body()),
    duplex: 'half',
  };
  const response = await fetch(`${url}/graphql`, request);
  const { data, errors, token = '' } = await answerOf(response);
  const sha256 = hash.digest('hex');
  expect([data, errors]).toEqual([{ uploadAttachment: { id: expect.any(String), size, sha256, state: 'LOCAL' } }, []]);
  return { id: JSON.stringify(data).match(/attachment_[0-9a-f]{64}/)?.[0] ?? '', sha256, token };
}

function streamOf(pieces: Generator<Buffer>): ReadableStream<Uint8Array> {
  return new ReadableStream({
    pull(controller) {
      const { value, done } = pieces.next();
      if (done) controller.close();
      else controller.enqueue(value);
    },
  });
}

function part(name: string, filename?: string): string {
  const file = filename === undefined ? '' : `; filename="${filename}"`;
  return `\r\n--boundary\r\nContent-Disposition: form-data; name="${name}"${file}\r\n\r\n`;
}

/** Fetches an attachment and waits until it is complete. */
async function fetched({ url }: Process, id: string, token: string): Promise<void> {
  const query = 'mutation ($id: ID!) { fetchAttachment(id: $id) { status total attachment { state } } }';
  const headers = { 'content-type': 'application/json', 'Causality-Token': token };
  const post = (body: object, accept: string) =>
    fetch(`${url}/graphql`, { method: 'POST', headers: { ...headers, accept }, body: JSON.stringify(body) });
  const begun = await answerOf(await post({ query, variables: { id } }, 'application/json'));
  expect([begun.data, begun.errors]).toEqual([
    { fetchAttachment: { status: 'PROGRESS', total: size, attachment: { state: 'REMOTE' } } },
    [],
  ]);
  const subscription =
    'subscription ($id: ID!) { attachmentFetch(id: $id) { status downloaded attachment { state } } }';
  const response = await post({ query: subscription, variables: { id } }, 'text/event-stream');
  const events = [...(await response.text()).matchAll(/^data: (\{.*"attachmentFetch".*)$/gm)].map(
    ([, json = '']) => JSON.parse(json).data.attachmentFetch,
  );
  expect(events.length).toBeGreaterThan(1);
  expect(events.at(-1)).toEqual({ status: 'COMPLETED', downloaded: size, attachment: { state: 'SYNCED' } });
}

/** Memory that the process has taken stays resident for longer, and more samples would slow down the transfer. */
const sampleMilliseconds = 250;

/** Samples the resident memory from the metrics until the work is done, and once after it. @returns the most in MiB */
async function peakDuring({ url }: Process, work: Promise<unknown>): Promise<number> {
  const ended = Promise.allSettled([work]).then(() => true);
  let peak = 0;
  for (let isDone = false; !isDone;) {
    isDone = await Promise.race([ended, setTimeout(sampleMilliseconds, false)]);
    const metrics = await (await fetch(`${url}/metrics`)).text();
    peak = Math.max(peak, Number(/^process_resident_memory_bytes (\d+)$/m.exec(metrics)?.[1]) / mebibyte);
  }
  return peak;
}
