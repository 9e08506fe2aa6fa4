/** Chromium, nginx and two replicas on Redis. This nginx strips upgrades, buffers, and takes turns between replicas. */
import type { Page } from 'playwright-core';
import { expect, it } from 'vitest';
import { openBrowser } from '../../../browser/browser.ts';
import { servePage } from '../../../browser/bundled-page.ts';
import { startNginx } from '../../../guide/nginx.ts';
import { temporaryFolder } from '../../../replica/replicas.ts';
import { upsert } from '../../adapters/members.ts';
import { openSite } from '../real-site.ts';
import { addBoard, boardsSite, newMember, replicated, votesAt } from '../site.ts';
import type { App } from '../tabs-page.ts';

declare const app: App;

/** The device has no boards, so the server answers. The watch stays open. */
const showsName = (page: Page, name: string) =>
  page.evaluate(
    (wanted) =>
      new Promise<void>((shown) => {
        app.client.watch(
          '{ boards { nodes { name } } }',
          {},
          (result) => JSON.stringify(result).includes(wanted) && shown(),
        );
      }),
    name,
  );

it('seven tabs sync, write and watch without WebSockets', { timeout: 300_000 }, async () => {
  await using served = await servePage('test/clients/device/tabs-page.ts');
  await using site = await openSite({ ...boardsSite, CORS_ORIGINS: served.url });
  await using folder = await temporaryFolder();
  const servers = site.replicas.map(({ url }) => `server ${new URL(url).host};`).join(' ');
  const location = 'proxy_pass http://site; proxy_set_header Host $http_host; proxy_ignore_headers X-Accel-Buffering;';
  await using nginx = await startNginx(
    folder.path,
    `upstream site { ${servers} } server { location / { ${location} } }`,
  );
  await using browser = await openBrowser();
  const [server] = site.replicas;
  const ann = await newMember('ann');
  const { board, card } = await addBoard(server, ann);
  await upsert(server, 'boards', { _id: board, name: 'Before' });
  await replicated(site);
  const parameters = new URLSearchParams({ url: `http://127.0.0.1:${nginx.port}/graphql`, token: ann.token, card });
  const pages: Page[] = [];
  while (pages.length < 7) {
    const page = await browser.context.newPage();
    await page.goto(`${served.url}/?${parameters}`);
    await showsName(page, 'Before');
    pages.push(page);
  }

  const renamed = Promise.all(pages.map((page) => showsName(page, 'After')));
  await upsert(server, 'boards', { _id: board, name: 'After'.padEnd(100_000, '~') });
  await renamed;
  for (const page of pages) await page.evaluate(() => app.vote(1).then(() => app.client.synced()));

  await replicated(site);
  expect(await votesAt(server, card)).toBe(7);
  expect(await pages.at(-1)?.evaluate(() => app.shown.at(-1))).toBe(7);
});
