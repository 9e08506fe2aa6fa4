/** `tideline/tanstack-db` in two tabs of a real browser, without a network, reloaded, and back at another replica. */
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { startProxy } from '../servers/proxy.ts';
import { startRedisWithLog } from '../servers/redis-with-log.ts';
import { openServer } from '../servers/tideline.ts';
import { type Browser, openBrowser } from './browser.ts';
import { type ServedPage, servePage } from './bundled-page.ts';

let browser: Browser;
let served: ServedPage;
beforeAll(async () => {
  served = await servePage(
    'test/clients/adapters/things-page.ts',
    '<form><input aria-label="New thing"></form><ul></ul>',
  );
  browser = await openBrowser();
});
afterAll(async () => {
  await browser?.[Symbol.asyncDispose]();
  await served?.[Symbol.asyncDispose]();
});

const within = { timeout: 20_000 };
const add = async (page: Page, text: string) => {
  await page.getByLabel('New thing').fill(text);
  await page.getByLabel('New thing').press('Enter');
};
const shown = async (page: Page) => (await page.locator('li').allTextContents()).sort();

/** How many writes the tabs have stored until the server has them. */
const unsent = (page: Page) =>
  page.evaluate(
    `new Promise((counted) => {
      indexedDB.open('tideline __outbox ada').onsuccess = ({ target }) => {
        const [name] = target.result.objectStoreNames;
        const writes = IDBKeyRange.bound('outbox write ', 'outbox write~');
        const count = target.result.transaction(name).objectStore(name).count(writes);
        count.onsuccess = () => counted(count.result);
      };
    })`,
  );

it('shows the writes of all tabs without a network, also after a reload, and sends them to another replica', async () => {
  await using redis = await startRedisWithLog();
  await using a = await openServer({ REDIS_URL: redis.url, REPLICA_ID: 'a' });
  await using b = await openServer({ REDIS_URL: redis.url, REPLICA_ID: 'b' });
  await using toA = await startProxy({ port: Number(new URL(a.url).port) });
  await using toB = await startProxy({ port: Number(new URL(b.url).port) });
  const replicas = [toA, toB].map(({ port }) => `replica=http://127.0.0.1:${port}`).join('&');
  const openTab = async () => {
    const page = await browser.context.newPage();
    await page.goto(`${served.url}?${replicas}`);
    return page;
  };
  const [left, right] = [await openTab(), await openTab()];
  await add(left, 'milk');
  for (const page of [left, right]) await expect.poll(() => shown(page), within).toEqual(['milk 0']);
  await right.getByText('milk').click();
  await expect.poll(() => shown(left), within).toEqual(['milk 1']);
  await expect.poll(() => unsent(left), within).toBe(0);

  toA.cut();
  toB.cut();
  await add(left, 'bread');
  await left.getByText('milk').click();
  await add(right, 'tea');
  await right.getByText('milk').click();
  await expect.poll(() => unsent(left), within).toBe(4);
  await right.close();
  await left.reload();
  const wanted = ['bread 0', 'milk 3', 'tea 0'];
  await expect.poll(() => shown(left), within).toEqual(wanted);

  toB.heal();
  const read = async () => JSON.stringify(await a.run('{ documents(collection: "things") { nodes { value } } }'));
  // The page waits up to ten seconds before each attempt, and the first may go to the replica that is still away.
  await expect.poll(read, { timeout: 100_000 }).toContain('{"_id":"milk","hits":3}');
  await expect.poll(read).toContain('"bread"');
  await expect.poll(read).toContain('"tea"');
  await expect.poll(() => shown(left)).toEqual(wanted);
  const third = await openTab();
  await expect.poll(() => shown(third), within).toEqual(wanted);
}, 180_000);
