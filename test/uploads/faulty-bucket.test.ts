/**
 * A bucket that refuses requests, alters objects, or departs from Amazon's answers: SeaweedFS does none
 * of it on request.
 */
import { createHash } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { afterAll, afterEach, beforeAll, expect, it, vi } from 'vitest';
import { attachmentLimits } from '../../common/limits/attachments.ts';
import { openBucketBlobs } from '../../uploads/blobs/bucket.ts';
import { parseBucketAddress } from '../../uploads/blobs/bucket-address.ts';
import { FaultLog } from '../../uploads/blobs/fault-log.ts';
import { allowAnswer, allowLoggedError } from '../servers/failure-guard.ts';
import { silentLogger } from '../servers/silent-logger.ts';
import { type EmbeddedServer, type Environment, openServer } from '../servers/tideline.ts';
import { sha256 } from './blobs/contract.ts';
import { patterned, serve, upload } from './fixtures.ts';

const objects = new Map<string, Uint8Array>();
const puts: IncomingHttpHeaders[] = [];
const error = vi.fn();
let refusal: { readonly method: string; readonly status: number; readonly code: string } | undefined;
let pages: string[] = [];
let bucket: Awaited<ReturnType<typeof serve>>;
let environment: Environment;
let server: EmbeddedServer;

beforeAll(async () => {
  bucket = await serve(async (request, response) => {
    const { pathname, searchParams } = new URL(request.url ?? '', bucket.url);
    const [body, name] = [await buffer(request), pathname.slice(-64)];
    const object = objects.get(name);
    if (refusal !== undefined && refusal.method === request.method) {
      const details = '<Message>refused</Message><CanonicalRequest>a-session-token</CanonicalRequest>';
      response.writeHead(refusal.status).end(`<Error><Code>${refusal.code}</Code>${details}</Error>`);
    } else if (request.method === 'PUT') {
      puts.push(request.headers);
      objects.set(name, body);
      response.end();
    } else if (searchParams.has('list-type')) response.end(`<ListBucketResult>${pages.shift()}</ListBucketResult>`);
    else if (pathname === '/files/') response.end();
    else if (object === undefined) response.writeHead(404).end();
    else response.writeHead(200, { 'Content-Length': object.length }).end(object);
  });
  const credentials = { AWS_ACCESS_KEY_ID: 'test', AWS_SECRET_ACCESS_KEY: 'test', AWS_MAX_ATTEMPTS: '1' };
  for (const [name, value] of Object.entries(credentials)) vi.stubEnv(name, value);
  environment = { BLOB_STORE: 's3://files', AWS_ENDPOINT_URL: bucket.url };
  server = await openServer(environment, { logger: { ...silentLogger, error } });
});
afterEach(() => {
  refusal = undefined;
  error.mockClear();
  vi.useRealTimers();
});
afterAll(async () => {
  for (const open of [server, bucket]) await open?.[Symbol.asyncDispose]();
  vi.unstubAllEnvs();
});

it.each([
  { method: 'PUT', status: 503, code: 'SlowDown' },
  { method: 'PUT', status: 403, code: 'SignatureDoesNotMatch' },
  { method: 'PUT', status: 404, code: 'NoSuchBucket' },
  { method: 'HEAD', status: 403, code: 'Unknown' },
])('logs $status $code to $method once, without the request', async (given) => {
  allowLoggedError('the bucket of BLOB_STORE cannot be used');
  allowAnswer(503, '/attachments');
  refusal = given;

  for (const seed of [1, 2, 3]) await expect(upload(server, patterned(10, seed))).rejects.toThrow('STORE_UNAVAILABLE');

  expect(error.mock.calls).toMatchObject([[{ status: given.status, code: given.code }, /BLOB_STORE/]]);
  expect(JSON.stringify(error.mock.calls)).not.toContain('a-session-token');
});

it('logs a fault that lasts again after a while, with how often it came', () => {
  vi.useFakeTimers({ toFake: ['performance'] });
  const faults = new FaultLog({ ...silentLogger, error }, 'it fails');

  for (const milliseconds of [0, 1, attachmentLimits.faultLogMilliseconds - 2, 1]) {
    vi.advanceTimersByTime(milliseconds);
    faults.add(new Error('full'));
  }

  expect(error.mock.calls.map(([{ times }]) => times)).toEqual([1, 3]);
});

it("sends another server than Amazon's an MD5, and none of the checksums that some refuse", async () => {
  const bytes = patterned(10, 4);

  await upload(server, bytes);

  expect(Object.keys(puts.at(-1) ?? {}).filter((name) => name.includes('checksum'))).toEqual([]);
  expect(puts.at(-1)?.['content-md5']).toBe(createHash('md5').update(bytes).digest('base64'));
});

it.each([
  ['altered', (bytes: Uint8Array) => bytes.toReversed()],
  ['truncated', (bytes: Uint8Array) => bytes.subarray(0, -1)],
  ['extended', (bytes: Uint8Array) => Buffer.concat([bytes, bytes])],
])('completes no download of an object that was %s, until an upload mends it', async (_, harm) => {
  allowLoggedError('the stored bytes of an attachment are damaged');
  for (const bytes of [patterned(100), patterned(500_000)]) {
    const { id, url } = await upload(server, bytes);
    const download = async () => {
      const response = await fetch(url);
      if (!response.ok) throw new Error(await response.text());
      return sha256(new Uint8Array(await response.arrayBuffer()));
    };
    objects.set(sha256(bytes), harm(bytes));

    await expect(download()).rejects.toThrow(/ATTACHMENT_UNAVAILABLE|terminated|fetch failed/);
    expect(error).toHaveBeenCalledWith({ sha256: sha256(bytes) }, expect.stringContaining('damaged'));
    const shown = await server.run('query ($id: ID!) { attachment(id: $id) { base64 } }', { id });
    expect(shown).toEqual({ attachment: { base64: null } });

    await upload(server, bytes);
    expect(await download()).toBe(sha256(bytes));
  }
});

it.each([
  '<IsTruncated>false</IsTruncated><NextContinuationToken/>',
  '<IsTruncated>false</IsTruncated><NextContinuationToken>more</NextContinuationToken>',
  '<IsTruncated>true</IsTruncated><NextContinuationToken/>',
  '<IsTruncated>true</IsTruncated><NextContinuationToken>next</NextContinuationToken>',
])('ends a list at a last page with %s', async (end) => {
  const hashes = ['a', 'b', 'c'].map((digit) => digit.repeat(64));
  const ends = ['<IsTruncated>true</IsTruncated><NextContinuationToken>next</NextContinuationToken>', end, ''];
  pages = hashes.map((hash, index) => {
    const time = '<LastModified>2026-01-01T00:00:00Z</LastModified>';
    return `<Contents><Key>${hash.slice(0, 2)}/${hash}</Key>${time}</Contents>${ends[index]}`;
  });
  const address = parseBucketAddress('s3://files', environment);
  const partialFolder = join(server.dataFolder, 'listed');
  using blobs = await openBucketBlobs({ address, partialFolder, nowMilliseconds: 0, logger: silentLogger });

  const listed: string[] = [];
  for await (const blob of blobs.list()) listed.push(blob.sha256);

  expect(listed).toEqual(hashes.slice(0, 2));
});
