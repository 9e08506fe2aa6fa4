/** Counters by key and removals of keys beside the other features, for a member. */
import { describe, expect, it } from 'vitest';
import { z } from 'zod';
import * as t from '../../../definitions/language.ts';
import { bearer, tokenOf } from '../../server/identity/tokens.ts';
import { World } from '../../world/world.ts';
import { editing, first, openShop, reading, selection, shopWith } from './shop.ts';

const manyKeys = Object.fromEntries(Array.from({ length: 1_000 }, (_, key) => [key, 1]));

const mistakes: readonly (readonly [Record<string, unknown>, string])[] = [
  [{ increment: { stock: 1 } }, 'increment.stock: must be an object'],
  [{ increment: { stock: null } }, 'increment.stock: must be an object'],
  [{ increment: { stock: { 'a.b': '1' } } }, 'increment.stock["a.b"]: must be the number'],
  [{ increment: { stock: JSON.parse('{"__proto__":1}') } }, '__proto__'],
  [{ increment: { stock: { $5: 1, tea: 1 } } }, 'must not begin with $'],
  [{ set: { stock: { $5: 1, tea: 1 } } }, 'must not begin with $'],
  [{ increment: { bins: { top: { label: 1 } } } }, 'increment.bins.top.label: is not defined as a counter'],
  [{ increment: { stock: manyKeys } }, 'increment.stock: stock would have more than 1000'],
  [{ discard: { bins: ['__proto__'] } }, 'discard.bins.0: __proto__ cannot be a key'],
  [{ removeKeys: ['extra.__proto__'] }, '__proto__ cannot be a key'],
  [{ removeKeys: ['extra.'] }, 'is malformed'],
  [{ removeKeys: ['extra'] }, 'or use remove'],
  [{ removeKeys: ['place.flor'] }, 'place.flor is not defined'],
  [{ removeKeys: ['tags.a'] }, 'tags is a set, which has no keys: use discard'],
  [{ removeKeys: ['place.floor', 'place.city'] }, 'removeKeys.1: place.city is required'],
  [{ removeKeys: ['place.editor'] }, 'place.editor is set by the server'],
  [{ removeKeys: ['place.code'] }, 'you may not read place.code'],
];

it('an offline device refuses bad input as the server does', async () => {
  await using world = await World.open();
  const { ask, openPhone } = await openShop(world);
  const { device, client } = await openPhone('ann');
  device.goOffline();

  for (const [changes, message] of mistakes) {
    const refusal = [{ message: expect.stringContaining(message), extensions: { code: 'BAD_USER_INPUT' } }];
    expect.soft((await ask(editing, changes)).errors).toMatchObject(refusal);
    expect.soft((await client.execute(editing, changes)).errors).toMatchObject(refusal);
  }
});

it('rules and beforeCommit judge each key', async () => {
  await using world = await World.open();
  const { site, asAnn } = await openShop(world);
  const till = bearer(await tokenOf({ sub: 'till', roles: ['till'] }));
  const codeOf = async (changes: object, headers = asAnn) =>
    (await site.at(0).ask(editing, changes, headers)).errors[0]?.extensions?.code;

  expect(await codeOf({ increment: { stock: { jam: 1 } } }, till)).toBeUndefined();
  expect(await codeOf({ increment: { bins: { top: { items: 1 } } } }, till)).toBe('FORBIDDEN');
  expect(await codeOf({ removeKeys: ['stock.tea'], increment: { stock: { tea: 1 } } }, till)).toBe('FORBIDDEN');
  expect(await codeOf({ increment: { cash: { euro: 1 } } })).toBe('FORBIDDEN');
  expect(await codeOf({ removeKeys: ['cash.euro'] })).toBe('FORBIDDEN');
  expect(await codeOf({ increment: { stock: { tea: -6 } } })).toBe('OUT_OF_STOCK');
});

it('a shared resolver writes by key offline, and a sink learns the keys', async () => {
  await using world = await World.open();
  const { ask, openPhone, delivered } = await openShop(world);
  const { device, client } = await openPhone('ann');
  const shelved = shopWith({
    stock: { tea: 4 },
    bins: { top: { label: 'Top', items: 3 } },
    place: { city: 'Kiel', floor: null },
    extra: { panels: first.extra.panels },
  });

  device.goOffline();
  expect((await client.execute(`mutation { shop: shelve ${selection} }`)).data).toEqual(shelved);
  device.goOnline();
  await client.synced();
  await world.pass(30_000);

  expect((await ask(reading)).data).toEqual(shelved);
  expect(delivered.at(-1)).toMatchObject({
    paths: expect.arrayContaining(['stock.tea', 'bins.top.items', 'place.floor', 'extra.theme']),
    after: { stock: { tea: 4 } },
  });
});

it('an undo brings keys back, and keeps later increments', async () => {
  await using world = await World.open();
  const { ask, openPhone } = await openShop(world);
  const { client } = await openPhone('ann');
  const removeKeys = ['stock.tea', 'bins.top', 'place.floor', 'extra.panels["a.b"]'];
  const { extensions } = await client.execute(editing, { removeKeys, increment: { stock: { jam: 2 } } });
  await client.synced();
  await ask(editing, { increment: { stock: { jam: 1 } } });

  const { transaction } = z.object({ transaction: z.string() }).parse(extensions?.causality);
  const undo = 'mutation ($transaction: ID!) { undo(transaction: $transaction) { restored } }';
  expect((await client.execute(undo, { transaction })).errors).toBeUndefined();
  await ask(editing, { increment: { stock: { tea: 1 }, bins: { top: { items: 1 } } } });
  await world.settled();

  expect((await ask(reading)).data).toEqual(
    shopWith({ stock: { tea: 6, jam: 1 }, bins: { top: { label: 'Top', items: 3 } } }),
  );
});

it('REST counts and discards by key', async () => {
  await using world = await World.open();
  const { site, ask, asAnn } = await openShop(world);
  const value = [
    { method: 'increment', path: 'stock["a.b"]', value: 2 },
    { method: 'set', path: 'stock.tea', value: 9 },
    { method: 'discard', path: 'extra', value: ['panels'] },
  ];

  await fetch(new URL('/api/v1/store/write', site.at(0).url), {
    method: 'POST',
    headers: { ...asAnn, 'content-type': 'application/json' },
    body: JSON.stringify({ commands: [{ method: 'update', collection: 'shops', id: 's', value }] }),
  });

  expect((await ask(reading)).data).toEqual(shopWith({ stock: { 'a.b': 2, tea: 9 }, extra: { theme: 'dark' } }));
});

it('a filter takes a missing key for 0, also with an index, and the generic API sorts by a key', async () => {
  await using world = await World.open();
  const shops = t.collection('Shop', { stock: t.mapOf(t.counter(), { index: true }) });
  const collections = t.defineCollections({ shops }, { api: { generic: true } });
  const server = (await world.openSite({ collections })).at(0);
  await server.run(`mutation {
    upsertShops(documents: [{ _id: "a", stock: { tea: 3 } }, { _id: "b" }, { _id: "c", stock: { tea: -1 } }]) { __typename } }`);
  const found = (...ids: string[]) => ({ nodes: ids.map((_id) => ({ _id })) });

  expect(
    await server.run(`{
      out: shops(where: { stock: { key: "tea", lte: 0 } }) { nodes { _id } }
      documents(collection: "shops", orderBy: { path: "stock.tea", direction: DESC }) { nodes { _id } } }`),
  ).toEqual({ out: found('b', 'c'), documents: found('a', 'c', 'b') });
});

describe('a mapOf whose kind changes', () => {
  const numbers = { shops: t.collection('Shop', { stock: t.mapOf(t.int()) }) };
  const counters = { shops: t.collection('Shop', { stock: t.mapOf(t.counter()) }) };
  const upsert = (tea: number) =>
    `mutation { upsertShop(shop: { _id: "s", stock: { tea: ${tea} } }) { shop { stock } } }`;
  const sale = 'mutation { updateShop(id: "s", increment: { stock: { tea: -1 } }) { shop { stock } } }';

  it('counts on from its numbers, and takes an upsert that was queued before', async () => {
    await using world = await World.open();
    const site = await world.openSite({ collections: numbers });
    const server = site.at(0);
    await server.run(upsert(5));
    const device = await world.openDevice({ name: 'phone', server });
    const { client } = device.openTab({ sync: [{ collection: 'shops' }] });
    await client.synced();
    device.goOffline();
    await client.execute(upsert(7));

    await site.deploy({ collections: counters });
    device.goOnline();
    await client.synced();
    await world.settled();

    for (const { errors } of [await client.execute(upsert(8)), await server.ask(upsert(8))])
      expect(errors).toMatchObject([{ extensions: { code: 'TYPE_MISMATCH' } }]);
    expect(await server.run(sale)).toEqual({ updateShop: { shop: { stock: { tea: 6 } } } });
  });

  it('takes an upsert in place of a former counter', async () => {
    await using world = await World.open();
    const site = await world.openSite({ collections: counters });
    await site.at(0).run(upsert(5));

    await site.deploy({ collections: numbers });

    expect(await site.at(0).run(upsert(7))).toEqual({ upsertShop: { shop: { stock: { tea: 7 } } } });
  });
});
