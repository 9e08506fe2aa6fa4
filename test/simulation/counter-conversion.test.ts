/** A number that was stored before the definition had a counter in its place. */
import { expect, it } from 'vitest';
import { bob, counting, setting, siteWith, unsetting, updating } from './earlier-site.ts';

const plain = (value: number) => updating({ kind: 'set', path: ['stock'], value, as: 'REGISTER' });

async function siteWithTen(wasCounter = false) {
  const site = await siteWith({});
  if (wasCounter) await site.write(site.a, counting(700));
  await site.write(site.a, plain(10));
  await site.settle();
  return site;
}

it.each([false, true])('two replicas that convert at once lose no increment (over a counter: %s)', async (was) => {
  const { a, b, world, outcome } = await siteWithTen(was);

  await world.until(Promise.all([a.send(counting(1)), b.send(counting(2)), a.send(counting(4))]));

  expect(await outcome()).toEqual([{ stock: 17 }, []]);
});

it.each(['a', 'b'] as const)('a conversion at %s does not undo a number that is set meanwhile', async (at) => {
  const site = await siteWithTen();
  const other = site[at === 'a' ? 'b' : 'a'];

  await site.world.until(
    Promise.all([other.send(unsetting('stock'), setting('stock', 100)), site[at].send(counting(1))]),
  );

  expect(await site.outcome()).toEqual([{ stock: 101 }, []]);
});

it.each([10, 20])('increments that were made offline add to the number that is there by then, %i', async (stock) => {
  const { a, b, write, goOffline, arrive, settle, outcome } = await siteWithTen();
  const [ofAnn, ofBob] = [await goOffline(), await goOffline(bob)];
  if (stock !== 10) await write(a, plain(stock));

  await arrive(a, ofAnn, counting(1));
  await settle();
  await arrive(b, ofBob, counting(2));
  await arrive(a, ofAnn, counting(4));

  expect(await outcome()).toEqual([{ stock: stock + 7 }, []]);
});
