import { expect, it } from 'vitest';
import { volatile } from '../../simulation/ports.ts';
import { openApp } from '../../together/cookies/app.ts';
import { addNote } from '../../together/cookies/operations.ts';
import { World } from '../../world/world.ts';

it('P34: tells a device by its sync that a mutation counts only once the disk has it', async () => {
  await using world = await World.open();
  const { site, sessions } = await openApp(world);
  const server = site.at(0);
  server.redisDurability = volatile;
  await server.restart();
  const device = await world.openDevice({ name: 'laptop', server });
  device.cookie = sessions.signIn('ann');
  const { client } = device.openTab({ accessToken: undefined, sync: [{ collection: 'notes' }] });
  await client.synced();
  const { position } = site.redis.redis.head() ?? { position: 0 };

  server.disk.flushMilliseconds = [3_000, 3_000];
  const answered = client.execute(addNote, { text: 'new' });
  await world.pass(2_000);

  expect(site.redis.redis.head()?.position).toBeGreaterThan(position);
  expect(client.status.get().unsent).toHaveLength(1);
  await answered;
  await client.synced();
  expect(client.status.get().unsent).toEqual([]);
});
