/** Two replicas that keep their attachments in one bucket. */
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { type BucketServer, startBucket } from '../servers/bucket.ts';
import { allowAnswer, allowLoggedError } from '../servers/failure-guard.ts';
import { type Proxy as Network, startProxy } from '../servers/proxy.ts';
import type { RedisServer } from '../servers/redis.ts';
import { startRedisWithLog } from '../servers/redis-with-log.ts';
import { type EmbeddedServer, openServer } from '../servers/tideline.ts';
import { eventually } from '../servers/wait.ts';

let redis: RedisServer;
let bucket: BucketServer;
/** Between a and the bucket. */
let network: Network;
let a: EmbeddedServer;
let b: EmbeddedServer;
beforeAll(async () => {
  redis = await startRedisWithLog({ appendOnly: false });
  bucket = await startBucket();
  for (const [name, value] of Object.entries(bucket.environment)) vi.stubEnv(name, value);
  network = await startProxy(bucket);
  const AWS_ENDPOINT_URL = `http://127.0.0.1:${network.port}`;
  a = await openServer({ ...bucket.environment, AWS_ENDPOINT_URL, REDIS_URL: redis.url, REPLICA_ID: 'a' });
  b = await openServer({ ...bucket.environment, REDIS_URL: redis.url, REPLICA_ID: 'b' });
});
afterAll(async () => {
  for (const open of [a, b, network, bucket, redis]) await open?.[Symbol.asyncDispose]();
  vi.unstubAllEnvs();
});

async function upload(text: string) {
  const form = new FormData();
  form.set('file', new Blob([text], { type: 'text/plain' }), 'note.txt');
  return await fetch(`${a.url}/attachments`, { method: 'POST', body: form });
}

describe('two replicas that share a bucket', () => {
  it('have each other’s bytes at once, whoever received or evicts them', async () => {
    const response = await upload('for both');
    const { id }: { readonly id: string } = JSON.parse(await response.text());
    const headers = { 'causality-token': response.headers.get('causality-token') ?? '' };

    const there = await fetch(`${b.url}/attachments/${id}`, { headers });
    expect([there.status, there.redirected, await there.text()]).toEqual([200, false, 'for both']);
    const state = () => b.run('query ($id: ID!) { attachment(id: $id) { state } }', { id });
    await eventually('b knows a', async () => JSON.stringify(await state()).includes('SYNCED'));

    await a.run('mutation ($id: ID!) { evictAttachment(id: $id) { id } }', { id });
    expect(await (await fetch(`${b.url}/attachments/${id}`)).text()).toBe('for both');
  });

  it('refuse uploads while the bucket is away, and take them afterwards', async () => {
    allowLoggedError('the bucket of BLOB_STORE cannot be used');
    allowAnswer(503, '/attachments');
    network.cut();
    const refused = await upload('later');
    expect([refused.status, await refused.json()]).toMatchObject([
      503,
      { errors: [{ extensions: { code: 'STORE_UNAVAILABLE' } }] },
    ]);
    network.heal();
    expect((await upload('later')).status).toBe(201);
  });
});

describe('a server with BLOB_REDIRECT', () => {
  const ADMIN_SECRET = 'a-secret-of-more-than-thirty-two-characters';
  const admin = { authorization: `Bearer ${ADMIN_SECRET}` };
  let server: EmbeddedServer;
  let url: string;
  let etag: string;
  beforeAll(async () => {
    server = await openServer({
      ...bucket.environment,
      BLOB_REDIRECT: 'true',
      ADMIN_SECRET,
      JWT_SECRET: `not-${ADMIN_SECRET}`,
    });
    const body = new FormData();
    body.set('file', new Blob(['<p>a page</p>'], { type: 'text/html' }), 'page.html');
    const uploaded = await fetch(`${server.url}/attachments`, { method: 'POST', body, headers: admin });
    const { id, sha256 } = JSON.parse(await uploaded.text());
    url = `${server.url}/attachments/${id}`;
    etag = `"${sha256}"`;
  });
  afterAll(() => server?.[Symbol.asyncDispose]());

  it('sends a download to the bucket, which serves it with its name and type', async () => {
    const response = await fetch(url, { headers: { ...admin, range: 'bytes=3-8' } });
    expect(new URL(response.url).origin).toBe(bucket.environment.AWS_ENDPOINT_URL);
    expect([response.status, await response.text()]).toEqual([206, 'a page']);
    expect(response.headers.get('content-type')).toMatch(/^text\/html/);
    expect(response.headers.get('content-disposition')).toMatch(/^attachment; filename="?page.html/);
  });

  it('attack: gives a URL that the bucket refuses once it is altered', async () => {
    const signed = (await fetch(url, { redirect: 'manual', headers: admin })).headers.get('location') ?? '';
    const statusOf = async (address: string) => (await fetch(address)).status;
    expect(await statusOf(signed)).toBe(200);
    expect(await statusOf(signed.replace('disposition=attachment', 'disposition=inline'))).toBe(403);
    expect(await statusOf(signed.replace(/\?.*/, ''))).toBe(403);
  });

  it('gives no URL to somebody who may not read the file, and lets no cache keep one', async () => {
    const refused = await fetch(url, { redirect: 'manual' });
    expect([refused.status, refused.headers.get('location')]).toEqual([404, null]);
    const allowed = await fetch(url, { redirect: 'manual', headers: admin });
    expect([allowed.status, allowed.headers.get('cache-control')]).toEqual([307, 'no-store']);
  });

  it('answers by itself what the bucket would answer differently', async () => {
    const statusOf = async (headers: Record<string, string>, method = 'GET') =>
      (await fetch(url, { method, redirect: 'manual', headers: { ...admin, ...headers } })).status;
    expect(await statusOf({}, 'HEAD')).toBe(200);
    expect(await statusOf({ range: 'bytes=0-1,11-12' })).toBe(206);
    expect(await statusOf({ range: 'bytes=0-1', 'if-range': etag })).toBe(206);
    expect(await statusOf({ 'if-match': etag })).toBe(200);
    expect(await statusOf({ 'if-none-match': etag })).toBe(304);
  });

  it('does not start without a bucket', async () => {
    await expect(openServer({ BLOB_REDIRECT: 'true' })).rejects.toThrow('name one in BLOB_STORE');
  });
});
