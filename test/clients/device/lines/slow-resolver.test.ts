import { expect, it } from 'vitest';
import { collection, defineCollections, string } from '../../../../definitions/language.ts';
import { World } from '../../../world/world.ts';

it.each([1, 3])('runs each of %i queued custom mutations once, although their resolver is slow', async (count) => {
  await using world = await World.open();
  let calls = 0;
  const callService = () => {
    calls += 1;
    return new Promise<boolean>((resolve) => setTimeout(() => resolve(true), 8_000));
  };
  const collections = defineCollections(
    { orders: collection('Order', { item: string() }) },
    {
      extend: (builder) =>
        void builder.mutationField('charge', (t) => t.boolean({ nullable: true, resolve: callService })),
    },
  );
  const site = await world.openSite({ collections, replicas: 2 });
  const device = await world.openDevice({ name: 'ann', server: world.openProxy(site.replicas) });
  const { client } = device.openTab({ optimistic: { charge: () => true } });
  await client.synced();
  device.goOffline();
  for (let made = 0; made < count; made += 1) await client.execute('mutation { charge }');

  device.goOnline();
  await world.within(120_000, client.synced());

  expect([calls, client.status.get().refused]).toEqual([count, []]);
});
