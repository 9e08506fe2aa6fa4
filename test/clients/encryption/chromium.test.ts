/** What an app leaves in the profile of a real browser. */
import { join } from 'node:path';
import { afterAll, expect, it, onTestFinished } from 'vitest';
import { openBrowser } from '../../browser/browser.ts';
import { servePage } from '../../browser/bundled-page.ts';
import { tokenOf } from '../../server/identity/tokens.ts';
import { openServer } from '../../servers/tideline.ts';
import { asAdmin, closedSite, upsert } from '../adapters/members.ts';
import { linkTo } from '../device/site.ts';
import type { Open } from './page.ts';
import { searchProfile, secretOf } from './profile-search.ts';

declare const openApp: Open;

const served = await servePage('test/clients/encryption/page.ts');
const COLLECTIONS = join(import.meta.dirname, 'collections.ts');
const server = await openServer({ ...closedSite, COLLECTIONS, CORS_ORIGINS: served.url });
afterAll(async () => {
  for (const opened of [server, served]) await opened[Symbol.asyncDispose]();
});

/** A member syncs a note, and edits it offline. The page is left before IndexedDB has its last keystrokes. */
async function workOffline(board: string, wasEncrypted: boolean) {
  const secret = (name: string) => secretOf(`${board} ${name}`);
  const secrets = {
    user: secret('user'),
    id: secret('id'),
    title: secret('title'),
    remark: secret('remark'),
    content: secret('content'),
    filename: secret('filename'),
    sent: secret('sent'),
    unsent: secret('unsent'),
    parked: secret('parked'),
  };
  const { user, id, title, remark, content, filename, sent, unsent, parked } = secrets;
  await upsert(server, 'boards', { _id: board });
  await upsert(server, 'memberships', { _id: board, board, user });
  await upsert(server, 'notes', { _id: id, board, title });
  const link = await linkTo(server);
  const browser = await openBrowser();
  onTestFinished(async () => {
    for (const opened of [browser, link]) await opened[Symbol.asyncDispose]();
  });
  async function open(isEncrypted: boolean, hasToken = true) {
    const page = await browser.context.newPage();
    await page.goto(served.url);
    const token = hasToken ? await tokenOf({ sub: user }) : undefined;
    const visit = { url: `http://127.0.0.1:${link.port}/graphql`, token, id, isEncrypted };
    return { page, app: await page.evaluateHandle((visit) => openApp(visit), visit) };
  }
  async function textAtServer(): Promise<string> {
    const data = await asAdmin(server, `{ textUpdates(where: { textId: { eq: "${id}" } }) { nodes { update } } }`);
    return Array.from(JSON.stringify(data).matchAll(/"update":"(.*?)"/g), ([, update = '']) => atob(update)).join();
  }

  const { page, app } = await open(wasEncrypted);
  await app.evaluate(({ client, provider }) => Promise.all([client.synced(), provider.whenLoaded]));
  await app.evaluate((app, typed) => app.type(typed), sent);
  await expect.poll(() => app.evaluate(({ provider }) => provider.status.get().waiting)).toBe(0);
  link.cut();
  await app.evaluate((app, typed) => app.type(typed), unsent);
  const fileId = await app.evaluate((app, given) => app.edit(given.remark, given.content, given.filename), secrets);
  const items = await app.evaluate((app, typed) => {
    IDBDatabase.prototype.transaction = () => {
      throw new Error('the page is gone');
    };
    app.type(typed);
    dispatchEvent(new Event('pagehide'));
    return Object.keys(localStorage).join();
  }, parked);
  expect(items).toContain('tideline parked');
  await page.close();

  return {
    open,
    names: [...Object.keys(secrets), 'fileId'],
    search: () => searchProfile(browser, { ...secrets, fileId }),
    async expectShownAndSent(): Promise<void> {
      const shown = { title, remark, content, text: sent + unsent + parked };
      const offline = await open(true, false);
      await expect.poll(() => offline.app.evaluate((app) => app.shown())).toEqual(shown);
      await offline.page.close();

      link.heal();
      const { app } = await open(true);
      await app.evaluate(({ client }) => client.synced());
      const note = await asAdmin(server, `{ note(id: "${id}") { remark file { filename base64 } } }`);
      expect(note).toEqual({ note: { remark, file: { filename, base64: btoa(content) } } });
      for (const typed of [sent, unsent, parked]) await expect.poll(textAtServer).toContain(typed);
      // The download must stay out of the browser's cache.
      await app.evaluate(({ client }, file) => client.files.evict(file), fileId);
      expect(await app.evaluate((app) => app.shown())).toEqual(shown);
    },
  };
}

it('offline work survives a restart and reaches the server, and the profile never shows it', async () => {
  const { search, expectShownAndSent, open } = await workOffline('encrypted', true);
  expect(await search()).toEqual({ inStores: [], inFiles: [] });

  await expectShownAndSent();
  expect(await search()).toEqual({ inStores: [], inFiles: [] });

  const { app } = await open(true);
  const left = await app.evaluate(async ({ provider, clearStored }) => {
    await provider.destroy();
    await clearStored('texts');
    return [...Object.keys(localStorage), ...(await indexedDB.databases()).map(({ name }) => name)];
  });
  expect(left).toEqual(['tideline app']);
});

it('the same search finds all of it without encryption, and the work survives the move', async () => {
  const { search, expectShownAndSent, names } = await workOffline('plain', false);
  expect(await search()).toEqual({ inStores: names, inFiles: names });

  await expectShownAndSent();

  // No page can make the browser overwrite what it has deleted, so its files may still have some.
  expect((await search()).inStores).toEqual([]);
});
