/** The attachments of writes that a hub refuses, and applies later. */
import { beforeEach, expect, it } from 'vitest';
import type { Hub } from '../../world/hub.ts';
import { openWorld, settled } from '../../world/present.ts';
import { admin, countAt, download, forge, order, orderWith, put, recordFor, stateOf } from './files.ts';
import { ordering } from './shop.ts';
import { collectForMonths, openShops } from './world-shops.ts';

beforeEach(openWorld);

async function applyRefused(hub: Hub, applied: number) {
  await settled();
  expect(countAt(hub, '__refusedWrites')).toBe(applied);
  const mutation = 'mutation { it: applyRefusedWrites(until: "2200-01-01T00:00:00Z") { applied } }';
  expect((await hub.ask(mutation, {}, admin)).data).toEqual({ it: { applied } });
}

it.each([true, false])(
  'the file of a refused write comes when that is applied, months later (linked: %s)',
  async (isLinked) => {
    const own = await openShops();
    await own.ask(ordering('7r', '8'), {}, admin);
    const spoke = await own.openSpoke('store-7');
    await order(spoke, '7r', 'a receipt');
    await settled();
    expect(countAt(spoke, '__refusedWrites')).toBe(1);
    await collectForMonths(spoke);
    if (!isLinked) spoke.line.cut();

    await applyRefused(own, 1);
    await collectForMonths(own);
    spoke.line.heal();

    await settled();
    expect(countAt(own)).toBe(0);
    expect(await download(own, '7r')).toBe('a receipt');
  },
);

it('an applied write gives no file of another store, whose id is all that the spokes know', async () => {
  const own = await openShops();
  const file = await order(own, '8a', 'the payroll');
  await own.ask(ordering('7taken', '8'), {}, admin);
  const spoke = await own.openSpoke('store-7');
  const twin = await own.openSpoke('store-2', { claims: { store: '7' } });
  await forge(spoke, { '7bare': orderWith(file) });
  await settled();
  expect(countAt(own, '__refusedWrites')).toBe(1);
  await forge(twin, { [file]: recordFor('the payroll', 'a.txt').fields, '7claim': orderWith(file) });
  await settled();
  expect(await stateOf(spoke, '7claim')).toBe('NONE');
  await put(spoke, '7taken', file);

  await applyRefused(own, 2);

  await settled();
  expect(countAt(spoke, '__refusedWrites')).toBe(0);
  for (const id of ['7bare', '7taken'])
    for (const at of [own, spoke]) expect(await download(at, id)).toBe('ATTACHMENT_UNAVAILABLE');
  expect(await download(own, '8a')).toBe('the payroll');
});

it('an applied write keeps a file that the spoke had copied without fetching it', async () => {
  const own = await openShops();
  const file = await order(own, '7a', 'the plan');
  await own.ask(ordering('7taken', '8'), {}, admin);
  const spoke = await own.openSpoke('store-7');
  await settled();
  expect(await stateOf(spoke, '7a')).toBe('REMOTE');
  await put(spoke, '7taken', file);
  await put(own, '7a', null);

  await applyRefused(own, 1);

  expect([await download(own, '7taken'), countAt(own)]).toEqual(['the plan', 0]);
});

it('a spoke sends a file that another store has uploaded too, once its write is applied', async () => {
  const own = await openShops();
  await order(own, '8a', 'the logo');
  await own.ask(ordering('7taken', '8'), {}, admin);
  const spoke = await own.openSpoke('store-7');
  await order(spoke, '7taken', 'the logo');

  await applyRefused(own, 1);

  await settled();
  expect(await download(own, '7taken')).toBe('the logo');
});
