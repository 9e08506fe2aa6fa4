/** The files of a device at replicas that share a bucket, and at a spoke. */
import { expect, it, vi } from 'vitest';
import { deviceFileLimits } from '../../../../common/limits/devices.ts';
import { startBucket } from '../../../servers/bucket.ts';
import { World } from '../../../world/world.ts';
import { upsert } from '../../adapters/members.ts';
import { openSite } from '../real-site.ts';
import { admit, Device, newMember, replicated } from '../site.ts';
import { app, crewSite, hashOf, imagesAt, newCrew, photoOf, snap, Uplink, withFiles } from './crew.ts';

it('goes on with an upload at another replica that shares the bucket', async () => {
  await using bucket = await startBucket();
  for (const [name, value] of Object.entries(bucket.environment)) if (name.startsWith('AWS')) vi.stubEnv(name, value);
  await using site = await openSite({ ...crewSite, ...bucket.environment });
  const [{ ann, bob, job }, uplink, blob] = [await newCrew(site), new Uplink(), photoOf(1_500_000)];
  const client = await ann.syncedTab({ ...app, fetch: uplink.fetch });
  uplink.isSlow = true;
  const id = await snap(client, job, blob);
  await expect.poll(() => client.files.status.get().uploads).toMatchObject([{ loaded: deviceFileLimits.chunkBytes }]);

  ann.goOnline(1);
  uplink.isSlow = false;
  await client.synced();
  await replicated(site);

  const other = await bob.syncedTab(withFiles);
  expect([uplink.sent, await hashOf(await other.files.get(id))]).toEqual([blob.size, await hashOf(blob)]);
  for (const one of [client, other]) await one.close();
});

it('brings a file whose type was wrong from a spoke without its hub to a device there', async () => {
  await using world = await World.open();
  const office = await world.openSite({ settings: crewSite });
  const hub = office.at(0);
  const [ann, blob] = [await newMember('ann'), new Blob(['MZ\0\0'], { type: 'image/png' })];
  await upsert(hub, 'boards', { _id: 'b' });
  await upsert(hub, 'jobs', { _id: 'j', board: 'b' });
  await admit(hub, 'b', ann);
  const shop = await office.openSpoke('shop', { kind: 'shop' });
  await using inShop = await Device.open(ann, shop.at(0));
  await using inOffice = await Device.open(ann, hub);
  shop.line.cut();
  const client = await inShop.syncedTab(app);

  const id = await snap(client, 'j', blob);
  await client.synced();
  shop.line.heal();

  await world.settled();
  expect(await imagesAt(hub, 'j')).toMatchObject([{ id, contentType: 'application/x-msdownload' }]);
  const { files } = await inOffice.syncedTab(app);
  await world.settled();
  expect(await files.get(id).then(hashOf, String)).toBe(await hashOf(blob));

  const other = await office.openSpoke('other', { kind: 'shop' });
  expect(await imagesAt(other.at(0), 'j')).toMatchObject([{ id, contentType: 'application/x-msdownload' }]);
});
