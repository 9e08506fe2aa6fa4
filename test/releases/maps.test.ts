/** The client of release 0.2.0 meets counters by key, and removals of keys. */
import { expect, it } from 'vitest';
import { openShop, reading, selection, shopWith } from '../device/maps/shop.ts';
import { World } from '../world/world.ts';
import { loadRelease } from './in-world.ts';

const edit = (changes: string) => `mutation { updateShop(id: "s", ${changes}) { shop ${selection} } }`;

it('a released client leaves the new inputs to the server, and runs the others offline', async () => {
  await using release = await loadRelease();
  await using world = await World.open();
  const { ask, openPhone } = await openShop(world);
  const { device, tab } = await openPhone('ann');
  await tab.close();
  const { client } = device.openTab({ sync: [{ collection: 'shops' }] }, release.client);
  await client.synced();

  for (const changes of [
    'increment: { stock: { jam: 2 } }',
    'removeKeys: ["extra.panels"]',
    'discard: { extra: ["theme"] }',
  ])
    expect((await client.execute(edit(changes))).data).toEqual({ updateShop: (await ask(reading)).data });
  await world.settled();
  device.goOffline();

  expect((await client.execute(edit('discard: { stock: ["tea"] }'))).data).toEqual({
    updateShop: shopWith({ stock: { jam: 2 }, extra: {} }),
  });
}, 120_000);
