/** What a load and a reload cost a member on default limits, at two replicas, and how they go on after a cut. */
import { createLiveQueryCollection } from '@tanstack/db';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import type { TestServer } from '../../servers/tideline.ts';
import type { World } from '../../world/world.ts';
import { Device } from './device.ts';
import { addMember, asAdmin, closedSite, type Member, upsert } from './members.ts';
import { Page } from './page.ts';
import { closeWorld, openWorld } from './world.ts';

const rows = 1_000;
const upsertMany = 'mutation ($d: [JSON!]!) { upsertMany(collection: "notes", documents: $d) { __typename } }';
const notes = (project: string, count: number, text: string) =>
  Array.from({ length: count }, (_, n) => ({ _id: `${project} ${n}`, project, text, tags: { a: 'x'.repeat(300) } }));

let world: World;
let first: TestServer;
let second: TestServer;
let ada: Member;
beforeAll(async () => {
  world = await openWorld();
  // Plain answers, so that their bytes tell how many rows have travelled.
  const site = await world.openSite({ settings: { ...closedSite, COMPRESSION: 'off' }, replicas: 2 });
  first = site.at(0);
  second = site.at(1);
  ada = await addMember(first, 'ada');
  await asAdmin(first, upsertMany, { d: [...notes(ada.name, rows, 'old'), ...notes('others', 2 * rows, 'old')] });
});
afterAll(closeWorld);

/** Opens a page until it has shown and stored all that is expected, and a live event. @returns the bytes of that */
async function visit(server: TestServer, offline: string, isShown: (page: Page) => boolean) {
  const line = world.openLine(server);
  const device = new Device([line]);
  const page = new Page(device, { collection: 'notes', offline }, ada);
  await world.settled();
  expect(isShown(page) && !page.connection.status.get().loading).toBe(true);
  // The handshake and its acknowledgement are shorter.
  expect(line.answered.webSocket).toBeGreaterThan(400);
  const { answered } = line;
  await page.close();
  return { ...answered, all: answered.http + answered.webSocket };
}

it('loads each row once, and after a reload only what has changed, at any replica', async () => {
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

it('shows the first page with its progress, and goes on from it after a cut and a reload', async () => {
  const line = world.openLine(first);
  const device = new Device([line]);
  const cut = new Page(device, { collection: 'notes', offline: 'cut' }, ada);
  const query = createLiveQueryCollection((builder) => builder.from({ notes: cut.collection }));
  query.subscribeChanges(() => device.goOffline());
  await world.settled();
  expect(cut.connection.status.get()).toMatchObject({ isConnected: false, loading: { loaded: 250 } });
  expect([query.size, cut.collection.status]).toEqual([250, 'loading']);
  await query.cleanup();
  await cut.close();

  const rest = await visit(first, 'cut', ({ collection }) => collection.size === rows);
  const full = await visit(first, 'uncut', ({ collection }) => collection.size === rows);
  expect(rest.all).toBeLessThan(0.8 * full.all);
});
