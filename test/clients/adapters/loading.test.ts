/** What a load and a reload cost a member on default limits, at two replicas, and how they go on after a cut. */
import { createLiveQueryCollection } from '@tanstack/db';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { rateLimits } from '../../../common/limits/rates.ts';
import { startProxy } from '../../servers/proxy.ts';
import { type RedisServer, startRedis } from '../../servers/redis.ts';
import { openServer, type TestServer } from '../../servers/tideline.ts';
import { addMember, asAdmin, closedSite, type Member, upsert } from './members.ts';
import { Device, Page } from './page.ts';

const rows = 1_000;
const patiently = { timeout: 20_000 };
const upsertMany = 'mutation ($d: [JSON!]!) { upsertMany(collection: "notes", documents: $d) { __typename } }';
const notes = (project: string, count: number, text: string) =>
  Array.from({ length: count }, (_, n) => ({ _id: `${project} ${n}`, project, text, tags: { a: 'x'.repeat(300) } }));

let redis: RedisServer;
let first: TestServer;
let second: TestServer;
let ada: Member;
beforeAll(async () => {
  redis = await startRedis();
  // Plain answers, so that their bytes tell how many rows have travelled.
  const settings = {
    ...closedSite,
    REDIS_URL: redis.url,
    COMPRESSION: 'off',
    CLIENT_COST_PER_MINUTE: `${rateLimits.clientCostPerMinute}`,
  };
  first = await openServer({ ...settings, REPLICA_ID: 'a' });
  second = await openServer({ ...settings, REPLICA_ID: 'b' });
  ada = await addMember(first, 'ada');
  await asAdmin(first, upsertMany, { d: [...notes(ada.name, rows, 'old'), ...notes('others', 2 * rows, 'old')] });
});
afterAll(async () => {
  for (const opened of [first, second, redis]) await opened?.[Symbol.asyncDispose]();
});

/** Opens a page until it has shown and stored all that is expected, and a live event. @returns the bytes of that */
async function visit(server: TestServer, offline: string, isShown: (page: Page) => boolean) {
  await using proxy = await startProxy({ port: Number(new URL(server.url).port) });
  await using device = await Device.open([proxy.port]);
  const page = new Page(device, { collection: 'notes', offline }, ada);
  await expect.poll(() => isShown(page) && !page.connection.status.get().loading, patiently).toBe(true);
  // The handshake and its acknowledgement are shorter.
  await expect.poll(() => proxy.answered.webSocket, patiently).toBeGreaterThan(400);
  const { answered } = proxy;
  await page.kept();
  await page.close();
  return { ...answered, all: answered.http + answered.webSocket };
}

it('W20: loads each row once, and after a reload only what has changed, at any replica', async () => {
  using fetched = vi.spyOn(globalThis, 'fetch');
  const hasAll = ({ collection }: Page) => collection.size === rows;
  const full = await visit(first, 'reloaded', hasAll);
  expect(full.http).toBeGreaterThan(300 * rows);
  expect(full.webSocket).toBeLessThan(full.http / 100);

  for (const server of [first, second])
    expect((await visit(server, 'reloaded', hasAll)).all).toBeLessThan(full.all / 100);

  await asAdmin(first, upsertMany, { d: notes(ada.name, rows / 100, 'new') });
  const hasNew = (page: Page) => page.rows.filter(({ text }) => text === 'new').length === rows / 100;
  expect((await visit(second, 'reloaded', hasNew)).all).toBeLessThan(full.all / 20);

  await upsert(first, 'projects', { _id: ada.name, members: { [ada.name]: false } });
  await visit(second, 'reloaded', ({ collection }) => collection.status === 'ready' && collection.size === 0);
  await upsert(first, 'projects', { _id: ada.name, members: { [ada.name]: true } });
  const statuses = fetched.mock.settledResults.flatMap(({ type, value }) => (type === 'fulfilled' ? value.status : []));
  expect(new Set(statuses)).toEqual(new Set([200]));
});

it('W21, W22: shows the first page with its progress, and goes on from it after a cut and a reload', async () => {
  await using proxy = await startProxy({ port: Number(new URL(first.url).port) });
  await using device = await Device.open([proxy.port]);
  const cut = new Page(device, { collection: 'notes', offline: 'cut' }, ada);
  const query = createLiveQueryCollection((builder) => builder.from({ notes: cut.collection }));
  query.subscribeChanges(() => device.goOffline());
  await expect
    .poll(() => cut.connection.status.get(), patiently)
    .toMatchObject({ isConnected: false, loading: { loaded: 250 } });
  expect([query.size, cut.collection.status]).toEqual([250, 'loading']);
  await cut.kept();
  await query.cleanup();
  await cut.close();

  const rest = await visit(first, 'cut', ({ collection }) => collection.size === rows);
  const full = await visit(first, 'uncut', ({ collection }) => collection.size === rows);
  expect(rest.all).toBeLessThan(0.8 * full.all);
});
