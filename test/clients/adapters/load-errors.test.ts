/** Loads that cannot go on, servers that ask for patience, and whether a connection counts as connected. */

import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createLiveQueryCollection } from '@tanstack/db';
import { MutationObserver, QueryClient } from '@tanstack/react-query';
import { parse } from 'graphql';
import { afterAll, afterEach, beforeAll, expect, it, vi } from 'vitest';
import { WebSocket } from 'ws';
import { Connection } from '../../../clients/connection/connection.ts';
import { probes } from '../../../clients/connection/documents.ts';
import { joinRoom } from '../../../clients/presence/presence.ts';
import { connect, liveQueryOptions, writeOptions } from '../../../clients/react-query/react-query.ts';
import { tokenOf } from '../../server/identity/tokens.ts';
import type { TestServer } from '../../servers/tideline.ts';
import type { World } from '../../world/world.ts';
import { Device } from './device.ts';
import { addMember, asAdmin, closedSite, type Member, upsert } from './members.ts';
import { Page } from './page.ts';
import { closeWorld, openWorld, retryMilliseconds } from './world.ts';

vi.mock(import('../../../common/limits/live-queries.ts'), async (original) => {
  const module = await original();
  return { ...module, liveLimits: Object.assign({}, module.liveLimits, { liveDocuments: 400 }) };
});

let world: World;
let server: TestServer;
let ada: Member;
let device: Device;
beforeAll(async () => {
  world = await openWorld();
  server = await world.openServer(closedSite);
  ada = await addMember(server, 'ada');
  device = Device.open(server);
});
afterEach(() => {
  vi.unstubAllGlobals();
  device.goOnline(0);
});
afterAll(closeWorld);

const stateOf = ({ collection, connection }: Page) => [collection.status, connection.status.get().error?.code];

it('reports a filter that the server refuses', async () => {
  const onError = vi.fn();
  const page = new Page(device, { collection: 'notes', where: { eq: 1 }, onError }, ada);

  await world.settled();
  expect(stateOf(page)).toEqual(['error', 'BAD_USER_INPUT']);
  expect(onError).toHaveBeenCalledWith(expect.objectContaining({ message: expect.stringContaining('where') }));
  expect(page.connection.status.get().loading).toBeUndefined();
  await page.close();
});

const queryOf = ({ collection }: Page) => createLiveQueryCollection((builder) => builder.from({ notes: collection }));

async function memberWith(notes: number): Promise<Member> {
  const member = await addMember(server, 'many');
  const d = Array.from({ length: notes }, (_, n) => ({ _id: `${member.name} ${n}`, project: member.name }));
  await asAdmin(server, 'mutation ($d: [JSON!]!) { upsertMany(collection: "notes", documents: $d) { __typename } }', {
    d,
  });
  return member;
}

it('has the total of a first load while pages are missing', async () => {
  const member = await memberWith(300);
  const { fetch } = globalThis;
  let release = () => {};
  const released = new Promise<void>((resolve) => {
    release = resolve;
  });
  vi.stubGlobal('fetch', async (url: URL, options: RequestInit) => {
    if (String(options.body).includes('"after":')) await released;
    return await fetch(url, options);
  });
  const page = new Page(device, { collection: 'notes' }, member);
  const loading = () => page.connection.status.get().loading;

  await world.settled();
  expect(loading()).toEqual({ loaded: 250, total: 300 });
  release();
  await world.settled();
  expect([loading(), page.collection.size]).toEqual([undefined, 300]);
  await page.close();
});

it('follows more matches than a live result may have', async () => {
  const [onError, member] = [vi.fn(), await memberWith(401)];
  const page = new Page(device, { collection: 'notes', onError }, member);
  await world.settled();
  expect(stateOf(page)).toEqual(['ready', undefined]);

  await upsert(server, 'notes', { project: member.name });

  await world.settled();
  expect(page.collection.size).toBe(402);
  expect(onError).not.toHaveBeenCalled();
  expect(page.connection.status.get().loading).toBeUndefined();
  await page.close();
});

it.each([
  ['BAD_USER_INPUT', { eq: 1 }, 0],
  ['PAYLOAD_TOO_LARGE', undefined, 401],
])('fails a query that loads on demand with %s', async (code, where, notes) => {
  const onError = vi.fn();
  const member = notes > 0 ? await memberWith(notes) : ada;
  const page = new Page(
    device,
    { collection: 'notes', syncMode: 'on-demand', ...(where && { where }), onError },
    member,
  );
  const query = queryOf(page);

  await expect(query.preload()).rejects.toMatchObject({ code });
  expect(page.connection.status.get()).toMatchObject({ loading: undefined, error: { code } });
  expect(onError.mock.calls).toMatchObject([[{ code }]]);
  await query.cleanup();
  await page.close();
});

it('reports a token that stays expired, on demand and in a room, and goes on with a new one', async () => {
  const member = await memberWith(1);
  const account = { token: member.expired };
  const page = new Page(device, { collection: 'notes', syncMode: 'on-demand', onError: () => undefined }, account);
  const query = queryOf(page);
  const loaded = query.preload();
  // TanStack DB empties a query that nobody watches.
  query.subscribeChanges(() => undefined);
  const room = joinRoom(page.connection, { collection: 'projects', id: member.name });
  const codes = () => [page.connection.status.get().error?.code, room.error.get()?.code];

  await world.pass(retryMilliseconds);
  expect(codes()).toEqual(['UNAUTHENTICATED', 'UNAUTHENTICATED']);
  account.token = member.token;
  await loaded;
  await world.pass(retryMilliseconds);
  expect(codes()).toEqual([undefined, undefined]);
  expect(query.size).toBe(1);
  room.leave();
  await query.cleanup();
  await page.close();
});

it('reports nothing if a token expires and the app has a new one', async () => {
  await using strict = await world.openServer({ ...closedSite, JWT_CLOCK_TOLERANCE: '0' });
  let token = await tokenOf({ sub: 'ada', exp: Math.ceil(Date.now() / 1_000) + 2 });
  const renewed = await tokenOf({ sub: 'ada' });
  const url = `${strict.url}/graphql`;
  const connection = new Connection({ url, accessToken: () => token, webSocketImpl: WebSocket });
  const [ending, waiting] = [new AbortController(), vi.fn()];
  let events = 0;
  const next = () => {
    token = renewed;
    if (++events === 2) ending.abort();
  };

  await connection.follow(probes.token, () => ({}), next, ending.signal, { waiting });

  expect([events, waiting.mock.calls]).toEqual([2, []]);
  await connection.dispose();
});

it('sends nothing before Retry-After is over, and reports a long one', async () => {
  const fetched = vi.fn(async () => Response.json({ data: {} }));
  fetched.mockResolvedValueOnce(new Response('', { status: 429, headers: { 'retry-after': '30' } }));
  vi.stubGlobal('fetch', fetched);
  const connection = new Connection({ url: device.url });
  const waiting = vi.fn();

  const read = connection.request(probes.typename, {}, { waiting });
  await world.pass(1_000);
  expect(waiting.mock.calls).toMatchObject([[{ code: 'RATE_LIMITED' }, 1]]);
  const written = connection.post('api/v1/replication/notes/push', { rows: [] });
  await world.pass(28_000);
  expect(fetched).toHaveBeenCalledTimes(1);

  await world.pass(3_000);
  await Promise.all([read, written]);
  expect(fetched).toHaveBeenCalledTimes(3);
  await connection.dispose();
});

it('does not subscribe again before a real rate limit is over', async () => {
  await using limited = await world.openServer({ ...closedSite, CLIENT_COST_PER_MINUTE: '100' });
  const url = `${limited.url}/graphql`;
  const connection = new Connection({ url, accessToken: () => ada.token, webSocketImpl: WebSocket });
  const ending = new AbortController();
  const waiting = vi.fn();
  const costly = 'subscription { documents(collection: "notes", first: 30) { nodes { _id } } }';
  const variables = vi.fn(() => ({}));
  const follow = (next: () => void) => connection.follow(costly, variables, next, ending.signal, { waiting });
  await new Promise<void>((resolve) => void follow(resolve));

  const refused = follow(() => undefined);
  await world.settled();
  expect(waiting.mock.calls).toMatchObject([[{ code: 'RATE_LIMITED' }, 1]]);
  expect(variables).toHaveBeenCalledTimes(2);
  ending.abort();
  await refused;
  await connection.dispose();
});

it('reports a first load that gets no answer, and loads once there is one', async () => {
  device.goOffline();
  const page = new Page(device, { collection: 'notes', onError: () => undefined }, ada);
  await world.pass(11_000);
  expect(stateOf(page)).toEqual(['error', 'NO_ANSWER']);

  device.goOnline(0);
  await world.settled();
  expect(stateOf(page)).toEqual(['ready', undefined]);
  await page.close();
});

it('is connected only while the server answers', async () => {
  const page = new Page(device, { collection: 'notes' }, ada);
  const isConnected = () => page.connection.status.get().isConnected;
  expect(isConnected()).toBe(false);
  await world.settled();
  expect(isConnected()).toBe(true);

  world.browser.announce('offline');
  expect(isConnected()).toBe(false);
  await world.settled();
  expect(isConnected()).toBe(true);
  device.goOffline();
  await world.settled();
  expect(isConnected()).toBe(false);
  device.goOnline(0);
  await world.settled();
  expect(isConnected()).toBe(true);
  await page.close();
});

it('TanStack Query sends the ids of trusted documents', async () => {
  const texts = {
    list: 'subscription { documents(collection: "cars") { nodes { _id } } }',
    add: 'mutation { upsert(collection: "cars", document: { _id: "vw" }) { __typename } }',
  };
  const folder = await mkdtemp(join(tmpdir(), 'tideline-trusted-'));
  await writeFile(join(folder, 'manifest.json'), JSON.stringify(texts));
  await using trusting = await world.openServer({
    TRUSTED_DOCUMENTS: join(folder, 'manifest.json'),
    TRUSTED_DOCUMENTS_ONLY: 'true',
  });
  await rm(folder, { recursive: true });
  const client = new QueryClient();
  const connection = connect(client, {
    url: `${trusting.url}/graphql`,
    webSocketImpl: WebSocket,
    trustedDocuments: true,
  });
  const documentOf = (hash: keyof typeof texts) => ({ ...parse(texts[hash]), __meta__: { hash } });
  const list = liveQueryOptions<object, object>(documentOf('list'));
  vi.stubGlobal('window', {});
  expect(await client.fetchQuery(list)).toEqual({ documents: { nodes: [] } });

  await new MutationObserver(client, writeOptions<object, object>(documentOf('add'))).mutate({});

  expect(client.getQueryData(list.queryKey)).toEqual({ documents: { nodes: [{ _id: 'vw' }] } });
  client.clear();
  await connection.dispose();
});
