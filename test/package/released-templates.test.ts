/**
 * Programs keep working: an app that the last release generated takes today's package by the steps of upgrades.md. A tab
 * that is open meanwhile keeps syncing.
 */
import { randomUUID } from 'node:crypto';
import { copyFile, rm } from 'node:fs/promises';
import { basename, join } from 'node:path';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { openBrowser } from '../browser/browser.ts';
import { lastRelease } from '../releases/fixtures.ts';
import { unpackRelease } from '../releases/running.ts';
import { startChild } from '../servers/child.ts';
import { allowAnswer } from '../servers/failure-guard.ts';
import { freePort } from '../servers/free-port.ts';
import { emptyFolder, installed, installMilliseconds, npmInstall, ownTests, run } from './installed.ts';
import {
  addTask,
  createTeam,
  expectStatus,
  expectTasks,
  NextApp,
  plainEnvironment,
  untilKept,
  within,
} from './next-app.ts';

const patient = { timeout: 2 * installMilliseconds };

let source: string;
let releasedTarball: string;
beforeAll(async () => {
  source = await unpackRelease(lastRelease);
  await run(process.execPath, ['scripts/build.js', 'package'], { cwd: source });
  // The apps do not need the console, which `prepack` would build.
  await run('npm', ['pkg', 'delete', 'scripts.prepack', 'scripts.prepare'], { cwd: source });
  const { stdout } = await run('npm', ['pack', '--silent'], { cwd: source });
  releasedTarball = join(source, stdout.trim());
}, installMilliseconds);
afterAll(() => rm(source, { recursive: true }));

/** Runs the release's own generator, and installs the release's package. */
async function generate(template: string) {
  const app = await emptyFolder();
  const generator = join(source, 'create-tideline/create.js');
  await run(process.execPath, [generator, app.path, releasedTarball, '--template', template]);
  await npmInstall(app.path);
  return app;
}

async function upgrade(folder: string): Promise<void> {
  const { tarball } = await installed();
  // Until the next release, both tarballs have the same name.
  const copy = join(folder, `next-${basename(tarball)}`);
  await copyFile(tarball, copy);
  await npmInstall(folder, copy);
}

async function openTab(): Promise<Page> {
  const browser = await openBrowser();
  onTestFinished(() => browser[Symbol.asyncDispose]());
  const tab = await browser.context.newPage();
  tab.setDefaultTimeout(within.timeout);
  return tab;
}

const expectNotes = (tab: Page, ...notes: readonly string[]) =>
  expect.poll(() => tab.locator('li').allTextContents(), within).toEqual(notes);

const like = (tab: Page) => tab.getByRole('button', { name: 'Like Buy milk' }).click();

async function addNote(tab: Page, text: string): Promise<void> {
  await tab.getByLabel('New note').fill(text);
  await tab.getByLabel('New note').press('Enter');
  await expect.poll(() => tab.getByLabel('New note').inputValue(), within).toBe('');
}

it('The default template passes its checks after the upgrade, and its open tab keeps syncing', patient, async () => {
  await using app = await generate('notes');
  const port = await freePort();
  const url = `http://127.0.0.1:${port}`;
  const options = { cwd: app.path, env: { ...plainEnvironment, PORT: String(port), PUBLIC_DIR: 'dist' } };
  async function buildAndStart() {
    await run('npm', ['run', 'build'], options);
    const server = startChild(process.execPath, ['node_modules/.bin/tideline'], options);
    onTestFinished(() => server.end('SIGTERM'));
    await expect.poll(() => fetch(`${url}/health/ready`), within).toMatchObject({ status: 200 });
    return server;
  }
  const released = await buildAndStart();
  const openAllAlong = await openTab();
  await openAllAlong.goto(url);
  await addNote(openAllAlong, 'Buy milk');
  await expectNotes(openAllAlong, 'Buy milk♥ 0');
  await expectStatus(openAllAlong, 'Online');

  await released.end('SIGTERM');
  await like(openAllAlong);
  await expectStatus(openAllAlong, 'Offline, 1 waiting');
  await upgrade(app.path);
  const output = await ownTests(app.path);
  const upgraded = await buildAndStart();
  const openedLater = await openTab();
  await openedLater.goto(url);

  expect(output).toContain('lines hold');
  expect(output).toMatch(/Tests {2}\d+ passed/);
  await expectNotes(openedLater, 'Buy milk♥ 1');
  await like(openedLater);
  await addNote(openAllAlong, 'Make tea');
  for (const tab of [openAllAlong, openedLater]) {
    await expectNotes(tab, 'Buy milk♥ 2', 'Make tea♥ 0');
    await expectStatus(tab, 'Online');
  }
  await upgraded.end('SIGTERM');
});

it('The template next passes its checks after the upgrade, and its open tab keeps syncing', patient, async () => {
  // The rewrites of Next.js answer 500 while Tideline is away.
  for (const path of ['/graphql', '/api/auth']) allowAnswer(500, path);
  await using app = await NextApp.inFolder(await generate('next'));
  const settings = { BETTER_AUTH_SECRET: randomUUID() };
  await app.run('build');
  await app.serve(settings);
  const tab = await openTab();
  await app.signUp(tab, 'ann');
  await createTeam(tab, 'Crew');
  await addTask(tab, 'Before');
  await untilKept(tab);

  await app.stop();
  await addTask(tab, 'During');
  await expectStatus(tab, 'Offline, 1 waiting');
  await upgrade(app.path);
  await app.run('build');
  expect(await ownTests(app.path)).toContain('Tests  1 passed');
  await app.serve(settings);

  await expectStatus(tab, 'Online');
  const upgradedTab = await tab.context().newPage();
  await upgradedTab.goto(tab.url());
  await addTask(upgradedTab, 'After');
  for (const each of [tab, upgradedTab]) await expectTasks(each, 'After', 'During', 'Before');
  await expect.poll(async () => (await tab.context().request.get(tab.url())).text(), within).toContain('>After<');
});

it('The template tracker passes its checks after the upgrade', patient, async () => {
  await using app = await generate('tracker');

  await upgrade(app.path);

  await run('npm', ['run', 'typecheck'], { cwd: app.path, env: plainEnvironment });
  expect(await ownTests(app.path)).toMatch(/Tests {2}\d+ passed/);
});
