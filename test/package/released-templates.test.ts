/**
 * Programs keep working: the apps that each release generated run unchanged on today's package. Preview 1 had no
 * template, and next-released.test.ts has the template `next`.
 */
import { copyFile, rm } from 'node:fs/promises';
import { basename, join } from 'node:path';
import type { Page } from 'playwright-core';
import { describe, expect, it, onTestFinished } from 'vitest';
import { type Browser, openBrowser } from '../browser/browser.ts';
import { addIssue, button, card, stateOf, titlesIn } from '../browser/tracker/page.ts';
import { unpackRelease } from '../releases/running.ts';
import { startChild } from '../servers/child.ts';
import { freePort } from '../servers/free-port.ts';
import { program } from '../servers/programs.ts';
import { root } from '../tidy/source-files.ts';
import { emptyFolder, installed, installMilliseconds, npmInstall, ownTests, run } from './installed.ts';
import { interrupt, plainEnvironment, within } from './next-app.ts';

interface Template {
  readonly version: string;
  readonly commit: string;
  /** How many tests of Vitest it has beside its table of access. */
  readonly tests: number;
}

const timeout = 2 * installMilliseconds;

/**
 * Runs the release's own generator, and installs today's package. The generator takes the tracker from the tarball that
 * it gets, so it gets one with the release's tracker, which today's then replaces.
 */
async function generate(commit: string, folder: string, ...flags: readonly string[]): Promise<void> {
  const { tarball } = await installed();
  const source = await unpackRelease(commit);
  onTestFinished(() => rm(source, { recursive: true }));
  const released = join(source, basename(tarball));
  const archive = ['archive', '--prefix=package/', '--output', released, commit, 'examples'];
  await run(program('git'), archive, { cwd: root });
  await run(process.execPath, [join(source, 'create-tideline/create.js'), folder, released, ...flags]);
  await copyFile(tarball, join(folder, basename(tarball)));
  await npmInstall(folder);
}

/** @param script one that checks the types, as each template's `build` does */
async function expectOwnChecks(cwd: string, script: string, tests: number): Promise<void> {
  await run('npm', ['run', script], { cwd, env: plainEnvironment });
  const output = tests > 0 ? await ownTests(cwd) : (await run('npm', ['test'], { cwd, env: plainEnvironment })).stdout;
  expect(output).toContain('lines hold');
  if (tests > 0) expect(output).toContain(`Tests  ${tests} passed`);
}

/** An app's Vite, which starts its server. Both keep their ports over a restart. */
async function viteOf(cwd: string) {
  const port = await freePort();
  const pagePort = await freePort();
  const url = `http://localhost:${pagePort}`;
  const readyUrl = `http://127.0.0.1:${port}/health/ready`;
  const options = { cwd, env: { ...plainEnvironment, PORT: String(port) }, detached: true };
  const statusOf = (address: string) =>
    fetch(address).then(
      ({ status }) => status,
      () => 'down',
    );

  async function startWith(command: string, args: readonly string[]) {
    const child = startChild(command, [...args, '--port', String(pagePort), '--strictPort'], options);
    async function stop(): Promise<void> {
      if (child.process.signalCode === null) await interrupt(child);
      for (const address of [url, readyUrl]) await expect.poll(() => statusOf(address), within).toBe('down');
    }
    onTestFinished(stop);
    await child.said('Local:');
    await expect.poll(() => statusOf(readyUrl), within).toBe(200);
    return { said: child.said, stop };
  }

  return {
    start: (script: string) => startWith('npm', ['run', script, '--']),
    /** What the script `preview` runs after its build. */
    serveBuilt: (...flags: readonly string[]) =>
      startWith(process.execPath, ['node_modules/vite/bin/vite.js', 'preview', ...flags]),
    async open({ context }: Browser): Promise<Page> {
      const tab = await context.newPage();
      tab.setDefaultTimeout(within.timeout);
      await tab.goto(url);
      return tab;
    },
  };
}

const untilStored = (tab: Page) => tab.evaluate('navigator.serviceWorker.ready');

describe('The template notes', () => {
  const items = (tab: Page) => expect.poll(() => tab.locator('li').allTextContents(), within);
  const status = (tab: Page) => expect.poll(() => tab.getByRole('status').textContent(), within);

  async function add(tab: Page, text: string): Promise<void> {
    await tab.getByLabel('New note').fill(text);
    await button(tab, 'Add').click();
    await expect.poll(() => tab.getByLabel('New note').inputValue(), within).toBe('');
  }

  /** The tabs are of two browsers, so only the server can tell one of the other's write. */
  async function expectLive(left: Page, right: Page): Promise<void> {
    await add(left, 'Buy milk');
    await button(right, 'Like Buy milk').click();
    await items(left).toEqual(['Buy milk♥ 1']);
  }

  it.each<Template>([
    { version: 'Preview 2', commit: '2786244', tests: 0 },
    { version: '0.1.0', commit: '1d97a457', tests: 0 },
  ])('of $version passes its checks, and is live', { timeout }, async ({ commit, tests }) => {
    await using app = await emptyFolder();
    await generate(commit, app.path);
    await expectOwnChecks(app.path, 'build', tests);
    const vite = await viteOf(app.path);
    const running = await vite.start('dev');
    await using ann = await openBrowser();
    await using bob = await openBrowser();

    await expectLive(await vite.open(ann), await vite.open(bob));

    await running.stop();
  });

  it.each<Template>([
    { version: '0.2.0', commit: '0697735b', tests: 3 },
    { version: '0.3.0', commit: '9fcc75e0', tests: 3 },
  ])('of $version passes its checks, is live, and works offline', { timeout }, async ({ commit, tests }) => {
    await using app = await emptyFolder();
    await generate(commit, app.path);
    await expectOwnChecks(app.path, 'build', tests);
    const vite = await viteOf(app.path);
    const first = await vite.serveBuilt();
    await using ann = await openBrowser();
    await using bob = await openBrowser();
    const left = await vite.open(ann);
    const right = await vite.open(bob);
    await expectLive(left, right);
    await untilStored(left);

    await first.stop();
    await left.reload();
    await button(left, 'Like Buy milk').click();
    await add(left, 'Make tea');
    await status(left).toBe('Offline, 2 waiting');
    const second = await vite.serveBuilt();

    await status(left).toBe('Online');
    await items(right).toEqual(['Buy milk♥ 2', 'Make tea♥ 0']);
    await second.stop();
  });
});

describe('The template tracker', () => {
  async function signIn(tab: Page, account: string): Promise<Page> {
    await tab.getByRole('button', { name: account }).click();
    await titlesIn(tab).toHaveLength(12);
    return tab;
  }

  it.each<Template>([
    { version: '0.1.0', commit: '1d97a457', tests: 0 },
    { version: '0.2.0', commit: '0697735b', tests: 5 },
    { version: '0.3.0', commit: '9fcc75e0', tests: 5 },
  ])('of $version passes its checks, is live, and works offline', { timeout }, async ({ commit, tests }) => {
    await using app = await emptyFolder();
    await generate(commit, app.path, '--template', 'tracker');
    // The script `preview` builds the page.
    await expectOwnChecks(app.path, 'typecheck', tests);
    const vite = await viteOf(app.path);
    const first = await vite.start('preview');
    await first.said('The tracker is ready');
    await using alex = await openBrowser();
    await using kim = await openBrowser();
    const left = await signIn(await vite.open(alex), 'alex@example.com');
    const right = await signIn(await vite.open(kim), 'kim@example.com');
    await addIssue(left, 'Mend the fence');
    await card(right, 'Mend the fence').waitFor();
    await untilStored(left);

    await first.stop();
    await left.reload();
    await addIssue(left, 'Plant tulips');
    await stateOf(left).toEqual(['Offline', '1 change waiting']);
    const second = await vite.serveBuilt('--outDir', 'node_modules/.preview');

    await card(right, 'Plant tulips').waitFor();
    await stateOf(left).toEqual([]);
    await titlesIn(left).toHaveLength(14);
    await second.stop();
  });
});
