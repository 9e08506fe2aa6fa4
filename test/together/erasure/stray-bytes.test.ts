/** The bytes of an erased file land where no round of its erasure sees them. */
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, it, vi } from 'vitest';
import { attachmentLimits } from '../../../common/limits/attachments.ts';
import { openFolderBlobs } from '../../../uploads/blobs/folder.ts';
import { Collector } from '../../../uploads/collector.ts';
import { UploadSession } from '../../../uploads/upload-session.ts';
import { timers } from '../../replica/replicas.ts';
import { type BucketServer, startBucket } from '../../servers/bucket.ts';
import { allowAnswer, allowLoggedError } from '../../servers/failure-guard.ts';
import { startProxy } from '../../servers/proxy.ts';
import { startRedis } from '../../servers/redis.ts';
import { type Environment, openServer } from '../../servers/tideline.ts';
import { tracesOf } from '../../servers/traces.ts';
import { keepBlob } from '../../uploads/blobs/contract.ts';
import { addPhoto, upload } from './photo.ts';
import { admin, environment, eraseAda, idsAt, reaches, run, system } from './site.ts';

let bucket: BucketServer;
beforeAll(async () => {
  bucket = await startBucket();
  for (const [name, value] of Object.entries(bucket.environment)) vi.stubEnv(name, value);
});
afterEach(() => void vi.restoreAllMocks());
afterAll(async () => {
  vi.unstubAllEnvs();
  await bucket?.[Symbol.asyncDispose]();
});

const day = attachmentLimits.unusedLookMilliseconds;
const blobsIn = async (folder: string) =>
  (await bucket.keys()).filter((key) => new RegExp(`^${folder}/\\w\\w/`).test(key));

/** Its clock is behind the bucket's, whose times are whole seconds, so all bytes are newer than their tombstones. */
async function open(folder: string, more: Environment = {}) {
  let ahead = -30_000;
  const started = vi.spyOn(Collector.prototype, 'start');
  const settings = { ...environment, ...bucket.environment, BLOB_STORE: `s3://${bucket.name}/${folder}`, ...more };
  const site = await openServer(settings, { ...system, timers: { ...timers, now: () => Date.now() + ahead } });
  const collector = started.mock.contexts.at(-1) as Collector;
  function collectAfter(milliseconds: number) {
    ahead += milliseconds;
    return collector.collect();
  }
  return { ...site, collectAfter, erase: () => run(site, eraseAda).then(() => reaches(site, 'DONE')) };
}

it('deletes bytes that a bucket dates after their tombstone, although no write was late', async () => {
  await using site = await open('dated');
  await addPhoto(site);
  await site.erase();

  await site.collectAfter(day);

  expect(await blobsIn('dated')).toEqual([]);
});

it('deletes bytes that an upload has stored as its last act', async () => {
  allowLoggedError('the process ends here');
  allowAnswer(500, '/attachments');
  await using site = await open('crashed');
  const photo = await addPhoto(site);
  const { keep } = UploadSession.prototype;
  vi.spyOn(UploadSession.prototype, 'keep').mockImplementationOnce(async function (this: UploadSession) {
    await site.erase();
    await keep.call(this);
    throw new Error('the process ends here');
  });
  expect((await upload(site, photo)).status).toBe(500);

  await site.collectAfter(day);

  expect(await blobsIn('crashed')).toEqual([]);
});

it('deletes such bytes from a folder, without the wait for other replicas', async () => {
  await using site = await open('', { BLOB_STORE: '' });
  await addPhoto(site);
  await site.erase();
  await keepBlob(await openFolderBlobs(join(site.dataFolder, 'blobs'), Date.now()), Buffer.from('Lovelace'));

  await site.collectAfter(60_000);

  expect(await tracesOf(['Lovelace'], { folders: [site.dataFolder] })).toEqual([]);
});

it('keeps a file that is added anew at another replica, while its record is on the way', async () => {
  await using redis = await startRedis({ appendOnly: false });
  await using line = await startProxy(redis);
  await using a = await open('anew', { REPLICA_ID: 'a', REDIS_URL: `redis://127.0.0.1:${redis.port}` });
  await using b = await open('anew', { REPLICA_ID: 'b', REDIS_URL: `redis://127.0.0.1:${line.port}` });
  const photo = await addPhoto(a);
  await a.erase();
  await reaches(b, 'DONE');
  await a.collectAfter(60_000);
  expect(await blobsIn('anew')).toHaveLength(1);
  await a.collectAfter(day);
  await expect.poll(() => a.collectAfter(0).then(() => blobsIn('anew'))).toEqual([]);
  line.cut();
  await upload(b);
  await expect.poll(() => a.tideline.replica.status.peers).toEqual([]);

  await a.collectAfter(0);
  const findings = await run(a, '{ replica { inspection { documentFindings { text } } } }');
  expect(JSON.stringify(findings)).toContain('the bytes of erased files (1)');
  line.heal();
  await expect.poll(() => idsAt(a, '__attachments')).toEqual([photo]);
  await a.collectAfter(0);

  expect(await (await fetch(`${a.url}/attachments/${photo}`, { headers: admin })).text()).toBe('Lovelace');
});
