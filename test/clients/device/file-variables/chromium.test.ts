/** `fileUrl` in a plain `<img>` of a real browser, whose page has another origin than the server. */
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { afterAll, expect, it } from 'vitest';
import { openBrowser } from '../../../browser/browser.ts';
import { servePage } from '../../../browser/bundled-page.ts';
import { openServer } from '../../../servers/tideline.ts';
import { root } from '../../../tidy/source-files.ts';
import { closedSite, type Member } from '../../adapters/members.ts';
import { linkTo, newMember } from '../site.ts';
import type { App } from './page.ts';

declare const app: App;

const folder = 'test/clients/device/file-variables';
const served = await servePage(`${folder}/page.ts`);
const collections = join(root, folder, 'collections.ts');
const server = await openServer({ ...closedSite, COLLECTIONS: collections, CORS_ORIGINS: served.url });
const link = await linkTo(server);
const browser = await openBrowser();
afterAll(async () => {
  for (const opened of [browser, link, server, served]) await opened[Symbol.asyncDispose]();
});

const errors: Error[] = [];

async function openTab({ token }: Member): Promise<Page> {
  const page = await browser.context.newPage();
  page.on('pageerror', (error) => errors.push(error));
  await page.goto(`${served.url}/?${new URLSearchParams({ url: `http://127.0.0.1:${link.port}/graphql`, token })}`);
  return page;
}

/** Each picture as the scheme of its URL, and its width. */
const picturesOn = (page: Page) =>
  expect.poll(() =>
    page.evaluate(() => Array.from(document.images, ({ src, naturalWidth }) => `${src.split(':')[0]} ${naturalWidth}`)),
  );

const synced = (page: Page) => page.evaluate(() => app.client.synced());

const drawing = '<svg xmlns="http://www.w3.org/2000/svg" width="30" height="30"/>';

it('shows a chosen picture at once, after an offline restart, and on the device of another user', async () => {
  const ann = await newMember('ann');
  const bob = await newMember('bob');
  const first = await openTab(ann);
  await synced(first);
  link.cut();
  const photo = await first.screenshot({ clip: { x: 0, y: 0, width: 80, height: 40 } });
  await first.setInputFiles('input', { name: 'a.png', mimeType: 'image/png', buffer: photo });
  await first.setInputFiles('input', { name: 'b.svg', mimeType: 'image/svg+xml', buffer: Buffer.from(drawing) });
  const both = ['blob 80', 'data 30'];
  await picturesOn(first).toEqual(both);
  await expect.poll(() => first.evaluate(() => app.client.status.get().waiting)).toBe(2);

  await browser.restart();
  const restarted = await openTab(ann);
  await picturesOn(restarted).toEqual(both);
  link.heal();
  await synced(restarted);
  await picturesOn(restarted).toEqual(both);
  await restarted.close();

  const other = await openTab(bob);
  await picturesOn(other).toEqual(both);
  await synced(other);
  link.cut();
  await other.reload();
  await picturesOn(other).toEqual(both);
  await other.close();
  link.heal();

  // Without IndexedDB, the server answers.
  await browser.context.addInitScript(() => Object.defineProperty(window, 'indexedDB', { value: undefined }));
  await picturesOn(await openTab(bob)).toEqual(['http 80', 'http 30']);
  expect(errors).toEqual([]);
});
