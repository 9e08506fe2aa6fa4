/** A first visit, from the navigation until the screen is right. Scripts and data share one line. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Page } from 'playwright-core';
import { openBrowser } from '../../../test/browser/browser.ts';
import { Line } from '../sync/line.ts';
import type { Login, Screen } from './app.ts';
import type { Entrance } from './servers.ts';
import type { WebSite } from './web-site.ts';

export const quality = { bytesPerSecond: 500_000, roundTripMilliseconds: 40 };

export interface Side {
  readonly backend: Entrance;
  readonly site: WebSite;
}

export interface FirstVisit {
  readonly milliseconds: number;
  /** Until the scripts of the page have run, and the app creates its client. */
  readonly scriptMilliseconds: number;
}

const browserStartMilliseconds = 500;

/** A user's browser is already running. Otherwise each side would pay for starting its network and storage processes. */
async function warmUp(page: Page, site: WebSite): Promise<void> {
  await page.goto(`http://127.0.0.1:${site.port}/blank`);
  await page.evaluate(`new Promise((resolve) => { indexedDB.open('blank').onsuccess = () => resolve(); })`);
  await sleep(browserStartMilliseconds);
}

/** The browser gets this script past the line, since it has the ids that the screen must show. */
const starterOf = (login: Login, screen: Screen) => `addEventListener('DOMContentLoaded', () => {
  const scriptMilliseconds = performance.now();
  globalThis.visit = openApp(${JSON.stringify(login)})
    .navigate(${JSON.stringify(screen)})
    .then(() => ({ milliseconds: performance.now(), scriptMilliseconds }));
})`;

export async function visitFirst({ backend, site }: Side, user: string, screen: Screen): Promise<FirstVisit> {
  using line = await Line.open(backend, quality);
  const pageUrl = await line.extendTo(site);
  await using browser = await openBrowser();
  const page = await browser.context.newPage();
  page.on('pageerror', (error) => console.error(error));
  page.on('console', (message) => message.type() === 'error' && console.error(message.text()));
  await warmUp(page, site);
  await page.addInitScript(starterOf({ url: line.url, user, token: await backend.tokenOf(user) }, screen));
  await page.goto(pageUrl, { waitUntil: 'domcontentloaded' });
  return await page.evaluate<FirstVisit>('visit');
}
