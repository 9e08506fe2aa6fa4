/** The files of a device at replicas that share a bucket, and at a spoke. */
import { expect, it, vi } from 'vitest';
import { deviceFileLimits } from '../../../../common/limits/devices.ts';
import { startBucket } from '../../../servers/bucket.ts';
import { openHub } from '../../../servers/sites.ts';
import { upsert } from '../../adapters/members.ts';
import { admit, Device, newMember, openSite, replicated, soon } from '../site.ts';
import { app, crewSite, hashOf, imagesAt, newCrew, photoOf, snap, Uplink, withFiles } from './crew.ts';

it('goes on with an upload at another replica that shares the bucket', async () => {
  await using bucket = await startBucket();
  for (const [name, value] of Object.entries(bucket.environment)) if (name.startsWith('AWS')) vi.stubEnv(name, value);
  await using site = await openSite({ ...crewSite, ...bucket.environment });
  const [{ ann, bob, job }, uplink, blob] = [await newCrew(site), new Uplink(), photoOf(1_500_000)];
  const client = await ann.syncedTab({ ...app, fetch: uplink.fetch });
  uplink.isSlow = true;
  const id = await snap(client, job, blob);
  await soon(() => client.files.status.get().uploads).toMatchObject([{ loaded: deviceFileLimits.chunkBytes }]);

  ann.goOnline(1);
  uplink.isSlow = false;
  await client.synced();
  await replicated(site);

  const other = await bob.syncedTab(withFiles);
  expect([uplink.sent, await hashOf(await other.files.get(id))]).toEqual([blob.size, await hashOf(blob)]);
  for (const one of [client, other]) await one.close();
});

it('V20: brings a file whose type was wrong from a spoke without its hub to a device there', async () => {
  await using hub = await openHub({ environment: crewSite });
  const [ann, blob] = [await newMember('ann'), new Blob(['MZ\0\0'], { type: 'image/png' })];
  await upsert(hub, 'boards', { _id: 'b' });
  await upsert(hub, 'jobs', { _id: 'j', board: 'b' });
  await admit(hub, 'b', ann);
  await using spoke = await hub.openSpoke('shop', { system: { linkLimits: { longestRetryMilliseconds: 100 } } });
  await using inShop = await Device.open(ann, spoke);
  await using inOffice = await Device.open(ann, hub);
  spoke.link.cut();
  const client = await inShop.syncedTab(app);

  const id = await snap(client, 'j', blob);
  await client.synced();
  spoke.link.heal();

  await soon(() => imagesAt(hub, 'j')).toMatchObject([{ id, contentType: 'application/x-msdownload' }]);
  const { files } = await inOffice.syncedTab(app);
  await soon(() => files.get(id).then(hashOf, String)).toBe(await hashOf(blob));

  await using other = await hub.openSpoke('other');
  expect(await imagesAt(other, 'j')).toMatchObject([{ id, contentType: 'application/x-msdownload' }]);
});
