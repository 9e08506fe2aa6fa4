/** Resumable uploads of a signed-in member at replicas that share a bucket, or do not, without session affinity. */
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { request as httpRequest } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DeleteObjectCommand } from '@aws-sdk/client-s3';
import { Upload } from 'tus-js-client';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { attachmentLimits } from '../../common/limits/attachments.ts';
import { openBucketBlobs } from '../../uploads/blobs/bucket.ts';
import { parseBucketAddress } from '../../uploads/blobs/bucket-address.ts';
import { adminSecret, bearer, jwtSecret, tokenOf } from '../server/identity/tokens.ts';
import { type BucketServer, startBucket } from '../servers/bucket.ts';
import { allowAnswer, allowLoggedError } from '../servers/failure-guard.ts';
import { type Proxy as Network, startProxy } from '../servers/proxy.ts';
import type { RedisServer } from '../servers/redis.ts';
import { startRedisWithLog } from '../servers/redis-with-log.ts';
import { silentLogger } from '../servers/silent-logger.ts';
import { there } from '../servers/there.ts';
import { type Environment, openServer, startServer, type TestServer } from '../servers/tideline.ts';
import { eventually } from '../servers/wait.ts';
import { sha256 } from '../uploads/blobs/contract.ts';
import { patterned, serve } from '../uploads/fixtures.ts';

type Headers = Readonly<Record<string, string>>;
type Address = Pick<TestServer, 'url'>;

const definitions = `import { attachment, claim, collection, defineCollections, id, reference, signedIn } from 'tideline';
const member = signedIn({ team: { is: { member: { eq: claim('sub') } } } });
export default defineCollections({
  teams: collection('Team', { member: id() }, { access: { read: signedIn, create: signedIn } }),
  films: collection('Film', { team: reference('teams'), file: attachment() }, { access: { read: member, create: member } }),
});`;
const tus = { 'Tus-Resumable': '1.0.0', 'Content-Type': 'application/offset+octet-stream' };
const part = attachmentLimits.bucketPartBytes;

let folder: string;
let redis: RedisServer;
let bucket: BucketServer;
/** Between b and the bucket. */
let network: Network;
let site: Environment;
let a: TestServer;
let b: TestServer;
let ada: Headers;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'tideline-tus-'));
  const COLLECTIONS = join(folder, 'collections.ts');
  await writeFile(COLLECTIONS, definitions);
  [redis, bucket] = await Promise.all([startRedisWithLog({ appendOnly: false }), startBucket()]);
  for (const [name, value] of Object.entries(bucket.environment)) if (name.startsWith('AWS')) vi.stubEnv(name, value);
  network = await startProxy(bucket);
  site = { REDIS_URL: redis.url, JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret, COLLECTIONS };
  a = await openServer({ ...site, ...bucket.environment, REPLICA_ID: 'a' });
  const AWS_ENDPOINT_URL = `http://127.0.0.1:${network.port}`;
  b = await openServer({ ...site, ...bucket.environment, AWS_ENDPOINT_URL, REPLICA_ID: 'b' });
  ada = bearer(await tokenOf({ sub: 'ada' }));
});
afterAll(async () => {
  for (const open of [a, b, network, bucket, redis]) await open?.[Symbol.asyncDispose]();
  await rm(folder, { recursive: true, force: true });
  vi.unstubAllEnvs();
});

const ask = (at: Address, path: string, method: string, headers: Headers = {}, body?: Uint8Array<ArrayBuffer>) =>
  fetch(at.url + path, { method, headers: { ...tus, ...ada, ...headers }, ...(body && { body }) });

/** @returns the upload's path */
async function create(at: Address, size: number): Promise<string> {
  const response = await ask(at, '/attachments/uploads', 'POST', { 'Upload-Length': String(size) });
  return there(response.headers.get('location') ?? undefined, 'location');
}

const send = (at: Address, path: string, offset: number, bytes: Uint8Array<ArrayBuffer>, headers: Headers = {}) =>
  ask(at, path, 'PATCH', { 'Upload-Offset': String(offset), ...headers }, bytes);
const offsetAt = async (at: Address, path: string) =>
  Number((await ask(at, path, 'HEAD')).headers.get('upload-offset') ?? Number.NaN);
const keysOf = async (path: string) => (await bucket.keys()).filter((key) => key.includes(path.slice(-64)));

/** The hash of what the attachment of a finished upload downloads. */
async function hashAt(at: Address, path: string): Promise<string> {
  const { url } = JSON.parse(await (await ask(at, path, 'GET')).text());
  return sha256(new Uint8Array(await (await fetch(at.url + url)).arrayBuffer()));
}

/** Begins a PATCH for the whole file, and sends only these bytes. */
function sendSome(at: Address, path: string, size: number, bytes: Uint8Array) {
  const headers = { ...tus, ...ada, 'Upload-Offset': '0', 'Content-Length': size };
  const request = httpRequest(at.url + path, { method: 'PATCH', headers }).on('error', () => {});
  request.write(bytes);
  return request;
}

/** Sends each request to the next replica. */
function roundRobin(...replicas: readonly Address[]) {
  let count = 0;
  return serve(async (request, response) => {
    const { url } = there(replicas[count++ % replicas.length], 'replica');
    const passed = httpRequest(url + request.url, { method: request.method, headers: request.headers }, (answer) =>
      answer.pipe(response.writeHead(answer.statusCode ?? 502, answer.headers)),
    );
    request.pipe(passed.on('error', () => response.destroy()));
  });
}

/** @returns the upload's path */
function uploadBy(at: Address, content: Uint8Array, options: ConstructorParameters<typeof Upload>[1]): Promise<string> {
  return new Promise((resolve, onError) => {
    const onSuccess = () => resolve(new URL(upload.url ?? '').pathname);
    const endpoint = `${at.url}/attachments/uploads`;
    const upload = new Upload(Buffer.from(content), { endpoint, headers: ada, onError, onSuccess, ...options });
    upload.start();
  });
}

describe('replicas that share a bucket', () => {
  it.each([
    { size: 7, chunkSize: 1 },
    { size: 700_001, chunkSize: 100_000, uploadLengthDeferred: true },
    { size: 2 * part + 9, chunkSize: part + 1_000_000, uploadDataDuringCreation: true },
    { size: 0, chunkSize: 1 },
  ])('take a file request by request in turn, which a member then attaches: %o', async ({ size, ...options }) => {
    await using balancer = await roundRobin(a, b);
    const content = patterned(size);
    const team = await a.ask(
      `mutation { upsertTeam(team: { _id: "${size}", member: "ada" }) { __typename } }`,
      {},
      ada,
    );
    expect(team.errors).toEqual([]);

    const path = await uploadBy(balancer, content, { ...options, retryDelays: null });

    const finished = await ask(a, path, 'GET');
    const { id } = JSON.parse(await finished.text());
    const attached = await b.ask(
      `mutation { upsertFilm(film: { team: "${size}", file: "${id}" }) { film { file { size } } } }`,
      {},
      { ...ada, 'Causality-Token': finished.headers.get('causality-token') ?? '' },
    );
    expect([attached.errors, attached.data]).toEqual([[], { upsertFilm: { film: { file: { size } } } }]);
    expect(await hashAt(b, path)).toBe(sha256(content));
    expect((await keysOf(path)).filter((key) => key.includes('segment'))).toEqual([]);
  });

  it.each(['kill', 'stop'] as const)('continue an upload after a %s in a PATCH, without that disk', async (end) => {
    const content = patterned(2 * part);
    await using mortal = await startServer({ ...site, ...bucket.environment, REPLICA_ID: end });
    const path = await create(mortal, content.length);
    sendSome(mortal, path, content.length, content.subarray(0, part + 200_000));
    await eventually('a segment is in the bucket', async () => (await offsetAt(a, path)) >= part);

    await mortal[end]();
    await rm(mortal.dataFolder, { recursive: true });

    const offsets: number[] = [];
    await uploadBy(b, content, {
      uploadUrl: b.url + path,
      onBeforeRequest: (request) => void offsets.push(Number(request.getHeader('Upload-Offset') ?? 0)),
    });
    expect(offsets.at(-1)).toBeGreaterThanOrEqual(part);
    expect(await hashAt(a, path)).toBe(sha256(content));
  });

  it('keep the bytes that came before a connection was lost', async () => {
    const path = await create(a, 100);
    const request = sendSome(a, path, 100, patterned(40));
    const partials = join(a.dataFolder, 'blobs/partial');
    await eventually('the bytes have come', async () => (await readdir(partials)).length > 0);
    request.destroy();
    await expect.poll(() => offsetAt(b, path)).toBe(40);
  });

  it('let one of two PATCHes at once win as a whole', async () => {
    for (const size of [1, 10, 1_000, 1_001, 100_000, part + 500_000]) {
      const [first, second] = [patterned(size, 1), patterned(size, 200)];
      const path = await create(a, size);
      const answers = await Promise.allSettled([send(a, path, 0, first), send(b, path, 0, second)]);
      const won = answers.map((answer) => answer.status === 'fulfilled' && answer.value.status === 204);
      expect(won.filter(Boolean)).toHaveLength(1);
      expect(await hashAt(b, path)).toBe(sha256(won[0] ? first : second));
    }
  });

  it('refuse a slow PATCH whose upload has ended elsewhere', async () => {
    const path = await create(a, 10);
    const slow = sendSome(a, path, 10, patterned(5, 2));
    const status = new Promise((resolve) => slow.on('response', (answer) => resolve(answer.resume().statusCode)));
    const partials = join(a.dataFolder, 'blobs/partial');
    await eventually('it has begun', async () => (await readdir(partials)).length > 0);
    await send(b, path, 0, patterned(10));
    slow.end(patterned(5, 3));
    expect([await status, await hashAt(a, path)]).toEqual([409, sha256(patterned(10))]);
  });

  it('hold an upload to its owner and its size, and delete it for all', async () => {
    const path = await create(a, 10);
    await send(a, path, 0, patterned(4));
    const bob = bearer(await tokenOf({ sub: 'bob' }));
    for (const method of ['HEAD', 'GET', 'DELETE']) expect((await ask(b, path, method, bob)).status).toBe(404);
    expect((await send(b, path, 4, patterned(6), bob)).status).toBe(404);
    expect((await send(b, path, 4, patterned(7))).status).toBe(413);
    expect((await send(b, path, 0, patterned(4))).status).toBe(409);

    expect((await ask(b, path, 'DELETE')).status).toBe(204);

    expect([(await ask(a, path, 'HEAD')).status, await keysOf(path)]).toEqual([404, []]);
  });

  it('count the bytes at each against one budget, and tiny segments as more', async () => {
    const CLIENT_UPLOAD_BYTES_PER_DAY = String(
      attachmentLimits.resumableUploadBytes + 10 * attachmentLimits.leastSegmentCostBytes,
    );
    await using c = await openServer({ ...site, ...bucket.environment, CLIENT_UPLOAD_BYTES_PER_DAY, REPLICA_ID: 'c' });
    await using d = await openServer({ ...site, ...bucket.environment, CLIENT_UPLOAD_BYTES_PER_DAY, REPLICA_ID: 'd' });
    const eve = bearer(await tokenOf({ sub: 'eve' }));
    const created = await ask(c, '/attachments/uploads', 'POST', { ...eve, 'Upload-Length': '100' });
    const path = created.headers.get('location') ?? '';
    let [offset, status] = [0, 204];
    for (; status === 204; offset += 1) ({ status } = await send(d, path, offset, patterned(1), eve));
    // Counted at d alone, 26 would pass.
    expect([status, offset < 20]).toEqual([429, true]);
  });

  it('make a client wait while the bucket is away, not start anew', async () => {
    allowLoggedError('the bucket of BLOB_STORE cannot be used');
    allowAnswer(503, '/attachments');
    const path = await create(a, 10);
    await send(a, path, 0, patterned(4));
    network.cut();
    const statuses = [(await ask(b, path, 'HEAD')).status, (await send(b, path, 4, patterned(6))).status];
    network.heal();
    expect([...statuses, await offsetAt(b, path)]).toEqual([423, 503, 4]);
  });

  it('make no attachment of an upload that has lost a segment', async () => {
    const path = await create(a, 10);
    for (const offset of [0, 4]) await send(a, path, offset, patterned(4));
    await bucket.client.send(new DeleteObjectCommand({ Bucket: bucket.name, Key: (await keysOf(path)).at(-1) }));
    expect([(await send(b, path, 8, patterned(2))).status, await keysOf(path)]).toEqual([404, []]);
  });

  it('continue an upload that began on a disk, once its replica has the bucket', async () => {
    const content = patterned(10);
    const onDisk = { ...site, REPLICA_ID: 'former', DATA_DIR: join(folder, 'former') };
    const former = await openServer(onDisk);
    const [path, finished] = [await create(former, 10), await create(former, 0)];
    await send(former, path, 0, content.slice(0, 4));
    await former[Symbol.asyncDispose]();

    await using again = await openServer({ ...onDisk, ...bucket.environment });

    await expect.poll(() => offsetAt(b, path)).toBe(4);
    await send(b, path, 4, content.slice(4));
    expect(await hashAt(again, path)).toBe(sha256(content));
    expect((await ask(again, finished, 'GET')).status).toBe(200);
  });

  it('delete an upload after a week without a byte', async () => {
    const path = await create(a, 10);
    await send(a, path, 0, patterned(4));
    const address = parseBucketAddress(bucket.environment.BLOB_STORE, bucket.environment);
    const options = { address, partialFolder: folder, nowMilliseconds: Date.now(), logger: silentLogger };
    using blobs = await openBucketBlobs(options);

    await blobs.prune(Date.now() + attachmentLimits.partialKeepMilliseconds - 600_000);
    expect(await offsetAt(b, path)).toBe(4);
    await blobs.prune(Date.now() + attachmentLimits.partialKeepMilliseconds + 600_000);
    expect((await bucket.keys()).filter((key) => key.includes('uploads/'))).toEqual([]);
  });
});

it('replicas without a bucket say what to configure, and a client that resumes starts anew', async () => {
  await using c = await openServer({ ...site, REPLICA_ID: 'without-c' });
  await using d = await openServer({ ...site, REPLICA_ID: 'without-d' });
  await using balancer = await roundRobin(c, d);
  const content = patterned(10);

  await expect(uploadBy(balancer, content, {})).rejects.toThrow(/BLOB_STORE.*session affinity/);

  const path = await create(c, 10);
  for (const method of ['HEAD', 'GET', 'DELETE']) {
    const { status, headers } = await ask(d, path, method);
    expect([status, headers.get('upload-hint')]).toEqual([404, expect.stringContaining('BLOB_STORE')]);
  }
  expect(await hashAt(d, await uploadBy(d, content, { uploadUrl: d.url + path }))).toBe(sha256(content));
});
