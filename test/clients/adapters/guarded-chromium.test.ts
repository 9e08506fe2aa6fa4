/** What the clients ask of a real browser while they have an unsent write. */
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { openBrowser } from '../../browser/browser.ts';
import { servePage } from '../../browser/bundled-page.ts';
import { openServer } from '../../servers/tideline.ts';
import type { App, ClientName } from './guarded-page.ts';

declare const app: App;

const collections = join(import.meta.dirname, 'guarded-collections.ts');
const served = await servePage('test/clients/adapters/guarded-page.ts');
const server = await openServer({ CORS_ORIGINS: served.url, COLLECTIONS: collections });
const browser = await openBrowser();

afterAll(async () => {
  for (const opened of [browser, server, served]) await opened[Symbol.asyncDispose]();
});

/** Opens a page that has a write which cannot reach the server. */
async function openWithUnsent(name: ClientName, isStored: boolean) {
  const page = await browser.context.newPage();
  const dialogs: string[] = [];
  page.on('dialog', (dialog) => {
    dialogs.push(dialog.type());
    void dialog.accept();
  });
  await page.goto(`${served.url}/?server=${new URL('/graphql', server.url)}`);
  // A browser asks only a user who has touched the page.
  await page.mouse.click(1, 1);
  await page.evaluate(({ name, isStored }) => app.open(name, isStored), { name, isStored });
  await page.route(`${server.url}/**`, (route) => route.abort());
  await page.evaluate(() => app.write());
  await expect.poll(() => page.evaluate(() => app.waiting())).toBe(1);
  return { page, dialogs, [Symbol.asyncDispose]: () => page.close() };
}

it.each(['device', 'tanStack', 'yjs', 'rxDb'] as const)(
  '%s asks for persistent storage once it has stored an unsent write, and lets the page be left',
  async (name) => {
    await using tab = await openWithUnsent(name, true);

    await expect.poll(() => tab.page.evaluate(() => app.answers)).toEqual([expect.any(Boolean)]);
    await tab.page.goto('about:blank');

    expect(tab.dialogs).toEqual([]);
  },
);

it.each([
  ['device', false],
  ['tanStack', false],
  ['yjs', false],
  ['tanStackAwaitingToken', true],
] as const)('%s has the browser ask before it leaves the only copy of a write', async (name, isStored) => {
  await using tab = await openWithUnsent(name, isStored);

  await tab.page.goto('about:blank');

  expect(tab.dialogs).toEqual(['beforeunload']);
});
