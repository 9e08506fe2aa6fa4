/** Which address of a list the client uses. */
import { randomBytes } from 'node:crypto';
import { beforeEach, expect, it } from 'vitest';
import { createClient } from '../../../../clients/client/client.ts';
import { openWorld, pass, settled, until } from '../../../world/present.ts';
import { World } from '../../../world/world.ts';
import { upsert } from '../../adapters/members.ts';
import { openShop, urlOf, watched } from './shop.ts';

beforeEach(openWorld);

const items = '{ orders(where: { store: { eq: "7" } }) { nodes { item } } }';
const rename = (item: string) => `mutation { updateOrder(id: "own", set: { item: "${item}" }) { __typename } }`;

it('stays at the first address while it works, and leaves the others alone', async () => {
  const ann = await (await openShop()).openTill('ann');
  const { client } = ann.open();
  await client.synced();
  await settled();
  const { asked } = ann.toHub;

  await pass(60_000);

  expect(urlOf(client)).toBe(ann.atSpoke);
  expect(ann.toHub.asked).toBe(asked);
  expect(ann.moves).toEqual([]);
});

it.each(['cut', 'freeze'] as const)('two devices see each other within 5 s of a %s, and return', async (fault) => {
  const { openTill } = await openShop();
  const tills = [await openTill('ann'), await openTill('bob')] as const;
  const ann = tills[0].open().client;
  const bob = tills[1].open().client;
  const screen = watched(bob, items);
  await settled();

  for (const { toSpoke } of tills) toSpoke[fault]();
  await ann.execute(rename('coffee'));
  await pass(5_000);

  expect(screen.last()?.data).toEqual({ orders: { nodes: [{ item: 'coffee' }] } });
  expect([urlOf(ann), urlOf(bob)]).toEqual(tills.map(({ atHub }) => atHub));

  for (const { toSpoke } of tills) toSpoke.heal();
  await pass(9_000);
  expect(urlOf(ann)).toBe(tills[0].atHub);
  await pass(6_000);
  expect(urlOf(ann)).toBe(tills[0].atSpoke);
  expect(tills[0].moves).toEqual([1, 0]);
});

it('leaves a proxy that answers 502, and a query of that moment gets the answer of the next address', async () => {
  const { spoke, openTill } = await openShop();
  const proxy = World.present.openProxy([spoke]);
  const ann = await openTill('ann', proxy);
  const { client } = ann.open({});
  await settled();

  proxy.upstream.cut();

  expect((await client.execute(items)).data).toEqual({ orders: { nodes: [{ item: 'tea' }] } });
  expect(urlOf(client)).toBe(ann.atHub);
});

it('passes over a spoke that is not ready', async () => {
  const { hub, openTill } = await openShop();
  const unready = await hub.openSpoke('store-9', { isReady: false, to: [World.present.openLine(hub)].map(cutOff) });
  const ann = await openTill('ann', unready);
  const { client } = ann.open();

  await World.present.within(3_000, client.synced());
  await pass(30_000);

  expect(ann.moves).toEqual([1]);
});

function cutOff<Line extends { cut(): void }>(line: Line): Line {
  line.cut();
  return line;
}

it('starts quickly while the first address is silent', async () => {
  const ann = await (await openShop()).openTill('ann');
  ann.toSpoke.freeze();
  const { client } = ann.open();

  const [result] = await World.present.within(2_000, Promise.all([client.execute(items), client.synced()]));

  expect(result.data).toEqual({ orders: { nodes: [{ item: 'tea' }] } });
  expect(urlOf(client)).toBe(ann.atHub);
});

it('waits longer for an address each time that it has failed', async () => {
  const ann = await (await openShop()).openTill('ann');
  const { client } = ann.open();
  await settled();
  const waits: number[] = [];

  while (waits.length < 3) {
    ann.toSpoke.cut();
    await until(() => urlOf(client) === ann.atHub);
    ann.toSpoke.heal();
    const healedAt = World.present.now;
    await until(() => urlOf(client) === ann.atSpoke);
    waits.push(Math.floor((World.present.now - healedAt) / 10_000) * 10);
  }

  expect(waits).toEqual([10, 20, 40]);
});

it('does not return to an address that keeps failing', async () => {
  const ann = await (await openShop()).openTill('ann');
  ann.open();
  await settled();

  for (let round = 0; round < 10; round += 1) {
    ann.toSpoke.cut();
    await pass(3_000);
    ann.toSpoke.heal();
    await pass(5_000);
  }

  expect(ann.moves).toEqual([1]);
});

it.each(['reset', 'hang'] as const)('stays after a %s of its connections', async (fault) => {
  const ann = await (await openShop()).openTill('ann');
  ann.open();
  await settled();

  ann.toSpoke[fault]();
  await pass(20_000);

  expect(ann.moves).toEqual([]);
});

it.each([1, 400])('stays on 32 kbit/s with %i ms of delay, during uploads and downloads', async (delay) => {
  const { spoke, openTill } = await openShop();
  const ann = await openTill('ann');
  const { client } = ann.open();
  await settled();
  ann.toSpoke.limit(4_000);
  ann.toSpoke.delay(delay);
  await pass(10_000);
  const noise = () => randomBytes(60_000).toString('hex');

  await client.execute(rename(noise()));
  await client.synced();
  await upsert(spoke, 'orders', { _id: 'own', item: noise() });
  await client.synced();

  expect(ann.moves).toEqual([]);
});

it('the tabs of a device use one address, also a tab that opens during a trial', async () => {
  const ann = await (await openShop()).openTill('ann');
  const clients = [ann.open().client, ann.open().client];
  await settled();

  ann.toSpoke.cut();
  await pass(2_000);
  ann.toSpoke.heal();
  await pass(2_000);
  clients.push(ann.open().client);
  await pass(1_000);
  expect(clients.map(urlOf)).toEqual(clients.map(() => ann.atHub));

  await until(() => clients.some((client) => urlOf(client) === ann.atSpoke));
  await pass(100);
  expect(clients.map(urlOf)).toEqual(clients.map(() => ann.atSpoke));
});

it('a closed client probes no more', async () => {
  const ann = await (await openShop()).openTill('ann');
  const { client } = ann.open();
  await settled();
  await client.close();
  await pass(1_000);
  const { asked } = ann.toSpoke;

  await pass(30_000);

  expect(ann.toSpoke.asked).toBe(asked);
});

it('status.url is the address in use with one address, and with a function', async () => {
  const ann = await (await openShop()).openTill('ann');
  let url = String(ann.atSpoke);
  expect(urlOf(ann.open({ url }).client)).toBe(url);
  const { client } = ann.open({ url: () => url });
  const shown: string[] = [];
  client.status.subscribe((status) => shown.push(status.url));
  await settled();

  url = String(ann.atHub);
  ann.toSpoke.cut();
  await pass(5_000);

  expect([...new Set(shown)]).toEqual([ann.atSpoke, ann.atHub]);
});

const address = (port: number) => `http://127.0.0.1:${port}/graphql`;

it.each([
  [[]],
  [[address(1), undefined]],
  [[address(1), '']],
  [[address(1), 'shop.local/graphql']],
  [[address(1), 'ws://127.0.0.1/graphql']],
  [Array.from({ length: 9 }, (_, at) => address(at + 1))],
])('refuses the list %j', (url) => {
  expect(() => Reflect.apply(createClient, undefined, [{ url }])).toThrow(/^url: list 1 to 8 addresses/);
});
