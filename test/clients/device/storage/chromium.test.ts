/** Real IndexedDB that is blocked, full or stuck. The app must work online all the same. */
import type { Page } from 'playwright-core';
import { expect, it } from 'vitest';
import { asAdmin } from '../../adapters/members.ts';
import { openBrowserTabs } from '../browser-tabs.ts';
import { votesAt } from '../site.ts';
import { vote } from '../site-app.ts';
import type { App } from '../tabs-page.ts';

declare const app: App;
declare let release: () => void;

const { served, server, link, browser, present, openTab } = await openBrowserTabs();

const polled = <Value>(page: Page, read: () => Value) => expect.poll(() => page.evaluate(read), { timeout: 30_000 });
const votesIn = (page: Page) => polled(page, () => app.shown.at(-1));
const storageIn = (page: Page) =>
  polled(page, () => [app.client.status.get().storage, app.client.status.get().error?.code]);

async function expectToWorkOnline(page: Page): Promise<void> {
  const before = Number(await votesAt(server, present.card));
  await asAdmin(server, vote, { card: present.card });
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
  expect(await votesAt(server, present.card)).toBe(before + 11);
}

async function expectToResume(page: Page): Promise<void> {
  await storageIn(page).toEqual(['ready', undefined]);
  const before = Number(await votesAt(server, present.card));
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
  expect(await page.evaluate(() => app.vote(100))).toMatchObject({
    errors: [{ extensions: { code: 'STORAGE_FAILED' } }],
  });
  link.heal();
  await page.evaluate(() => app.client.synced());
  expect(await votesAt(server, present.card)).toBe(11);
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
    `tideline ${present.card}`,
  );

  await expectToWorkOnline(open);
  const added = await openTab();
  await expectToWorkOnline(added);

  await stuck.evaluate(() => release());
  await storageIn(open).toEqual(['ready', undefined]);
  await expectToResume(added);
});
