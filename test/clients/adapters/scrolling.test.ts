/** A chat that loads on demand: what travels when a member scrolls back, and writes offline. */
import { createLiveQueryCollection, eq } from '@tanstack/db';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import type { TestServer } from '../../servers/tideline.ts';
import { Random } from '../../simulation/random.ts';
import type { World } from '../../world/world.ts';
import { Device } from './device.ts';
import { addMember, asAdmin, closedSite, notesOf, upsert } from './members.ts';
import { Page, received } from './page.ts';
import { closeWorld, openWorld } from './world.ts';

let world: World;
let server: TestServer;
beforeAll(async () => {
  world = await openWorld();
  server = await world.openServer(closedSite);
});
afterAll(closeWorld);

async function openChat(length: number, direction: 'asc' | 'desc' = 'desc') {
  const ann = await addMember(server, 'ann');
  const device = Device.open(server);
  const note = (n: number) => ({ _id: `${ann.name} ${n}`, project: ann.name, n });
  const d = Array.from({ length }, (_, n) => note(n));
  await asAdmin(server, 'mutation ($d: [JSON!]!) { upsertMany(collection: "notes", documents: $d) { __typename } }', {
    d,
  });
  const open = () => {
    const page = new Page(device, { collection: 'notes', offline: ann.name, syncMode: 'on-demand' }, ann);
    const follow = vi.spyOn(page.connection, 'follow');
    const query = createLiveQueryCollection((q) =>
      q
        .from({ row: page.collection })
        .where(({ row }) => eq(row.project, ann.name))
        .orderBy(({ row }) => row.n, direction)
        .limit(30),
    );
    query.subscribeChanges(() => undefined);
    return {
      page,
      query,
      shown: () => query.toArray.map(({ n }) => n),
      subscriptions: () => follow.mock.calls.filter(([, , , signal]) => !signal.aborted).length,
      [Symbol.asyncDispose]: () => query.cleanup().then(() => page.close()),
    };
  };
  return { ann, device, note, open };
}

const downFrom = (top: number, length: number) => Array.from({ length }, (_, at) => top - at);

it('transfers each row about once, with few subscriptions', async () => {
  const chat = await openChat(1_000);
  await using tab = chat.open();
  received.characters = 0;
  await tab.query.preload();

  for (let limit = 60; limit <= 630; limit += 30) await tab.query.utils.setWindow({ offset: 0, limit });
  expect(tab.shown()).toEqual(downFrom(999, 630));
  for (let n = 1_000; n < 1_005; n += 1) {
    await upsert(server, 'notes', chat.note(n));
    await world.settled();
    expect(tab.shown()).toEqual(downFrom(n, 630));
  }

  // A row takes about 80 characters.
  expect(received.characters).toBeLessThan(90_000);
  expect(tab.subscriptions()).toBeLessThan(16);
  await tab.query.cleanup();
  await world.settled();
  expect([tab.subscriptions(), tab.page.collection.size]).toEqual([0, 0]);
});

it.each(['asc', 'desc'] as const)('misses no row that comes or moves between the pages, %s', async (direction) => {
  const chat = await openChat(150, direction);
  await using tab = chat.open();
  const random = new Random(1);
  await tab.query.preload();

  for (let limit = 32; limit < 130; limit += 4) {
    await tab.query.utils.setWindow({ offset: 0, limit });
    await upsert(server, 'notes', { ...chat.note(random.below(300)), n: random.below(150) });
    const all = (await notesOf(server, chat.ann)).map(({ n }) => Number(n)).sort((a, b) => a - b);
    await world.settled();
    expect(tab.shown()).toEqual((direction === 'asc' ? all : all.reverse()).slice(0, limit));
  }
});

it.each(['kept', 'stamped'])(
  'loads one page after writes before and after an offline reload, which are %s',
  async (fate) => {
    const chat = await openChat(500);
    const message = (n: number) => ({ ...chat.note(n), text: fate, n: fate === 'stamped' ? undefined : n });
    // As if the server set the field by which the chat is sorted.
    const { fetch } = globalThis;
    using _ = vi
      .spyOn(globalThis, 'fetch')
      .mockImplementation((url, init) =>
        fetch(url, { ...init, body: String(init?.body).replace('"text":"stamped"', '"n":500') }),
      );
    {
      await using tab = chat.open();
      await tab.query.preload();
      chat.device.goOffline();
      tab.page.collection.insert(message(500));
    }
    await using tab = chat.open();
    await world.settled();
    expect(tab.page.collection.size).toBe(1);
    const { isPersisted } = tab.page.collection.insert(message(501));
    await world.settled();
    expect(await tab.page.unsent()).toBe(2);

    chat.device.goOnline(0);
    await isPersisted.promise.catch(() => undefined);

    await world.settled();
    expect(
      tab
        .shown()
        .filter((n) => Number(n) < 500)
        .slice(0, 28),
    ).toEqual(downFrom(499, 28));
    expect(tab.page.connection.status.get().loading).toBeUndefined();
    expect(tab.page.collection.size).toBeLessThan(100);
    await tab.query.utils.setWindow({ offset: 0, limit: 90 });
    expect(tab.shown().slice(2)).toEqual(downFrom(499, 88));
  },
);
