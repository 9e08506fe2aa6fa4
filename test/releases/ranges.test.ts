/** Combined scopes of ranges (V150), between release 0.3.0 and today's client and server. */
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { days, jobsQuery, openCalendar } from '../clients/device/auto-sync/calendar.ts';
import { range } from '../clients/device/auto-sync/chats.ts';
import { openWorld } from '../world/present.ts';
import { loadRelease, type Release } from './in-world.ts';

let release: Release;
beforeAll(async () => {
  release = await loadRelease('9fcc75e0');
});
afterAll(() => release[Symbol.asyncDispose]());
beforeEach(openWorld);

const day = jobsQuery();

it('the released server syncs more ranges than one filter can name', async () => {
  const { openTab, restartOffline, expectOnDevice, scopeCount } = await openCalendar({ days: 250, server: release });
  const tab = openTab();
  await Promise.all(range(250).map((at) => tab.client.preload(day, days(at))));

  expect(await scopeCount()).toBe(2);
  const { client } = restartOffline(tab);
  for (const at of [0, 198, 199, 249]) await expectOnDevice(client, day, days(at));
});

it('the released client opens a store with combined ranges, and a present one tells what it has dropped', async () => {
  const { world, device, openTab, expectOnDevice } = await openCalendar({ days: 80 });
  const tab = openTab();
  await Promise.all(range(80).map((at) => tab.client.preload(day, days(at))));
  tab.kill();
  device.goOffline();

  const old = device.openTab({ autoSync: true }, release.client);
  for (const at of [0, 79]) await expectOnDevice(old.client, day, days(at));
  device.goOnline();
  await old.client.synced();
  await old.close();

  const { client } = openTab();
  await world.pass(1_000);
  expect(client.status.get().error).toMatchObject({ code: 'PRELOAD_DROPPED', message: expect.stringMatching(/^20 /) });
});

it.each(['released', 'present'])('both tabs preload ranges while the %s one leads', async (leader) => {
  const { world, device, expectOnDevice } = await openCalendar({ days: 20 });
  const page = jobsQuery('first: 1', 'nodes { customer { name } }');
  const open = async (isReleased: boolean) => {
    const { client } = device.openTab({ autoSync: true }, isReleased ? release.client : undefined);
    await world.pass(1_000);
    return client;
  };
  const clients = [await open(leader !== 'released'), await open(leader === 'released')];

  for (const [place, client] of clients.entries()) {
    const preloads = range(10).map((at) => client.preload(page, days(10 * place + at)));
    await world.within(20_000, Promise.all(preloads));
  }

  for (const client of clients) await world.within(20_000, client.synced());
  device.goOffline();
  for (const client of clients) for (const at of range(20)) await expectOnDevice(client, page, days(at));
});

it('a released follower does not wait for the ranges that the present leader has combined', async () => {
  const { world, device, openTab, expectOnDevice } = await openCalendar({ days: 80 });
  const old = device.openTab({ autoSync: true }, release.client).client;
  await world.pass(1_000);
  const { client } = openTab();
  await Promise.all(range(80).map((at) => client.preload(day, days(at))));

  await world.within(20_000, old.synced());

  await expectOnDevice(old, day, days(40));
});
