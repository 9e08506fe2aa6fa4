/** What two members of a board see of their offline edits with `tideline/tanstack-db`, on two replicas. */
import { afterAll, afterEach, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import {
  clearStored,
  membersOf,
  type TidelineCollection,
  withMembers,
  withoutMembers,
} from '../../../clients/tanstack-db/tanstack-db.ts';
import { adminSecret, bearer } from '../../server/identity/tokens.ts';
import { outliveKeys } from '../../servers/expired-keys.ts';
import { openServer } from '../../servers/tideline.ts';
import { eventually } from '../../servers/wait.ts';
import type { Member } from './members.ts';
import { announceOnline } from './network.ts';
import { Device, resultOf } from './page.ts';
import type { Card } from './schedules/app.ts';
import { addBoard, cardsAt, cardsSite, connect, openSite, type Site } from './schedules/site.ts';
import { cardsOf } from './schedules/tanstack-app.ts';

let site: Site;
beforeAll(async () => {
  site = await openSite();
});
afterAll(() => site?.[Symbol.asyncDispose]());
afterEach(() => void vi.restoreAllMocks());

const until = (what: string, condition: () => boolean | Promise<boolean>) =>
  eventually(what, () => {
    announceOnline();
    return condition();
  });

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
  await until('the cards are shown', () => cards.size >= 3);
  const status = () => cards.utils.status.get();
  return {
    cards,
    connection,
    status,
    close,
    set: (id: string, fields: Partial<Card>) => cards.update(id, (draft) => void Object.assign(draft, fields)),
    sent: () => until('nothing waits', () => status().waiting === 0),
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
    await until('both replicas have it', async () => (await titles())[0] === title);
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
  await until('she is offline', () => !ann.status().isConnected);
  await bobWrites('of Bob');

  device.goOnline(0);

  await until('Ann sees the conflict', () => ann.cards.utils.conflicts.get().has(id));
  await ann.sent();
  expect(await titles()).toEqual(['of Bob', 'of Ann']);
});

it('W9: keeps a value that an unsent edit hides, and merges the members of a set, across a reload', async () => {
  const { device, ann, bob, id, second, titles, reload, bobWrites } = await openBoard();
  const heal = cutPushes(device);
  ann.set(id, { title: 'of Ann' });
  ann.set(second, { labels: withMembers(withoutMembers(ann.cards.get(second)?.labels, ['old']), ['a']) });
  bob.set(second, { labels: withMembers(bob.cards.get(second)?.labels, ['b', 'c']) });
  await bobWrites('of Bob');
  let page = ann;
  await until("her stored rows have Bob's writes", async () => {
    page = await reload(page);
    await until('her rows have caught up', () => page.status().loading === undefined && page.status().waiting === 2);
    const database = await resultOf(indexedDB.open(`tideline cards ${id.replace(/board(\d+).*/, 'ann$1')}`));
    const row = await resultOf(database.transaction('rows').objectStore('rows').get(id));
    database.close();
    return row.title === 'of Bob';
  });
  page = await reload(page);
  await until('her writes are shown', () => page.cards.get(id)?.title === 'of Ann');
  expect(membersOf(page.cards.get(second)?.labels)).toEqual(['a', 'b', 'c']);

  page.set(id, { title: 'of Ann, again' });
  page.set(second, { labels: withoutMembers(page.cards.get(second)?.labels, ['c']) });
  heal();

  await page.sent();
  expect(await titles()).toEqual(['of Ann, again', 'of Bob']);
  await until('Bob has her labels', () => membersOf(bob.cards.get(second)?.labels).join() === 'a,b');
});

it('W10, W14: shows and counts the writes of another tab, and edits them without a conflict', async () => {
  const { device, ann, id, titles, open } = await openBoard();
  await ann.set(id, { title: 'earlier' }).isPersisted.promise;
  const tab = await open();
  await until('the second tab has it', () => tab.cards.get(id)?.title === 'earlier' && !tab.status().loading);
  device.goOffline();

  ann.set(id, { title: 'first tab' });
  await until('the second tab counts it', () => tab.connection.status.get().waiting === 1);
  expect(tab.cards.get(id)?.title).toBe('first tab');
  tab.set(id, { title: 'second tab' });
  await until('the first tab counts both', () => ann.status().waiting === 2);
  device.goOnline(0);

  await Promise.all([ann.sent(), tab.sent()]);
  expect(await titles()).toEqual(['second tab']);
});

it('W11: lets a write that a former release stored replace only what is older', async () => {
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

  await until('both are sent', async () => (await titles(second))[0] === 'of Ann');
  expect([await titles(), await titles(second)]).toEqual([['of Bob', 'of Ann'], ['of Ann']]);
});

it("W12: corrects the time of a write by the server's clock", async () => {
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

it('W13, W16: makes a conflict of what arrives while a form is open, and settles it offline', async () => {
  const { device, ann, id, titles, reload, bobWrites } = await openBoard();
  const basedOn = ann.cards.utils.basedOn(id);
  await bobWrites('of Bob');
  await until('it has arrived', () => ann.cards.get(id)?.title === 'of Bob');
  const save = (draft: object) => void Object.assign(draft, { title: 'of Ann' });
  await ann.cards.update(id, { metadata: { basedOn } }, save).isPersisted.promise;
  expect(await titles()).toEqual(['of Ann', 'of Bob']);
  device.goOffline();
  let page = await reload(ann);
  await until('the stored conflict is listed', () => page.cards.utils.conflicts.get().has(id));
  await expect(page.cards.utils.settle(id, 'title..', 1)).rejects.toMatchObject({ code: 'BAD_USER_INPUT' });

  await page.cards.utils.settle(id, 'title', 'of Ann');

  expect(page.cards.utils.conflicts.get().size).toBe(0);
  page = await reload(page);
  await until('it waits', () => page.status().waiting === 1 && page.cards.utils.conflicts.get().size === 0);
  device.goOnline(0);
  await page.sent();
  expect(await titles()).toEqual(['of Ann']);
});

it('edits old rows and an unsent one in one write, without a conflict', async () => {
  const { board, device, ann, id, second, titles, bobWrites } = await openBoard();
  await bobWrites('of Bob');
  await until('it has arrived', () => ann.cards.get(id)?.title === 'of Bob');
  device.goOffline();
  const ids = [id, second, `${board.id} 2`];
  ann.cards.insert({ _id: `${board.id} 2`, board: board.id, title: 'new' });

  ann.cards.update(ids, (drafts) => void drafts.map((draft) => Object.assign(draft, { title: 'done' })));
  device.goOnline(0);

  await ann.sent();
  expect(await Promise.all(ids.map(titles))).toEqual([['done'], ['done'], ['done']]);
});

it('W15: keeps a refused write across reloads until it is dismissed, or the storage is cleared', async () => {
  const { board, ann, bob, id, second, reload, open } = await openBoard();
  await bob.set(second, { code: board.id }).isPersisted.promise;
  const duplicate = (title: string) => ann.set(id, { code: board.id, title }).isPersisted.promise;
  await expect(duplicate('one')).rejects.toMatchObject({ code: 'NOT_UNIQUE' });
  await expect(duplicate('two')).rejects.toMatchObject({ code: 'NOT_UNIQUE' });

  let page = await reload(ann);
  await until('both are listed', () => page.connection.status.get().refused.length === 2);
  await page.status().refused[0]?.dismiss();
  page = await reload(page);

  await until('one is listed', () => page.status().refused.length > 0);
  const rows = [{ _id: id, before: { title: 'first' }, after: { title: 'two' } }];
  expect(page.status().refused).toMatchObject([{ collection: 'cards', error: { code: 'NOT_UNIQUE' }, rows }]);
  await page.close();
  await clearStored(board.members[0].name);
  expect((await open()).status().refused).toEqual([]);
});

it('W17: keeps a unique value at a cut-off replica, lets other writes pass, and fails over', async () => {
  const { board, device, ann, id, second, titles } = await openBoard();
  const added = `${board.id} 2`;
  site.links[0].cut();
  onTestFinished(site.links[0].heal);

  ann.cards.insert({ _id: added, board: board.id, code: added });
  ann.set(added, { title: 'behind it' });
  ann.set(id, { title: 'passes' });

  await until('only two wait', () => ann.status().waiting === 2);
  expect([await titles(), await titles(added)]).toEqual([['passes'], [undefined]]);
  expect(ann.status().error?.code).toMatch(/STORE_UNAVAILABLE|OUTCOME_UNKNOWN/);
  site.links[0].heal();
  await ann.sent();
  expect([await titles(added), ann.status().error, ann.status().refused]).toEqual([['behind it'], undefined, []]);

  site.links[0].cut();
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

it('W18: hands back a write that may have counted before its key expired, and sends one that only waited', async () => {
  await using server = await openServer(cardsSite);
  await using device = await Device.open([Number(new URL(server.url).port)]);
  const board = await addBoard(server, [{}, {}]);
  const id = `${board.id} 0`;
  const votesAt = async () => (await cardsAt(server, board))[0]?.value.votes;
  const member = { ...board.members[0], token: adminSecret };
  const ann = await openPage(member, device);
  await ann.set(id, { votes: 1 }).isPersisted.promise;
  device.loseAnswers();
  ann.set(id, { votes: 11 });
  await until('it has counted', async () => (await votesAt()) === 11);
  device.goOffline();
  ann.set(id, { votes: 111 });
  await ann.close();

  await outliveKeys(server.url, bearer(adminSecret));
  device.goOnline(0);
  const page = await openPage(member, device);

  await until('the last is sent', async () => (await votesAt()) !== 11);
  await page.sent();
  expect(await votesAt()).toBe(111);
  expect(page.status().refused).toMatchObject([
    { error: { code: 'IDEMPOTENCY_EXPIRED' }, rows: [{ after: { votes: 11 } }] },
  ]);
});
