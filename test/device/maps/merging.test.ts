/** Two members count and remove by key at once: on devices that restart offline, and at linked sites. */
import { describe, expect, it } from 'vitest';
import { World } from '../../world/world.ts';
import { editing, first, openShop, options, reading, shopWith } from './shop.ts';

type Changes = Record<string, unknown>;

const count = (stock: object) => ({ increment: { stock } });
const odd = (by: number) => ({ 'a.b': by, 'say "x"': by, '': by, constructor: by, ['k'.repeat(3_000)]: by });
const noTea = { discard: { stock: ['tea'] } };

const stories: readonly (readonly [name: string, one: Changes, other: Changes, merged: object])[] = [
  ['increments of a new key add up', count({ jam: 2, tea: -1 }), count({ jam: 3 }), { stock: { jam: 5, tea: 4 } }],
  ['a key may be any text', count(odd(1)), count(odd(2)), { stock: { tea: 5, ...odd(3) } }],
  [
    'increments within a new object add up',
    { increment: { bins: { low: { items: 1 } } } },
    { increment: { bins: { low: { items: 2 } } } },
    { bins: { ...first.bins, low: { items: 3 } } },
  ],
  ['a removal leaves the unseen increment', noTea, count({ tea: 2 }), { stock: { tea: 2 } }],
  ['two removals count once', noTea, { removeKeys: ['stock.tea'] }, { stock: {} }],
  [
    'a new start keeps the unseen increment',
    { ...noTea, ...count({ tea: 9 }) },
    count({ tea: 2 }),
    { stock: { tea: 11 } },
  ],
  [
    'a new map keeps the unseen increments',
    { set: { stock: { tea: 9 } } },
    count({ tea: 2, jam: 1 }),
    { stock: { tea: 11, jam: 1 } },
  ],
  [
    'a first number keeps the unseen increment',
    { set: { stock: { jam: 9 } } },
    count({ jam: 1 }),
    { stock: { jam: 10 } },
  ],
  [
    'a removed object comes back with the unseen increment alone',
    { removeKeys: ['bins.top'] },
    { increment: { bins: { top: { items: 1 } } } },
    { bins: { top: { items: 1 } } },
  ],
  [
    'removals of different keys both count',
    { removeKeys: ['extra.panels["a.b"]', 'place.floor', 'extra.none.deeper'] },
    { discard: { extra: ['theme'] } },
    { extra: { panels: { left: true } }, place: { city: 'Kiel', floor: null } },
  ],
  [
    'a write wins over a removal',
    { removeKeys: ['extra.theme'] },
    { set: { extra: { theme: 'light' } } },
    { extra: { theme: 'light' } },
  ],
];

describe.each(stories)('%s', (_, one, other, merged) => {
  it.each([
    ['in this order', [one, other]],
    ['in the other order', [other, one]],
  ])('on devices that arrive %s', async (_, edits) => {
    await using world = await World.open();
    const { site, ask, openPhone } = await openShop(world);
    const phones = [];
    for (const [replica, name] of ['ann', 'bob'].entries()) {
      const { device, tab } = await openPhone(name, replica);
      device.goOffline();
      const { data } = await tab.client.execute(editing, edits[replica]);
      await tab.close();
      const { client } = device.openTab(options);
      expect({ updateShop: (await client.execute(reading)).data }).toEqual(data);
      phones.push({ device, client, data });
    }

    for (const [place, { device, client, data }] of phones.entries()) {
      device.goOnline();
      await client.synced();
      await world.settled();
      if (place === 0) expect({ updateShop: (await ask(reading)).data }).toEqual(data);
    }

    for (const replica of site.replicas) expect((await ask(reading, {}, replica)).data).toEqual(shopWith(merged));
    for (const { client } of phones) expect((await client.execute(reading)).data).toEqual(shopWith(merged));
    expect(world.errors).toEqual([]);
  });

  it('at a hub and a spoke', async () => {
    await using world = await World.open();
    const { site, ask } = await openShop(world);
    const spoke = await site.openSpoke('north', { kind: 'branch' });
    await world.settled();

    spoke.line.cut();
    expect((await ask(editing, one, spoke.at(0))).errors).toEqual([]);
    await ask(editing, other);
    spoke.line.reopen();
    await world.pass(30_000);

    for (const server of [site.at(1), spoke.at(0)])
      expect((await ask(reading, {}, server)).data).toEqual(shopWith(merged));
  });
});

it('a new number becomes a conflict if the server cannot tell own increments from unseen ones', async () => {
  await using world = await World.open();
  const { ask, openPhone } = await openShop(world);
  const { device, client } = await openPhone('bob');
  device.goOffline();
  await ask(editing, count({ tea: 2 }));
  await world.pass(1_000);

  await client.execute(editing, count({ tea: 1 }));
  await client.execute(editing, { set: { stock: { tea: 5 } } });
  device.goOnline();
  await client.synced();

  const { data } = await ask('{ shop(id: "s") { conflicts { path shown { value } retained { value } } } }');
  expect(data).toEqual({ shop: { conflicts: [{ path: 'stock.tea', shown: { value: 3 }, retained: [{ value: 5 }] }] } });
});
