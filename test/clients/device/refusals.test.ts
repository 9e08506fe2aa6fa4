/** The mutations that the server refuses, and their retries. */
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import type { Client, ClientOptions } from '../../../clients/client/api/types.ts';
import { allowLoggedError } from '../../servers/failure-guard.ts';
import type { WorldServer } from '../../world/server.ts';
import { World } from '../../world/world.ts';
import { asAdmin, upsert } from '../adapters/members.ts';
import { addLine, addOrder, app, codeOf, openDevice, orderOn, refusals, shop } from './shop.ts';

let world: World;
let server: WorldServer;
beforeAll(async () => {
  world = await World.open();
  server = await world.openServer(shop);
});
afterAll(() => world[Symbol.asyncDispose]());

const open = (options: Partial<ClientOptions> = {}, at = server) => openDevice(at, options);

describe('a refused mutation', () => {
  it('outlasts a restart, and is retried once, with the ids that later mutations name', async () => {
    const { device, client } = await open();
    device.goOffline();
    const { _id } = Object(await client.execute(addOrder, { code: 'taken' })).data.upsertOrder.order;
    await client.execute(addLine, { order: _id });
    await upsert(server, 'orders', { code: 'taken' });
    device.goOnline();
    await client.synced();
    await client.close();

    const next = await device.syncedTab(app);
    const [order, line] = next.status.get().refused;
    expect([order?.document, order?.variables, await orderOn(next, _id)]).toEqual([addOrder, { code: 'taken' }, null]);
    const results = await Promise.all([order?.retry({ code: 'free' }), line?.retry(), line?.retry()]);
    await next.synced();

    expect(results.map((result) => result && codeOf(result))).toEqual([undefined, undefined, 'BAD_USER_INPUT']);
    expect(refusals(next)).toEqual([]);
    expect(
      await asAdmin(server, `{ lines(where: { orderId: { eq: "${_id}" } }) { nodes { order { code } } } }`),
    ).toEqual({
      lines: { nodes: [{ order: { code: 'free' } }] },
    });
  });

  it('V5: is one whose resolver keeps failing, so that later ones arrive', async () => {
    allowLoggedError('a fault of the app');
    const { client } = await open();

    await client.execute('mutation { crash }');
    await client.execute(addOrder, { code: 'after the crash' });

    await world.pass(60_000);
    expect(client.status.get().waiting).toBe(0);
    expect(refusals(client)).toEqual(['INTERNAL_SERVER_ERROR']);
  });

  it('is one whose answer was lost for longer than the site keeps keys', async () => {
    const { device, client } = await open();
    await client.execute(addOrder, { code: 'before' });
    await client.synced();
    device.webSocket.cut();
    device.http.loseAnswers();
    await client.execute(addOrder, { code: 'forgotten' });
    const count = '{ orders(where: { code: { eq: "forgotten" } }) { totalCount } }';
    await world.settled();
    expect(await asAdmin(server, count)).toEqual({ orders: { totalCount: 1 } });
    const { keys } = server.tideline.replica;
    using _found = vi.spyOn(keys, 'fingerprintOf').mockReturnValue(undefined);
    using _kept = vi.spyOn(keys, 'reachBackTo').mockReturnValue(false);

    device.webSocket.leadTo(0);
    await client.synced();

    expect(refusals(client)).toEqual(['IDEMPOTENCY_EXPIRED']);
    expect((await client.execute(count)).data).toEqual({ orders: { totalCount: 1 } });
  });
});

describe('a removal that would take an unseen write is refused, and can be retried', () => {
  const byId = 'mutation ($id: ID!) { removeOrder(id: $id) { ids } }';
  const optimistic = { dropOrder: () => true };
  const left = (id: string) =>
    asAdmin(server, `{ order(id: "${id}") { _id } lines(where: { orderId: { eq: "${id}" } }) { totalCount } }`);

  async function expectRefusedOnce(client: Client, id: string): Promise<void> {
    await client.synced();
    expect(refusals(client)).toEqual(['PRECONDITION_FAILED']);
    expect(await left(id)).toEqual({ order: { _id: id }, lines: { totalCount: 1 } });

    await client.status.get().refused[0]?.retry();
    await client.synced();

    expect([refusals(client), await left(id)]).toEqual([[], { order: null, lines: { totalCount: 0 } }]);
  }

  it.for([
    ['by id', byId],
    ['by filter', 'mutation ($id: ID!) { removeOrders(where: { _id: { eq: $id } }) { ids } }'],
    ['by a custom mutation', 'mutation ($id: ID!) { dropOrder(id: $id) }'],
  ])('%s', async ([id = '', removal = '']) => {
    await upsert(server, 'orders', { _id: id });
    const { device, client } = await open({ optimistic });
    device.goOffline();
    await world.settled();
    expect(client.status.get().isConnected).toBe(false);
    await asAdmin(server, addLine, { order: id });

    await client.execute(removal, { id });
    device.goOnline();

    await expectRefusedOnce(client, id);
  });

  it('if the device is online, and the write lies outside its filter', async () => {
    await upsert(server, 'orders', { _id: 'online' });
    const gifts = { collection: 'lines', where: { kind: { eq: 'gift' } } };
    const { client } = await open({ sync: [{ collection: 'orders' }, gifts] });
    await asAdmin(server, addLine, { order: 'online' });

    await client.execute(byId, { id: 'online' });

    await expectRefusedOnce(client, 'online');
  });

  it('if the write came just after it, in a collection that is not synced', async () => {
    await upsert(server, 'orders', { _id: 'overtaken' });
    const { device, client } = await open({ sync: [{ collection: 'orders' }] });
    device.goOffline();

    await client.execute(byId, { id: 'overtaken' });
    await world.pass(2);
    await asAdmin(server, addLine, { order: 'overtaken' });
    device.goOnline();

    await expectRefusedOnce(client, 'overtaken');
  });

  it('if the write is to a hidden field, which causes no event', async () => {
    await upsert(server, 'deals', { _id: 'priced', name: 'ships' });
    const { client } = await open({ sync: [{ collection: 'deals' }] });
    await upsert(server, 'deals', { _id: 'priced', margin: 'high' });
    await client.execute('mutation { removeDeal(id: "priced") { ids } }');
    await client.synced();
    expect(refusals(client)).toEqual(['PRECONDITION_FAILED']);

    await client.status.get().refused[0]?.retry();
    await client.synced();

    expect([refusals(client), await asAdmin(server, '{ deal(id: "priced") { _id } }')]).toEqual([[], { deal: null }]);
  });
});
