/**
 * The script of the recording in the README and on the website's front page. It drives the default template, built for
 * production, in two browsers whose networks it cuts. `npm run record:readme` saves the result.
 */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import sharp from 'sharp';
import { expect, it, onTestFinished } from 'vitest';
import { openBrowser } from '../browser/browser.ts';
import { startChild } from '../servers/child.ts';
import { freePort } from '../servers/free-port.ts';
import { startProxy } from '../servers/proxy.ts';
import { root } from '../tidy/source-files.ts';
import { emptyFolder, installed, installMilliseconds, npmInstall, run } from './installed.ts';
import { Recorder, windowSize } from './recorder.ts';

/** @returns the port at which the app's server serves the API and the built page */
async function startApp(folder: string): Promise<number> {
  const { tarball } = await installed();
  await run(process.execPath, [join(root, 'create-tideline/create.js'), folder, tarball]);
  await npmInstall(folder);
  const port = await freePort();
  const env = { ...process.env, NODE_ENV: undefined, PORT: String(port), PUBLIC_DIR: 'dist' };
  await run('npx', ['vite', 'build'], { cwd: folder, env });
  const server = startChild(process.execPath, ['node_modules/.bin/tideline'], { cwd: folder, env });
  onTestFinished(() => server.end('SIGTERM'));
  await expect.poll(() => fetch(`http://127.0.0.1:${port}/health/ready`)).toMatchObject({ status: 200 });
  return port;
}

/** Each window has a browser of its own, so the two share nothing but the server. */
async function openWindow(title: string, port: number) {
  const network = await startProxy({ port });
  onTestFinished(() => network[Symbol.asyncDispose]());
  const browser = await openBrowser();
  onTestFinished(() => browser[Symbol.asyncDispose]());
  const page = await browser.context.newPage();
  await page.setViewportSize(windowSize);
  await page.goto(`http://127.0.0.1:${network.port}`);
  // The film has no room for the margins, the sign-in and the hint below the list.
  await page.addStyleTag({ content: 'main { margin: 0; padding: 1px 1rem 1rem } details, p { display: none }' });
  return { title, page, network, browser };
}

const expectStatus = (page: Page, status: string) =>
  expect.poll(() => page.locator('[role=status]').textContent(), { timeout: 60_000 }).toBe(status);

const expectNotes = (page: Page, ...notes: readonly string[]) =>
  expect.poll(() => page.locator('li').allTextContents()).toEqual(notes);

const storedIn = async (page: Page) => JSON.stringify(await page.context().storageState({ indexedDB: true }));

it('Two windows of the default template edit offline, and merge', { timeout: 2 * installMilliseconds }, async () => {
  const app = await emptyFolder();
  onTestFinished(() => app[Symbol.asyncDispose]());
  const port = await startApp(app.path);
  const ann = await openWindow('Ann', port);
  const bob = await openWindow('Bob', port);
  const recorder = new Recorder(await ann.browser.context.newPage(), [ann, bob]);

  async function type(page: Page, label: string, text: string): Promise<void> {
    for (const keys of text.match(/.{1,3}/g) ?? []) {
      await page.getByLabel(label).pressSequentially(keys);
      await recorder.shoot(130);
    }
    await page.getByLabel(label).press('Enter');
    await page.getByLabel(label).blur();
  }
  const like = (page: Page) => page.getByRole('button', { name: 'Like Buy milk' }).click();

  recorder.say('Two users see the same live list');
  for (const { page } of [ann, bob]) await expectStatus(page, 'Online');
  await type(ann.page, 'New note', 'Buy milk');
  for (const { page } of [ann, bob]) await expectNotes(page, 'Buy milk♥ 0');
  for (const { page } of [ann, bob]) await expect.poll(() => storedIn(page)).toContain('Buy milk');
  await recorder.shoot(1_500);

  recorder.say('Both lose the network, and keep working');
  for (const { network } of [ann, bob]) network.cut();
  for (const { page } of [ann, bob]) await expectStatus(page, 'Offline');
  await recorder.shoot(1_200);
  await type(ann.page, 'Details of Buy milk', 'Oat, 2 litres');
  await like(ann.page);
  await expectNotes(ann.page, 'Buy milk♥ 1');
  // The field saves at each pause in the typing, so a slow machine queues more mutations.
  await expect.poll(() => ann.page.locator('[role=status]').textContent()).toMatch(/^Offline, [2-9] waiting$/);
  await recorder.shoot(1_000);
  await bob.page.getByRole('checkbox').click();
  await expectStatus(bob.page, 'Offline, 1 waiting');
  await recorder.shoot(700);
  await like(bob.page);
  await expectStatus(bob.page, 'Offline, 2 waiting');
  await recorder.shoot(700);
  await type(bob.page, 'New note', 'Call Eve');
  await expectNotes(bob.page, 'Buy milk♥ 1', 'Call Eve♥ 0');
  await expect.poll(() => bob.page.getByLabel('New note').inputValue()).toBe('');
  await expectNotes(ann.page, 'Buy milk♥ 1');
  await recorder.shoot(2_000);

  recorder.say('Back online, the edits merge, and both likes count');
  for (const { network } of [ann, bob]) network.heal();
  for (const { page } of [ann, bob]) {
    await expectStatus(page, 'Online');
    await expectNotes(page, 'Buy milk♥ 2', 'Call Eve♥ 0');
    await expect.poll(() => page.getByLabel('Details of Buy milk').inputValue()).toBe('Oat, 2 litres');
    await expect.poll(() => page.getByRole('checkbox', { name: 'Buy milk' }).isChecked()).toBe(true);
  }
  await recorder.shoot(4_000);

  const film = await recorder.film();
  expect((await sharp(film).metadata()).pages).toBeGreaterThan(10);
  if (process.env.TEST_PICTURES) await writeFile(join(process.env.TEST_PICTURES, 'offline-merge.gif'), film);
});
