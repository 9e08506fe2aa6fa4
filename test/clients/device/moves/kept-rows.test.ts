/** A user edits a colleague's new row, and moves to a site that lacks that row. */
import { expect, it } from 'vitest';
import { World } from '../../../world/world.ts';
import { creation, openSites, sale } from './sites.ts';

const first = 'a:1+0 b:2+0';

/** Ann has created the seat `c` at the hub during a cut. Bob has sold it offline, and is now at the shop. */
async function sellAndMove(world: World) {
  const sites = await openSites(world);
  const ann = await sites.openUser('ann', 'hub');
  const bob = await sites.openUser('bob', 'hub');
  sites.shop.line.cut();
  await ann.save(creation('c'));
  await bob.shows(`${first} c:0+0`);
  bob.lines.hub.cut();
  await bob.client.execute(sale('c'));
  bob.moveTo('shop');
  await world.pass(15_000);
  return { ...sites, bob };
}

it('shows the edit once throughout, also after a reload', async () => {
  await using world = await World.open();
  const { bob, heal, storedAt } = await sellAndMove(world);
  expect(bob.screens).toEqual([first, `${first} c:0+0`, `${first} c:0+1`]);

  await bob.close();
  const { screens, codes } = bob.openTab();
  await world.pass(5_000);
  await heal();

  expect(screens).toEqual([`${first} c:0+1`]);
  expect([...codes]).not.toContain('refused');
  expect(await storedAt('hub')).toBe(`${first} c:0+1`);
});

it('drops the row with its cancelled edit, and gets it again from the site', async () => {
  await using world = await World.open();
  const { bob, heal } = await sellAndMove(world);

  expect(await bob.client.status.get().unsent[0]?.cancel()).toBe(true);

  await bob.shows(first);
  await heal();
  expect(bob.screens.at(-1)).toBe(`${first} c:0+0`);
});

it('has the row of the former site after its return there', async () => {
  await using world = await World.open();
  const { bob } = await sellAndMove(world);

  bob.lines.hub.heal();
  bob.moveTo('hub');
  await world.pass(30_000);

  expect(bob.client.status.get().unsent).toEqual([]);
  expect(bob.screens.slice(2)).toEqual([`${first} c:0+1`]);
});
