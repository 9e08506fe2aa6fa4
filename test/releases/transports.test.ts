/** Today's client on bad networks, at servers of release 0.2.0, which have neither pieces nor tunnels. */
import { afterAll, beforeEach, expect, it } from 'vitest';
import { openWorld } from '../world/present.ts';
import { World } from '../world/world.ts';
import { loadRelease } from './in-world.ts';
import { openTracker } from './tracker.ts';

const release = await loadRelease();
afterAll(() => release[Symbol.asyncDispose]());
beforeEach(openWorld);

it('W42: waits longer after each silence, until a long message arrives', async () => {
  const { device } = await openTracker(release, 'released');
  device.line.limit(4_000);
  const lengths: number[] = [];

  const query = '{ drafts(first: 200) { nodes { title } } }';
  const { client } = device.openTab();
  client.watch<{ drafts: { nodes: unknown[] } }>(
    query,
    {},
    ({ data }) => data && lengths.push(data.drafts.nodes.length),
  );
  await World.present.pass(300_000);

  expect(lengths).toEqual([200]);
});

it('names the missing WebSocket, and syncs once the servers are upgraded', async () => {
  const world = World.present;
  const tracker = await openTracker(release, 'released');
  tracker.proxy.behaviour = { upgrades: 'refuse' };
  const { client } = tracker.openTab('present');
  await world.pass(15_000);
  expect(client.status.get().error?.message).toContain('opens no WebSocket');

  await tracker.restart(0, 'present');
  await world.pass(30_000);
  await tracker.restart(1, 'present');
  await tracker.edit();

  await tracker.expectInSync(client, 0);
});
