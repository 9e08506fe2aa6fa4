/** Screens, scopes and mutations that reach beyond the spoke. */

import { beforeEach, describe, expect, it } from 'vitest';
import type { ClientOptions, Result } from '../../../../clients/client/api/types.ts';
import { claim, collection, defineCollections, signedIn, string } from '../../../../definitions/language.ts';
import { openWorld, pass, settled } from '../../../world/present.ts';
import { asAdmin, upsert } from '../../adapters/members.ts';
import { openShop, ownOrders, urlOf, watched } from './shop.ts';

beforeEach(openWorld);

const allOrders = '{ orders(orderBy: [{ item: ASC }]) { nodes { item } } }';
const own = '{ orders(where: { store: { eq: "7" } }) { nodes { item } } }';
const notes = '{ notes { nodes { text } } }';
const renameOrder = (id: string, item: string) =>
  `mutation { updateOrder(id: "${id}", set: { item: "${item}" }) { __typename } }`;

const orders = (...items: readonly string[]) => ({ orders: { nodes: items.map((item) => ({ item })) } });
const notesOf = (...texts: readonly string[]) => ({ notes: { nodes: texts.map((text) => ({ text })) } });
const codeOf = (result: Result | undefined) => result?.errors?.[0]?.extensions?.code;

const stored: readonly (readonly [string, Partial<ClientOptions>])[] = [
  ['scopes', { sync: [{ collection: 'orders' }, { collection: 'notes' }] }],
  ['autoSync', { autoSync: true }],
];

describe.each([...stored, ['nothing stored', {}] as const])('with %s', (_, options) => {
  it('the hub serves the first result of a screen outside the scope, and keeps it live', async () => {
    const { hub, openTill } = await openShop();
    await upsert(hub, 'notes', { _id: 'plan', text: 'plan' });
    const { client } = (await openTill('ann')).open(options);
    const screens = [watched(client, allOrders), watched(client, notes)] as const;
    await pass(30_000);

    await upsert(hub, 'orders', { _id: 'foreign', item: 'bun' });
    await settled();

    expect(screens[0].shown()).toEqual([orders('cake', 'tea'), orders('bun', 'tea')]);
    expect(screens[1].shown()).toEqual([notesOf('plan')]);
  });

  it('a query outside the scope has the present documents of the hub', async () => {
    const { hub, openTill } = await openShop();
    const { client } = (await openTill('ann')).open(options);
    expect((await client.execute(allOrders)).data).toEqual(orders('cake', 'tea'));
    await pass(30_000);

    await upsert(hub, 'orders', { _id: 'foreign', item: 'bun' });
    await settled();

    expect((await client.execute(allOrders)).data).toEqual(orders('bun', 'tea'));
    expect((await client.execute('{ order(id: "foreign") { item } }')).data).toEqual({ order: { item: 'bun' } });
  });

  it('without the hub, a screen that was never loaded has an error, until the hub is back', async () => {
    const ann = await (await openShop()).openTill('ann');
    ann.toHub.cut();
    const { client } = ann.open(options);
    const screen = watched(client, allOrders);
    await pass(20_000);

    expect(screen.results.filter(({ data }) => data?.orders)).toEqual([]);
    expect(screen.last()?.errors).toBeDefined();
    expect(codeOf(await client.execute(allOrders))).toBe('NOT_SYNCED');
    expect((await client.execute(own)).data).toEqual(orders('tea'));

    ann.toHub.heal();
    await pass(20_000);
    expect(screen.last()?.data).toEqual(orders('cake', 'tea'));
  });
});

it('a mutation that waits for the hub and shows no effect holds up only the rows that it names', async () => {
  const { hub, spoke, openTill } = await openShop();
  await upsert(hub, 'orders', { _id: 'other', store: '7', item: 'jam' });
  await upsert(hub, 'notes', { _id: 'plan', text: 'plan' });
  const ann = await openTill('ann');
  const { client } = ann.open();
  await settled();
  ann.toHub.cut();
  spoke.line.cut();
  await pass(5_000);

  void client.execute('mutation { updateNote(id: "plan", set: { text: "other" }) { __typename } }');
  await pass(1_000);
  await client.execute(renameOrder('own', 'bun'));
  await client.execute(renameOrder('other', 'pie'));
  await pass(2_000);
  expect(await asAdmin(spoke, allOrders)).toEqual(orders('bun', 'jam'));

  ann.toHub.heal();
  spoke.line.heal();
  await pass(60_000);
  expect(await asAdmin(hub, allOrders)).toEqual(orders('bun', 'cake', 'pie'));
  expect(await asAdmin(hub, notes)).toEqual(notesOf('other'));
});

describe.each(stored)('with %s', (_, options) => {
  it("without the hub, a screen keeps the hub's rows and follows the spoke's, also after a reload", async () => {
    const { hub, spoke, openTill } = await openShop();
    await upsert(hub, 'notes', { _id: 'plan', text: 'plan' });
    const ann = await openTill('ann');
    const tab = ann.open(options);
    const screens = [watched(tab.client, allOrders), watched(tab.client, notes)] as const;
    await settled();
    await tab.client.synced();

    ann.toHub.cut();
    spoke.line.cut();
    await upsert(spoke, 'orders', { _id: 'new', store: '7', item: 'jam' });
    await asAdmin(spoke, 'mutation { removeOrder(id: "own") { ids } }');
    await pass(5_000);
    expect(urlOf(tab.client)).toBe(ann.atSpoke);
    expect(screens[0].shown()).toEqual([orders('cake', 'tea'), orders('cake', 'jam')]);
    expect(screens[1].shown()).toEqual([notesOf('plan')]);

    await tab.close();
    const { client } = ann.open(options);
    await client.synced();
    expect((await client.execute(allOrders)).data).toEqual(orders('cake', 'jam'));
    expect((await client.execute(notes)).data).toEqual(notesOf('plan'));
    expect(client.status.get().lost).toEqual([]);

    await asAdmin(hub, 'mutation { removeOrder(id: "foreign") { ids } }');
    ann.toHub.heal();
    spoke.line.heal();
    const screen = watched(client, allOrders);
    await pass(30_000);
    expect(screen.last()?.data).toEqual(orders('jam'));
  });

  it.each([
    { unseen: 'pie', retained: [{ retained: [{ value: 'pie' }] }] },
    { unseen: undefined, retained: [] },
  ])('an edit of a kept row replaces only what the hub had sent: $unseen', async ({ unseen, retained }) => {
    const { hub, openTill } = await openShop();
    const ann = await openTill('ann');
    const { client } = ann.open(options);
    watched(client, allOrders);
    await settled();
    ann.toHub.cut();
    await pass(5_000);
    if (unseen) await upsert(hub, 'orders', { _id: 'foreign', item: unseen });
    // The spoke's tokens now name a later version of the hub than the kept row has.
    await upsert(hub, 'orders', { _id: 'own', item: 'jam' });
    await pass(5_000);

    await client.execute(renameOrder('foreign', 'bun'));
    ann.toHub.heal();
    await pass(30_000);

    expect(await asAdmin(hub, '{ order(id: "foreign") { item conflicts { retained { value } } } }')).toEqual({
      order: { item: 'bun', conflicts: retained },
    });
  });

  it("the hub neither wipes a spoke's local collection, nor takes its writes", async () => {
    const { hub, spoke, openTill } = await openShop();
    await upsert(spoke, 'notes', { _id: 'kitchen', text: 'kitchen' });
    const ann = await openTill('ann');
    const { client } = ann.open(options);
    const screen = watched(client, notes);
    await pass(30_000);
    await client.synced();
    ann.toHub.cut();
    await pass(5_000);
    ann.toHub.heal();

    ann.toSpoke.cut();
    await pass(20_000);
    expect(urlOf(client)).toBe(ann.atHub);
    await client.execute('mutation { createNote(note: { text: "soup" }) { __typename } }');
    await pass(20_000);
    ann.toSpoke.heal();
    await pass(60_000);

    expect(screen.results.filter(({ data }) => !JSON.stringify(data).includes('kitchen'))).toEqual([]);
    expect(await asAdmin(hub, notes)).toEqual(notesOf());
    expect(await asAdmin(spoke, '{ notes { totalCount } }')).toEqual({ notes: { totalCount: 2 } });
  });
});

it('a device returns to the spoke once the screen that needed the hub has closed', async () => {
  const ann = await (await openShop()).openTill('ann');
  const leader = ann.open({ autoSync: true }).client;
  const follower = ann.open({ autoSync: true }).client;
  watched(leader, own);
  watched(leader, '{ order(id: "own") { item } }');
  await pass(20_000);
  expect(ann.moves).toEqual([]);

  const screen = watched(follower, allOrders);
  await pass(120_000);
  expect([urlOf(leader), urlOf(follower)]).toEqual([ann.atHub, ann.atHub]);
  screen.stop();
  await pass(15_000);

  expect([urlOf(leader), urlOf(follower)]).toEqual([ann.atSpoke, ann.atSpoke]);
  expect(ann.moves).toEqual([1, 1, 0, 0]);
});

it('a scope that only the hub can load is an error of synced() and of the status', async () => {
  const ann = await (await openShop()).openTill('ann');
  ann.toHub.cut();
  const { client } = ann.open({ sync: [{ collection: 'orders' }] });

  await expect(client.synced()).rejects.toThrow('the spoke may lack documents of orders');
  await pass(2_000);
  expect(client.status.get().error?.code).toBe('NOT_SYNCED');

  ann.toHub.heal();
  await pass(20_000);
  await client.synced();
  expect(client.status.get().error).toBeUndefined();
  expect(await client.execute(allOrders)).toMatchObject({
    data: orders('cake', 'tea'),
    extensions: { source: 'device' },
  });
});

it("at the spoke, a window does not pass over the hub's rows beyond its edge", async () => {
  const { hub, openTill } = await openShop();
  await upsert(hub, 'orders', { _id: 'third', store: '8', item: 'pie' });
  const ann = await openTill('ann');
  const { client } = ann.open({ sync: [{ collection: 'orders', orderBy: { item: 'ASC' }, first: 1 }] });
  const first = (count: number) =>
    client.execute(`{ orders(orderBy: [{ item: ASC }], first: ${count}) { nodes { item } } }`);
  await client.synced();

  ann.toHub.cut();
  await pass(5_000);

  expect((await first(1)).data).toEqual(orders('cake'));
  expect(codeOf(await first(2))).toBe('NOT_SYNCED');
});

it('a live query outside the scope is served by the hub', async () => {
  const { client } = (await (await openShop()).openTill('ann')).open({});

  const screen = watched(client, 'subscription { orders(orderBy: [{ item: ASC }]) { nodes { item } } }');
  await pass(5_000);

  expect(screen.shown()).toEqual([orders('cake', 'tea')]);
});

describe.each([
  [
    'a collection that the spoke only reads',
    'mutation { updateDish(id: "tea", set: { name: "Chai" }) { __typename } }',
    '{ dish(id: "tea") { name } }',
    { dish: { name: 'Chai' } },
  ],
  [
    'a new document outside the filter',
    'mutation { createOrder(order: { store: "9", item: "pie" }) { __typename } }',
    allOrders,
    orders('cake', 'pie', 'tea'),
  ],
  ['an edit outside the filter', renameOrder('foreign', 'bun'), allOrders, orders('bun', 'tea')],
  ['a removal outside the filter', 'mutation { removeOrder(id: "foreign") { __typename } }', allOrders, orders('tea')],
  [
    "a collection of the hub's",
    'mutation { createNote(note: { text: "plan" }) { __typename } }',
    notes,
    notesOf('plan'),
  ],
])('a mutation of %s', (_, mutation, query, expected) => {
  it('reaches the hub', async () => {
    const { hub, openTill } = await openShop();
    const ann = await openTill('ann');
    const { client } = ann.open({ sync: [ownOrders, { collection: 'menu' }] });
    await client.synced();

    expect((await client.execute(mutation)).errors).toBeUndefined();
    await pass(3_000);

    expect(await asAdmin(hub, query)).toEqual(expected);
    await pass(15_000);
    expect(client.status.get()).toMatchObject({ url: ann.atSpoke, waiting: 0, refused: [] });
  });

  it('waits for the hub across a reload, and lets the sales pass', async () => {
    const { hub, spoke, openTill } = await openShop();
    const ann = await openTill('ann');
    const options = { sync: ['orders', 'menu', 'notes'].map((collection) => ({ collection })) };
    const tab = ann.open(options);
    await tab.client.synced();
    ann.toHub.cut();
    await pass(5_000);

    await tab.client.execute(mutation);
    await tab.client.execute('mutation { updateOrder(id: "own", increment: { quantity: 1 }) { __typename } }');
    await pass(30_000);
    await tab.close();
    const { client } = ann.open(options);
    await pass(30_000);
    expect(await asAdmin(spoke, '{ order(id: "own") { quantity } }')).toEqual({ order: { quantity: 1 } });
    expect(client.status.get()).toMatchObject({ waiting: 1, refused: [] });

    ann.toHub.heal();
    await pass(60_000);
    expect(await asAdmin(hub, query)).toEqual(expected);
    expect(client.status.get()).toMatchObject({ waiting: 0, refused: [] });
  });
});

it("a client with only the spoke's address gets the spoke's part, and its refusals", async () => {
  const ann = await (await openShop()).openTill('ann');
  const { client } = ann.open({ url: String(ann.atSpoke) });

  expect((await client.execute(allOrders)).data).toEqual(orders('tea'));
  expect(codeOf(await client.execute(renameOrder('foreign', 'bun')))).toBe('DOCUMENT_NOT_FOUND');
});

it("a device stays at the spoke if its user's read rule hides all that the spoke lacks", async () => {
  const ofStore = { store: { eq: claim('store') } };
  const collections = defineCollections(
    {
      menu: collection('Dish', { name: string() }),
      orders: collection('Order', { store: string(), item: string() }, { access: { read: signedIn(ofStore) } }),
    },
    { spokes: { shop: { orders: { where: ofStore, write: true } } } },
  );
  const ann = await (await openShop({ collections })).openTill('ann');
  const { client } = ann.open({ sync: [{ collection: 'orders' }] });
  const screen = watched(client, allOrders);

  await client.synced();
  await pass(5_000);

  expect(screen.shown()).toEqual([orders('tea')]);
  expect(ann.moves).toEqual([]);
});

it('a device whose addresses all lead to the spoke takes the part that it has', async () => {
  const { spoke, openTill } = await openShop();
  const ann = await openTill('ann');
  ann.toHub.leadTo(spoke);
  const { client } = ann.open({ sync: [{ collection: 'orders' }] });

  await client.synced();

  expect((await client.execute(allOrders)).data).toEqual(orders('tea'));
});
