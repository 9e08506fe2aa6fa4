/** One text at a hub and at its spoke. */
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { World } from '../../../world/world.ts';
import { asAdmin } from '../members.ts';
import { closeWorld, openWorld } from '../world.ts';
import { Team, teamSite } from './team.ts';

let world: World;
beforeAll(async () => {
  world = await openWorld();
});
afterAll(closeWorld);

it('S3: people write and compact one text at two sites that are apart, and no character is lost', async () => {
  const COLLECTIONS = fileURLToPath(new URL('./linked-collections.ts', import.meta.url));
  const headquarters = await world.openSite({ settings: { ...teamSite, COLLECTIONS } });
  const shop = await headquarters.openSpoke('shop', { kind: 'shop' });
  const hub = headquarters.at(0);
  const spoke = shop.at(0);
  await using team = await Team.open(hub, spoke);
  const [ann, bob] = [await team.add('ann'), await team.add('bob')];
  bob.device.goOnline(1);
  const [atHub, atSpoke] = [
    await team.tab(ann).load({ compactAfter: 3 }),
    await team.tab(bob).load({ compactAfter: 3 }),
  ];
  await atHub.send('-');
  await world.settled();
  expect(atSpoke.shown()).toBe('-');
  const [first] = await team.documents();
  shop.line.cut();

  for (const letter of 'abcde') await Promise.all([atHub.send(letter, 0), atSpoke.send(letter)]);
  await world.settled();
  for (const site of [hub, spoke]) expect(await team.documents(team.id, site)).not.toContainEqual(first);
  expect([atHub.shown(), atSpoke.shown()]).toEqual(['edcba-', '-abcde']);
  shop.line.heal();
  await world.pass(30_000);

  for (const shown of [atHub.shown, atSpoke.shown, () => team.text(), () => team.text(team.id, spoke)])
    expect(await shown()).toBe('edcba-abcde');
  expect(await asAdmin(hub, '{ replica { refusedWrites { totalCount } } }')).toEqual({
    replica: { refusedWrites: { totalCount: 0 } },
  });
});
