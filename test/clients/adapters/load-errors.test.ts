/** Loads that cannot go on, servers that ask for patience, and whether a connection counts as connected. */

import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { MutationObserver, QueryClient } from '@tanstack/react-query';
import { parse } from 'graphql';
import { afterAll, afterEach, beforeAll, expect, it, vi } from 'vitest';
import { WebSocket } from 'ws';
import { Connection } from '../../../clients/connection/connection.ts';
import { probes } from '../../../clients/connection/documents.ts';
import { connect, liveQueryOptions, writeOptions } from '../../../clients/react-query/react-query.ts';
import { openServer, type TestServer } from '../../servers/tideline.ts';
import { addMember, closedSite, type Member } from './members.ts';
import { announceOffline } from './network.ts';
import { Device, Page } from './page.ts';

let server: TestServer;
let ada: Member;
let device: Device;
beforeAll(async () => {
  server = await openServer(closedSite);
  ada = await addMember(server, 'ada');
  device = await Device.open([Number(new URL(server.url).port)]);
});
afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
  device.goOnline(0);
});
afterAll(async () => {
  await device[Symbol.asyncDispose]();
  await server[Symbol.asyncDispose]();
});

const stateOf = ({ collection, connection }: Page) => [collection.status, connection.status.get().error?.code];

it('W23: reports a filter that the server refuses', async () => {
  const onError = vi.fn();
  const page = new Page(device, { collection: 'notes', where: { eq: 1 }, onError }, ada);

  await expect.poll(() => stateOf(page)).toEqual(['error', 'BAD_USER_INPUT']);
  expect(onError).toHaveBeenCalledWith(expect.objectContaining({ message: expect.stringContaining('where') }));
  expect(page.connection.status.get().loading).toBeUndefined();
  await page.close();
});

it('W24, W25: sends nothing before Retry-After is over, and reports a long one', async () => {
  vi.useFakeTimers();
  const fetched = vi.fn(async () => Response.json({ data: {} }));
  fetched.mockResolvedValueOnce(new Response('', { status: 429, headers: { 'retry-after': '30' } }));
  vi.stubGlobal('fetch', fetched);
  const connection = new Connection({ url: device.url });
  const waiting = vi.fn();

  const read = connection.request(probes.typename, {}, { waiting });
  await vi.advanceTimersByTimeAsync(1_000);
  expect(waiting.mock.calls).toMatchObject([[{ code: 'RATE_LIMITED' }, 1]]);
  const written = connection.post('api/v1/replication/notes/push', { rows: [] });
  await vi.advanceTimersByTimeAsync(28_000);
  expect(fetched).toHaveBeenCalledTimes(1);

  await vi.advanceTimersByTimeAsync(3_000);
  await Promise.all([read, written]);
  expect(fetched).toHaveBeenCalledTimes(3);
  await connection.dispose();
});

it('W24: does not subscribe again before a real rate limit is over', async () => {
  await using limited = await openServer({ ...closedSite, CLIENT_COST_PER_MINUTE: '100' });
  const url = `${limited.url}/graphql`;
  const connection = new Connection({ url, accessToken: () => ada.token, webSocketImpl: WebSocket });
  const ending = new AbortController();
  const waiting = vi.fn();
  const costly = 'subscription { documents(collection: "notes", first: 30) { nodes { _id } } }';
  const variables = vi.fn(() => ({}));
  const follow = (next: () => void) => connection.follow(costly, variables, next, ending.signal, { waiting });
  await new Promise<void>((resolve) => void follow(resolve));

  const refused = follow(() => undefined);
  await expect.poll(() => waiting.mock.calls).toMatchObject([[{ code: 'RATE_LIMITED' }, 1]]);
  expect(variables).toHaveBeenCalledTimes(2);
  ending.abort();
  await refused;
  await connection.dispose();
});

it('W25: reports a first load that gets no answer, and loads once there is one', async () => {
  device.goOffline();
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  const page = new Page(device, { collection: 'notes', onError: () => undefined }, ada);
  await vi.advanceTimersByTimeAsync(11_000);
  expect(stateOf(page)).toEqual(['error', 'NO_ANSWER']);

  vi.useRealTimers();
  device.goOnline(0);
  await expect.poll(() => stateOf(page)).toEqual(['ready', undefined]);
  await page.close();
});

it('W26: is connected only while the server answers', async () => {
  const page = new Page(device, { collection: 'notes' }, ada);
  const isConnected = () => page.connection.status.get().isConnected;
  expect(isConnected()).toBe(false);
  await expect.poll(isConnected).toBe(true);

  announceOffline();
  expect(isConnected()).toBe(false);
  await expect.poll(isConnected).toBe(true);
  device.goOffline();
  await expect.poll(isConnected).toBe(false);
  device.goOnline(0);
  await expect.poll(isConnected).toBe(true);
  await page.close();
});

it('W27: TanStack Query sends the ids of trusted documents', async () => {
  const texts = {
    list: 'subscription { documents(collection: "cars") { nodes { _id } } }',
    add: 'mutation { upsert(collection: "cars", document: { _id: "vw" }) { __typename } }',
  };
  const folder = await mkdtemp(join(tmpdir(), 'tideline-trusted-'));
  await writeFile(join(folder, 'manifest.json'), JSON.stringify(texts));
  await using trusting = await openServer({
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
