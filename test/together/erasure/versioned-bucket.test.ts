/** An erasure in a real bucket that keeps the versions of deleted objects. */
import { request as forward } from 'node:http';
import {
  CreateBucketCommand,
  GetObjectCommand,
  ListObjectVersionsCommand,
  PutBucketLifecycleConfigurationCommand,
  PutBucketVersioningCommand,
  PutObjectCommand,
} from '@aws-sdk/client-s3';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { sha256Hex } from '../../../common/sha256.ts';
import type { ErasurePlace } from '../../../resolvers/erasure-report.ts';
import { type BucketServer, startBucket } from '../../servers/bucket.ts';
import { startRedis } from '../../servers/redis.ts';
import { type Environment, openServer, type TestServer } from '../../servers/tideline.ts';
import { serve } from '../../uploads/fixtures.ts';
import { addPhoto } from './photo.ts';
import { environment, eraseAda, put, reaches, run, system } from './site.ts';

const Bucket = 'versioned';
let bucket: BucketServer;
beforeAll(async () => {
  bucket = await startBucket();
  for (const [name, value] of Object.entries(bucket.environment)) vi.stubEnv(name, value);
  await bucket.client.send(new CreateBucketCommand({ Bucket }));
  await bucket.client.send(new PutBucketVersioningCommand({ Bucket, VersioningConfiguration: { Status: 'Enabled' } }));
});
afterAll(async () => {
  vi.unstubAllEnvs();
  await bucket?.[Symbol.asyncDispose]();
});

const hasty = { timing: { ...system.timing, bucketIntervalMilliseconds: 200 } };
const open = (folder: string, more: Environment = {}) =>
  openServer({ ...environment, ...bucket.environment, BLOB_STORE: `s3://${Bucket}/${folder}`, ...more }, hasty);

/** The key of each version that has a text. */
async function keysWith(text: string, folder: string): Promise<readonly string[]> {
  const { Versions = [] } = await bucket.client.send(new ListObjectVersionsCommand({ Bucket, Prefix: `${folder}/` }));
  const keys: string[] = [];
  for (const { Key = '', VersionId } of Versions) {
    const { Body } = await bucket.client.send(new GetObjectCommand({ Bucket, Key, VersionId }));
    if ((await Body?.transformToString())?.includes(text)) keys.push(Key);
  }
  return keys;
}

async function erase(site: TestServer): Promise<readonly ErasurePlace[]> {
  await run(site, eraseAda);
  await reaches(site, 'DONE');
  return (await run(site, '{ erasures { outOfReach { place remedy } } }')).erasures[0].outOfReach;
}

const aboutVersions = (places: readonly ErasurePlace[]) => places.filter(({ place }) => place.includes('versions'));

/** The bucket, as credentials see it that lack some permissions. */
const denying = (isDenied: (url: string) => boolean) =>
  serve(async (request, response) => {
    const { url: path = '', method, headers } = request;
    if (isDenied(path)) return void response.writeHead(403).end('<Error><Code>AccessDenied</Code></Error>');
    const passed = forward({ host: '127.0.0.1', port: bucket.port, path, method, headers }, (answer) =>
      answer.pipe(response.writeHead(answer.statusCode ?? 502, answer.headers)),
    );
    request.pipe(passed).on('error', () => response.destroy());
  });

it('deletes the old versions of the file, its upload and the snapshots, and of nothing else', async () => {
  await using redis = await startRedis({ appendOnly: false });
  await using site = await open('all', { REDIS_URL: redis.url, SNAPSHOT_STORE: `s3://${Bucket}/all` });
  const others = [`all/ab/${'ab'.repeat(32)}`, 'all/tideline/logs/notes.txt', 'all/uploads/notes.txt'];
  for (const Key of others)
    for (const Body of ['former text', 'new']) await bucket.client.send(new PutObjectCommand({ Bucket, Key, Body }));
  await addPhoto(site);
  await put(site, { users: [{ _id: 'ada', name: 'Lovelace' }] });
  await expect.poll(async () => (await keysWith('Lovelace', 'all')).join()).toContain('/logs/');

  const places = await erase(site);

  expect(await keysWith('Lovelace', 'all')).toEqual([]);
  expect(await keysWith('former text', 'all')).toEqual(others);
  expect(aboutVersions(places)).toEqual([]);
});

it('lists the keys whose versions the provider keeps, and deletes them at the next request', async () => {
  let isLocked = true;
  await using provider = await denying((url) => isLocked && url.includes('versionId='));
  await using site = await open('locked', { AWS_ENDPOINT_URL: provider.url });
  await addPhoto(site);

  const [left] = aboutVersions(await erase(site));

  const keys = await keysWith('Lovelace', 'locked');
  expect(keys).toHaveLength(2);
  for (const text of [...keys, 's3:DeleteObjectVersion']) expect(left?.remedy).toContain(text);
  isLocked = false;
  expect(aboutVersions(await erase(site))).toEqual([]);
  expect(await keysWith('Lovelace', 'locked')).toEqual([]);
});

it('tells the two kinds of buckets apart without any permission for versions', async () => {
  await using provider = await denying((url) => /[?&]version/.test(url));
  await using versioned = await open('blind', { AWS_ENDPOINT_URL: provider.url });
  await using plain = await open('', { ...bucket.environment, AWS_ENDPOINT_URL: provider.url });
  for (const site of [versioned, plain]) await addPhoto(site);
  await bucket.client.send(new PutObjectCommand({ Bucket: bucket.name, Key: 'site/other', Body: 'other' }));

  expect(aboutVersions(await erase(versioned))[0]?.remedy).toContain(sha256Hex('Lovelace'));
  expect(aboutVersions(await erase(plain))).toEqual([]);
});

it('advises in whole sentences, and not about versions without versioning', async () => {
  await using site = await open('', bucket.environment);
  await addPhoto(site);

  const places = await erase(site);

  for (const { remedy } of places) expect(remedy).toMatch(/^[A-Z][^:`]+\.$/);
  expect(aboutVersions(places)).toEqual([]);
});

it('doctor warns of versioning until a rule expires the old versions below the prefix', async () => {
  await using site = await open('doctor');
  const findings = async () => JSON.stringify(await run(site, '{ replica { inspection { findings { text } } } }'));
  function expire(Prefix: string) {
    const rule = { Status: 'Enabled', Filter: { Prefix }, NoncurrentVersionExpiration: { NoncurrentDays: 7 } } as const;
    const LifecycleConfiguration = { Rules: [rule] };
    return bucket.client.send(new PutBucketLifecycleConfigurationCommand({ Bucket, LifecycleConfiguration }));
  }

  expect(await findings()).toContain('keeps old versions for ever');
  await expire('elsewhere/');
  expect(await findings()).toContain('keeps old versions for ever');
  await expire('doctor/');
  expect(await findings()).not.toContain('old versions');
});
