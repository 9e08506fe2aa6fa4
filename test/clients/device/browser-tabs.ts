/** A real browser whose tabs run tabs-page.ts, and reach a real server over a link that a test can cut. */
import type { Page } from 'playwright-core';
import { afterAll, beforeEach, expect, onTestFinished } from 'vitest';
import { openBrowser } from '../../browser/browser.ts';
import { servePage } from '../../browser/bundled-page.ts';
import { openServer } from '../../servers/tideline.ts';
import { addBoard, boardsSite, linkTo, newMember } from './site.ts';

/** Call it at the top of a test file. Each test gets a healed link, and a member with a card of their own. */
export async function openBrowserTabs() {
  const served = await servePage('test/clients/device/tabs-page.ts');
  const server = await openServer({ ...boardsSite, CORS_ORIGINS: served.url });
  const link = await linkTo(server);
  const browser = await openBrowser();
  afterAll(async () => {
    for (const opened of [browser, link, server, served]) await opened[Symbol.asyncDispose]();
  });

  const present = { token: '', card: '' };
  beforeEach(async () => {
    link.heal();
    const ann = await newMember('ann');
    const { card } = await addBoard(server, ann);
    Object.assign(present, { token: ann.token, card });
  });

  /** An uncaught error of the page fails the test. @param prepare runs before the page loads */
  async function openTab(prepare?: (page: Page) => Promise<unknown>): Promise<Page> {
    const page = await browser.context.newPage();
    const errors: Error[] = [];
    page.on('pageerror', (error) => errors.push(error));
    onTestFinished(() => page.close().then(() => expect(errors).toEqual([])));
    await prepare?.(page);
    const url = `http://127.0.0.1:${link.port}/graphql`;
    await page.goto(`${served.url}/?${new URLSearchParams({ url, ...present })}`);
    return page;
  }

  return { served, server, link, browser, present, openTab };
}
