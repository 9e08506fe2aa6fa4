/** Answered mutations that a site has lost, and versions that a device gives up. */
import { expect, it } from 'vitest';
import { World } from '../../../world/world.ts';
import { asAdmin } from '../../adapters/members.ts';
import { refusals } from '../shop.ts';
import { snapshotOf } from './faults.ts';
import { addNotes, lostIds, openApp, save, sync } from './restored-app.ts';

it.each([false, true])('V39: hands back a lost mutation whose rows never came (a later one: %s)', async (hasLater) => {
  await using world = await World.open();
  const { site, server, proxy, device, tab, blockSync, send } = await openApp(world);
  blockSync();
  await send('_id: "a", title: "in the backup"');
  const backup = await site.backup();
  await send('_id: "b", title: "lost"');
  await site.restore(backup);
  if (hasLater) await send('_id: "s", title: "later"');
  await world.pass(1_000);
  tab.kill();
  proxy.behaviour = {};

  const { client } = device.openTab({ sync });
  await world.within(15_000, client.synced());

  expect(refusals(client)).toEqual(['IDEMPOTENCY_EXPIRED']);
  expect((await client.execute('{ task(id: "b") { title } }')).data).toEqual({ task: { title: 'old' } });
  await client.status.get().refused[0]?.retry();
  await client.synced();
  expect(await asAdmin(server, '{ task(id: "b") { title } }')).toEqual({ task: { title: 'lost' } });
});

it('V39: hands back a lost mutation that a late cancellation had found committed', async () => {
  await using world = await World.open();
  const { proxy, device, client, restore, comeBack, blockSync, send } = await openApp(world);
  blockSync();
  await send('_id: "a", title: "answered"');
  device.line.freeze('answers');
  await save(client, '_id: "b", title: "unanswered"');
  await world.pass(1_000);
  const cancelled = client.status.get().unsent[0]?.cancel();
  device.goOffline();
  device.goOnline();
  expect(await cancelled).toBe(false);

  await restore();
  proxy.behaviour = {};
  await comeBack();

  expect(refusals(client)).toEqual(['IDEMPOTENCY_EXPIRED', 'IDEMPOTENCY_EXPIRED']);
});

it('V39: hands nothing back that changed nothing, or that waits in the journal of another replica', async () => {
  await using world = await World.open();
  const { site, proxy, client, blockSync, send } = await openApp(world);
  blockSync();
  await send('_id: "a"');
  proxy.upstream.leadTo(site.at(1));
  site.at(1).cutFromRedis();
  await send('_id: "b", title: "journaled"');
  proxy.upstream.leadTo(site.at(0));
  proxy.behaviour = {};
  await world.pass(60_000);

  site.at(1).healRedis();
  await client.synced();

  expect(client.status.get()).toMatchObject({ refused: [], lost: [] });
});

it('V9: lists the lost rows and mutations after Redis and all disks went back together', async () => {
  await using world = await World.open();
  const { site, server: first, proxy, client, put, blockSync, send } = await openApp(world, 1_500);
  await world.settled();
  const setBack = snapshotOf(site);
  for (let count = 0; count < 20; count += 1) await put({ _id: 'new', team: 'north', title: `${count}` });
  // So many differences take the device several requests.
  await addNotes(first, 'new', 600);
  await world.settled();
  blockSync();
  await send('_id: "b", title: "lost"');
  await setBack();
  proxy.behaviour = {};

  await world.within(300_000, client.synced());

  expect(lostIds(client)).toHaveLength(601);
  expect(refusals(client)).toEqual(['IDEMPOTENCY_EXPIRED']);
});

it('drops the listed rows once a version that was taken for lost arrives', async () => {
  await using world = await World.open();
  const { site, server, proxy, device, client, put } = await openApp(world);
  const moveTo = (replica: number) => {
    proxy.upstream.leadTo(site.at(replica));
    device.line.reset();
  };
  moveTo(0);
  server.cutFromRedis();
  await put({ _id: 'a', title: 'journaled' });
  await client.synced();
  moveTo(1);
  await world.until(() => lostIds(client).length > 0, 300_000);

  server.healRedis();
  await put({ _id: 'a', title: 'later' });
  await world.pass(300_000);

  expect(client.status.get().lost).toEqual([]);
});
