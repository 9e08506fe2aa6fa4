/** An outage excuses a tab only until the healed storage is ready again. */
import { expect, it } from 'vitest';
import type { ClientStatus } from '../../../clients/client/api/types.ts';
import { WritableStore } from '../../../clients/connection/store.ts';
import { World } from '../world.ts';
import { Outages } from './outages.ts';

it('reports a storage that is unavailable before a fault or after its recovery, and not in between', async () => {
  await using world = await World.open();
  const device = await world.openDevice({ name: 'ann', server: await world.openServer() });
  const tab = device.openTab();
  const status = new WritableStore(tab.client.status.get());
  const say = (storage: ClientStatus['storage']) => status.set({ ...status.get(), storage });
  const faults: string[] = [];
  const outages = new Outages(world, device, ({ kind }) => faults.push(`${kind} at ${Math.round(world.now - start)}`));
  const start = world.now;
  outages.follow({ ...tab, client: { ...tab.client, status } });

  say('unavailable');
  outages.begin({ fault: 'is lost', reach: 'all tabs', onset: 'now' }, tab);
  say('unavailable');
  outages.heal();
  await world.pass(10_000);
  say('unavailable');
  say('ready');
  await world.pass(10_000);
  say('unavailable');

  expect(faults).toEqual(['false alarm at 0', 'false alarm at 20000']);
});
