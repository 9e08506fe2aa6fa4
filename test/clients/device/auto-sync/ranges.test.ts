/** Many ranges, such as the days of a calendar or the tiles of a map, share few scopes. */
import { beforeEach, expect, it } from 'vitest';
import type { Client } from '../../../../clients/client/api/types.ts';
import { openWorld } from '../../../world/present.ts';
import { days, expectNotSynced, jobsQuery, openCalendar, timeOf } from './calendar.ts';
import { range } from './chats.ts';

beforeEach(openWorld);

type Screen = readonly [text: string, variablesOf: (at: number) => Record<string, unknown>];

const ofTeam = `query ($team: ID, $from: DateTime, $to: DateTime) {
  jobs(where: { teamId: { eq: $team }, startsAt: { gte: $from, lt: $to } }) { nodes { title } } }`;

const strip = 'query ($x: Float, $right: Float) { jobs(where: { x: { gte: $x, lt: $right } }) { nodes { title } } }';

const tile = `query ($x: Float, $right: Float, $y: Float, $top: Float) {
  jobs(where: { x: { gte: $x, lt: $right }, y: { gte: $y, lt: $top } }) { nodes { title } } }`;

const firstOfDay = jobsQuery('orderBy: { title: DESC }, first: 1', 'nodes { title } pageInfo { hasNextPage }');

const screens = {
  'adjacent days': [jobsQuery(), (at) => days(at)],
  'days with gaps': [jobsQuery(), (at) => days(at, at + 0.015)],
  'pages that have all of their day': [jobsQuery('first: 50'), (at) => days(at)],
  'pages that have a part of their day': [firstOfDay, (at) => days(at)],
  'days of teams': [ofTeam, (at) => ({ team: `t${at % 2}`, ...days(Math.floor(at / 3)), to: timeOf(at / 3 + 1) })],
  'strips of a map': [strip, (x) => ({ x, right: x + 1 })],
  'tiles of a map': [tile, (at) => ({ x: at >> 1, right: (at >> 1) + 1, y: 2 * (at % 2), top: 2 * (at % 2) + 2 })],
} satisfies Record<string, Screen>;

const names = Object.keys(screens) as (keyof typeof screens)[];

async function expectKept(name: keyof typeof screens, count: number, how: 'at once' | 'in turn') {
  const [text, variablesOf] = screens[name];
  const { device, openTab, restartOffline, expectOnDevice, scopeCount } = await openCalendar({ days: count });
  const tab = openTab();
  const preload = (at: number) => tab.client.preload(text, variablesOf(at));
  if (how === 'at once') await Promise.all(range(count).map(preload));
  else for (const at of range(count)) await preload(at);

  expect(tab.client.status.get().error).toBeUndefined();
  expect(device.line.webSockets).toBe(1);
  expect(await scopeCount()).toBeLessThan(text === firstOfDay ? 45 : 20);
  const { client } = restartOffline(tab);
  for (const at of range(count)) await expectOnDevice(client, text, variablesOf(at));
  await expectNotSynced(client, text, variablesOf(3 * count + 9));
}

it.each(['adjacent days', 'pages that have a part of their day'] as const)('keeps 1,000 %s at once', (name) =>
  expectKept(name, 1_000, 'at once'),
);

// One filter has room for at most 200 of these ranges.
it.each(['days with gaps', 'days of teams', 'tiles of a map'] as const)('keeps 250 %s at once', (name) =>
  expectKept(name, 250, 'at once'),
);

it.each(names)('keeps more %s than it has scopes, one after the other', (name) => expectKept(name, 70, 'in turn'));

it.each([jobsQuery(), jobsQuery('first: 50')])('keeps more visited days than it has scopes: %s', async (text) => {
  const { openTab, visit, restartOffline, expectOnDevice } = await openCalendar({ days: 70 });
  const tab = openTab();
  for (const day of range(70)) await visit(tab.client, text, days(day));

  const { client } = restartOffline(tab);
  for (const day of range(70)) await expectOnDevice(client, text, days(day));
});

it('answers ranges as the server does while rows enter, leave and move within them', async () => {
  const { world, upsert, atServer, openTab, expectOnDevice } = await openCalendar({ days: 30 });
  const { client } = openTab({ sync: [{ collection: 'jobs' }] });
  await client.synced();
  const inclusive = jobsQuery().replace('lt:', 'lte:');
  for (const step of range(12)) {
    const moved = { _id: `j${step}-1`, startsAt: step % 4 === 0 ? null : timeOf((7 * step) % 5) };
    await upsert('Job', [moved, { _id: `new${step}`, title: `new ${step}`, startsAt: timeOf(step % 5) }]);
    await atServer(`mutation { removeJob(id: "j${step % 5}-2") { __typename } }`);
    await world.pass(200);
    for (const text of [jobsQuery(), inclusive]) await expectOnDevice(client, text, days(step % 4, (step % 4) + 2));
  }
});

const preloadDays = (client: Client, text: string, all: readonly number[]) =>
  Promise.all(all.map((day) => client.preload(text, days(day))));

it('keeps combined ranges live, and loads nothing of the gaps between them', async () => {
  const { world, upsert, openTab, restartOffline, expectOnDevice, stored, scopeCount } = await openCalendar({
    days: 20,
  });
  const tab = openTab();
  await preloadDays(tab.client, jobsQuery(), [0, 2, 4, 6, 8, 10, 12, 14]);

  await upsert('Job', [
    { _id: 'j2-0', startsAt: timeOf(3.5) },
    { _id: 'j5-0', startsAt: timeOf(6.5) },
  ]);
  await world.pass(1_000);

  expect(await scopeCount()).toBe(1);
  expect(await stored()).not.toMatch(/<2\.0>|<3\./);
  const { client } = restartOffline(tab);
  for (const day of [2, 6]) await expectOnDevice(client, jobsQuery(), days(day));
  await expectNotSynced(client, jobsQuery(), days(5));
});

it.each([jobsQuery(), firstOfDay])('evicts one range of a combined scope offline: %s', async (text) => {
  const { device, openTab, restartOffline, expectOnDevice, stored } = await openCalendar({ days: 30 });
  const tab = openTab();
  await preloadDays(tab.client, text, range(30));
  const offline = restartOffline(tab);

  expect(await offline.client.evict('jobs', 'j27-3')).toBe(true);

  const { client } = restartOffline(offline);
  expect(await stored()).not.toContain('<27.');
  device.goOnline();
  await client.synced();
  expect(await stored()).not.toContain('<27.');
  expect(client.status.get().error).toBeUndefined();
  for (const day of [26, 28]) await expectOnDevice(client, text, days(day));
});

it('keeps only the page of a range whose rows would not fit the budget', async () => {
  const { openTab, restartOffline, expectOnDevice, stored } = await openCalendar({ days: 330, padding: 200 });
  const tab = openTab({ autoSync: { bytes: 150_000 } });
  await preloadDays(tab.client, firstOfDay, range(26));

  await tab.client.preload(firstOfDay, days(30, 330));
  await tab.client.synced();

  expect(await stored()).not.toContain('<200.');
  expect(tab.client.status.get().error).toBeUndefined();
  const { client } = restartOffline(tab);
  for (const variables of [days(0), days(25), days(30, 330)]) await expectOnDevice(client, firstOfDay, variables);
});
