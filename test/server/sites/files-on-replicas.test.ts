/** S21. Attachments between linked sites of two replicas each, with folders and with buckets. */

import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { type BucketServer, startBucket } from '../../servers/bucket.ts';
import { allowLoggedError } from '../../servers/failure-guard.ts';
import { type RedisServer, startRedis } from '../../servers/redis.ts';
import { caughtUp } from '../../servers/sites.ts';
import { there } from '../../servers/there.ts';
import type { TestServer } from '../../servers/tideline.ts';
import { person } from '../../uploads/people.ts';
import { countAt, download, largeText, openShops, order, put, stateAt } from './files.ts';

let redis: RedisServer;
let bucket: BucketServer;
beforeAll(async () => {
  [redis, bucket] = await Promise.all([startRedis({ appendOnly: false }), startBucket()]);
  for (const [name, value] of Object.entries(bucket.environment)) if (name !== 'BLOB_STORE') vi.stubEnv(name, value);
});
afterAll(async () => {
  for (const open of [bucket, redis]) await open?.[Symbol.asyncDispose]();
  vi.unstubAllEnvs();
});

/** By the tus protocol. @returns the id of the attachment */
async function uploadResumably(at: TestServer, body: string): Promise<string> {
  const headers = { ...(await person(at, 'ada')).headers, 'tus-resumable': '1.0.0' };
  const creation = { ...headers, 'upload-length': `${body.length}`, 'content-type': 'application/offset+octet-stream' };
  const created = await fetch(`${at.url}/attachments/uploads`, { method: 'POST', headers: creation, body });
  return JSON.parse(await (await fetch(new URL(created.headers.get('location') ?? '', at.url), { headers })).text()).id;
}

it.each(['folders', 'buckets'])(
  'S21: files cross both ways between all replicas, after a cut too: %s',
  async (kind) => {
    allowLoggedError('files cannot be sent to the hub');
    const site = (prefix: string) => ({
      ...{ redisUrl: redis.url, replicas: 2, system: { linkLimits: { longestRetryMilliseconds: 100 } } },
      environment: kind === 'buckets' ? { ...bucket.environment, BLOB_STORE: `s3://${bucket.name}/${prefix}` } : {},
    });
    await using hub = await openShops(site('hub'));
    await using spoke = await hub.openSpoke('store-7', site('spoke'));
    const [otherAtHub, otherAtSpoke] = [there(hub.replicas[1], 'replica'), there(spoke.replicas[1], 'replica')];
    const large = largeText(8 * 2 ** 20);

    await caughtUp(hub);
    await order(otherAtHub, '7a', 'down');
    await order(spoke, '7b', 'up');
    await expect.poll(() => download(otherAtHub, '7b')).toBe('up');
    const frozen = spoke.link.freezeAfter(6 * 2 ** 20);
    expect(await put(otherAtSpoke, '7c', await uploadResumably(otherAtSpoke, large))).toEqual([]);
    await frozen;
    spoke.link.cut();
    await stateAt(otherAtHub, '7c').toBe('NONE');
    spoke.link.heal();
    await stateAt(otherAtHub, '7c').not.toBe('NONE');
    await expect.poll(() => countAt(spoke)).toBe(0);
    for (const site of [hub, spoke]) await caughtUp(site);

    for (const replica of [...spoke.replicas, ...hub.replicas]) {
      const files = [await download(replica, '7a'), await download(replica, '7b'), await download(replica, '7c')];
      expect([files[0], files[1], files[2] === large]).toEqual(['down', 'up', true]);
    }
  },
);
