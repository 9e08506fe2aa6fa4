/** The attachments of writes that a hub refuses, and applies later. */
import { expect, it } from 'vitest';
import { eventually } from '../../servers/wait.ts';
import { admin, collectForMonths, countAt, download, openShops, order } from './files.ts';
import { ordering } from './shop.ts';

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

    const { data } = await own.ask(
      'mutation { it: applyRefusedWrites(until: "2200-01-01T00:00:00Z") { applied } }',
      {},
      admin,
    );
    await collectForMonths(own);
    spoke.link.heal();

    expect(data).toEqual({ it: { applied: 1 } });
    await eventually('the hub has the file', () => countAt(own) === 0);
    expect(await download(own, '7r')).toBe('a receipt');
  },
);
