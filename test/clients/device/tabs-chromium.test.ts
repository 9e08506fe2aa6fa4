/** Tabs of a real browser that share one store in IndexedDB. */
import type { Page } from 'playwright-core';
import { afterAll, beforeEach, expect, it, onTestFinished } from 'vitest';
import { beginToClose, openBrowser } from '../../browser/browser.ts';
import { servePage } from '../../browser/bundled-page.ts';
import { openServer } from '../../servers/tideline.ts';
import { asAdmin, type Member } from '../adapters/members.ts';
import { addBoard, boardsSite, linkTo, newMember, votesAt } from './site.ts';
import { vote } from './site-app.ts';
import type { App } from './tabs-page.ts';

declare const app: App;

const served = await servePage('test/clients/device/tabs-page.ts');
const server = await openServer({ ...boardsSite, CORS_ORIGINS: served.url });
const link = await linkTo(server);
const browser = await openBrowser();
afterAll(async () => {
  for (const opened of [browser, link, server, served]) await opened[Symbol.asyncDispose]();
});

let ann: Member;
let card: string;
beforeEach(async () => {
  link.heal();
  ann = await newMember('ann');
  ({ card } = await addBoard(server, ann));
});

async function openTab(): Promise<Page> {
  const page = await browser.context.newPage();
  const errors: Error[] = [];
  page.on('pageerror', (error) => errors.push(error));
  onTestFinished(() => page.close().then(() => expect(errors).toEqual([])));
  const url = `http://127.0.0.1:${link.port}/graphql`;
  await page.goto(`${served.url}/?${new URLSearchParams({ url, token: ann.token, card })}`);
  return page;
}

const synced = (page: Page) => page.evaluate(() => app.client.synced());
const shownIn = (page: Page) => expect.poll(() => page.evaluate(() => app.shown));
const statusOf = (page: Page) => expect.poll(() => page.evaluate(() => app.client.status.get()));

async function syncedTab(): Promise<Page> {
  const page = await openTab();
  await synced(page);
  return page;
}

/** Ends the process of the tab, so that none of its handlers runs. */
async function kill(page: Page): Promise<void> {
  const session = await browser.context.newCDPSession(page);
  const crashed = page.waitForEvent('crash');
  session.send('Page.crash').catch(() => undefined);
  await crashed;
}

it('shows and sends the write of a killed tab, after a restart of the browser', async () => {
  const killed = await syncedTab();
  link.cut();
  await killed.evaluate(() => app.vote(1));

  await kill(killed);
  await browser.restart();
  const page = await openTab();
  await shownIn(page).toEqual([1]);
  link.heal();
  await synced(page);

  await shownIn(page).toEqual([1]);
  expect(await votesAt(server, card)).toBe(1);
});

it('V6: shows the same in two tabs, offline too', async () => {
  const tabs = [await syncedTab(), await syncedTab()] as const;
  const bothShow = (...votes: number[]) => Promise.all(tabs.map((tab) => shownIn(tab).toEqual(votes)));
  await asAdmin(server, vote, { card });
  await bothShow(0, 1);
  link.cut();

  await tabs[0].evaluate(() => app.vote(2));
  await bothShow(0, 1, 3);
  await tabs[1].evaluate(() => app.vote(4, 'spoilt'));
  await bothShow(0, 1, 3, 7);
  for (const tab of tabs) await statusOf(tab).toMatchObject({ isConnected: false, waiting: 2 });
  link.heal();

  await bothShow(0, 1, 3, 7, 3);
  for (const tab of tabs) await statusOf(tab).toMatchObject({ isConnected: true, waiting: 0, refused: [{}] });
  await tabs[0].evaluate(() => app.client.status.get().refused[0]?.dismiss());
  await statusOf(tabs[1]).toMatchObject({ refused: [] });
});

it.for(['older', 'newer'])('V6: syncs and sends in the other tab when the %s one is killed', async (which) => {
  const [older, newer] = [await syncedTab(), await syncedTab()];
  const [killed, left] = which === 'older' ? [older, newer] : [newer, older];
  link.cut();
  await killed.evaluate(() => app.vote(1));

  await kill(killed);
  link.heal();
  await expect.poll(() => votesAt(server, card)).toBe(1);
  await asAdmin(server, vote, { card, weight: 2 });

  await shownIn(left).toEqual([0, 1, 3]);
});

it('W37: shows and sends the mutation that a closing tab has stored', async () => {
  const [closing, staying] = [await syncedTab(), await syncedTab()];

  await beginToClose(closing);
  await closing.evaluate(() => app.vote(1));
  await closing.close();

  await shownIn(staying).toEqual([0, 1]);
  await expect.poll(() => votesAt(server, card)).toBe(1);
});
