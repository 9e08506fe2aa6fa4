/** The world itself: its lines, hosts and tabs fail as they say, and a seed replays. */
import { createServer } from 'node:http';
import { describe, expect, it } from 'vitest';
import { adminSecret, bearer, jwtSecret, tokenOf } from '../server/identity/tokens.ts';
import { shopDefinitions } from '../servers/sites.ts';
import type { WorldServer } from './server.ts';
import { World } from './world.ts';

const settings = { COLLECTIONS: shopDefinitions, JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret };
const sync = [{ collection: 'orders' }];
const order = (id: string, fields = '') =>
  `mutation { upsertOrder(order: { _id: "${id}", store: "7", ${fields} }) { __typename } }`;
const addOne = 'mutation { updateOrder(id: "o", increment: { quantity: 1 }) { __typename } }';
const quantity = '{ order(id: "o") { quantity } }';

async function asAdmin(server: WorldServer, query: string) {
  const { data, errors } = await server.ask(query, {}, bearer(adminSecret));
  expect(errors).toEqual([]);
  return data;
}

async function deviceAt(world: World, name: string, server: WorldServer) {
  return await world.openDevice({ name, server, token: await tokenOf({ sub: name }) });
}

describe('a line', () => {
  const lineTo = (world: World, bytes: number) =>
    world.listen(createServer((_, response) => response.end(Buffer.alloc(bytes))));
  const download = async (url: string) => (await (await fetch(url)).arrayBuffer()).byteLength;

  it('delays bytes, and shares its speed among connections', async () => {
    await using world = await World.open();
    const line = lineTo(world, 500_000);
    line.limit(100_000);
    line.delay(1_000);
    expect(await Promise.all([download(line.url), download(line.url)])).toEqual([500_000, 500_000]);
    expect(world.now / 1_000).toBeCloseTo(12, 1);
  });

  it('fails a running request and new ones while it is cut', async () => {
    await using world = await World.open();
    const line = lineTo(world, 500_000);
    line.limit(100_000);
    setTimeout(() => line.cut(), 1_000);
    await expect(download(line.url)).rejects.toThrow(TypeError);
    await expect(download(line.url)).rejects.toThrow(TypeError);
    line.heal();
    expect(await download(line.url)).toBe(500_000);
  });

  it('passes only short requests between its cuts, and only new ones after a dead spot', async () => {
    await using world = await World.open();
    const line = lineTo(world, 500_000);
    line.limit(100_000);
    line.cutEvery(8_000);
    expect(await download(line.url)).toBe(500_000);
    await expect(download(line.url)).rejects.toThrow(TypeError);
    line.heal();
    const ended = line.deadSpot(10_000);
    const lost = download(line.url);
    await ended;
    expect(await download(line.url)).toBe(500_000);
    await expect(world.within(60_000, lost)).rejects.toMatchObject({ code: 'OVERDUE' });
  });

  it('delivers frozen bytes later, and hanging ones never', async () => {
    await using world = await World.open();
    const line = lineTo(world, 500_000);
    const hanging = download(line.url);
    await line.freezeAfter(1_000);
    line.hang();
    const frozen = download(line.url);
    await expect(world.within(60_000, frozen)).rejects.toMatchObject({ code: 'OVERDUE' });
    line.heal();
    expect(await frozen).toBe(500_000);
    await expect(world.within(60_000, hanging)).rejects.toMatchObject({ code: 'OVERDUE' });
  });
});

it('a killed tab sends nothing, and the next tab sends what it had stored', async () => {
  await using world = await World.open();
  const server = await world.openServer(settings);
  await asAdmin(server, order('o'));
  const device = await deviceAt(world, 'ann', server);
  const tab = device.openTab({ sync });
  await tab.client.synced();
  device.goOffline();
  await tab.client.execute(addOne);
  tab.kill();
  device.goOnline();
  await world.pass(120_000);
  expect(await asAdmin(server, quantity)).toEqual({ order: { quantity: 0 } });
  await device.openTab({ sync }).client.synced();
  expect(await asAdmin(server, quantity)).toEqual({ order: { quantity: 1 } });
});

it('a restore loses later writes, and repeats later erasures', async () => {
  await using world = await World.open();
  const site = await world.openSite({ settings, replicas: 2 });
  for (const id of ['kept', 'erased']) await asAdmin(site.at(1), order(id));
  const backup = await site.backup();
  await asAdmin(site.at(1), order('later'));
  await asAdmin(site.at(1), 'mutation { erase(collection: "orders", id: "erased") { __typename } }');
  await site.restore(backup);
  expect(await asAdmin(site.at(1), '{ orders { nodes { _id } } }')).toEqual({ orders: { nodes: [{ _id: 'kept' }] } });
  expect(world.errors).toEqual([]);
});

it('a seed gives the same trace twice, and another seed gives another', async () => {
  async function traceOf(seed: number) {
    await using world = await World.open({ seed, isTraced: true });
    const hub = await world.openSite({ settings, replicas: 2 });
    const spoke = await hub.openSpoke('store-7', { kind: 'shop', claims: { store: '7' } });
    await asAdmin(hub.at(0), order('o', `item: "${'compressed '.repeat(500)}"`));
    await world.settled();
    const ann = await deviceAt(world, 'ann', spoke.at(0));
    const bob = await deviceAt(world, 'bob', hub.at(1));
    const writer = ann.openTab({ sync }).client;
    const reader = bob.openTab({ sync }).client;
    const clients = [writer, ann.openTab({ sync }).client, reader];
    for (const client of clients) await client.synced();
    spoke.line.hang();
    hub.at(1).kill();
    const file = await writer.files.add(new Blob(['a receipt']));
    await writer.execute(order('o', `receipt: "${file.id}"`));
    for (const client of clients) await client.execute(addOne);
    await hub.deploy({});
    await world.pass(120_000);
    for (const client of clients) expect((await client.execute(quantity)).data).toEqual({ order: { quantity: 3 } });
    expect(await (await reader.files.get(file.id)).text()).toBe('a receipt');
    expect(world.errors).toEqual([]);
    return world.trace.lines;
  }
  const trace = await traceOf(1);
  expect(await traceOf(2)).not.toEqual(trace);
  expect(await traceOf(1)).toEqual(trace);
});
