/** The client's tokens, conflicts, scopes and limits. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import type { Client, ClientOptions } from '../../../clients/client/api/types.ts';
import { syncLimits } from '../../../common/limits/devices.ts';
import { tokenOf } from '../../server/identity/tokens.ts';
import type { WorldServer } from '../../world/server.ts';
import { World } from '../../world/world.ts';
import { asAdmin, closedSite, upsert } from '../adapters/members.ts';
import { addLine, addOrder, app, codeOf, oneOrder, openDevice, orderOn, refusals, setNote, shop } from './shop.ts';
import { Device, newMember } from './site.ts';

let world: World;
let server: WorldServer;
beforeAll(async () => {
  world = await World.open();
  server = await world.openServer(shop);
});
afterAll(() => world[Symbol.asyncDispose]());
afterEach(() => void vi.restoreAllMocks());

const open = (options: Partial<ClientOptions> = {}, at = server) => openDevice(at, options);

function lower(limit: keyof typeof syncLimits, value: number): void {
  const former = { ...syncLimits };
  Object.assign(syncLimits, { [limit]: value });
  onTestFinished(() => void Object.assign(syncLimits, former));
}

it('follows the claims of a new token of the same user', async () => {
  await upsert(server, 'deals', { _id: 'secret', name: 'ships', margin: 'high' });
  const [boss, clerk] = [await tokenOf({ sub: 'eve', roles: ['boss'] }), await tokenOf({ sub: 'eve' })];
  let token = boss;
  const margin = '{ deal(id: "secret") { margin } }';
  const accessToken = () => token;
  const [{ client }, { client: unscoped }] = [
    await open({ accessToken, sync: [{ collection: 'deals' }] }),
    await open({ accessToken, sync: [] }),
  ];
  let watched: unknown;
  unscoped.watch(margin, {}, ({ data }) => {
    watched = data;
  });

  for (const [next, value] of [
    [boss, 'high'],
    [clerk, null],
    [boss, 'high'],
  ] as const) {
    token = next;
    await client.synced();

    expect((await client.execute(margin)).data).toEqual({ deal: { margin: value } });
    await world.settled();
    expect(watched).toEqual({ deal: { margin: value } });
  }
});

it.for(['iat', 'nonce'])('keeps its WebSocket if each token has another %s', async (claim) => {
  let count = 0;
  const { device, client } = await open({ accessToken: () => tokenOf({ sub: 'eve', [claim]: ++count }) });

  await client.execute(addOrder);
  await client.synced();

  expect(device.sockets).toHaveLength(1);
});

it('leaves the alias __proto__ to the server', async () => {
  const { client } = await open();

  expect(JSON.stringify((await client.execute('{ __proto__: order(id: "none") { _id } }')).data)).toBe(
    '{"__proto__":null}',
  );
});

it('is loading from the call that adds a scope until the device has its rows', async () => {
  const { client } = await openDevice(server, { sync: [] });

  client.sync({ collection: 'orders' });
  expect(client.status.get().loading).toBeDefined();
  await new Promise<void>((resolve) => client.status.subscribe(() => client.status.get().loading ?? resolve()));

  expect((await client.execute('{ orders { totalCount } }')).extensions.source).toBe('device');
});

describe('a mutation replaces what its user saw', () => {
  it('so a value that arrives under an open form stays as a conflict', async () => {
    await upsert(server, 'orders', { _id: 'form', note: 'first' });
    const { client } = await open();
    const basedOn = client.basedOn();
    await asAdmin(server, setNote, { id: 'form', note: 'theirs' });
    await client.synced();

    await client.execute(setNote, { id: 'form', note: 'mine' }, { basedOn });
    await client.synced();

    expect(await orderOn(client, 'form')).toMatchObject({ conflicts: [{ retained: [{ value: 'theirs' }] }] });
  });

  it('and outside the scopes, all that is older', async () => {
    const { client } = await open();
    await upsert(server, 'syncs', { _id: 'late' });
    await client.synced();

    await client.execute('mutation { dropSync(id: "late") }');
    await client.synced();

    expect(await asAdmin(server, '{ sync(id: "late") { _id } }')).toEqual({ sync: null });
  });
});

it("gives the server's result or refusal of a mutation outside the scopes, in any tab", async () => {
  await upsert(server, 'orders', { _id: 'remote' });
  const { device, client } = await open({ sync: [] });
  const leader = await device.syncedTab({ ...app, sync: [] });

  for (const tab of [client, leader]) {
    expect(await tab.execute(setNote, { id: 'remote', note: 'new' })).toMatchObject({
      data: { updateOrder: { order: { note: 'new' } } },
      extensions: { source: 'server' },
    });
    expect(codeOf(await tab.execute(setNote, { id: 'missing' }))).toBe('DOCUMENT_NOT_FOUND');
  }
  device.goOffline();

  expect(codeOf(await client.execute(setNote, { id: 'remote' }))).toBe('NOT_SYNCED');
  const refusal = { variables: { id: 'missing' }, error: { code: 'DOCUMENT_NOT_FOUND' } };
  expect(leader.status.get()).toMatchObject({ waiting: 0, refused: [refusal, refusal] });
});

it('sends hundreds of queued mutations in a few requests', async () => {
  await upsert(server, 'orders', { _id: 'busy' });
  const { device, client } = await open();
  device.goOffline();
  for (let at = 1; at <= 300; at += 1) await client.execute(setNote, { id: 'busy', note: `note ${at}` });
  using fetched = vi.spyOn(globalThis, 'fetch');

  device.goOnline();
  await client.synced();

  expect(fetched.mock.calls.length).toBeLessThan(30);
  expect(await orderOn(client, 'busy')).toEqual({ code: null, note: 'note 300', conflicts: [] });
});

describe('a scope that cannot be synced', () => {
  async function refusalOf(client: Client, scope: Parameters<Client['sync']>[0]) {
    const added = client.sync(scope);
    const error = await client.synced().catch((thrown: unknown) => thrown);
    expect(client.status.get().error).toBe(error);
    await added.evict();
    await client.synced();
    expect(client.status.get().error).toBeUndefined();
    return error;
  }
  const naming = (code: string, text: string) => ({ code, message: expect.stringContaining(text) });

  it('is named with its fault', async () => {
    const { client } = await open();

    expect(await refusalOf(client, { collection: 'odrers' })).toMatchObject(naming('BAD_USER_INPUT', 'odrers'));
    expect(await refusalOf(client, { collection: 'syncs', where: { ntoe: { eq: '' } } })).toMatchObject(
      naming('BAD_USER_INPUT', 'unknown field "ntoe"'),
    );
  });

  it.for(['declared', 'added'])('comes back if it is %s, and one deploy has lacked its collection', async (kind) => {
    await using lacking = await world.openServer({ ...closedSite });
    await using device = await Device.open(await newMember('ann'), server, lacking);
    const options = { optimistic: {}, sync: kind === 'declared' ? [{ collection: 'syncs' }] : [] };
    let client = device.tab(options);
    if (kind === 'added') client.sync({ collection: 'syncs' });
    await client.synced();
    device.goOnline(1);
    await world.settled();
    expect(client.status.get().error?.code).toBe('BAD_USER_INPUT');
    if (kind === 'added') {
      await client.close();
      client = device.tab(options);
      await world.settled();
      expect(client.status.get().error?.errors[0]?.extensions?.scope).toEqual({ collection: 'syncs' });
    }

    device.goOnline(0);

    await world.settled();
    expect(client.status.get().error).toBeUndefined();
    await client.synced();
    expect((await client.execute('{ syncs { totalCount } }')).extensions.source).toBe('device');
  });

  it('is not stored if it has never loaded', async () => {
    const { device, client } = await open();
    client.sync({ collection: 'odrers' });
    await expect(client.synced()).rejects.toMatchObject(naming('BAD_USER_INPUT', 'odrers'));
    await client.close();

    expect((await device.syncedTab(app)).status.get().error).toBeUndefined();
  });

  it('is one past the limit of scopes or rows', async () => {
    for (const note of ['a', 'b', 'c']) await upsert(server, 'syncEvents', { note });
    const { client } = await open({ sync: [{ collection: 'syncEvents', where: { note: { eq: 'a' } } }] });

    lower('rows', 3);
    expect(await refusalOf(client, { collection: 'syncEvents' })).toMatchObject(naming('PAYLOAD_TOO_LARGE', '3 rows'));
    lower('scopes', 1);
    expect(await refusalOf(client, { collection: 'syncs' })).toMatchObject(naming('BAD_USER_INPUT', '1 scopes'));
  });

  it('reads a collection that is not trusted, while trusted mutations arrive and others are handed back', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'trusted-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const TRUSTED_DOCUMENTS = join(folder, 'manifest.json');
    writeFileSync(TRUSTED_DOCUMENTS, JSON.stringify({ any: addOrder.replaceAll(' ', '\n') }));
    const settings = { ...shop, TRUSTED_DOCUMENTS, TRUSTED_DOCUMENTS_ONLY: 'true', TRUSTED_COLLECTIONS: 'lines' };
    const strict = await world.openServer(settings);
    onTestFinished(() => strict[Symbol.asyncDispose]());
    const { client } = await open({ sync: [{ collection: 'lines' }] }, strict);

    await client.execute(addLine, { order: 'any' });
    await client.execute(addOrder);
    await client.synced();
    expect(await asAdmin(strict, '{ orders { totalCount } }')).toEqual({ orders: { totalCount: 1 } });

    expect(refusals(client)).toEqual(['UNTRUSTED_DOCUMENT']);
    for (const scope of [{ collection: 'orders' }, { collection: 'lines', where: { order: { is: {} } } }])
      expect(await refusalOf(client, scope)).toMatchObject(naming('UNTRUSTED_DOCUMENT', 'use "orders"'));
  });
});

it('refuses a mutation past the limit of the outbox', async () => {
  const { device, client } = await open();
  lower('operations', 2);
  device.goOffline();

  const results = await Promise.all([1, 2, 3].map(() => client.execute(addOrder)));

  expect(results.map(codeOf)).toEqual([undefined, undefined, 'PAYLOAD_TOO_LARGE']);
});

it('names a wrong option, and the reason why it knows no user', async () => {
  const { device } = await open();
  expect(() => device.tab({ url: '/graphql' })).toThrow(/^url: /);
  expect(() => device.tab(Object({ accessToken: 'a token' }))).toThrow(/^accessToken: /);

  const client = device.tab({ accessToken: () => 'junk' });

  expect(codeOf(await client.execute(addOrder))).toBe('UNAUTHENTICATED');
  expect(client.status.get().error?.code).toBe('UNAUTHENTICATED');
});

it('sends a mutation although every second request fails', async () => {
  const { client } = await open();
  const passOn = fetch;
  let requests = 0;
  using _ = vi
    .spyOn(globalThis, 'fetch')
    .mockImplementation(async (...request) =>
      requests++ % 2 === 0 ? await passOn(...request) : new Response('', { status: 502 }),
    );

  await client.execute(addOrder);

  await world.settled();
  expect(client.status.get()).toMatchObject({ waiting: 0, refused: [] });
});

it('takes the rows out of its own watches when it is cleared', async () => {
  const { client } = await open();
  const codes: unknown[] = [];
  client.watch('{ orders { totalCount } }', {}, (result) => codes.push(codeOf(result)));
  await client.synced();

  await client.clear();

  expect(codes).toEqual([undefined, 'NOT_SYNCED']);
});

it('keeps an unseen value as a conflict if the mutation also writes outside the scopes', async () => {
  await upsert(server, 'orders', { _id: 'mixed', note: 'first' });
  const { device, client } = await open();
  device.goOffline();
  await asAdmin(server, setNote, { id: 'mixed', note: 'theirs' });

  await client.execute(`mutation {
    updateOrder(id: "mixed", set: { note: "mine" }) { __typename }
    upsertSync(sync: { _id: "mixed" }) { __typename }
  }`);
  device.goOnline();
  await client.synced();

  expect(await orderOn(client, 'mixed')).toMatchObject({ conflicts: [{ retained: [{ value: expect.any(String) }] }] });
});

it('does not send the whole outbox again after each refusal', async () => {
  await upsert(server, 'orders', { _id: 'gone' });
  const { device, client } = await open();
  device.goOffline();
  await asAdmin(server, 'mutation { removeOrder(id: "gone") { ids } }');
  for (let at = 0; at < 60; at += 1) await client.execute(setNote, { id: 'gone', note: `note ${at}` });
  using fetched = vi.spyOn(globalThis, 'fetch');

  device.goOnline();
  await client.synced();

  expect(refusals(client)).toHaveLength(60);
  expect(fetched.mock.calls.flatMap(([, init]) => JSON.parse(String(init?.body))).length).toBeLessThan(60 * 12);
});

it('gives up a query at a network that has gone silent', async () => {
  const { device, client } = await open();
  device.http.loseAnswers();

  expect(codeOf(await client.execute('{ syncs { totalCount } }'))).toBe('NOT_SYNCED');
});

it('keeps a value as a conflict that arrived beneath an unsent edit, but not one that was shown', async () => {
  await upsert(server, 'orders', { _id: 'typed', note: 'first' });
  const { device, client } = await open();
  device.http.cut();
  await client.execute(setNote, { id: 'typed', note: 'mi' });
  await upsert(server, 'orders', { _id: 'typed', note: 'unseen', code: 'seen' });
  await world.settled();
  expect(await orderOn(client, 'typed')).toMatchObject({ note: 'mi', code: 'seen' });

  await client.execute(setNote, { id: 'typed', note: 'mine' });
  await client.execute('mutation { updateOrder(id: "typed", remove: [code]) { __typename } }');
  device.goOnline();
  await client.synced();

  expect(await orderOn(client, 'typed')).toEqual({
    code: null,
    note: 'mine',
    conflicts: [{ retained: [{ value: 'unseen' }] }],
  });
});

it.each([[[]], [[{ collection: 'orders', where: { note: { eq: 'other' } } }]]])(
  'shows no part of a document for an upsert that leaves it outside the scopes %j',
  async (scopes) => {
    const id = `outside ${scopes.length}`;
    await upsert(server, 'orders', { _id: id, code: id });
    const { client } = await open({ sync: scopes });
    const codes = new Set<unknown>();
    client.watch(oneOrder, { id }, ({ data }) => codes.add(Object(data).order.code));
    await world.settled();
    expect(codes.size).toBe(1);

    const { data } = await client.execute(
      `mutation { upsertOrder(order: { _id: "${id}", note: "new" }) { order { code } } }`,
    );

    expect([data, ...codes]).toEqual([{ upsertOrder: { order: { code: id } } }, id]);
  },
);
