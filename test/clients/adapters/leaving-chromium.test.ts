/** Writes whose page is left before IndexedDB has them, in a real browser. */
import type { Page } from 'playwright-core';
import { afterAll, afterEach, expect, it } from 'vitest';
import { beginToClose, openBrowser } from '../../browser/browser.ts';
import { servePage } from '../../browser/bundled-page.ts';
import { openServer } from '../../servers/tideline.ts';
import type { App } from './leaving-page.ts';

declare const app: App;

const served = await servePage('test/clients/adapters/leaving-page.ts');
const server = await openServer({ CORS_ORIGINS: served.url });
const browser = await openBrowser();

afterEach(async () => {
  await using page = await openTab();
  await page.evaluate(() => app.clearStored('app').then(() => localStorage.clear()));
});
afterAll(async () => {
  for (const opened of [browser, server, served]) await opened[Symbol.asyncDispose]();
});

async function openTab() {
  const page = await browser.context.newPage();
  await page.goto(`${served.url}/?server=${new URL('/graphql', server.url)}`);
  return page;
}

async function addWhileBusy(page: Page, ...keys: readonly string[]) {
  await page.evaluate(() => app.hold());
  await page.evaluate((keys) => app.add(keys), keys);
}

const stored = (page: Page) => page.evaluate(() => app.stored());
const hide = (page: Page) => page.evaluate(() => dispatchEvent(new Event('pagehide')));
/** All but the name of the last user, which stays until `clearStored`. */
const items = (page: Page) =>
  page.evaluate(() => Object.entries(localStorage).filter(([name]) => name !== 'tideline user app'));
const putBack = (page: Page, items: readonly [string, string][]) =>
  page.evaluate((items) => {
    for (const [name, value] of items) localStorage.setItem(name, value);
  }, items);

it('sends inserts that waited for the database when the page was reloaded', async () => {
  await using page = await openTab();
  await page.evaluate(() => app.shown());
  await page.evaluate(() => app.hold());

  await page.evaluate(() => app.insert(['x', 'y', 'z']));
  await page.reload();

  await expect.poll(() => page.evaluate(() => app.shown())).toEqual(['x', 'y', 'z']);
  await expect
    .poll(async () => (await server.ask('{ documents(collection: "notes") { nodes { _id } } }')).data)
    .toEqual({ documents: { nodes: [{ _id: 'x' }, { _id: 'y' }, { _id: 'z' }] } });
});

it('sends inserts that were made offline and without IndexedDB, after two reloads', async () => {
  await using page = await openTab();
  await page.addInitScript('delete globalThis.indexedDB');
  await page.route('**/push', (route) => route.abort());
  await page.reload();
  await page.evaluate(() => app.shown());
  await page.evaluate(() => app.insert(['unstored']));

  await page.reload();
  await expect.poll(() => page.evaluate(() => app.shown())).toContain('unstored');
  await page.reload();
  await page.unrouteAll();
  await page.evaluate(() => app.shown());

  const stored = async () => (await server.ask('{ document(collection: "notes", id: "unstored") { _id } }')).data;
  await expect.poll(stored).toEqual({ document: { _id: 'unstored' } });
  await expect.poll(() => items(page)).toEqual([]);
});

it('takes writes over once, in their order and with their user, although two tabs read', async () => {
  await using page = await openTab();
  await using other = await openTab();
  await addWhileBusy(page, 'c', 'a', 'b');

  await page.reload();
  await Promise.all([stored(page), stored(other)]);

  expect(await stored(page)).toEqual(['c by ann', 'a by ann', 'b by ann']);
  await expect.poll(() => items(page)).toEqual([]);
});

it('shows and sends, in a tab that is open already, the inserts of a page that is left', async () => {
  await using page = await openTab();
  await using other = await openTab();
  for (const tab of [page, other]) await tab.evaluate(() => app.shown());
  await page.evaluate(() => app.hold());

  await page.evaluate(() => app.insert(['left']));
  await page.close();

  await expect.poll(() => other.evaluate(() => app.shown())).toContain('left');
  const stored = async () => (await server.ask('{ document(collection: "notes", id: "left") { _id } }')).data;
  await expect.poll(stored).toEqual({ document: { _id: 'left' } });
  await expect.poll(() => items(other)).toEqual([]);
});

it('learns of the writes that a closing tab stores before this tab can take them over', async () => {
  await using page = await openTab();
  await using other = await openTab();
  for (const tab of [page, other]) await tab.evaluate(() => app.shown());
  // A busy tab looks for parked writes only when they are gone again.
  await other.evaluate(() => void Object.assign(Storage.prototype, { getItem: () => null }));
  await addWhileBusy(page, 'a', 'b');

  await beginToClose(page);
  await page.evaluate(() => app.release());

  await expect.poll(() => other.evaluate(() => app.unsent())).toEqual(['a', 'b']);
  expect(await items(page)).toEqual([]);
});

it('learns of a write that a closing tab has merged', async () => {
  await using page = await openTab();
  await using other = await openTab();
  for (const tab of [page, other]) await tab.evaluate(() => app.shown());
  await page.evaluate(() => app.add(['part']).then(app.release));
  await expect.poll(() => other.evaluate(() => app.unsent())).toEqual(['part']);

  await beginToClose(page);
  await page.evaluate(() => app.replace('part', 'whole'));

  await expect.poll(() => other.evaluate(() => app.unsent())).toEqual(['whole']);
});

it('keeps a write that the app makes in its own pagehide listener', async () => {
  await using page = await openTab();
  await addWhileBusy(page);
  await page.evaluate(() => addEventListener('pagehide', () => app.add(['a'])));

  await page.reload();

  expect(await stored(page)).toEqual(['a by ann']);
});

it.each([
  ['was committed after all', (page: Page) => page.evaluate(() => app.release())],
  ['was taken over', (page: Page) => page.reload()],
])('does not bring back an answered write that %s', async (_, goOn) => {
  await using page = await openTab();
  await addWhileBusy(page, 'a');
  await hide(page);
  const notes = await items(page);
  await goOn(page);
  await page.evaluate(() => app.answer());

  await putBack(page, notes);
  await page.reload();

  expect(notes).toHaveLength(1);
  expect(await stored(page)).toEqual([]);
});

it('keeps nothing of an answered write whose page stayed', async () => {
  await using page = await openTab();

  await addWhileBusy(page, 'a');
  await page.evaluate(() => app.release().then(app.answer));

  expect(await page.evaluate(() => app.stateKeys())).toBe(0);
});

it('clearStored deletes the writes that a page has left, under its name only', async () => {
  await using page = await openTab();
  await addWhileBusy(page, 'a');
  await hide(page);
  const notes = await items(page);
  await page.evaluate(() => app.release());
  await putBack(page, notes);

  await page.evaluate(() => app.clearStored('another'));
  expect(await items(page)).toHaveLength(1);
  await page.evaluate(() => app.clearStored('app'));
  expect(await items(page)).toEqual([]);
});

it('parks nothing after clearStored, on a page without IndexedDB', async () => {
  await using page = await openTab();
  await page.addInitScript('delete globalThis.indexedDB');
  await page.reload();
  await page.evaluate(() => app.add(['a']));
  await expect.poll(() => items(page)).toHaveLength(1);

  await page.evaluate(() => app.clearStored('app'));
  await hide(page);

  expect(await items(page)).toEqual([]);
});

it('clearStored deletes the writes of another tab without IndexedDB', async () => {
  await using page = await openTab();
  await using other = await openTab();
  await other.addInitScript('delete globalThis.indexedDB');
  await other.reload();
  await other.evaluate(() => app.add(['a']));
  await expect.poll(() => items(page)).toHaveLength(1);

  await page.evaluate(() => app.clearStored('app'));

  await expect.poll(() => other.evaluate(() => app.unsent())).toEqual([]);
  await hide(other);
  expect(await items(other)).toEqual([]);
});

it('stores writes without localStorage', async () => {
  await using page = await openTab();
  await page.evaluate(() => Reflect.deleteProperty(globalThis, 'localStorage'));

  await addWhileBusy(page, 'a');
  await hide(page);
  await page.evaluate(() => app.add(['b']).then(app.release));

  expect(await stored(page)).toEqual(['a by ann', 'b by ann']);
});

it('keeps the writes before the first that does not fit into localStorage', async () => {
  await using page = await openTab();
  await addWhileBusy(page, 'a');
  await page.evaluate(() => app.add(['b'.repeat(3_000_000), 'c']));

  await page.reload();

  expect(await stored(page)).toEqual(['a by ann']);
});

it('stores a write once if its page is shown again', async () => {
  await using page = await openTab();
  await addWhileBusy(page, 'a');

  await hide(page);
  await page.evaluate(() => dispatchEvent(new Event('pageshow')));
  await page.evaluate(() => app.release());

  expect(await items(page)).toEqual([]);
  expect(await stored(page)).toEqual(['a by ann']);
});
