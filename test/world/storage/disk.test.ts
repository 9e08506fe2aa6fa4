/** The simulated storage fails in the ways that the schedules rely on. */
import { expect, it } from 'vitest';
import { Page } from '../platform/page.ts';
import { World } from '../world.ts';
import { Disk } from './disk.ts';

function openDisk(world: World) {
  const disk = new Disk(world.scheduler, world.randomOf('disk'));
  const open = (name: string) => {
    const page = new Page(world, world.browser, name);
    const storage = disk.storageOf(page);
    return { page, storage, set: (key: string, value: unknown) => storage.update([], () => new Map([[key, value]])) };
  };
  return { disk, one: open('one'), other: open('other'), stored: async () => [...(await disk.contents.read(''))] };
}

it('rejects only the changes that grow while it is full', async () => {
  await using world = await World.open();
  const { disk, one, stored } = openDisk(world);
  await one.set('a', 'long');

  disk.fail('is full');

  await expect(one.set('a', 'much longer')).rejects.toMatchObject({ name: 'QuotaExceededError' });
  await one.set('a', 'so');
  expect(await stored()).toEqual([['a', 'so']]);
});

it.each([
  ['is blocked', 'SecurityError'],
  ['is lost', 'UnknownError'],
] as const)('rejects each call of the page whose storage %s', async (fault, name) => {
  await using world = await World.open();
  const { disk, one, other } = openDisk(world);

  disk.fail(fault, one.page);

  await expect(one.storage.read('')).rejects.toMatchObject({ name });
  await expect(one.set('a', 1)).rejects.toMatchObject({ name });
  await other.set('a', 2);
  expect([one, other].map(({ page }) => disk.hasFailed(page, 0))).toEqual([true, false]);
});

it('lets other pages pass a hanging page, whose calls later go on in their order', async () => {
  await using world = await World.open();
  const { disk, one, other, stored } = openDisk(world);
  disk.fail('hangs', one.page);
  const calls = [one.set('a', 1), one.set('a', 2)];
  await other.set('b', 3);
  await world.pass(60_000);
  expect(await stored()).toEqual([['b', 3]]);

  disk.heal();
  await Promise.all(calls);

  expect(Object.fromEntries(await stored())).toEqual({ a: 2, b: 3 });
});

it('holds all pages behind a hanging commit, until its page closes', async () => {
  await using world = await World.open();
  const { disk, one, other, stored } = openDisk(world);
  let hasRun = false;
  disk.fail('hangs in a commit', one.page);
  void one.storage.update([], () => {
    hasRun = true;
    return new Map([['a', 1]]);
  });
  const waiting = other.set('a', 2);
  await world.pass(60_000);
  expect([hasRun, disk.hasFailed(other.page, 60_000), await stored()]).toEqual([true, true, []]);

  one.page.kill();
  await waiting;

  expect(await stored()).toEqual([['a', 2]]);
});
