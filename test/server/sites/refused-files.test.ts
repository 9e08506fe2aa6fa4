/** The attachments of writes that a hub refuses, and applies later. */
import { expect, it } from 'vitest';
import type { HubSite } from '../../servers/sites.ts';
import { eventually } from '../../servers/wait.ts';
import {
  admin,
  collectForMonths,
  countAt,
  download,
  forge,
  openShops,
  order,
  orderWith,
  put,
  recordFor,
  stateAt,
} from './files.ts';
import { ordering } from './shop.ts';

async function applyRefused(hub: HubSite, applied: number) {
  await expect.poll(() => countAt(hub, '__refusedWrites')).toBe(applied);
  const mutation = 'mutation { it: applyRefusedWrites(until: "2200-01-01T00:00:00Z") { applied } }';
  expect((await hub.ask(mutation, {}, admin)).data).toEqual({ it: { applied } });
}

it.each([true, false])(
  'S51: the file of a refused write comes when that is applied, months later (linked: %s)',
  async (isLinked) => {
    await using own = await openShops();
    await own.ask(ordering('7r', '8'), {}, admin);
    await using spoke = await own.openSpoke('store-7');
    await order(spoke, '7r', 'a receipt');
    await expect.poll(() => countAt(spoke, '__refusedWrites')).toBe(1);
    await collectForMonths(spoke);
    if (!isLinked) spoke.link.cut();

    await applyRefused(own, 1);
    await collectForMonths(own);
    spoke.link.heal();

    await eventually('the hub has the file', () => countAt(own) === 0);
    expect(await download(own, '7r')).toBe('a receipt');
  },
);

it('S51: an applied write gives no file of another store, whose id is all that the spokes know', async () => {
  await using own = await openShops();
  const file = await order(own, '8a', 'the payroll');
  await own.ask(ordering('7taken', '8'), {}, admin);
  await using spoke = await own.openSpoke('store-7');
  await using twin = await own.openSpoke('store-2', { claims: { store: '7' } });
  await forge(spoke, { '7bare': orderWith(file) });
  await expect.poll(() => countAt(own, '__refusedWrites')).toBe(1);
  await forge(twin, { [file]: recordFor('the payroll', 'a.txt').fields, '7claim': orderWith(file) });
  await stateAt(spoke, '7claim').toBe('NONE');
  await put(spoke, '7taken', file);

  await applyRefused(own, 2);

  await expect.poll(() => countAt(spoke, '__refusedWrites')).toBe(0);
  for (const id of ['7bare', '7taken'])
    for (const at of [own, spoke]) expect(await download(at, id)).toBe('ATTACHMENT_UNAVAILABLE');
  expect(await download(own, '8a')).toBe('the payroll');
});

it('S51: an applied write keeps a file that the spoke had copied without fetching it', async () => {
  await using own = await openShops();
  const file = await order(own, '7a', 'the plan');
  await own.ask(ordering('7taken', '8'), {}, admin);
  await using spoke = await own.openSpoke('store-7');
  await stateAt(spoke, '7a').toBe('REMOTE');
  await put(spoke, '7taken', file);
  await put(own, '7a', null);

  await applyRefused(own, 1);

  expect([await download(own, '7taken'), countAt(own)]).toEqual(['the plan', 0]);
});

it('S51: a spoke sends a file that another store has uploaded too, once its write is applied', async () => {
  await using own = await openShops();
  await order(own, '8a', 'the logo');
  await own.ask(ordering('7taken', '8'), {}, admin);
  await using spoke = await own.openSpoke('store-7');
  await order(spoke, '7taken', 'the logo');

  await applyRefused(own, 1);

  await expect.poll(() => download(own, '7taken')).toBe('the logo');
});
