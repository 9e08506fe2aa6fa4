/** Answers that the S3 server of the other tests never gives. */
import { buffer } from 'node:stream/consumers';
import { S3Client } from '@aws-sdk/client-s3';
import { expect, it, onTestFinished } from 'vitest';
import { parseBucketAddress } from '../../../uploads/blobs/bucket-address.ts';
import { BucketStore } from '../../../uploads/blobs/bucket-store.ts';
import { CheckedStore } from '../../../uploads/blobs/checked-store.ts';
import { SharedUploadObjects } from '../../../uploads/blobs/upload-objects.ts';
import { startMockBucket } from '../../servers/mock-bucket.ts';
import { serve } from '../fixtures.ts';

function objectsIn(client: S3Client, name: string): SharedUploadObjects {
  const store = new BucketStore(client, parseBucketAddress(`s3://${name}`, {}));
  return new SharedUploadObjects(new CheckedStore(store, () => {}));
}

/** Creates two objects in a bucket that refuses every condition in this way. */
async function createTwice(status: number, code: string) {
  const conditions: (string | undefined)[] = [];
  await using server = await serve(async (request, response) => {
    await buffer(request);
    const condition = request.headers['if-none-match'];
    conditions.push(condition);
    if (condition === undefined) response.end();
    else response.writeHead(status).end(`<Error><Code>${code}</Code></Error>`);
  });
  const credentials = { accessKeyId: 'test', secretAccessKey: 'test' };
  const client = new S3Client({ endpoint: server.url, region: 'us-east-1', forcePathStyle: true, credentials });
  const objects = objectsIn(client, 'files');
  const create = (name: string) => objects.create('0'.repeat(64), name, Buffer.from('{}')).catch(({ code }) => code);
  const outcomes = [await create('plan'), await create('result')];
  client.destroy();
  return { outcomes, conditions };
}

it('writes without conditions once a bucket has said that it has none', async () => {
  const conditions = ['*', undefined, undefined];
  expect(await createTwice(501, 'NotImplemented')).toEqual({ outcomes: [true, true], conditions });
});

it('takes a conflict for a lost race, and any other refusal for a fault', async () => {
  expect((await createTwice(409, 'ConditionalRequestConflict')).outcomes).toEqual([false, false]);
  expect((await createTwice(403, 'AccessDenied')).outcomes).toEqual(['STORE_UNAVAILABLE', 'STORE_UNAVAILABLE']);
});

const [one, other] = ['1'.repeat(64), '2'.repeat(64)];

async function openObjects(name: string) {
  const bucket = await startMockBucket();
  onTestFinished(bucket[Symbol.asyncDispose]);
  const client = new S3Client({
    region: 'us-east-1',
    credentials: { accessKeyId: 'test', secretAccessKey: 'test' },
    // The SDK would derive a host at Amazon from the name of a directory bucket.
    endpointProvider: () => ({ url: new URL(`${bucket.url}/${name}`) }),
  });
  const objects = objectsIn(client, name);
  return {
    objects,
    put: (id: string, object: string, writtenAt = 1_000) =>
      bucket.objects.set(`uploads/${id}/${object}`, { bytes: Buffer.from('x'), writtenAt }),
    async names(id: string) {
      const names: string[] = [];
      for await (const object of objects.list(id, 4)) names.push(object.name);
      return names;
    },
  };
}

it('lets two requests delete one upload, although the bucket refuses to delete an absent object', async () => {
  const { objects, put, names } = await openObjects('files');
  for (let segment = 0; segment < 40; segment += 1) put(one, `segment-${segment}`);

  await Promise.all([objects.delete(one, ''), objects.delete(one, '')]);

  expect(await names(one)).toEqual([]);
});

it('lists an upload in order, and deletes only its segments, in a directory bucket', async () => {
  const { objects, put, names } = await openObjects('files--usw2-az1--x-s3');
  for (const name of ['segment-9', 'plan', 'segment-7', 'segment-8', 'length']) put(one, name);

  expect(await names(one)).toEqual(['length', 'plan', 'segment-7', 'segment-8', 'segment-9']);
  await objects.delete(one, 'segment-');
  expect(await names(one)).toEqual(['length', 'plan']);
});

it('keeps an upload in use whose objects a directory bucket lists apart', async () => {
  const { objects, put, names } = await openObjects('files--usw2-az1--x-s3');
  put(one, 'plan');
  put(other, 'plan');
  put(one, 'segment-9', 9_000);

  await objects.prune(5_000);

  expect([await names(one), await names(other)]).toEqual([['plan', 'segment-9'], []]);
});
