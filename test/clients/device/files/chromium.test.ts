/** `useFile` in a real browser, whose page has another origin than the server. */
import type { Page, Request } from 'playwright-core';
import { afterAll, expect, it, onTestFinished } from 'vitest';
import { openBrowser } from '../../../browser/browser.ts';
import { servePage } from '../../../browser/bundled-page.ts';
import { openServer } from '../../../servers/tideline.ts';
import { type Member, upsert } from '../../adapters/members.ts';
import { admit, expel, linkTo, newMember } from '../site.ts';
import { crewSite } from './crew.ts';
import type { App } from './page.ts';

declare const app: App;

const served = await servePage('test/clients/device/files/page.ts');
const server = await openServer({ ...crewSite, CORS_ORIGINS: served.url });
const [link, browser] = [await linkTo(server), await openBrowser()];
afterAll(async () => {
  for (const opened of [browser, link, server, served]) await opened[Symbol.asyncDispose]();
});

async function addJob(job: string, ...names: readonly string[]): Promise<readonly Member[]> {
  const members = await Promise.all(names.map(newMember));
  await upsert(server, 'boards', { _id: job });
  await upsert(server, 'jobs', { _id: job, board: job });
  for (const member of members) await admit(server, job, member);
  return members;
}

async function openTab(member: Member | undefined, job: string): Promise<Page> {
  const page = await browser.context.newPage();
  const errors: Error[] = [];
  page.on('pageerror', (error) => errors.push(error));
  onTestFinished(() => page.close().then(() => expect(errors).toEqual([])));
  const url = `http://127.0.0.1:${link.port}/graphql`;
  await page.goto(`${served.url}/?${new URLSearchParams({ url, token: member?.token ?? '', job })}`);
  return page;
}

const imagesOn = (page: Page) =>
  expect.poll(() =>
    page.evaluate(() => {
      dispatchEvent(new Event('online'));
      return Array.from(document.images, ({ alt, naturalWidth, naturalHeight }) => [alt, naturalWidth, naturalHeight]);
    }),
  );

const synced = (page: Page) => page.evaluate(() => app.client.synced());

it('shows thumbnails that the device or the server has made, offline too, until the right to them ends', async () => {
  const [ann, bob] = await addJob('cellar', 'ann', 'bob');
  const first = await openTab(ann, 'cellar');
  await synced(first);
  link.cut();
  await first.evaluate(async () => await app.attach(await app.takePhoto()));
  await imagesOn(first).toEqual([['LOCAL', 100, 50]]);

  await browser.restart();
  const restarted = await openTab(ann, 'cellar');
  await imagesOn(restarted).toEqual([['LOCAL', 100, 50]]);
  link.heal();
  await imagesOn(restarted).toEqual([['SYNCED', 100, 50]]);

  const other = await openTab(bob, 'cellar');
  await imagesOn(other).toEqual([['REMOTE', 100, 50]]);
  link.cut();
  await other.reload();
  await imagesOn(other).toEqual([['REMOTE', 100, 50]]);

  const src = await other.evaluate(() => document.images[0]?.src ?? '');
  link.heal();
  if (bob) await expel(server, 'cellar', bob);
  await imagesOn(other).toEqual([]);
  await expect(other.evaluate((src) => fetch(src), src)).rejects.toThrow('Failed to fetch');
});

it('gives no URL under which a file could run scripts as the page', async () => {
  const [ann] = await addJob('attic', 'ann');
  const page = await openTab(ann, 'attic');
  await synced(page);

  await page.evaluate(() => app.attach(new Blob(['<script>alert(1)</script>'], { type: 'text/html' })));

  await page.waitForSelector('img[src]', { state: 'attached' });
  const type = await page.evaluate(async () => (await (await fetch(document.images[0]?.src ?? '')).blob()).type);
  expect(type).toBe('application/octet-stream');
});

/** Leaves the page's next such request without an answer. */
async function holdNext(page: Page, method: string, address: RegExp) {
  let held: Request | undefined;
  await page.route(address, async (route) => {
    if (held || route.request().method() !== method) await route.continue();
    else held = route.request();
  });
  return {
    sent: () => expect.poll(() => held).toBeDefined(),
    aborted: () => expect.poll(() => held?.failure()?.errorText).toBe('net::ERR_ABORTED'),
  };
}

it('a pause in one tab cuts the upload of the tab that leads, which goes on after resume', async () => {
  const [ann] = await addJob('roof', 'ann');
  const follower = await openTab(ann, 'roof');
  await synced(follower);
  const leader = await openTab(ann, 'roof');
  await synced(leader);
  const piece = await holdNext(leader, 'PATCH', /\/uploads\//);
  await leader.evaluate(async () => await app.attach(await app.takePhoto()));
  await piece.sent();

  await follower.evaluate(() => app.client.files.pause());

  await piece.aborted();
  expect(await leader.evaluate(() => app.client.files.status.get().isPaused)).toBe(true);
  await imagesOn(follower).toEqual([['LOCAL', 100, 50]]);
  await follower.evaluate(() => app.client.files.resume());
  await imagesOn(follower).toEqual([['SYNCED', 100, 50]]);
});

it('cancels the download of a component that unmounts', async () => {
  const [ann, bob] = await addJob('shed', 'ann', 'bob');
  const reader = await openTab(bob, 'shed');
  const download = await holdNext(reader, 'GET', /width=100/);
  const writer = await openTab(ann, 'shed');
  await synced(writer);
  await writer.evaluate(async () => await app.attach(await app.takePhoto()));
  await download.sent();

  await reader.evaluate(() => app.unmount());

  await download.aborted();
});

it('WebCrypto hashes an added file and its download', async () => {
  const [ann] = await addJob('porch', 'ann');
  const page = await openTab(ann, 'porch');

  const hashedSizes = await page.evaluate(async () => {
    const sizes: number[] = [];
    const digest = crypto.subtle.digest.bind(crypto.subtle);
    crypto.subtle.digest = (algorithm, bytes) => digest(algorithm, bytes).finally(() => sizes.push(bytes.byteLength));
    const { id } = await app.client.files.add(new Uint8Array(700_000));
    await app.client.synced();
    await app.client.files.evict(id);
    await app.client.files.get(id);
    return sizes;
  });

  expect(hashedSizes).toEqual([700_000, 700_000]);
});
