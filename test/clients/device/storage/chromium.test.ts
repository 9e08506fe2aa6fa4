/** Real IndexedDB that is blocked, full or stuck. The app must work online all the same. */
import type { Page } from 'playwright-core';
import { afterAll, beforeEach, expect, it, onTestFinished } from 'vitest';
import { type Browser, openBrowser } from '../../../browser/browser.ts';
import { servePage } from '../../../browser/bundled-page.ts';
import { openServer } from '../../../servers/tideline.ts';
import { asAdmin, type Member } from '../../adapters/members.ts';
import { addBoard, boardsSite, linkTo, newMember, votesAt } from '../site.ts';
import { vote } from '../site-app.ts';
import type { App } from '../tabs-page.ts';

declare const app: App;
declare let release: () => void;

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

async function openTab(prepare?: (page: Page) => Promise<unknown>, { context }: Browser = browser): Promise<Page> {
  const page = await context.newPage();
  const errors: Error[] = [];
  page.on('pageerror', (error) => errors.push(error));
  onTestFinished(() => page.close().then(() => expect(errors).toEqual([])));
  await prepare?.(page);
  const url = `http://127.0.0.1:${link.port}/graphql`;
  await page.goto(`${served.url}/?${new URLSearchParams({ url, token: ann.token, card })}`);
  return page;
}

const polled = <Value>(page: Page, read: () => Value) => expect.poll(() => page.evaluate(read), { timeout: 30_000 });
const votesIn = (page: Page) => polled(page, () => app.shown.at(-1));
const storageIn = (page: Page) =>
  polled(page, () => [app.client.status.get().storage, app.client.status.get().error?.code]);

async function expectToWorkOnline(page: Page): Promise<void> {
  const before = Number(await votesAt(server, card));
  await asAdmin(server, vote, { card });
  await votesIn(page).toBe(before + 1);

  expect(await page.evaluate(() => app.vote(10))).toMatchObject({
    data: { vote: {} },
    extensions: { source: 'server' },
  });
  expect(await page.evaluate(() => app.vote(5, 'spoilt'))).toMatchObject({
    errors: [{ extensions: { code: 'SPOILT' } }],
  });

  await votesIn(page).toBe(before + 11);
  await storageIn(page).toEqual(['unavailable', 'STORAGE_FAILED']);
  expect(await votesAt(server, card)).toBe(before + 11);
}

async function expectToResume(page: Page): Promise<void> {
  await storageIn(page).toEqual(['ready', undefined]);
  const before = Number(await votesAt(server, card));
  link.cut();
  expect(await page.evaluate(() => app.vote(100))).not.toHaveProperty('errors');
  await page.reload();
  await votesIn(page).toBe(before + 100);
}

it('works online with blocked site data, and fails a mutation offline', async () => {
  const page = await openTab((opening) =>
    opening.addInitScript(() => {
      // Chromium throws this from all three when the user has blocked the site's data.
      const deny = () => {
        throw new DOMException('Access is denied for this document.', 'SecurityError');
      };
      for (const name of ['indexedDB', 'localStorage', 'sessionStorage'])
        Object.defineProperty(window, name, { get: deny });
    }),
  );

  await expectToWorkOnline(page);

  link.cut();
  await polled(page, () => app.client.status.get().isConnected).toBe(false);
  expect(await page.evaluate(() => app.vote(100))).toMatchObject({
    errors: [{ extensions: { code: 'STORAGE_FAILED' } }],
  });
  link.heal();
  await page.evaluate(() => app.client.synced());
  expect(await votesAt(server, card)).toBe(11);
});

it('works online with a full quota, and resumes when there is room', async () => {
  let setQuota = async (_: { quotaSize?: number }): Promise<unknown> => undefined;
  const page = await openTab(async (opening) => {
    const session = await browser.context.newCDPSession(opening);
    setQuota = (size) => session.send('Storage.overrideQuotaForOrigin', { origin: served.url, ...size });
    await setQuota({ quotaSize: 1 });
  });

  await expectToWorkOnline(page);

  await setQuota({});
  await expectToResume(page);
});

it('works online while another tab is stuck in a write, in an open tab and in a new one, and resumes', async () => {
  const open = await openTab();
  await open.evaluate(() => app.client.synced());
  const stuck = await openTab();
  await stuck.evaluate(() => app.client.close());
  await stuck.evaluate(
    (name) =>
      new Promise((begun) => {
        indexedDB.open(name).onsuccess = ({ target }) => {
          const entries = (target as IDBOpenDBRequest).result
            .transaction('entries', 'readwrite')
            .objectStore('entries');
          let isReleased = false;
          Object.assign(globalThis, { release: () => (isReleased = true) });
          const keepBusy = () => {
            if (!isReleased) entries.get('').onsuccess = keepBusy;
            begun(undefined);
          };
          keepBusy();
        };
      }),
    `tideline ${card}`,
  );

  await expectToWorkOnline(open);
  const added = await openTab();
  await expectToWorkOnline(added);

  await stuck.evaluate(() => release());
  await storageIn(open).toEqual(['ready', undefined]);
  await expectToResume(added);
});
