/** Stored collections whose `where` changes. */
import { openDB } from 'idb';
import { afterAll, afterEach, beforeAll, beforeEach, expect, it, vi } from 'vitest';
import { databaseNames } from '../../../clients/storage/database.ts';
import { clearStored } from '../../../clients/tanstack-db/tanstack-db.ts';
import type { TestServer } from '../../servers/tideline.ts';
import { Random } from '../../simulation/random.ts';
import type { World } from '../../world/world.ts';
import { Device } from './device.ts';
import { addMember, asAdmin, closedSite, type Member, notesOf, upsert } from './members.ts';
import { Page } from './page.ts';
import { TestBrowser } from './rxdb-browser.ts';
import { closeWorld, openWorld } from './world.ts';

let world: World;
let server: TestServer;
let ann: Member;
let device: Device;
const pages: Page[] = [];
beforeAll(async () => {
  world = await openWorld();
  server = await world.openServer(closedSite);
});
beforeEach(async () => {
  vi.stubGlobal('navigator', world.page.globals.navigator);
  ann = await addMember(server, 'ann');
  device = Device.open(server);
  for (const text of ['a', 'b']) await upsert(server, 'notes', note(text));
});
afterEach(async () => {
  await closeAll();
  vi.unstubAllGlobals();
});
afterAll(closeWorld);

const note = (text: string) => ({ _id: `${ann.name} ${text}`, project: ann.name, text });
const whereOf = (startsWith: string) => ({ path: 'text', startsWith });
const closeAll = () => Promise.all(pages.splice(0).map((page) => page.close()));
const stored = () => openDB(`tideline notes ${ann.name}`);

async function shows(start: string | undefined, texts: readonly string[]): Promise<Page> {
  const page = new Page(
    device,
    { collection: 'notes', offline: ann.name, ...(start && { where: whereOf(start) }) },
    ann,
  );
  pages.push(page);
  await page.collection.preload();
  await world.settled();
  expect(page.rows.map(({ text }) => text)).toEqual(texts);
  return page;
}

it.each(['at once', 'in turn'])('shows the rows of each filter that is open %s, also offline', async (how) => {
  for (const _ of ['online', 'offline']) {
    for (const start of ['a', undefined, 'b']) {
      await shows(start, start ? [start] : ['a', 'b']);
      if (how === 'in turn') await closeAll();
    }
    await closeAll();
    device.goOffline();
  }

  await clearStored(ann.name);
  expect((await databaseNames()).filter((name) => name.includes(ann.name))).toEqual([]);
});

it('stores the rows of a collection that follows one that was cleaned up', async () => {
  await shows('a', ['a']);
  await closeAll();
  await upsert(server, 'notes', note('a2'));
  await shows('a', ['a', 'a2']);
  await closeAll();

  device.goOffline();
  await shows('a', ['a', 'a2']);
});

it('keeps the rows of the last 20 filters', async () => {
  for (let n = 10; n < 35; n += 1) {
    await upsert(server, 'notes', note(`${n}`));
    await shows(`${n}`, [`${n}`]);
    await closeAll();
  }

  const rows = (await (await stored()).getAll('state')).filter(({ _id }) => _id);
  expect([rows.length, rows[0].text]).toEqual([20, '15']);
});

it.each(['b', undefined])('shows the rows of a released adapter until those of %s are loaded', async (start) => {
  await shows(undefined, ['a', 'b']);
  await closeAll();
  const database = await stored();
  const { newest, lasting } = await database.get('state', 'tokens');
  await database.put('state', { newest, lasting }, 'tokens');
  await database.delete('rows', note('b')._id);

  device.goOffline();
  const page = await shows(start, ['a']);
  device.goOnline(0);

  await world.settled();
  expect(page.rows.map(({ text }) => text)).toEqual(start ? ['b'] : ['a', 'b']);
  expect(await database.count('rows')).toBe(start ? 0 : 2);
});

it('sends the writes that were made under another filter', async () => {
  const page = await shows('a', ['a']);
  device.goOffline();
  page.collection.insert(note('a2'));
  await closeAll();

  device.goOnline(0);
  await shows('b', ['b']);
  await world.settled();
  expect(await notesOf(server, ann)).toHaveLength(3);
});

function rxdb() {
  const options = { accessToken: () => ann.token, where: {} };
  const browser = new TestBrowser(ann.name, 'notes', new Random(1), options);
  const reopen = async (start: string) => {
    browser.crash();
    options.where = whereOf(start);
    await browser.open(server.url);
    await browser.session.replication.awaitInSync();
    return (await browser.shown()).map(({ text }) => text);
  };
  return { browser, reopen, [Symbol.asyncDispose]: () => browser.close() };
}

it('RxDB shows the rows of a filter to which it returns', async () => {
  await using app = rxdb();
  for (const start of ['a', 'b', 'a', 'b']) expect(await app.reopen(start)).toEqual([start]);
});

it('RxDB counts a push once whose answer was lost under another filter', async () => {
  await using app = rxdb();
  const { browser, reopen } = app;
  const visits = async () => (await notesOf(server, ann))[0]?.visits;
  await reopen('a');
  const send = browser.send.bind(browser);
  browser.send = async (path, init) => {
    const response = await send(path, init);
    return path.endsWith('push') ? Promise.reject(new TypeError('the answer is lost')) : response;
  };
  await (await browser.notes.findOne().exec(true)).incrementalPatch({ visits: 1 });
  await world.settled();
  expect(await visits()).toBe(1);

  browser.crash();
  browser.send = send;
  for (const start of ['b', 'a']) expect([await reopen(start), await visits()]).toEqual([[start], 1]);
});

it('a removed row also leaves the stored filters that are not open', async () => {
  for (const start of ['a', undefined]) await shows(start, start ? ['a'] : ['a', 'b']);
  const database = await stored();
  const records = async () => JSON.stringify([await database.getAll('state'), await database.getAll('rows')]);
  await world.settled();
  expect((await records()).match(/"text":"a"/g)).toHaveLength(2);
  await closeAll();
  // The removal comes last, so each state without its row has the new row.
  await upsert(server, 'notes', note('ab'));
  await asAdmin(server, `mutation { removeNote(id: "${note('a')._id}") { __typename } }`);

  await shows('b', ['b']);

  await world.settled();
  expect(await records()).not.toContain('"text":"a"');
  database.close();
  await closeAll();
  device.goOffline();
  await shows('a', ['ab']);
  await shows(undefined, ['ab', 'b']);
});
