/** What two members of a board see of their offline edits with `tideline/tanstack-db`, on two replicas. */
import { afterAll, afterEach, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import {
  clearStored,
  membersOf,
  type TidelineCollection,
  withMembers,
  withoutMembers,
} from '../../../clients/tanstack-db/tanstack-db.ts';
import { adminSecret } from '../../server/identity/tokens.ts';
import { allowAnswer } from '../../servers/failure-guard.ts';
import type { World } from '../../world/world.ts';
import { Device } from './device.ts';
import type { Member } from './members.ts';
import { resultOf } from './page.ts';
import type { Card } from './schedules/app.ts';
import { addBoard, cardsAt, connect, openSite, outliveKeysAt, type Site } from './schedules/site.ts';
import { cardsOf } from './schedules/tanstack-app.ts';
import { closeWorld, openWorld, retryMilliseconds } from './world.ts';

let world: World;
let site: Site;
beforeAll(async () => {
  world = await openWorld();
  site = await openSite();
});
afterAll(closeWorld);
afterEach(() => void vi.restoreAllMocks());

async function openPage(member: Member, device: Pick<Device, 'url'>, options: Partial<TidelineCollection<Card>> = {}) {
  const [connection, end] = connect(
    () => device.url,
    () => member.token,
  );
  const cards = cardsOf(connection, { offline: member.name, ...options });
  const close = async () => {
    end();
    await cards.cleanup();
  };
  onTestFinished(close);
  if (options.syncMode === 'on-demand') cards.subscribeChanges(() => undefined, { includeInitialState: true });
  await world.settled();
  expect(cards.size).toBeGreaterThanOrEqual(3);
  const status = () => cards.utils.status.get();
  return {
    cards,
    connection,
    status,
    close,
    set: (id: string, fields: Partial<Card>) => cards.update(id, (draft) => void Object.assign(draft, fields)),
    async sent() {
      await world.pass(retryMilliseconds);
      expect(status().waiting).toBe(0);
    },
  };
}

async function openBoard(options?: Partial<TidelineCollection<Card>>) {
  const board = await addBoard(site.replicas[0], [{ title: 'first' }, { title: 'second', labels: ['old'] }]);
  const [device, other] = site.devices;
  device.goOnline(0);
  other.goOnline(1);
  const open = () => openPage(board.members[0], device, options);
  const [ann, bob] = [await open(), await openPage(board.members[1], other)];
  const [id, second] = [`${board.id} 0`, `${board.id} 1`];
  /** The shown title, then the retained ones. */
  const titles = async (of = id) => {
    const card = (await cardsAt(site.replicas[0], board)).find(({ value }) => value._id === of);
    return [
      card?.value.title,
      ...(card?.conflicts ?? []).flatMap(({ retained }) => retained.map(({ value }) => value)),
    ];
  };
  const reload = async (page: typeof ann) => {
    await page.close();
    return await open();
  };
  /** Bob writes, and Ann's replica has it. */
  const bobWrites = async (title: string) => {
    await bob.set(id, { title }).isPersisted.promise;
    await world.settled();
    expect((await titles())[0]).toBe(title);
  };
  return { board, device, ann, bob, id, second, titles, open, reload, bobWrites };
}

/** Lets a page read, but not write. @returns a function that ends it */
function cutPushes(device: Device): () => void {
  const { fetch } = globalThis;
  const isCut = (url: unknown) =>
    String(url).endsWith('/push') && new URL(String(url)).port === new URL(device.url).port;
  const spy = vi.spyOn(globalThis, 'fetch');
  spy.mockImplementation((url, init) => (isCut(url) ? Promise.reject(new TypeError('lost')) : fetch(url, init)));
  return () => spy.mockRestore();
}

it.each(['eager', 'on-demand'] as const)('W8: lists an older offline edit as a conflict: %s', async (syncMode) => {
  const { device, ann, id, titles, bobWrites } = await openBoard({ syncMode });
  device.goOffline();
  ann.set(id, { title: 'draft of Ann' });
  ann.set(id, { title: 'of Ann' });
  await world.settled();
  expect(ann.status().isConnected).toBe(false);
  await bobWrites('of Bob');

  device.goOnline(0);

  await world.settled();
  expect(ann.cards.utils.conflicts.get().has(id)).toBe(true);
  await ann.sent();
  expect(await titles()).toEqual(['of Bob', 'of Ann']);
});

it('keeps a value that an unsent edit hides, and merges the members of a set, across a reload', async () => {
  const { board, device, ann, bob, id, second, titles, reload, bobWrites } = await openBoard();
  const heal = cutPushes(device);
  ann.set(id, { title: 'of Ann' });
  ann.set(second, { labels: withMembers(withoutMembers(ann.cards.get(second)?.labels, ['old']), ['a']) });
  bob.set(second, { labels: withMembers(bob.cards.get(second)?.labels, ['b', 'c']) });
  await bobWrites('of Bob');
  let page = await reload(ann);
  expect([page.status().loading, page.status().waiting]).toEqual([undefined, 2]);
  const database = await resultOf(indexedDB.open(`tideline cards ${board.members[0].name}`));
  const row = await resultOf(database.transaction('rows').objectStore('rows').get(id));
  database.close();
  expect(row.title).toBe('of Bob');
  page = await reload(page);
  await world.settled();
  expect(page.cards.get(id)?.title).toBe('of Ann');
  expect(membersOf(page.cards.get(second)?.labels)).toEqual(['a', 'b', 'c']);

  page.set(id, { title: 'of Ann, again' });
  page.set(second, { labels: withoutMembers(page.cards.get(second)?.labels, ['c']) });
  heal();

  await page.sent();
  expect(await titles()).toEqual(['of Ann, again', 'of Bob']);
  await world.settled();
  expect(membersOf(bob.cards.get(second)?.labels).join()).toBe('a,b');
});

it('shows and counts the writes of another tab, and edits them without a conflict', async () => {
  const { device, ann, id, titles, open } = await openBoard();
  await ann.set(id, { title: 'earlier' }).isPersisted.promise;
  const tab = await open();
  await world.settled();
  expect(tab.cards.get(id)?.title).toBe('earlier');
  expect(tab.status().loading).toBeUndefined();
  device.goOffline();

  ann.set(id, { title: 'first tab' });
  await world.settled();
  expect(tab.connection.status.get().waiting).toBe(1);
  expect(tab.cards.get(id)?.title).toBe('first tab');
  tab.set(id, { title: 'second tab' });
  await world.settled();
  expect(ann.status().waiting).toBe(2);
  device.goOnline(0);

  await Promise.all([ann.sent(), tab.sent()]);
  expect(await titles()).toEqual(['second tab']);
});

it('lets a write that a former release stored replace only what is older', async () => {
  const { board, ann, id, second, titles, open, bobWrites } = await openBoard();
  await ann.close();
  const [time, { name }] = [Date.now(), board.members[0]];
  const database = await resultOf(indexedDB.open(`tideline cards ${name}`));
  for (const _id of [id, second]) {
    const rows = [{ assumedMasterState: { _id }, newDocumentState: { _id, title: 'of Ann' } }];
    const write = { key: _id, rows, user: `subject ${name}`, made: { first: time, last: time } };
    await resultOf(database.transaction('writes', 'readwrite').objectStore('writes').add(write));
  }
  database.close();
  await bobWrites('of Bob');

  await open();

  await world.settled();
  expect((await titles(second))[0]).toBe('of Ann');
  expect([await titles(), await titles(second)]).toEqual([['of Bob', 'of Ann'], ['of Ann']]);
});

it("corrects the time of a write by the server's clock", async () => {
  const { device, ann, id, titles, bobWrites } = await openBoard();
  device.goOffline();
  await bobWrites('of Bob');
  // A server that is an hour behind the device is the same to the adapter as a device that is an hour ahead.
  const { fetch } = globalThis;
  vi.spyOn(globalThis, 'fetch').mockImplementation(async (url, init) => {
    const response = await fetch(url, init);
    response.headers.set('date', new Date(Date.now() - 3_600_000).toUTCString());
    return response;
  });

  ann.set(id, { title: 'of Ann' });
  device.goOnline(0);

  await ann.sent();
  expect(await titles()).toEqual(['of Bob', 'of Ann']);
});

it('makes a conflict of what arrives while a form is open, and settles it offline', async () => {
  const { device, ann, id, titles, reload, bobWrites } = await openBoard();
  const basedOn = ann.cards.utils.basedOn(id);
  await bobWrites('of Bob');
  await world.settled();
  expect(ann.cards.get(id)?.title).toBe('of Bob');
  const save = (draft: object) => void Object.assign(draft, { title: 'of Ann' });
  await ann.cards.update(id, { metadata: { basedOn } }, save).isPersisted.promise;
  expect(await titles()).toEqual(['of Ann', 'of Bob']);
  device.goOffline();
  let page = await reload(ann);
  await world.settled();
  expect(page.cards.utils.conflicts.get().has(id)).toBe(true);
  await expect(page.cards.utils.settle(id, 'title..', 1)).rejects.toMatchObject({ code: 'BAD_USER_INPUT' });

  await page.cards.utils.settle(id, 'title', 'of Ann');

  expect(page.cards.utils.conflicts.get().size).toBe(0);
  page = await reload(page);
  await world.settled();
  expect(page.status().waiting).toBe(1);
  expect(page.cards.utils.conflicts.get().size).toBe(0);
  device.goOnline(0);
  await page.sent();
  expect(await titles()).toEqual(['of Ann']);
});

it('edits old rows and an unsent one in one write, without a conflict', async () => {
  const { board, device, ann, id, second, titles, bobWrites } = await openBoard();
  await bobWrites('of Bob');
  await world.settled();
  expect(ann.cards.get(id)?.title).toBe('of Bob');
  device.goOffline();
  const ids = [id, second, `${board.id} 2`];
  ann.cards.insert({ _id: `${board.id} 2`, board: board.id, title: 'new' });

  ann.cards.update(ids, (drafts) => void drafts.map((draft) => Object.assign(draft, { title: 'done' })));
  device.goOnline(0);

  await ann.sent();
  expect(await Promise.all(ids.map(titles))).toEqual([['done'], ['done'], ['done']]);
});

it('keeps a refused write across reloads until it is dismissed, or the storage is cleared', async () => {
  const { board, ann, bob, id, second, reload, open } = await openBoard();
  await bob.set(second, { code: board.id }).isPersisted.promise;
  const duplicate = (title: string) => ann.set(id, { code: board.id, title }).isPersisted.promise;
  await expect(duplicate('one')).rejects.toMatchObject({ code: 'NOT_UNIQUE' });
  await expect(duplicate('two')).rejects.toMatchObject({ code: 'NOT_UNIQUE' });

  let page = await reload(ann);
  await world.settled();
  expect(page.connection.status.get().refused.length).toBe(2);
  await page.status().refused[0]?.dismiss();
  page = await reload(page);

  await world.settled();
  expect(page.status().refused.length).toBeGreaterThan(0);
  const rows = [{ _id: id, before: { title: 'first' }, after: { title: 'two' } }];
  expect(page.status().refused).toMatchObject([{ collection: 'cards', error: { code: 'NOT_UNIQUE' }, rows }]);
  await page.close();
  await clearStored(board.members[0].name);
  expect((await open()).status().refused).toEqual([]);
});

it('keeps a unique value at a cut-off replica, lets other writes pass, and fails over', async () => {
  allowAnswer(503, '/api');
  const { board, device, ann, id, second, titles } = await openBoard();
  const added = `${board.id} 2`;
  site.replicas[0].cutFromRedis();
  onTestFinished(() => site.replicas[0].healRedis());

  ann.cards.insert({ _id: added, board: board.id, code: added });
  ann.set(added, { title: 'behind it' });
  ann.set(id, { title: 'passes' });

  await world.pass(retryMilliseconds);
  expect(ann.status().waiting).toBe(2);
  expect([await titles(), await titles(added)]).toEqual([['passes'], [undefined]]);
  expect(ann.status().error?.code).toMatch(/STORE_UNAVAILABLE|OUTCOME_UNKNOWN/);
  site.replicas[0].healRedis();
  await ann.sent();
  expect([await titles(added), ann.status().error, ann.status().refused]).toEqual([['behind it'], undefined, []]);

  site.replicas[0].cutFromRedis();
  const urls = site.replicas.map(({ url }) => `${url}/graphql`);
  let asked = 0;
  const inTurn = {
    get url() {
      return urls[asked++ % 2] ?? device.url;
    },
  };
  const page = await openPage(board.members[0], inTurn, { offline: undefined });
  page.set(second, { code: second });
  await page.sent();
  expect((await cardsAt(site.replicas[1], board)).map(({ value }) => value.code)).toContain(second);
});

// The last test, as it leaves the clocks ahead.
it('W18: hands back a write that may have counted before its key expired, and sends one that only waited', async () => {
  const [server] = site.replicas;
  const device = Device.open(server);
  const board = await addBoard(server, [{}, {}]);
  const id = `${board.id} 0`;
  const votesAt = async () => (await cardsAt(server, board))[0]?.value.votes;
  const member = { ...board.members[0], token: adminSecret };
  const ann = await openPage(member, device);
  await ann.set(id, { votes: 1 }).isPersisted.promise;
  device.loseAnswers();
  ann.set(id, { votes: 11 });
  await world.settled();
  expect(await votesAt()).toBe(11);
  device.goOffline();
  ann.set(id, { votes: 111 });
  await ann.close();

  await outliveKeysAt(site);
  device.goOnline(0);
  const page = await openPage(member, device);

  await world.settled();
  expect(await votesAt()).not.toBe(11);
  await page.sent();
  expect(await votesAt()).toBe(111);
  expect(page.status().refused).toMatchObject([
    { error: { code: 'IDEMPOTENCY_EXPIRED' }, rows: [{ after: { votes: 11 } }] },
  ]);
});
