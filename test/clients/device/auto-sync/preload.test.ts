/** If `preload` resolves, its screen opens offline, until the app is told otherwise. */
import { beforeEach, describe, expect, it } from 'vitest';
import type { Client, ClientOptions } from '../../../../clients/client/api/types.ts';
import { openWorld } from '../../../world/present.ts';
import { dayMilliseconds, days, expectNotSynced, jobsQuery, openCalendar, timeOf } from './calendar.ts';
import { range } from './chats.ts';

beforeEach(openWorld);

type Calendar = Awaited<ReturnType<typeof openCalendar>>;

const day = jobsQuery();
const counted = jobsQuery('first: 1', 'nodes { title } totalCount');

const codeOf = ({ status }: Client) => status.get().error?.code;

/** The tab that opens last leads. */
async function openAs(role: string, { world, openTab }: Calendar, options: Partial<ClientOptions> = {}) {
  const tab = openTab(options);
  await tab.client.synced();
  const other = role === 'follower' ? openTab(options) : undefined;
  await world.pass(1_000);
  const kill = () => {
    tab.kill();
    other?.kill();
  };
  return { client: tab.client, kill };
}

describe.each(['leader', 'follower'])('in the %s', (role) => {
  it.each([
    ['rows', / copy rows /],
    ['query', / kept /],
    ['values', / values /],
    ['record', / preloaded /],
  ])('rejects a preload whose %s the storage refuses, and takes it later', async (_, refuses) => {
    const calendar = await openCalendar({ days: 2 });
    const { world, disk, restartOffline, atServer } = calendar;
    const tab = await openAs(role, calendar);
    disk.refuses = refuses;

    await expect(tab.client.preload(counted, days(1))).rejects.toMatchObject({ code: 'STORAGE_FAILED' });

    disk.refuses = undefined;
    await world.pass(30_000);
    await tab.client.preload(counted, days(1));
    const { client } = restartOffline(tab);
    expect((await client.execute(counted, days(1))).data).toEqual(await atServer(counted, days(1)));
    expect(codeOf(client)).toBeUndefined();
  });

  it('rejects a preload whose declared scope the storage refuses', async () => {
    const calendar = await openCalendar({ days: 2 });
    const tab = await openAs(role, calendar, { autoSync: false });
    calendar.disk.refuses = / copy rows /;
    tab.client.sync({ collection: 'jobs' });

    await expect(tab.client.preload(day, days(1))).rejects.toMatchObject({ code: 'STORAGE_FAILED' });
  });

  it.each([
    [{ queries: 5 }, 'budget of 5 queries: raise autoSync.queries'],
    [{ bytes: 40_000 }, 'budget of 40000 bytes: raise autoSync.bytes'],
  ])('rejects the preloads beyond %o, and keeps the earlier ones', async (autoSync, problem) => {
    const calendar = await openCalendar({ days: 9, padding: 1_200 });
    const tab = await openAs(role, calendar, { autoSync });
    for (const at of range(5)) await tab.client.preload(day, days(at));

    for (const at of [5, 6, 7]) {
      const refusal = { code: 'PAYLOAD_TOO_LARGE', message: expect.stringContaining(problem) };
      await expect(tab.client.preload(day, days(at))).rejects.toMatchObject(refusal);
    }

    expect(codeOf(tab.client)).toBeUndefined();
    const { client } = calendar.restartOffline(tab, { autoSync });
    for (const at of range(5)) await calendar.expectOnDevice(client, day, days(at));
  });

  it('keeps the rows of a mounted screen whose own preload does not fit', async () => {
    const calendar = await openCalendar({ days: 3 });
    const options = { autoSync: { queries: 2 } };
    const tab = await openAs(role, calendar, options);
    for (const at of range(2)) await tab.client.preload(day, days(at));
    tab.client.watch(day, days(2), () => undefined);
    await tab.client.synced();
    const writes = calendar.disk.writes.length;

    await expect(tab.client.preload(day, days(2))).rejects.toMatchObject({ code: 'PAYLOAD_TOO_LARGE' });
    await calendar.world.pass(5_000);

    expect(calendar.disk.writes.slice(writes).filter((key) => key.includes(' copy rows '))).toEqual([]);
    await calendar.expectOnDevice(calendar.restartOffline(tab, options).client, day, days(2));
  });
});

it('stores the values of more preloads at once than a tab holds answers', async () => {
  const { openTab, restartOffline } = await openCalendar({ days: 1 });
  const count = 'query ($y: Float) { jobs(where: { y: { lt: $y } }, first: 0) { totalCount } }';
  const tab = openTab();
  await Promise.all(range(120).map((y) => tab.client.preload(count, { y })));

  const { client } = restartOffline(tab);
  for (const y of range(120))
    expect((await client.execute(count, { y })).data).toEqual({ jobs: { totalCount: Math.min(y, 4) } });
});

it('keeps preloads through later visits, and still has room for the latest visit', async () => {
  const { device, openTab, visit, restartOffline, expectOnDevice } = await openCalendar({ days: 20 });
  const options = { autoSync: { queries: 10 } };
  const tab = openTab(options);
  await Promise.all(range(10).map((at) => tab.client.preload(day, days(at))));
  device.clock.jump(20 * dayMilliseconds);
  for (const at of range(10)) await visit(tab.client, day, days(10 + at));

  const { client } = restartOffline(tab, options);
  for (const at of [...range(10), 19]) await expectOnDevice(client, day, days(at));
  await expectNotSynced(client, day, days(15));
  expect(codeOf(client)).toBeUndefined();
});

it('keeps a screen beside a budget full of preloads for as long as it is mounted', async () => {
  const { world, openTab, expectOnDevice, stored } = await openCalendar({ days: 3 });
  const { client } = openTab({ autoSync: { queries: 2 } });
  for (const at of range(2)) await client.preload(day, days(at));

  const stop = client.watch(day, days(2), () => undefined);
  await world.pass(1_000);
  await expectOnDevice(client, day, days(2));
  stop();
  await world.pass(1_000);

  expect((await stored()).match(/<\d\.0>/g)?.sort()).toEqual(['<0.0>', '<1.0>']);
});

it.each([
  [10, 'PRELOAD_DROPPED'],
  [100, undefined],
])('takes the preloads of a moving range each week, with room for %i', async (queries, code) => {
  const { device, openTab, restartOffline, expectOnDevice } = await openCalendar({ days: 160, jobsPerDay: 1 });
  const options = { autoSync: { queries } };
  const tab = openTab(options);
  for (const week of range(20)) {
    device.clock.jump(7 * dayMilliseconds);
    await Promise.all(range(8).map((at) => tab.client.preload(day, days(8 * week + at))));
  }

  expect(codeOf(tab.client)).toBe(code);
  const { client } = restartOffline(tab, options);
  for (const at of range(8)) await expectOnDevice(client, day, days(152 + at));
  await expectNotSynced(client, day, days(0));
});

it('tells all tabs of a preload that has outgrown the budget, also after a restart, until the next preload', async () => {
  const calendar = await openCalendar({ days: 2 });
  const { world, device, upsert, restartOffline } = calendar;
  const options = { autoSync: { bytes: 20_000 } };
  const tab = await openAs('follower', calendar, options);
  await tab.client.preload(day, days(0));

  await upsert('Job', [{ _id: 'long', title: '~'.repeat(30_000), startsAt: timeOf(0.5) }]);
  await world.pass(5_000);

  expect(codeOf(tab.client)).toBe('PRELOAD_DROPPED');
  const { client } = restartOffline(tab, options);
  await world.pass(1_000);
  expect(codeOf(client)).toBe('PRELOAD_DROPPED');
  device.goOnline();
  await client.preload(day, days(1));
  expect(codeOf(client)).toBeUndefined();
});

it('tells of the preloads that a smaller budget drops, but not of those that the app evicts', async () => {
  const { world, openTab } = await openCalendar({ days: 4 });
  const first = openTab();
  await Promise.all(range(4).map((at) => first.client.preload(day, days(at))));
  expect(await first.client.evict('jobs', 'j0-0')).toBe(true);
  await world.pass(1_000);
  expect(codeOf(first.client)).toBeUndefined();
  first.kill();

  const { client } = openTab({ autoSync: { queries: 1 } });
  await client.synced();

  expect(client.status.get().error).toMatchObject({ code: 'PRELOAD_DROPPED', message: expect.stringMatching(/^2 of/) });
});

describe('a full storage', () => {
  const edit = `mutation ($title: String) { updateJob(id: "j0-0", set: { title: $title }) { __typename } }`;

  /** Day 0 is preloaded, days 1 to 8 are visited, and the storage has no room for a further day. */
  async function openFull() {
    const calendar = await openCalendar({ days: 60, padding: 1_000 });
    const tab = calendar.openTab();
    await tab.client.preload(day, days(0));
    for (const at of range(8)) await calendar.visit(tab.client, day, days(at + 1));
    await calendar.world.pass(5_000);
    calendar.disk.quota = calendar.disk.used() + 1_500;
    return { ...calendar, tab };
  }

  it('gives up the oldest visits for a new screen', async () => {
    const { world, tab, disk, restartOffline, expectOnDevice } = await openFull();
    tab.client.watch(day, days(9), () => undefined);
    await world.pass(20_000);

    expect(disk.refusals).toBeGreaterThan(0);
    expect(codeOf(tab.client)).toBeUndefined();
    const { client } = restartOffline(tab);
    for (const at of [0, 8, 9]) await expectOnDevice(client, day, days(at));
    await expectNotSynced(client, day, days(1));
  });

  it('gives up a mounted screen that can never fit before any preload, and then comes to rest', async () => {
    const { world, device, tab, disk, restartOffline, expectOnDevice } = await openFull();
    tab.client.watch(day, days(10, 60), () => undefined);
    await world.pass(30_000);
    const { refusals } = disk;
    const { down } = device.line.bytes;
    await world.pass(60_000);

    expect(disk.refusals).toBe(refusals);
    expect(device.line.bytes.down - down).toBeLessThan(2_000);
    expect(codeOf(tab.client)).toBeUndefined();
    const { client } = restartOffline(tab);
    await expectOnDevice(client, day, days(0));
    await expectNotSynced(client, day, days(10, 60));
  });

  it('gives up a preload last, with notice, for the rows of a declared scope', async () => {
    const { world, tab, stored } = await openFull();
    tab.client.sync({ collection: 'jobs', where: { startsAt: { gte: timeOf(20), lt: timeOf(29) } } });
    await world.pass(30_000);

    expect(codeOf(tab.client)).toBe('PRELOAD_DROPPED');
    expect(await stored()).toContain('<28.3>');
  });

  it('keeps its preloads if it refuses even a commit that shrinks, as Chromium does above its quota', async () => {
    const { world, tab, disk, restartOffline, expectOnDevice } = await openFull();
    disk.refuses = /./;
    tab.client.watch(day, days(9), () => undefined);
    await world.pass(30_000);
    disk.refuses = undefined;
    await world.pass(30_000);

    expect(codeOf(tab.client)).toBeUndefined();
    await expectOnDevice(restartOffline(tab).client, day, days(0));
  });

  it('gives up visits for a mutation, offline too', async () => {
    const { tab, restartOffline, stored } = await openFull();
    const { client } = restartOffline(tab);

    expect((await client.execute(edit, { title: 'x'.repeat(2_000) })).errors).toBeUndefined();

    expect(await stored()).toContain('x'.repeat(2_000));
    expect(await stored()).not.toContain('<1.0>');
    expect(await stored()).toContain('<8.0>');
  });
});

describe('a list that was never stored', () => {
  it('gives NOT_SYNCED after an offline restart', async () => {
    const { world, disk, openTab, restartOffline, stored } = await openCalendar({ days: 2 });
    const tab = openTab();
    await tab.client.synced();
    disk.refuses = / copy rows /;
    tab.client.watch(day, days(1), () => undefined);
    await world.pass(5_000);

    expect(await stored()).toContain('"wasSynced":false');
    await expectNotSynced(restartOffline(tab).client, day, days(1));
  });

  it('gives NOT_SYNCED although its query claims to be synced, as a client without autoSync leaves it', async () => {
    const { openTab, restartOffline, stored } = await openCalendar({ days: 2 });
    const ofTeam = '{ team(id: "t0") { jobs { nodes { title } } } }';
    const first = openTab();
    await Promise.all([first.client.preload(day, days(1)), first.client.preload(ofTeam)]);
    first.kill();
    const second = openTab({ autoSync: false, sync: [{ collection: 'teams' }] });
    await second.client.synced();

    expect(await stored()).toContain('"wasSynced":true');
    const { client } = restartOffline(second, { sync: [{ collection: 'teams' }] });
    await expectNotSynced(client, day, days(1));
    const hole = { data: { team: { jobs: null } }, errors: [{ extensions: { code: 'NOT_SYNCED' } }] };
    expect(await client.execute(ofTeam)).toMatchObject(hole);
  });

  it('gives NOT_SYNCED within an item of a stored list too, but is empty within a new document', async () => {
    const { openTab, restartOffline } = await openCalendar({ days: 2 });
    const ofTeams = '{ teams(where: { _id: { in: ["t0", "x"] } }) { nodes { jobs { nodes { title } } } } }';
    const onlyTeams = { sync: [{ collection: 'teams' }] };
    const first = openTab();
    await first.client.preload(ofTeams);
    first.kill();
    const second = openTab({ autoSync: false, ...onlyTeams });
    await second.client.synced();
    const { client } = restartOffline(second, onlyTeams);

    await client.execute('mutation { upsertTeam(team: { _id: "x" }) { __typename } }');

    expect(await client.execute(ofTeams)).toMatchObject({
      data: { teams: { nodes: [{ jobs: null }, { jobs: { nodes: [] } }] } },
      errors: [{ path: ['teams', 'nodes', 0, 'jobs'], extensions: { code: 'NOT_SYNCED' } }],
    });
  });
});
