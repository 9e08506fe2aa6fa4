import { expect, it } from 'vitest';
import { shopDefinitions } from '../servers/sites.ts';
import { World } from './world.ts';

it('an idle device keeps its WebSocket, and still notices a silent one', async () => {
  await using world = await World.open();
  const server = await world.openServer({ COLLECTIONS: shopDefinitions });
  const device = await world.openDevice({ name: 'phone', server });
  const { client } = device.openTab({ sync: [{ collection: 'notes' }] });
  await client.synced();
  await world.settled();
  const states = new Set([client.status.get().isConnected]);
  client.status.subscribe(() => states.add(client.status.get().isConnected));
  const before = device.line.asked;
  await world.pass(300_000);
  expect([...states]).toEqual([true]);
  expect(device.line.asked - before).toBeLessThan(1_000);

  device.line.hang();
  await server.run('mutation { upsertNote(note: { text: "missed" }) { __typename } }');
  await world.pass(35_000);
  expect((await client.execute('{ notes { nodes { text } } }')).data).toEqual({
    notes: { nodes: [{ text: 'missed' }] },
  });
});
