/** Tabs of a real browser that share one store in IndexedDB. */
import type { Page } from 'playwright-core';
import { expect, it } from 'vitest';
import { beginToClose } from '../../browser/browser.ts';
import { asAdmin } from '../adapters/members.ts';
import { openBrowserTabs } from './browser-tabs.ts';
import { votesAt } from './site.ts';
import { vote } from './site-app.ts';
import type { App } from './tabs-page.ts';

declare const app: App;

const { server, link, browser, present, openTab } = await openBrowserTabs();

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
  expect(await votesAt(server, present.card)).toBe(1);
});

it('shows the same in two tabs, offline too', async () => {
  const tabs = [await syncedTab(), await syncedTab()] as const;
  const bothShow = (...votes: number[]) => Promise.all(tabs.map((tab) => shownIn(tab).toEqual(votes)));
  await asAdmin(server, vote, { card: present.card });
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

it.for(['older', 'newer'])('syncs and sends in the other tab when the %s one is killed', async (which) => {
  const [older, newer] = [await syncedTab(), await syncedTab()];
  const [killed, left] = which === 'older' ? [older, newer] : [newer, older];
  link.cut();
  await killed.evaluate(() => app.vote(1));

  await kill(killed);
  link.heal();
  await expect.poll(() => votesAt(server, present.card)).toBe(1);
  await asAdmin(server, vote, { card: present.card, weight: 2 });

  await shownIn(left).toEqual([0, 1, 3]);
});

it('shows and sends the mutation that a closing tab has stored', async () => {
  const [closing, staying] = [await syncedTab(), await syncedTab()];

  await beginToClose(closing);
  await closing.evaluate(() => app.vote(1));
  await closing.close();

  await shownIn(staying).toEqual([0, 1]);
  await expect.poll(() => votesAt(server, present.card)).toBe(1);
});
