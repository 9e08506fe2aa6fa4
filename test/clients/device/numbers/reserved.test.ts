/** Documents that get their final number on a device. */
import { describe, expect, it } from 'vitest';
import { World } from '../../../world/world.ts';
import { asAdmin } from '../../adapters/members.ts';
import { appOptions, create, forum, numbersAt, numbersOn, openMember, refusalsOn, settings } from './forum.ts';

async function openForum(world: World, reserve = 4) {
  const site = await world.openSite({ collections: forum(reserve), settings, replicas: 2 });
  const server = site.at(0);
  const add = (title: string) =>
    asAdmin(server, `mutation { createTopic(topic: { title: "${title}" }) { __typename } }`);
  const backup = await site.backup();
  const proxy = world.openProxy(site.replicas);
  const ann = await openMember(world, proxy, 'ann');
  const comeBack = async (client = ann.client) => {
    ann.device.goOnline();
    await client.synced();
    await world.settled();
  };
  return { site, server, proxy, backup, add, comeBack, ...ann };
}

it('each kind of mutation shows the number that its document keeps, also after an offline restart', async () => {
  await using world = await World.open();
  const { server, device, tab, client, add, comeBack } = await openForum(world, 5);
  device.goOffline();
  await add('online');

  const { data, errors, extensions } = await client.execute(`mutation {
    post(title: "shared") { num }
    draft(title: "guessed") { num }
    upsertTopics(documents: [{ title: "first" }, { _id: "chosen", title: "second" }]) { topics { num } }
  }`);
  await tab.close();
  const restarted = device.openTab(appOptions).client;
  await create(restarted, 'restarted');
  await restarted.execute('mutation { vote(number: 1) { score } }');

  expect([errors, extensions.pending]).toEqual([undefined, undefined]);
  expect(data).toEqual({ post: { num: 1 }, draft: { num: 2 }, upsertTopics: { topics: [{ num: 3 }, { num: 4 }] } });
  const shown = { shared: 1, guessed: 2, first: 3, second: 4, restarted: 5 };
  expect(await numbersOn(restarted)).toEqual(shown);
  await comeBack(restarted);
  expect(await numbersAt(server)).toEqual({ ...shown, online: 6 });
  expect(await asAdmin(server, '{ topics(where: { score: { eq: 1 } }) { nodes { title } } }')).toEqual({
    topics: { nodes: [{ title: 'shared' }] },
  });
  expect([refusalsOn(restarted), world.errors]).toEqual([[], []]);
});

it('tabs that create at the same time give different numbers', async () => {
  await using world = await World.open();
  const { server, device, client, comeBack } = await openForum(world);
  const other = device.openTab(appOptions).client;
  await other.synced();
  device.goOffline();

  const [a, b, c, d] = await Promise.all([
    create(client, 'a'),
    create(other, 'b'),
    create(other, 'c'),
    create(client, 'd'),
  ]);

  expect([a, b, c, d].sort()).toEqual([1, 2, 3, 4]);
  await world.settled();
  expect([await numbersOn(client), await numbersOn(other)]).toEqual(Array(2).fill({ a, b, c, d }));
  await comeBack();
  expect(await numbersAt(server)).toEqual({ a, b, c, d });
});

it('a device refills its block by itself, at the first start and whenever half of it is used', async () => {
  await using world = await World.open();
  const { proxy, device: first } = await openForum(world);
  const device = await world.openDevice({ name: 'second', server: proxy, token: first.token });
  const { client } = device.openTab({ sync: [{ collection: 'topics' }] });
  const numbers = [];

  for (let count = 0; count < 9; count += 1) {
    await world.settled();
    numbers.push(await create(client, `topic ${count}`));
  }

  expect(numbers).toEqual([5, 6, 7, 8, 9, 10, 11, 12, 13]);
});

it('leaves further numbers to the server once the block is used up', async () => {
  await using world = await World.open();
  const { server, device, client, comeBack } = await openForum(world, 1);
  device.goOffline();

  expect([await create(client, 'a'), await create(client, 'b')]).toEqual([1, null]);

  await comeBack();
  expect(await numbersAt(server)).toEqual({ a: 1, b: 2 });
  device.goOffline();
  expect(await create(client, 'c')).toBe(3);
});

it('loses no number to a mutation that fails on the device, or that is cancelled', async () => {
  await using world = await World.open();
  const { device, client, comeBack } = await openForum(world, 1);
  device.goOffline();

  await create(client, 'too long'.repeat(9));
  expect(await create(client, 'cancelled')).toBe(1);
  await client.status.get().unsent[0]?.cancel();
  await world.pass(120_000);
  await comeBack();

  expect(await create(client, 'kept')).toBe(1);
});

it('the retry of a refused mutation has its number', async () => {
  await using world = await World.open();
  const { server, client } = await openForum(world);
  await create(client, 'spam');
  await world.pass(120_000);
  await client.synced();
  await create(client, 'other');

  await client.status.get().refused[0]?.retry({ title: 'ham' });

  await client.synced();
  await world.settled();
  expect(await numbersAt(server)).toEqual({ ham: 1, other: 2 });
});

it('gets another block after its storage was cleared', async () => {
  await using world = await World.open();
  const { server, device, client } = await openForum(world);
  await create(client, 'before');
  await client.synced();
  await client.clear();

  const next = device.openTab({ sync: [{ collection: 'topics' }] }).client;
  await next.synced();
  const after = await create(next, 'after');

  await next.synced();
  await world.settled();
  expect(after).toBeGreaterThan(5);
  expect(await numbersAt(server)).toEqual({ before: 1, after });
});

it('keeps the numbers of queued mutations after reserve has left the definition', async () => {
  await using world = await World.open();
  const { site, server, device, client, add, comeBack } = await openForum(world);
  device.goOffline();
  await create(client, 'queued');
  await site.deploy({ collections: forum(undefined) });
  await add('online');

  await comeBack();

  expect(await numbersAt(server)).toEqual({ queued: 1, online: 5 });
  device.goOffline();
  expect(await create(client, 'later')).toBeNull();
});

describe('after a restore', () => {
  it('from before the block, lists the mutation and those that need its document, and a retry stores it', async () => {
    await using world = await World.open();
    const { site, server, backup, device, client, add, comeBack } = await openForum(world);
    device.goOffline();
    await create(client, 'offline');
    await client.execute('mutation { vote(number: 1) { score } }');
    await site.restore(backup);
    await world.settled();
    await add('restored');

    await comeBack();

    const [creation] = client.status.get().refused;
    expect(refusalsOn(client)).toEqual(['NUMBER_NOT_RESERVED', 'PRECONDITION_FAILED']);
    expect(creation?.error.errors[0]?.extensions).toMatchObject({ collection: 'topics', field: 'number', number: 1 });
    await creation?.retry();
    const next = await create(client, 'next');
    await comeBack();
    expect(next).toBe(2);
    expect(await numbersAt(server)).toEqual({ restored: 1, offline: 6, next });
    expect(await asAdmin(server, '{ topics(where: { score: { gt: 0 } }) { totalCount } }')).toEqual({
      topics: { totalCount: 0 },
    });
  });

  it('from before the block, an idle device drops its numbers as it connects', async () => {
    await using world = await World.open();
    const { site, backup, device, client, add } = await openForum(world);
    device.goOffline();
    await site.restore(backup);
    await world.settled();
    await add('restored');

    device.goOnline();
    await world.settled(10_000);

    expect(await create(client, 'new')).toBe(2);
  });

  it('from a backup that has the block, the numbers hold', async () => {
    await using world = await World.open();
    const { site, server, device, client, add, comeBack } = await openForum(world);
    await world.settled();
    const backup = await site.backup();
    device.goOffline();
    await create(client, 'offline');
    await site.restore(backup);
    await world.settled();
    await add('restored');

    await comeBack();

    expect([await numbersAt(server), refusalsOn(client)]).toEqual([{ offline: 1, restored: 5 }, []]);
  });
});

describe('at linked sites', () => {
  it.each([
    ['hub', 'north'],
    ['north', 'hub'],
    ['north', 'south'],
    ['north', 'north'],
  ] as const)('a number from the %s site holds at the %s site', async (from, to) => {
    await using world = await World.open();
    const hub = await world.openSite({ collections: forum(4), settings });
    const north = await hub.openSpoke('north', { kind: 'branch' });
    const sites = { hub, north, south: await hub.openSpoke('south', { kind: 'branch' }) };
    await world.settled();
    const { device, client } = await openMember(world, sites[from].at(0), 'ann');
    device.goOffline();
    expect(await create(client, 'offline')).toBe(1);
    await asAdmin(north.at(0), 'mutation { createTopic(topic: { title: "online" }) { __typename } }');

    device.line.leadTo(sites[to].at(0));
    device.goOnline();
    await client.synced();

    await world.settled();
    for (const site of Object.values(sites)) expect(await numbersAt(site.at(0))).toEqual({ offline: 1, online: 5 });
    expect(refusalsOn(client)).toEqual([]);
  });

  it('a mutation stays queued while its spoke is cut off from the hub', async () => {
    await using world = await World.open();
    const hub = await world.openSite({ collections: forum(4), settings });
    const north = await hub.openSpoke('north', { kind: 'branch' });
    await world.settled();
    const { client } = await openMember(world, north.at(0), 'ann');
    north.line.cut();

    expect(await create(client, 'waiting')).toBe(1);
    await world.pass(60_000);
    expect(client.status.get()).toMatchObject({ waiting: 1, refused: [] });
    north.line.heal();
    await client.synced();

    await world.settled();
    expect(await numbersAt(hub.at(0))).toEqual({ waiting: 1 });
  });
});
