/** The app of docs/guide/first-app.md in two real browsers. */
import { execFile } from 'node:child_process';
import { mkdir, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { Page } from 'playwright-core';
import { expect, it, onTestFinished } from 'vitest';
import { type Browser, openBrowser } from '../browser/browser.ts';
import { startChild } from '../servers/child.ts';
import { freePort } from '../servers/free-port.ts';
import { startProxy } from '../servers/proxy.ts';
import { openServer } from '../servers/tideline.ts';
import { root } from '../tidy/source-files.ts';
import { blockOf, withAddress } from './pages.ts';

const run = promisify(execFile);
const textOf = (language: string, tag: string) => blockOf('docs/guide/first-app.md', language, tag).text;

/** Builds and serves the page as the guide says. The tracker has the packages that the guide installs. */
async function preview(cwd: string, serverUrl: string) {
  await mkdir(join(cwd, 'notes'));
  await writeFile(join(cwd, 'notes/index.html'), withAddress(textOf('html', 'page'), serverUrl));
  await writeFile(join(cwd, 'notes/vite.config.mjs'), textOf('js', 'page'));
  await symlink(join(root, 'examples/tracker/node_modules'), join(cwd, 'node_modules'));
  await run(process.execPath, ['scripts/build.js', 'package'], { cwd: root });
  const [vite, port] = ['node_modules/vite/bin/vite.js', String(await freePort())];
  await run(process.execPath, [vite, 'build', 'notes'], { cwd });
  const child = startChild(process.execPath, [vite, 'preview', 'notes', '--port', port, '--strictPort'], { cwd });
  const stop = () => child.end('SIGTERM');
  onTestFinished(stop);
  await child.said(port);
  async function openIn({ context }: Browser): Promise<Page> {
    const page = await context.newPage();
    await page.goto(`http://localhost:${port}`);
    return page;
  }
  return { openIn, stop };
}

async function add(page: Page, text: string): Promise<void> {
  await page.getByLabel('New note').fill(text);
  await page.getByRole('button', { name: 'Add' }).click();
  await expect.poll(() => page.getByLabel('New note').inputValue()).toBe('');
}

const linesIn = (page: Page) => expect.poll(() => page.locator('li, p').allTextContents(), { timeout: 20_000 });

it('the page of the first app is live, and keeps an offline note across a restart', { timeout: 180_000 }, async () => {
  const folder = await mkdtemp(join(tmpdir(), 'tideline-first-app-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const COLLECTIONS = join(folder, 'collections.ts');
  await writeFile(COLLECTIONS, textOf('ts', 'collections'));
  await using server = await openServer({ COLLECTIONS });
  await using network = await startProxy({ port: Number(new URL(server.url).port) });
  const pages = await preview(folder, `http://127.0.0.1:${network.port}`);
  await using one = await openBrowser();
  await using other = await openBrowser();
  const [left, right] = [await pages.openIn(one), await pages.openIn(other)];

  await add(left, 'Water the plants');
  for (const page of [left, right]) await linesIn(page).toEqual(['Water the plants (0 likes)', 'Online, 0 waiting']);

  await left.evaluate('navigator.serviceWorker.ready');
  await pages.stop();
  network.cut();
  await add(left, 'Feed the cat');
  await one.restart();
  const restarted = await pages.openIn(one);
  const both = ['Feed the cat (0 likes)', 'Water the plants (0 likes)'];
  await linesIn(restarted).toEqual([...both, 'Offline, 1 waiting']);

  network.heal();
  for (const page of [restarted, right]) await linesIn(page).toEqual([...both, 'Online, 0 waiting']);
});
