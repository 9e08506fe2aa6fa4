/** A device uploads its old copy of a file where the file's erasure is not known yet. */

import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { UploadSession } from '../../../uploads/upload-session.ts';
import { type BucketServer, startBucket } from '../../servers/bucket.ts';
import { allowAnswer, allowLoggedError } from '../../servers/failure-guard.ts';
import { startProxy } from '../../servers/proxy.ts';
import { startRedis } from '../../servers/redis.ts';
import { openHub } from '../../servers/sites.ts';
import { type EmbeddedServer, openServer } from '../../servers/tideline.ts';
import { tracesOf } from '../../servers/traces.ts';
import { addPhoto, upload } from './photo.ts';
import { environment, eraseAda, idsAt, reaches, reportAt, run, system } from './site.ts';

let bucket: BucketServer;
beforeAll(async () => {
  bucket = await startBucket();
  for (const [name, value] of Object.entries(bucket.environment)) vi.stubEnv(name, value);
});
afterAll(async () => {
  vi.unstubAllEnvs();
  await bucket?.[Symbol.asyncDispose]();
});

async function expectGone(...sites: readonly EmbeddedServer[]) {
  await expect.poll(() => sites.flatMap((site) => idsAt(site, '__attachments'))).toEqual([]);
  await expect.poll(() => tracesOf(['Lovelace'], { folders: sites.map((site) => site.dataFolder) })).toEqual([]);
  await expect.poll(async () => (await bucket.keys()).filter((key) => /[0-9a-f]{64}/.test(key))).toEqual([]);
}

it.each([
  ['lacks', 'folder'],
  ['has', 'folder'],
  ['has', 'bucket'],
])('erases it from a replica that is cut off, %s the record, and stores in a %s', async (how, place) => {
  await using redis = await startRedis({ appendOnly: false });
  await using line = await startProxy(redis);
  const settings = { ...environment, ...(place === 'bucket' && bucket.environment) };
  const timing = { ...system.timing, leaseMilliseconds: 2_000 };
  const open = (REPLICA_ID: string, port: number) =>
    openServer({ ...settings, REPLICA_ID, REDIS_URL: `redis://127.0.0.1:${port}` }, { timing });
  await using a = await open('a', redis.port);
  await using b = await open('b', line.port);
  await run(b, 'mutation { upsertUser(user: { _id: "bob" }) { __typename } }');
  if (how === 'lacks') line.cut();
  const photo = await addPhoto(a);
  if (how === 'has') await expect.poll(() => idsAt(b, 'users')).toContain('ada');
  line.cut();
  await run(a, eraseAda);
  await reaches(a, 'WAITING');

  expect((await upload(b, photo)).status).toBe(201);
  line.heal();
  await reaches(a, 'DONE');

  await expectGone(a, b);
});

it('X9: erases it from a spoke that is away', async () => {
  await using hub = await openHub({ environment, system });
  await using spoke = await hub.openSpoke('store-7', { system });
  const photo = await addPhoto(hub);
  spoke.link.cut();
  await run(hub, eraseAda);
  await reaches(hub, 'WAITING');

  expect((await upload(spoke, photo)).status).toBe(201);
  spoke.link.heal();
  await reaches(hub, 'DONE');

  await expectGone(hub, spoke);
});

const races = ['folder', 'bucket'].flatMap((place) => ['commit', 'keep', 'release'].map((step) => [place, step]));

it.each(races)('leaves nothing in a %s if the erasure comes just before the %s', async (place, step) => {
  if (step === 'keep') {
    // The erasure deletes the partial file under the upload. The client's next attempt learns of the erasure.
    allowLoggedError('an upload cannot be written to the disk');
    allowAnswer(503, '/attachments/uploads');
  }
  await using site = await openServer({ ...environment, ...(place === 'bucket' && bucket.environment) }, system);
  const photo = await addPhoto(site);
  const { replica } = site.tideline;
  const [commit, { keep }] = [replica.commit.bind(replica), UploadSession.prototype];
  const erase = () => run(site, eraseAda).then(() => reaches(site, 'DONE'));
  // The upload holds the bytes, so the erasure cannot end before the release.
  const eraseHeld = async () => {
    await run(site, eraseAda);
    await expect
      .poll(() => reportAt(site))
      .toMatchObject({ problem: expect.stringContaining('cannot be deleted yet') });
  };
  if (step === 'commit')
    vi.spyOn(replica, 'commit').mockImplementationOnce((...given) => erase().then(() => commit(...given)));
  else
    vi.spyOn(UploadSession.prototype, 'keep').mockImplementationOnce(async function (this: UploadSession) {
      return step === 'keep' ? erase().then(() => keep.call(this)) : keep.call(this).finally(eraseHeld);
    });

  await upload(site, photo);

  await reaches(site, 'DONE');
  await expectGone(site);
  expect((await upload(site, photo)).status).toBe(410);
});
