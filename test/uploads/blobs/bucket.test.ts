import { once } from 'node:events';
import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { request as httpRequest } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { CreateMultipartUploadCommand, UploadPartCommand } from '@aws-sdk/client-s3';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { attachmentLimits } from '../../../common/limits/attachments.ts';
import { describeBucket } from '../../../replica/contracts/bucket.ts';
import { type BucketBlobsOptions, openBucketBlobs } from '../../../uploads/blobs/bucket.ts';
import { parseBucketAddress } from '../../../uploads/blobs/bucket-address.ts';
import { BucketStore } from '../../../uploads/blobs/bucket-store.ts';
import { openBucket } from '../../../uploads/blobs/open-bucket.ts';
import { describeBlobStore } from '../../../uploads/contracts/contracts.ts';
import { type BucketServer, startBucket } from '../../servers/bucket.ts';
import { startProxy } from '../../servers/proxy.ts';
import { silentLogger } from '../../servers/silent-logger.ts';
import { there } from '../../servers/there.ts';
import { patterned, serve } from '../fixtures.ts';
import { describeBlobs, keepBlob, sha256 } from './contract.ts';

let server: BucketServer;
beforeAll(async () => {
  server = await startBucket();
  for (const [name, value] of Object.entries(server.environment)) vi.stubEnv(name, value);
});
afterAll(async () => {
  vi.unstubAllEnvs();
  await server?.[Symbol.asyncDispose]();
});

let opened = 0;

/** Opens a store with a prefix of its own. */
async function open(options: Partial<BucketBlobsOptions> = {}) {
  opened += 1;
  const prefix = `site${opened}/`;
  const address = { ...parseBucketAddress(server.environment.BLOB_STORE, server.environment), prefix };
  const partialFolder = await mkdtemp(join(tmpdir(), 'tideline-partials-'));
  const reopen = () =>
    openBucketBlobs({ address, partialFolder, nowMilliseconds: Date.now(), logger: silentLogger, ...options });
  return {
    blobs: await reopen(),
    reopen,
    prefix,
    partialFolder,
    [Symbol.asyncDispose]: () => rm(partialFolder, { recursive: true, force: true }),
  };
}

describeBlobs('a bucket', open);

describeBlobStore('a bucket as the port', async () => {
  opened += 1;
  // These keys sort last, as `server.keys` reads only one page.
  const address = parseBucketAddress(`s3://${server.name}/whole-port${opened}`, server.environment);
  return { store: new BucketStore(server.client, address) };
});

it('stores a large blob in parts, reads across them, and leaves nothing on the disk', async () => {
  await using store = await open();
  const content = patterned(2 * attachmentLimits.bucketPartBytes + 7);

  const hash = await keepBlob(store.blobs, content);

  expect(await server.keys()).toContain(`${store.prefix}${hash.slice(0, 2)}/${hash}`);
  expect(await readdir(store.partialFolder)).toEqual([]);
  expect(sha256(await buffer(there(await store.blobs.open(hash), 'blob')))).toBe(hash);
  const range = { start: attachmentLimits.bucketPartBytes - 3, end: attachmentLimits.bucketPartBytes + 3 };
  const middle = await buffer(there(await store.blobs.open(hash, range), 'blob'));
  expect([...middle]).toEqual([...content.subarray(range.start, range.end + 1)]);
});

it('says that it is unavailable while the server of the bucket is away', async () => {
  await using proxy = await startProxy(server);
  const AWS_ENDPOINT_URL = `http://127.0.0.1:${proxy.port}`;
  await using store = await open({ address: parseBucketAddress(`s3://${server.name}/away`, { AWS_ENDPOINT_URL }) });
  const hash = await keepBlob(store.blobs, patterned(10));
  proxy.cut();

  await expect(store.blobs.size(hash)).rejects.toMatchObject({ code: 'STORE_UNAVAILABLE' });
  await expect(store.blobs.open(hash)).rejects.toMatchObject({ code: 'STORE_UNAVAILABLE' });
  proxy.heal();
  expect(await store.blobs.size(hash)).toBe(10);

  // Nothing listens at its address from here on.
  await proxy[Symbol.asyncDispose]();
  await expect(store.blobs.size(hash)).rejects.toMatchObject({ code: 'STORE_UNAVAILABLE' });
});

it('says that it is unavailable while the server of the bucket answers nothing', async () => {
  await using proxy = await startProxy(server);
  const AWS_ENDPOINT_URL = `http://127.0.0.1:${proxy.port}`;
  const address = parseBucketAddress(`s3://${server.name}/silent`, { AWS_ENDPOINT_URL });
  await using store = await open({ address, silenceMilliseconds: 2_000 });
  const hash = sha256(patterned(10));
  proxy.freeze();

  await expect(store.blobs.size(hash)).rejects.toMatchObject({ code: 'STORE_UNAVAILABLE' });
});

it('U7: refuses an equal upload after a delete whose first try may still arrive', async () => {
  let arriveLate: (() => Promise<unknown>) | undefined;
  await using relay = await serve(async (request, response) => {
    const { method, url: path, headers } = request;
    const send = () =>
      httpRequest({ host: '127.0.0.1', port: server.port, method, path, headers }).on('error', () =>
        response.destroy(),
      );
    if (method === 'DELETE' && arriveLate === undefined) {
      arriveLate = () => once(send().end(), 'response').then(([answer]) => answer.resume());
      response.destroy();
      return;
    }
    const [answer] = await once(request.pipe(send()), 'response');
    answer.pipe(response.writeHead(answer.statusCode, answer.headers));
  });
  const address = parseBucketAddress(`s3://${server.name}/late`, { AWS_ENDPOINT_URL: relay.url });
  await using store = await open({ address });
  const hash = await keepBlob(store.blobs, patterned(10));
  expect(await store.blobs.delete(hash)).toBe(true);

  await expect(keepBlob(await store.reopen(), patterned(10))).rejects.toThrow('deletes an equal file');

  await arriveLate?.();
  expect(await store.blobs.size(hash)).toBeUndefined();
});

it('deletes the parts that a crash left in the bucket after a week, and none of other programs', async () => {
  await using store = await open();
  const hash = sha256(patterned(10));
  const own = `${store.prefix}${hash.slice(0, 2)}/${hash}`;
  const foreign = `${store.prefix}film.mp4`;
  for (const Key of [own, foreign]) {
    const object = { Bucket: server.name, Key };
    const { UploadId } = await server.client.send(new CreateMultipartUploadCommand(object));
    await server.client.send(new UploadPartCommand({ ...object, UploadId, PartNumber: 1, Body: patterned(10) }));
  }

  await store.blobs.prune(Date.now() + attachmentLimits.partialKeepMilliseconds - 600_000);
  expect(new Set(await server.unfinishedKeys())).toEqual(new Set([own, foreign]));

  await store.blobs.prune(Date.now() + attachmentLimits.partialKeepMilliseconds + 600_000);
  expect(await server.unfinishedKeys()).toEqual([foreign]);
});

it('prunes its folder while the bucket does not list its parts', async () => {
  const address = parseBucketAddress('s3://no-such-bucket', server.environment);
  await using store = await open({ address });
  await (await store.blobs.openPartial(sha256(patterned(10))))[Symbol.asyncDispose]();

  await store.blobs.prune(Date.now() + attachmentLimits.partialKeepMilliseconds + 600_000);

  expect(await readdir(store.partialFolder)).toEqual([]);
});

it('takes the address of a bucket with the server and region that all AWS tools use', () => {
  const name = 'my.bucket';
  expect(parseBucketAddress('s3://my.bucket', {})).toEqual({
    name,
    prefix: '',
    hasChecksums: true,
    isPathStyle: false,
  });
  expect(parseBucketAddress('s3://my.bucket/a//b', { AWS_REGION: 'eu-west-1' })).toEqual({
    name,
    prefix: 'a/b/',
    region: 'eu-west-1',
    hasChecksums: true,
    isPathStyle: false,
  });
  const endpoint = 'http://127.0.0.1:9000';
  expect(parseBucketAddress('s3://my.bucket/', { AWS_ENDPOINT_URL: endpoint })).toEqual({
    name,
    prefix: '',
    endpoint,
    region: 'us-east-1',
    hasChecksums: false,
    isPathStyle: true,
  });
  const withChecksums = { AWS_ENDPOINT_URL: endpoint, AWS_REQUEST_CHECKSUM_CALCULATION: 'WHEN_SUPPORTED' };
  expect(parseBucketAddress('s3://my.bucket', withChecksums).hasChecksums).toBe(true);
  for (const wrong of ['my-bucket', 's3://', 's3://UPPER', 's3://a', 'https://my-bucket', 's3://my-bucket/a?b']) {
    expect(() => parseBucketAddress(wrong, {})).toThrow(RangeError);
  }
});

/** Opens the objects under a prefix of their own, behind a proxy. */
async function openObjects(name = server.name, deadlineMilliseconds?: number) {
  opened += 1;
  const proxy = await startProxy(server);
  const address = parseBucketAddress(`s3://${name}/objects${opened}/`, {
    AWS_ENDPOINT_URL: `http://127.0.0.1:${proxy.port}`,
  });
  const bucket = await openBucket(address, deadlineMilliseconds);
  onTestFinished(async () => {
    bucket[Symbol.dispose]();
    await proxy[Symbol.asyncDispose]();
  });
  const takeAway = () => {
    proxy.cut();
    return { [Symbol.dispose]: proxy.heal };
  };
  return { bucket, proxy, takeAway };
}

describeBucket('the objects of a bucket', openObjects);

it('names a bucket that does not exist, and credentials that it refuses', async () => {
  const { bucket: missing } = await openObjects('missing');
  await expect(missing.get('key')).rejects.toThrow(/s3:\/\/missing\/objects\d+ cannot be used: it does not exist/);

  for (const variable of ['AWS_SECRET_ACCESS_KEY', 'AWS_ACCESS_KEY_ID']) {
    vi.stubEnv(variable, 'wrong');
    const { bucket } = await openObjects();
    await expect(bucket.get('key')).rejects.toThrow(/the credentials: check AWS_ACCESS_KEY_ID and AWS_SECRET/);
    vi.stubEnv(variable, server.environment[variable]);
  }
});

it('ends a request to a silent bucket at its deadline, or when the bucket is closed', async () => {
  const [impatient, closing] = [await openObjects(server.name, 50), await openObjects()];
  impatient.proxy.freeze();
  closing.proxy.freeze();
  const waiting = closing.bucket.get('key');

  await expect(impatient.bucket.get('key')).rejects.toThrow('it has not answered within 0.05 s');
  closing.bucket[Symbol.dispose]();

  await expect(waiting).rejects.toThrow('its client is closed');
  await expect(closing.bucket.get('key')).rejects.toThrow('its client is closed');
});
