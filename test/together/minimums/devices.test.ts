/** Devices that sell a counter with a minimum. */
import { beforeEach, expect, it } from 'vitest';
import type { Client } from '../../../clients/client/api/types.ts';
import { openWorld, pass, settled } from '../../world/present.ts';
import type { WorldServer } from '../../world/server.ts';
import { World } from '../../world/world.ts';
import { add, create, edit, leftOf, openChain, write } from './shops.ts';

beforeEach(openWorld);

const itemQuery = '{ item(id: "tea") { left } }';

async function openTill(name: string, server: WorldServer) {
  const device = await World.present.openDevice({ name, server });
  const { client } = device.openTab({ autoSync: true });
  await client.execute(itemQuery);
  await client.synced();
  await settled();
  return { device, client };
}

const send = (client: Client, fields: string) => client.execute(`mutation { ${fields} }`);
const shownBy = async (client: Client) => (await client.execute(itemQuery)).data;
const refusalsOn = (client: Client) => client.status.get().refused.map(({ error }) => error.code);

it('two offline tills show their sales at once, and the second to return lists those that came too late', async () => {
  const hub = await openChain({ replicas: 2 });
  await write(hub, create('tea', 'left: 3'));
  const ann = await openTill('ann', hub.site.at(0));
  const bob = await openTill('bob', hub.site.at(1));
  for (const { device, client } of [ann, bob]) {
    device.goOffline();
    for (const _ of [1, 2]) await send(client, add('tea', -1));
    expect(await shownBy(client)).toEqual({ item: { left: 1 } });
  }

  for (const { device } of [ann, bob]) {
    device.goOnline();
    await settled();
  }

  expect([refusalsOn(ann.client), refusalsOn(bob.client)]).toEqual([[], ['PRECONDITION_FAILED']]);
  for (const { client } of [ann, bob]) expect(await shownBy(client)).toEqual({ item: { left: 0 } });
  expect(World.present.errors).toEqual([]);
});

it('an offline till adds decimal amounts as the server does, and refuses one that is too large at once', async () => {
  const hub = await openChain();
  await write(hub, create('tea', 'left: 0.3'));
  const { device, client } = await openTill('ann', hub);
  device.goOffline();
  const shown = [];
  for (const amount of [-0.1, -1e-17, -0.1, 0.1 + 0.2, -0.4]) {
    await send(client, add('tea', amount));
    shown.push(await shownBy(client));
  }
  const { errors } = await send(client, add('tea', 1e17));

  device.goOnline();
  await settled();

  expect(shown).toEqual([0.2, 0.2, 0.1, 0.4, 0].map((left) => ({ item: { left } })));
  expect(errors).toMatchObject([{ extensions: { code: 'BAD_USER_INPUT' } }]);
  expect([refusalsOn(client), await shownBy(client), await leftOf(hub, 'tea')]).toEqual([[], { item: { left: 0 } }, 0]);
});

it('an offline till may sell a delivery that it has not heard of', async () => {
  const hub = await openChain();
  await write(hub, create('tea', 'left: 0'));
  const { device, client } = await openTill('ann', hub);
  device.goOffline();
  await write(hub, add('tea', 2));

  await send(client, add('tea', -1));
  device.goOnline();
  await settled();

  expect([refusalsOn(client), await shownBy(client)]).toEqual([[], { item: { left: 1 } }]);
});

it('refuses an offline reset that would leave only the sales which its user had not seen', async () => {
  const hub = await openChain();
  await write(hub, create('tea', 'left: 5'));
  const { device, client } = await openTill('ann', hub);
  device.goOffline();
  await send(client, edit('tea', 'remove: [left]'));
  await write(hub, add('tea', -2));

  device.goOnline();
  await settled();

  expect([refusalsOn(client), await leftOf(hub, 'tea')]).toEqual([['PRECONDITION_FAILED'], 3]);
});

it('a till at the hub keeps its sale while the deciding spoke is away, and then gets its verdict', async () => {
  const hub = await openChain();
  await write(hub, create('tea', 'left: 2, store: "east"'));
  const east = await hub.openSpoke('east', { claims: { store: 'east' } });
  const { client } = await openTill('ann', hub);
  east.line.cut();
  await write(east, add('tea', -1));

  for (const _ of [1, 2]) void send(client, add('tea', -1));
  await pass(120_000);
  expect([refusalsOn(client), await leftOf(hub, 'tea'), await shownBy(client)]).toEqual([[], 2, { item: { left: 0 } }]);

  east.line.heal();
  await pass(60_000);
  expect([refusalsOn(client), await leftOf(hub, 'tea'), await leftOf(east, 'tea')]).toEqual([
    ['PRECONDITION_FAILED'],
    0,
    0,
  ]);
});
