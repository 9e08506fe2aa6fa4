/** Reserved numbers beside release 0.3.0, which knows none. */
import { expect, it } from 'vitest';
import { loadRelease } from '../../../releases/in-world.ts';
import { World } from '../../../world/world.ts';
import { create, forum, memberToken, numbersAt, openMember, refusalsOn, settings } from './forum.ts';

it('a device of 0.3.0 gets its numbers from the server, beside a device with a block', async () => {
  await using release = await loadRelease('9fcc75e0');
  await using world = await World.open();
  const server = (await world.openSite({ collections: forum(4), settings })).at(0);
  const ann = await openMember(world, server, 'ann');
  const device = await world.openDevice({ name: 'bob', server, token: await memberToken('bob') });
  const { client } = device.openTab({ sync: [{ collection: 'topics' }] }, release.client);
  await client.synced();

  expect([await create(client, 'old'), await create(ann.client, 'new')]).toEqual([null, 1]);

  await world.settled();
  expect(await numbersAt(server)).toEqual({ old: 5, new: 1 });
  expect([refusalsOn(client), world.errors]).toEqual([[], []]);
});

it('a device leaves the numbers to a server of 0.3.0', async () => {
  await using release = await loadRelease('9fcc75e0');
  await using world = await World.open();
  const { anyone, collection, defineCollections, sequence, signedIn, string } = release.language;
  const access = { read: anyone, create: signedIn };
  const collections = defineCollections({
    topics: collection('Topic', { title: string(), number: sequence() }, { access }),
  });
  const server = (await world.openSite({ collections, settings, program: release.program })).at(0);
  const { client } = await openMember(world, server, 'ann');

  expect(await create(client, 'new')).toBeNull();

  await client.synced();
  expect([await numbersAt(server), world.errors]).toEqual([{ new: 1 }, []]);
});
