/** V39. A device moves to a linked site before the rows of its answered mutations arrive. */
import { expect, it } from 'vitest';
import { syncLimits } from '../../../../common/limits/devices.ts';
import { moveLimits } from '../../../../common/limits/moves.ts';
import type { Site } from '../../../world/site.ts';
import { World } from '../../../world/world.ts';
import { asAdmin } from '../../adapters/members.ts';
import { refusals } from '../shop.ts';
import { snapshotOf } from './faults.ts';
import { openApp } from './restored-app.ts';

const visit = 'mutation { updateTask(id: "b", increment: { visits: 1 }) { __typename } }';
const visitsOfB = '{ task(id: "b") { visits } }';
const handedBack = ['IDEMPOTENCY_EXPIRED'];

async function openSites(world: World) {
  const app = await openApp(world);
  const { site: hub, proxy, device, client } = app;
  const shop = await hub.openSpoke('shop', { kind: 'shop' });
  const depot = await hub.openSpoke('depot', { kind: 'shop' });
  await world.settled();
  const moveTo = async (site: Site) => {
    proxy.upstream.leadTo(...site.replicas);
    proxy.behaviour = {};
    device.line.reset();
    await world.within(30_000, client.synced());
  };
  const titles = async () => {
    const query = '{ tasks(orderBy: { _id: ASC }) { nodes { title } } }';
    const { data } = await client.execute<{ tasks: { nodes: { title: string }[] } }>(query);
    return data?.tasks.nodes.map(({ title }) => title);
  };
  /** Until then, a site that is behind has lost nothing. */
  const outwaitLink = async () => {
    expect(refusals(client)).toEqual([]);
    device.clock.jump(moveLimits.keptMilliseconds);
    await world.pass(65_000);
  };
  return { ...app, sites: { hub, shop, depot }, moveTo, outwaitLink, titles };
}

it.each([
  ['hub', 'shop'],
  ['shop', 'hub'],
  ['shop', 'depot'],
] as const)('hands nothing back that has come from the %s to the %s', async (from, to) => {
  await using world = await World.open();
  const { sites, client, blockSync, send, moveTo, titles } = await openSites(world);
  await moveTo(sites[from]);
  blockSync();
  await send('_id: "a"');
  await send('_id: "b", title: "arrived"');

  await moveTo(sites[to]);

  expect(client.status.get()).toMatchObject({ refused: [], lost: [] });
  expect(await titles()).toEqual(['old', 'arrived', 'old']);
});

it('finds a mutation beyond the limit of tokens by its key, and shows none twice', async () => {
  await using world = await World.open();
  const { sites, client, blockSync, moveTo } = await openSites(world);
  const visits = syncLimits.answeredTokens + 1;
  blockSync();
  for (let count = 0; count < visits; count += 1) {
    await client.execute(visit);
    await world.until(() => client.status.get().waiting === 0);
  }
  const shown: unknown[] = [];
  client.watch(visitsOfB, {}, ({ data }) => shown.push(data));

  await moveTo(sites.shop);

  expect(refusals(client)).toEqual([]);
  expect(shown).not.toContainEqual({ task: { visits: visits + 1 } });
  expect(shown.at(-1)).toEqual({ task: { visits } });
});

it('hands nothing back at a spoke that got the mutation before it lost its hub', async () => {
  await using world = await World.open();
  const { sites, client, blockSync, send, moveTo, titles } = await openSites(world);
  blockSync();
  await send('_id: "b", title: "arrived"');
  await world.pass(1_000);
  sites.shop.line.cut();

  await moveTo(sites.shop);

  expect(refusals(client)).toEqual([]);
  expect(await titles()).toEqual(['old', 'arrived', 'old']);
});

it.each([
  ['restore', false],
  ['restore', true],
  ['snapshot', false],
  ['snapshot', true],
])('hands back at a spoke what the hub has lost by a %s (a later mutation: %s)', async (cause, hasLater) => {
  await using world = await World.open();
  const { sites, client, put, blockSync, send, moveTo, titles } = await openSites(world);
  const { hub, shop, depot } = sites;
  for (const { line } of [shop, depot]) line.cut();
  const backup = await hub.backup();
  const setBack = snapshotOf(hub);
  blockSync();
  await send('_id: "b", title: "lost"');
  await (cause === 'restore' ? hub.restore(backup) : setBack());
  // The spoke's cursor passes the position of the lost mutation.
  for (let count = 0; count < 10; count += 1) await put({ _id: 'a', title: `${count}` });
  if (hasLater) await send('_id: "s", title: "later"');
  shop.line.heal();
  await world.pass(60_000);

  await moveTo(shop);

  expect(refusals(client)).toEqual(handedBack);
  expect(await titles()).toEqual(['9', 'old', hasLater ? 'later' : 'old']);
});

it('hands back what a spoke cannot verify without its hub', async () => {
  await using world = await World.open();
  const { sites, client, put, blockSync, send, moveTo, titles } = await openSites(world);
  for (const { line } of [sites.shop, sites.depot]) line.cut();
  const setBack = snapshotOf(sites.hub);
  blockSync();
  await send('_id: "b", title: "lost"');
  await setBack();
  for (let count = 0; count < 10; count += 1) await put({ _id: 'a', title: `${count}` });
  sites.shop.line.heal();
  await world.pass(60_000);
  sites.shop.line.cut();

  await moveTo(sites.shop);

  expect(refusals(client)).toEqual(handedBack);
  expect(await titles()).toEqual(['9', 'old', 'old']);
});

it.each(['hub', 'depot'] as const)('hands back at the %s what a dead spoke never sent', async (to) => {
  await using world = await World.open();
  const { sites, client, blockSync, send, moveTo, outwaitLink, titles } = await openSites(world);
  await moveTo(sites.shop);
  sites.shop.line.cut();
  blockSync();
  await send('_id: "b", title: "stranded"');
  sites.shop.at(0).kill();

  await moveTo(sites[to]);
  expect(await titles()).toEqual(['old', 'stranded', 'old']);
  await outwaitLink();

  expect(refusals(client)).toEqual(handedBack);
  await client.status.get().refused[0]?.retry();
  await client.synced();
  expect(await titles()).toEqual(['old', 'stranded', 'old']);
});

it.each([
  ['hub', 'shop', 'before'],
  ['hub', 'shop', 'after'],
  ['shop', 'hub', 'before'],
  ['shop', 'hub', 'after'],
] as const)('counts a write of the %s once, with a retry at the %s %s it arrives', async (from, to, when) => {
  await using world = await World.open();
  const { sites, client, blockSync, moveTo, outwaitLink } = await openSites(world);
  const heal = async () => {
    sites.shop.line.heal();
    await world.pass(60_000);
  };
  await moveTo(sites[from]);
  sites.shop.line.cut();
  blockSync();
  await client.execute(visit);
  await world.until(() => client.status.get().waiting === 0);
  await moveTo(sites[to]);
  await outwaitLink();
  expect(refusals(client)).toEqual(handedBack);

  if (when === 'after') await heal();
  await client.status.get().refused[0]?.retry();
  await client.synced();
  await heal();

  expect(refusals(client)).toEqual([]);
  expect((await client.execute(visitsOfB)).data).toEqual({ task: { visits: 1 } });
  expect(await asAdmin(sites.hub.at(0), visitsOfB)).toEqual({ task: { visits: 1 } });
});
