/** The leader plans for the queries of all tabs, also of those that have ended or whose storage has failed. */
import { beforeEach, expect, it } from 'vitest';
import { openWorld } from '../../../world/present.ts';
import { days, jobsQuery, openCalendar } from './calendar.ts';
import { range } from './chats.ts';

beforeEach(openWorld);

const day = jobsQuery();
const daysIn = (stored: string) => stored.match(/(?<=<)\d(?=\.0>)/g)?.sort();

it('gives up the screen of a killed tab that was kept beyond the budget', async () => {
  const { world, openTab, stored } = await openCalendar({ days: 3 });
  const options = { autoSync: { queries: 2 } };
  const killed = openTab(options);
  const { client } = openTab(options);
  for (const at of range(2)) await client.preload(day, days(at));
  killed.client.watch(day, days(2), () => undefined);
  await world.pass(5_000);
  expect(daysIn(await stored())).toEqual(['0', '1', '2']);

  killed.kill();
  await world.pass(190_000);

  expect(daysIn(await stored())).toEqual(['0', '1']);
});

it.each([
  ['mounted', 1],
  ['visited', 0],
])('agrees with a new leader on a %s query that a tab out of reach has deleted', async (use, keptCount) => {
  const { world, device, openTab, stored } = await openCalendar({ days: 2 });
  const { client } = openTab();
  const stop = client.watch(day, days(0), () => undefined);
  await client.synced();
  if (use === 'visited') stop();
  await world.pass(1_000);

  const keys = [...(await device.storage.read('')).keys()].filter((key) => key.includes(' kept '));
  await device.storage.update([], () => new Map(keys.map((key) => [key, undefined])));
  openTab();
  await world.pass(5_000);

  await world.within(10_000, client.synced());
  expect((await stored()).match(/ kept /g) ?? []).toHaveLength(keptCount);
});

it('lets a former leader forget that a query did not fit, once the new leader has room for it', async () => {
  const { world, openTab } = await openCalendar({ days: 2 });
  const first = openTab({ autoSync: { queries: 1 } });
  for (const at of range(2)) first.client.watch(day, days(at), () => undefined);
  await world.pass(5_000);

  openTab({ autoSync: { queries: 2 } });
  await world.pass(5_000);

  for (const at of range(2)) await expect(first.client.preload(day, days(at))).resolves.toBeUndefined();
});

it('does not take preloads for visits after it could not read their records', async () => {
  const { world, device, openTab, visit, stored } = await openCalendar({ days: 4 });
  const options = { autoSync: { queries: 2 } };
  const former = openTab(options);
  for (const at of range(2)) await former.client.preload(day, days(at));
  await former.close();
  const { storage } = device;
  let hasFailed = false;
  const read = (prefix: string) => {
    if (hasFailed || !prefix.endsWith('preloaded ')) return storage.read(prefix);
    hasFailed = true;
    return Promise.reject(new DOMException('', 'UnknownError'));
  };
  device.storage = { ...storage, read };

  const { client } = openTab(options);
  for (const at of [2, 3]) await visit(client, day, days(at));
  await world.pass(5_000);

  expect(hasFailed).toBe(true);
  expect(daysIn(await stored())).toEqual(['0', '1']);
});
