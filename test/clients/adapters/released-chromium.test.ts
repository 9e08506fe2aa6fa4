/** Browser profiles that the adapters of each release wrote: test/releases/browser-scenario.ts says what is in them. */
import type { Page } from 'playwright-core';
import { expect, it } from 'vitest';
import { applyUpdate, Doc } from 'yjs';
import { z } from 'zod';
import { updateIn } from '../../../clients/yjs/yjs.ts';
import { openBrowser } from '../../browser/browser.ts';
import { servePage } from '../../browser/bundled-page.ts';
import { type App, appPage, openApp, type Row } from '../../releases/browser-app.ts';
import { hasProfile, readProfile, releases } from '../../releases/fixtures.ts';
import { openSite } from '../../releases/open-site.ts';
import { startProxy } from '../../servers/proxy.ts';
import { there } from '../../servers/there.ts';
import type { TestServer } from '../../servers/tideline.ts';
import { asAdmin } from './members.ts';

declare const app: App;

const ofAnn = ['counted stored 111', 'dependent new 1', 'edited edited 10', 'inserted new 3', 'kept stored 10'];

const found = z.object({
  documents: z.object({ nodes: z.array(z.object({ value: z.looseObject({ _id: z.string() }) })) }),
});

async function documentsAt(server: TestServer, collection: string) {
  const data = await asAdmin(server, `{ documents(collection: "${collection}") { nodes { value } } }`);
  return found.parse(data).documents.nodes.map(({ value }) => value);
}

const linesOf = (rows: readonly Row[]) => rows.map(({ _id, title, votes }) => `${_id} ${title} ${votes}`).sort();
const rowsAt = (server: TestServer) =>
  Promise.all(['tasks', 'notes'].map((name) => documentsAt(server, name).then(linesOf)));
const rowsIn = async (tab: Page) =>
  (await tab.evaluate(() => Promise.all([app.tasks.all(), app.notes.all()]))).map(linesOf);

/** Two tabs may both send an update, which Yjs applies once. */
async function textAt(server: TestServer, note: string) {
  const updates = (await documentsAt(server, 'textUpdates')).filter(({ text }) => text === note);
  const doc = new Doc();
  for (const { update } of updates) applyUpdate(doc, there(updateIn(update), 'an update'));
  return doc.getText().toString();
}

it.each(releases().filter(hasProfile))('sends each write that %s stored once, as its user', async (release) => {
  const { site, stores, hasTexts, keepsRefusals } = readProfile(release);
  await using served = await servePage(appPage);
  await using stored = await openSite(release, site);
  await using server = await stored.serve({ CORS_ORIGINS: served.url });
  await using link = await startProxy({ port: Number(new URL(server.url).port) });
  await using browser = await openBrowser();
  const { context } = browser;
  await context.setStorageState({ cookies: [], origins: [{ ...stores, origin: served.url }] });
  await context.addInitScript(`{ const { now } = Date; Date.now = () => now() - ${Date.now() - site.madeAt}; }`);
  const twoTabs = (user: string) =>
    Promise.all([1, 2].map(() => openApp(context, served.url, `http://127.0.0.1:${link.port}`, user)));
  const showsText = (tab: Page) => expect.poll(() => tab.evaluate(() => app.text('kept'))).toBe('sent, unsent');
  async function expectSettled(tabs: readonly Page[], rows: readonly string[], refused: readonly string[]) {
    for (const tab of tabs) {
      await tab.waitForFunction('globalThis.app');
      if (hasTexts && rows === ofAnn) await showsText(tab);
      await expect.poll(() => tab.evaluate(() => app.status())).toEqual({ waiting: 0, refused });
      await expect.poll(() => rowsIn(tab)).toEqual([rows, rows]);
    }
  }
  const refusals = ['notes intruding FORBIDDEN', 'tasks intruding FORBIDDEN', 'textUpdates text FORBIDDEN'];
  const refused = keepsRefusals ? refusals : [];
  const withBob = (...counts: readonly number[]) => counts.map((votes) => [`bob stored ${votes}`, ...ofAnn]);
  // The increments whose answers were lost.
  expect(await rowsAt(server)).toEqual(['counted', 'bob'].map((id) => expect.arrayContaining([`${id} stored 11`])));

  link.cut();
  const ann = await twoTabs('ann');
  for (const tab of ann) await expect.poll(() => rowsIn(tab)).toEqual([ofAnn, ofAnn]);
  if (hasTexts) await Promise.all(ann.map(showsText));
  link.heal();
  for (const tab of ann) await tab.evaluate(() => dispatchEvent(new Event('online')));
  await expectSettled(ann, ofAnn, refused);
  await expect.poll(() => rowsAt(server)).toEqual(withBob(10, 11));

  const bob = await twoTabs('bob');
  await expect.poll(() => rowsAt(server)).toEqual(withBob(11, 11));
  await Promise.all([...ann, ...bob].map((tab) => tab.reload()));
  await expectSettled(ann, ofAnn, refused);
  await expectSettled(bob, ['bob stored 11'], []);
  expect(await rowsAt(server)).toEqual(withBob(11, 11));
  if (!hasTexts) return;
  expect(await textAt(server, 'kept')).toBe('sent, unsent');
  expect(await textAt(server, 'dependent')).toBe('new');
});
