/** Moves beside shared resolvers, restores, erasures and limits. */
import { expect, it } from 'vitest';
import { moveLimits } from '../../../../common/limits/moves.ts';
import { World } from '../../../world/world.ts';
import { erase } from '../deploys/restored-app.ts';
import { creation, openSites, resolvers, sale, seatOf } from './sites.ts';

const booking = (id: string) => `mutation { book(id: "${id}") }`;

it.each([
  ['hub', 'shop'],
  ['shop', 'hub'],
] as const)('counts each run of a shared resolver once, from the %s to the %s and back', async (from, to) => {
  await using world = await World.open();
  const { shop, openUser, heal, storedAt } = await openSites(world);
  const ann = await openUser('ann', from, { autoSync: true, resolvers });
  shop.line.freeze();

  for (const place of [to, from, to]) {
    await ann.save(booking('a'));
    ann.moveTo(place);
  }
  await ann.save(booking('a'));
  await heal();

  expect(ann.screens).toEqual([0, 1, 2, 3, 4].map((sold) => `a:1+${sold} b:2+0`));
  expect([await storedAt('hub'), await storedAt('shop')]).toEqual(['a:1+4 b:2+0', 'a:1+4 b:2+0']);
  expect([...ann.codes]).toEqual([]);
});

it('keeps a mutation whose first answer was lost, through two moves', async () => {
  await using world = await World.open();
  const { shop, openUser } = await openSites(world);
  const ann = await openUser('ann', 'shop');
  ann.moveTo('hub');
  await ann.client.synced();
  shop.line.cut();
  ann.lines.hub.freeze('answers');
  await ann.client.execute(sale('a'));
  await world.pass(100);
  ann.moveTo('depot');
  await ann.save(sale('b'));

  ann.moveTo('shop');
  await world.pass(5_000);

  expect(ann.screens).toEqual(['a:1+0 b:2+0', 'a:1+1 b:2+0', 'a:1+1 b:2+1']);
});

it('works with a url that names the two sites in turns', async () => {
  await using world = await World.open();
  const { shop, openUser, heal, storedAt } = await openSites(world);
  const { close, lines, openTab } = await openUser('ann', 'hub');
  await close();
  let calls = 0;
  const ann = openTab({ url: () => `${lines[calls++ % 2 === 0 ? 'hub' : 'shop'].url}/graphql` });
  await ann.client.synced();
  shop.line.cut();

  for (let count = 0; count < 6; count += 1) {
    await ann.save(sale(count % 3 === 0 ? 'b' : 'a'));
    for (const line of [lines.hub, lines.shop]) line.reset();
  }
  await heal();

  expect(ann.screens.slice(1)).toEqual(
    ['0 b:2+1', '1 b:2+1', '2 b:2+1', '2 b:2+2', '3 b:2+2', '4 b:2+2'].map((rest) => `a:1+${rest}`),
  );
  expect(await storedAt('hub')).toBe('a:1+4 b:2+2');
  expect([...ann.codes]).toEqual([]);
});

it('answers a query at the server although the last write is at the other site', async () => {
  await using world = await World.open();
  const { shop, openUser } = await openSites(world);
  const ann = await openUser('ann', 'hub');
  shop.line.freeze();
  await ann.save(seatOf('a', 7));

  ann.moveTo('shop');
  const { data, errors } = await world.within(5_000, ann.client.execute('{ viewer { subject } }'));

  expect([data, errors]).toEqual([{ viewer: { subject: 'ann' } }, undefined]);
});

it('keeps a limited number of mutations, and none for one address', async () => {
  await using world = await World.open();
  const { shop, hub, openUser, heal } = await openSites(world);
  const ann = await openUser('ann', 'hub');
  const bob = await openUser('bob', 'hub', { sync: [{ collection: 'seats' }], url: `${hub.at(0).url}/graphql` });
  const sales = moveLimits.recentOperations + 5;
  shop.line.cut();
  await bob.save(sale('b'));
  for (let count = 0; count < sales; count += 1) await ann.client.execute(sale('a'));
  await ann.client.synced();

  ann.moveTo('shop');

  await ann.shows(`a:1+${moveLimits.recentOperations} b:2+0`);
  expect(await bob.storedKeys('recent ')).toEqual([]);
  await heal();
  expect(ann.screens.slice(-2)).toEqual([`a:1+${moveLimits.recentOperations} b:2+0`, `a:1+${sales} b:2+1`]);
  expect(await ann.storedKeys('recent ')).toHaveLength(moveLimits.recentOperations);
  expect([...ann.codes]).toEqual([]);
});

it('forgets the mutations of a row that is erased', async () => {
  await using world = await World.open();
  const { hub, openUser } = await openSites(world);
  const ann = await openUser('ann', 'hub');
  await ann.save(seatOf('a', 987_654));

  await erase(hub.at(0), 'seats', 'a');
  await ann.shows('b:2+0');

  expect(JSON.stringify([...(await ann.device.storage.read(''))])).not.toContain('987654');
});

it('brings back nothing that a restore has taken', async () => {
  await using world = await World.open();
  const { hub, shop, depot, openUser } = await openSites(world);
  const ann = await openUser('ann', 'hub');
  const backup = await hub.backup();
  for (const { line } of [shop, depot]) line.cut();
  await ann.save(creation('c'));
  await hub.restore(backup);
  await world.until(() => ann.client.status.get().lost.length > 0);

  ann.moveTo('shop');
  await ann.save(sale('a'));

  expect(ann.screens.slice(-2)).toEqual(['a:1+0 b:2+0', 'a:1+1 b:2+0']);
});
