import { fileURLToPath } from 'node:url';
import { beforeAll, expect, it } from 'vitest';
import { deciderLimits } from '../../../common/limits/unique-values.ts';
import type { ShopOptions } from '../../world/hub.ts';
import { settled, shareWorld } from '../../world/present.ts';
import { openHeadOffice, withPeople } from '../sites/shops.ts';

let hub: Awaited<ReturnType<typeof openHeadOffice>>;
type Person = typeof hub.ann;

shareWorld();
beforeAll(async () => {
  const settings = { COLLECTIONS: fileURLToPath(new URL('./collections.ts', import.meta.url)) };
  hub = await openHeadOffice({ replicas: 2, settings });
});

/** Ann and Bob work at the store that ends the name. */
async function openShop(name: string, options?: ShopOptions) {
  const store = name.replace(/^.*-/, '');
  const staff = ['ann', 'bob'].map((user) => `{ _id: "${store}-${user}", store: "${store}", user: "${user}" }`);
  await hub.admin.write(`upsertStore(store: { _id: "${store}" }) { __typename }
    upsertMany(collection: "staff", documents: [${staff}]) { __typename }`);
  return withPeople(await hub.openSpoke(name, options));
}

async function cut(shop: Awaited<ReturnType<typeof openShop>>): Promise<void> {
  const name = shop.tideline.replica.hub.status?.name;
  shop.line.cut();
  const spokes = async () => (await hub.admin.query('{ replica { spokes { name state } } }')).replica.spokes;
  await settled();
  expect(await spokes()).toContainEqual({ name, state: 'OFFLINE' });
  expect((await shop.ann.query('{ replica { hub { state } } }')).replica.hub.state).toBe('OFFLINE');
}

/** @returns the field `it { it { it } }`, or the code of the error */
async function outcomeOf(person: Person, fields: string): Promise<number | string> {
  const { data, errors } = await person.post('graphql', { query: `mutation { ${fields} }` });
  return errors?.[0].extensions.code ?? data.it.it.it;
}

const sell = (person: Person, store: string, fields = '') =>
  outcomeOf(
    person,
    `it: upsertOrder(order: { store: "${store}", ${fields} }) { it: order { it: receipt } }
    updateStore(id: "${store}", increment: { sold: 1 }) { __typename }`,
  );

const register = (person: Person, name: string) =>
  outcomeOf(person, `it: upsertGuest(guest: { email: "${name}@example.com" }) { it: guest { it: card } }`);

const change = (id: string, fields: string) => `${id}: updateOrder(id: "${id}", set: { ${fields} }) { __typename }`;

async function receiptsOf(person: Person, store: string): Promise<Record<string, number>> {
  const query = `{ orders(where: { storeId: { eq: "${store}" } }, first: 1000) { nodes { _id receipt } } }`;
  return Object.fromEntries((await person.query(query)).orders.nodes.map(Object.values));
}

async function decidersOf(store: string) {
  const { replica } = await hub.admin.query('{ replica { deciders { fixed spoke isHandingOver } } }');
  const all: { fixed: { store: string }; spoke: string | null; isHandingOver: boolean }[] = replica.deciders;
  return all.flatMap((one) => (one.fixed.store === store ? `${one.spoke}${one.isHandingOver ? ' leaves' : ''}` : []));
}

const duplicatesAt = async (admin: Person) =>
  (await admin.query('{ replica { duplicates { collection fields ids } } }')).replica.duplicates;

it('S42: two shops sell through cuts beside web orders, and each sale keeps a number of its own', async () => {
  await using east = await openShop('east', { replicas: 2 });
  await using west = await openShop('west', { at: 1 });
  const answered: Record<string, number | string>[] = [];

  const trading = Object.entries({ east, west }).map(async ([store, shop], place) => {
    const sales: Record<string, number | string> = {};
    let count = 0;
    const trade = async (person: Person) => {
      for (let round = 0; round < 3; round += 1) {
        const id = `${store}${count++}`;
        sales[id] = await sell(person, store, `_id: "${id}"`);
      }
    };
    for (let cuts = 0; cuts < 2; cuts += 1) {
      await settled();
      await Promise.all([shop.ann, shop.bob, hub.ann, hub.bob].map(trade));
      await cut(shop);
      const [web] = await Promise.all([sell(hub.bob, store), trade(shop.ann), trade(shop.bob)]);
      expect(web).toBe('STORE_UNAVAILABLE');
      shop.line.heal();
    }
    answered[place] = sales;
  });
  await Promise.all(trading);
  await settled();

  for (const [place, [store, shop]] of Object.entries({ east, west }).entries())
    for (const { ann, admin } of [hub, shop]) {
      const receipts = await receiptsOf(ann, store);
      expect(receipts).toEqual(answered[place]);
      expect(Object.values(receipts).sort((a, b) => a - b)).toEqual(Array.from({ length: 36 }, (_, at) => at + 1));
      expect([(await ann.read('stores', store)).sold, await admin.refused()]).toEqual([36, []]);
    }
});

it('a wiped shop goes on after archived and removed receipts, and knows the archived codes', async () => {
  {
    await using shop = await openShop('north');
    for (const id of ['n1', 'n2', 'n3']) await sell(shop.ann, 'north', `_id: "${id}", code: "${id}"`);
    await settled();
    await hub.ann.write(['n1', 'n2', 'n3'].map((id) => change(id, 'archived: true')).join(' '));
    await settled();
    expect([await receiptsOf(shop.ann, 'north'), await sell(shop.ann, 'north', 'code: "n1"')]).toEqual([
      {},
      'NOT_UNIQUE',
    ]);
  }
  {
    await using shop = await openShop('north');
    shop.line.cut();
    expect(await sell(shop.ann, 'north', 'code: "n2"')).toBe('NOT_UNIQUE');
    expect(await sell(shop.ann, 'north', '_id: "n2"')).toBe('FORBIDDEN');
    expect(await sell(shop.ann, 'north', '_id: "n4"')).toBe(4);
    await shop.ann.write('removeOrder(id: "n4") { __typename }');
    await hub.ann.write(change('n2', 'code: null'));
    shop.line.heal();
    await settled();
  }
  await using shop = await openShop('north');
  shop.line.cut();
  expect(await sell(shop.ann, 'north', 'code: "n2"')).toBe(5);
});

it('S42: of tills that register the same guest at once, one wins, and a till without a link says so', async () => {
  await using one = await openShop('one');
  await using two = await openShop('two', { at: 1 });

  const outcomes = await Promise.all([one.ann, one.bob, two.ann].map((person) => register(person, 'eva')));
  expect(outcomes.sort()).toEqual([1, 'NOT_UNIQUE', 'NOT_UNIQUE']);
  expect(await register(two.bob, 'EVA')).toBe('NOT_UNIQUE');
  await cut(one);

  expect(await register(one.ann, 'max')).toBe('STORE_UNAVAILABLE');
  expect(await register(hub.ann, 'max')).toBe(2);
});

it('S42: a second spoke of a store asks the first, swaps values, and uses no number for a write that fails', async () => {
  await using till = await openShop('till-south');
  await using kiosk = await openShop('kiosk-south');
  expect(await decidersOf('south')).toEqual(['till-south', 'till-south']);

  expect(await sell(till.ann, 'south', '_id: "s1", code: "a"')).toBe(1);
  expect(await sell(kiosk.ann, 'south', 'code: "a"')).toBe('NOT_UNIQUE');
  expect(await sell(kiosk.eve, 'south')).toBe('FORBIDDEN');
  expect(await sell(kiosk.ann, 'south', '_id: "s2", code: "b"')).toBe(2);
  await kiosk.ann.write(`${change('s1', 'code: "b"')} ${change('s2', 'code: "a"')}`);

  await settled();
  expect(await till.ann.read('orders', 's1')).toMatchObject({ code: 'b' });
});

it('S42: a shop goes on after the numbers that the admin imports at the hub', async () => {
  await using shop = await openShop('old');
  const length = deciderLimits.batchRecords + 1;
  const documents = Array.from({ length }, (_, at) => `{ store: "old", archived: true, receipt: ${at + 1} }`);

  await hub.admin.write(`upsertMany(collection: "orders", documents: [${documents}, { store: "old" }]) { __typename }`);

  expect(await sell(shop.ann, 'old')).toBe(length + 2);
});

it('a hand-over waits for the sales of a shop that is away, and a forgotten shop leaves its keys', async () => {
  await using till = await openShop('till-port');
  await using kiosk = await openShop('kiosk-port');
  till.line.cut();

  await hub.admin.write('handOverKeys(from: "till-port", to: "kiosk-port")');
  expect(await decidersOf('port')).toEqual(['till-port leaves', 'till-port leaves']);
  expect(await sell(till.ann, 'port')).toBe(1);
  till.line.heal();
  await settled();
  expect(await decidersOf('port')).toEqual(['kiosk-port', 'kiosk-port']);
  expect(await sell(kiosk.ann, 'port')).toBe(2);
  await settled();
  kiosk.line.cut();
  await hub.admin.write('forgetSpoke(name: "kiosk-port")');

  expect(await decidersOf('port')).toEqual(['till-port', 'till-port']);
  expect(await sell(hub.bob, 'port')).toBe(3);
  expect((await hub.admin.send('handOverKeys(to: "nobody")')).outcome).toBe('BAD_USER_INPUT');
  expect((await hub.ann.send('handOverKeys(from: "till-port")')).outcome).toBe('FORBIDDEN');
});

it('a spoke that fixes another field of a key asks the shop whose part overlaps with its own', async () => {
  await using shop = await openShop('mall');
  await using campaign = await openShop('gifts', { kind: 'campaign' });
  await hub.admin.write('upsertOrder(order: { _id: "m1", store: "mall" }) { __typename }');
  await settled();

  const [given, sold] = await Promise.all([
    shop.ann.send(change('m1', 'code: "gift"')),
    sell(campaign.ann, 'mall', 'code: "gift"'),
  ]);

  expect([given.outcome, sold]).toBeOneOf([
    ['ok', 'NOT_UNIQUE'],
    ['NOT_UNIQUE', 2],
  ]);
  const { deciders } = (await hub.admin.query('{ replica { deciders { fixed spoke candidates } } }')).replica;
  expect(deciders).toContainEqual({ fixed: { code: 'gift' }, spoke: null, candidates: ['gifts'] });
});

it('a spoke whose token names another store lets go of the former one', async () => {
  {
    await using van = await openShop('van-fair');
    await sell(van.ann, 'fair');
    await settled();
  }

  await using _ = await openShop('van-fair', { claims: { store: 'beach' } });

  await settled();
  expect(await decidersOf('fair')).toEqual(['null', 'null']);
  expect([await decidersOf('beach'), await sell(hub.bob, 'fair')]).toEqual([['van-fair', 'van-fair'], 2]);
});

it('after a forced hand-over both documents with a value stay, can be edited, and are listed', async () => {
  await using shop = await openShop('isle');
  shop.line.cut();
  await hub.admin.write('handOverKeys(from: "isle", force: true)');

  expect([await sell(hub.bob, 'isle', '_id: "i1"'), await sell(shop.ann, 'isle', '_id: "i2"')]).toEqual([1, 1]);
  shop.line.heal();
  await settled();

  for (const { ann, admin } of [hub, shop]) {
    const duplicate = { collection: 'orders', fields: ['store', 'receipt'], ids: ['i1', 'i2'] };
    await settled();
    expect(await duplicatesAt(admin)).toEqual([duplicate]);
    const findings = await admin.query('{ replica { inspection { linkFindings { text } } } }');
    expect(JSON.stringify(findings)).toContain('share unique values in store and receipt of orders');
    await ann.write(`${change('i1', 'note: "x", store: "isle"')} ${change('i2', 'note: "y"')}`);
  }
  await hub.admin.write('upsert(collection: "orders", document: { _id: "i1", receipt: 2 }) { __typename }');
  expect([await duplicatesAt(hub.admin), await sell(shop.ann, 'isle')]).toEqual([[], 3]);
});
