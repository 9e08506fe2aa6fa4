/** A device with bearer tokens gets, stores, renews and uses its offline pass by itself. */
import { beforeEach, expect, it } from 'vitest';
import { encryptedStorage } from '../../../../clients/encryption/encryption.ts';
import { joinRoom } from '../../../../clients/presence/room.ts';
import { memoryStorage } from '../../../../clients/storage/memory-storage.ts';
import { endSessions, hour } from '../../../server/passes/shop.ts';
import { openWorld, pass, settled, until } from '../../../world/present.ts';
import { World } from '../../../world/world.ts';
import { key } from '../../encryption/keys.ts';
import { openSites, openTill, ordersAt, passKeysOf } from './till.ts';

beforeEach(openWorld);

const within5s = (condition: () => boolean) => World.present.within(5_000, until(condition));

/** Notes the path and the kind of credential of each request. */
function recorder() {
  const requests: string[] = [];
  const send = (url: string, init: RequestInit) => {
    const [, header = ''] = /^Bearer (\w+)/.exec(new Headers(init.headers).get('authorization') ?? '') ?? [];
    const isPass = Buffer.from(header, 'base64url').toString().includes('tideline-pass');
    requests.push(`${new URL(url).pathname} ${isPass ? 'pass' : 'token'}`);
    return fetch(url, init);
  };
  return { requests, fetch: send };
}

it.each(['gives the old token', 'throws', 'rejects', 'hangs'] as const)(
  'two tills sell through an outage, a restart of the spoke and a reload, while accessToken %s',
  async (provider) => {
    const { hub, shop } = await openSites();
    const tills = [await openTill('ann', shop), await openTill('bob', shop, hub)] as const;
    let [ann, bob] = [tills[0].open(), tills[1].open()];
    await settled();

    shop.line.cut();
    tills[1].device.lineAt(1).cut();
    for (const till of tills) till.provider = provider;
    // One sale a second shows that the expiry of the sockets' tokens interrupts the sync only for a moment.
    await pass(50_000);
    for (let second = 10; second < 25; second += 1) {
      await ann.sell(`${second}`);
      await World.present.within(
        2_000,
        until(() => bob.orders?.endsWith(`${second}`) === true),
      );
      await pass(1_000);
    }
    await shop.restart();
    for (const tab of [ann, bob]) expect([...tab.errors]).toEqual([]);
    for (const tab of [ann, bob]) tab.leave();
    [ann, bob] = [tills[0].open(), tills[1].open()];
    expect(await bob.sell('late')).not.toHaveProperty('errors');
    await within5s(() => ann.orders?.endsWith('24 late') === true);

    expect((await ann.client.execute('{ viewer { subject } }')).data).toEqual({ viewer: { subject: 'ann' } });
    expect([...ann.errors, ...bob.errors]).toEqual([]);
    shop.line.heal();
    await pass(60_000);
    expect(await ordersAt(hub)).toBe(ann.orders);
  },
);

it('files and presence use the pass, also without WebSockets', async () => {
  const { shop } = await openSites();
  const proxy = await World.present.openProxy([shop], { upgrades: 'refuse' });
  const tills = [await openTill('ann', shop), await openTill('bob', proxy)] as const;
  const [ann, bob] = [tills[0].open(), tills[1].open()];
  await ann.sell('a');
  await pass(10_000);
  shop.line.cut();
  for (const till of tills) till.provider = 'gives the old token';
  await pass(90_000);

  const { id } = await ann.client.files.add(Uint8Array.of(1, 2, 3));
  await ann.client.execute(`mutation { updateOrder(id: "a", set: { receipt: "${id}" }) { __typename } }`);
  await World.present.within(5_000, ann.client.synced());
  const rooms = [ann, bob].map(({ client }) => joinRoom(client.connection, { collection: 'orders', id: 'a' }, 1));
  await pass(5_000);

  expect([...(await bob.client.files.bytes(id))]).toEqual([1, 2, 3]);
  expect(rooms.map(({ members }) => members.get().length)).toEqual([2, 2]);
  expect([...ann.errors, ...bob.errors]).toEqual([]);
  for (const room of rooms) room.leave();
});

it('a valid token is preferred, also on the socket, as soon as there is one again', async () => {
  const { shop } = await openSites();
  const till = await openTill('ann', shop);
  const { requests, fetch } = recorder();
  const ann = till.open({ fetch });
  await ann.sell('a');
  await settled();
  expect(requests.filter((request) => request.endsWith('pass'))).toEqual([]);
  till.provider = 'gives the old token';
  await pass(90_000);
  await ann.sell('b');
  await settled();
  expect(requests.at(-1)).toMatch(/pass$/);

  const sockets = till.device.line.webSockets;
  till.provider = 'works';
  await pass(5_000);
  await ann.sell('c');
  await settled();

  expect(requests.at(-1)).toMatch(/token$/);
  expect(till.device.line.webSockets).toBe(sockets + 1);
});

it('a pass is renewed, and the status says when it has run out; writes then wait for a token', async () => {
  const { shop } = await openSites();
  const till = await openTill('ann', shop);
  const ann = till.open();
  await pass(7 * 60_000);
  shop.line.cut();
  till.provider = 'throws';

  shop.clock.jump(2 * hour - 5 * 60_000);
  await pass(10_000);
  expect([...ann.errors]).toEqual([]);
  shop.clock.jump(5 * 60_000);
  await pass(10_000);
  await ann.sell('a');
  await pass(30_000);

  const error = { code: 'UNAUTHENTICATED', message: expect.stringMatching(/^the offline pass has run out/) };
  expect(ann.client.status.get()).toMatchObject({ waiting: 1, refused: [], error });
  shop.clock.jump(-2 * hour);
  till.provider = 'works';
  await pass(15_000);
  expect(ann.client.status.get()).toMatchObject({ waiting: 0, refused: [], error: undefined });
});

it.each(['gives the old token', 'throws'] as const)(
  'at the hub, writes wait while accessToken %s',
  async (provider) => {
    const { hub, shop } = await openSites();
    const till = await openTill('ann', shop, hub);
    const first = till.open();
    await settled();
    till.provider = provider;
    first.leave();
    await pass(90_000);
    till.device.line.cut();

    const ann = till.open();
    await ann.sell('a');
    await pass(30_000);

    const waits = { url: till.device.urls[1], waiting: 1, refused: [], error: { code: 'UNAUTHENTICATED' } };
    expect(ann.client.status.get()).toMatchObject(waits);
    till.provider = 'works';
    await pass(15_000);
    expect(await ordersAt(hub)).toBe('a');
  },
);

it('a pass from the hub serves at a spoke that the device has never met', async () => {
  const { hub, shop } = await openSites();
  const till = await openTill('ann', hub, shop);
  const ann = till.open();
  await settled();
  till.provider = 'hangs';
  for (const line of [till.device.line, shop.line]) line.cut();
  await pass(90_000);

  await ann.sell('a');
  await settled();

  expect(await ordersAt(shop)).toBe('a');
});

it('endSessions at a cut-off spoke stops a device that has only its pass', async () => {
  const { shop } = await openSites();
  const till = await openTill('ann', shop);
  const ann = till.open();
  await settled();
  shop.line.cut();
  till.provider = 'throws';
  await pass(90_000);

  await endSessions(shop, 'ann');
  await ann.sell('a');
  await pass(30_000);

  expect(await ordersAt(shop)).toBe('');
  expect(ann.client.status.get().error?.message).toMatch(/sessions of this subject ended/);
});

it.each(['in the page', 'between two pages'])('a sign-out %s deletes the pass', async (when) => {
  const { shop } = await openSites();
  const till = await openTill('ann', shop);
  let ann = till.open();
  await ann.sell('a');
  await settled();
  expect(await passKeysOf(till.device)).toEqual(['1 "subject ann" pass']);
  shop.line.cut();

  till.provider = 'gives none';
  if (when === 'between two pages') {
    ann.leave();
    ann = till.open();
  }
  await pass(when === 'in the page' ? 3_000 : 35_000);
  expect(await passKeysOf(till.device)).toEqual([]);
  till.provider = 'throws';
  await pass(10_000);

  expect(ann.orders ?? '').toBe('');
});

it('a page whose session is restored a moment after its start keeps the pass', async () => {
  const { shop } = await openSites();
  const till = await openTill('ann', shop);
  const first = till.open();
  await settled();
  first.leave();
  shop.line.cut();
  await pass(90_000);

  till.provider = 'gives none';
  const ann = till.open();
  await pass(3_000);
  till.provider = 'gives the old token';
  await pass(40_000);
  await ann.sell('a');
  await settled();

  expect(await ordersAt(shop)).toBe('a');
});

it('clear deletes the pass, and another tab neither uses it nor stores it again', async () => {
  const { shop } = await openSites();
  const till = await openTill('ann', shop);
  const [one, other] = [till.open(), till.open()];
  await settled();

  till.provider = 'throws';
  await one.client.clear();
  await pass(90_000);
  await other.sell('a');
  await pass(10_000);

  expect(await passKeysOf(till.device)).toEqual([]);
  expect(await ordersAt(shop)).toBe('');
});

it("a user without a pass never gets another user's, also after a reload", async () => {
  const { shop } = await openSites();
  const till = await openTill('ann', shop);
  const first = till.open();
  await settled();
  shop.line.cut();
  till.user = 'bob';
  await pass(5_000);
  till.provider = 'gives the old token';
  await pass(90_000);

  await first.sell('a');
  await pass(10_000);
  expect(first.client.status.get().error?.message).toMatch(/token has expired/);
  first.leave();
  till.provider = 'throws';
  const { data } = await till.open().client.execute('{ viewer { subject } }');

  expect(data).toBeUndefined();
  expect(await ordersAt(shop)).toBe('');
});

it('an encrypted storage hides the pass, and gives it to the next page', async () => {
  const { shop } = await openSites();
  const till = await openTill('ann', shop);
  const disk = memoryStorage();
  const first = till.open({ storage: encryptedStorage(disk, key) });
  await settled();
  await first.close();
  shop.line.cut();
  till.provider = 'throws';

  await till.open({ storage: encryptedStorage(disk, key) }).sell('a');
  await settled();

  expect(await ordersAt(shop)).toBe('a');
  expect(JSON.stringify([...(await disk.read(''))])).not.toMatch(/ pass|eyJhbGci/);
});

it('without OFFLINE_PASS_HOURS a device asks for no pass, and stores nothing of passes', async () => {
  const { shop } = await openSites({ settings: { OFFLINE_PASS_HOURS: '' } });
  const till = await openTill('ann', shop);
  const { requests, fetch } = recorder();
  await till.open({ fetch }).sell('a');
  await pass(90_000);

  expect(requests.filter((request) => request.includes('pass'))).toEqual([]);
  expect([...(await till.device.storage.read('')).keys()].filter((key) => key.includes('pass'))).toEqual([]);
});
