/** The template `next` and the guide's page on Next.js, from the tarball, in real browsers. */
import { randomUUID } from 'node:crypto';
import type { Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { bulkType } from '../../common/bulk-format.ts';
import { type Browser, openBrowser } from '../browser/browser.ts';
import { installMilliseconds, ownTests, run } from './installed.ts';
import {
  addTask,
  createTeam,
  expectStatus,
  expectTasks,
  NextApp,
  openTeam,
  recordLists,
  signIn,
  storedText,
  submit,
  within,
} from './next-app.ts';

const patient = { timeout: installMilliseconds };
const pageErrors: string[] = [];

let app: NextApp;
beforeAll(async () => {
  app = await NextApp.create();
}, 2 * installMilliseconds);
afterEach(async () => {
  await app.stop();
  expect(pageErrors.splice(0)).toEqual([]);
});
afterAll(() => app?.[Symbol.asyncDispose]());

async function openTab(browser: Browser, url?: string): Promise<Page> {
  const tab = await browser.context.newPage();
  tab.setDefaultTimeout(within.timeout);
  tab.on('pageerror', (error) => pageErrors.push(error.message));
  if (url) await tab.goto(url);
  return tab;
}

/** A user with a browser, who has a team with one task. */
async function newUser(name: string) {
  const browser = await openBrowser();
  onTestFinished(() => browser[Symbol.asyncDispose]());
  const tab = await openTab(browser);
  await app.signUp(tab, name);
  await createTeam(tab, `Team of ${name}`);
  await addTask(tab, `Plan of ${name}`);
  await expectStatus(tab, 'Online');
  const cookies = await browser.context.cookies();
  const cookie = cookies.map(({ name, value }) => `${name}=${value}`).join('; ');
  const session = cookies.find(({ httpOnly }) => httpOnly)?.value.split('.')[0] ?? '';
  /** The first HTML, or the payload behind a link. Neither may have the session. */
  async function load(url: string, headers: Record<string, string> = {}): Promise<string> {
    const response = await fetch(new URL(url, app.url), { headers: { cookie, ...headers } });
    const text = await response.text();
    expect(text.includes(session), 'has the session').toBe(false);
    return text;
  }
  return { name, browser, tab, team: tab.url(), session, load };
}

/** Resolves once the page's scripts and the team's rows are on the disk. */
async function untilKept(tab: Page): Promise<void> {
  await tab.waitForFunction('navigator.serviceWorker.controller');
  await expectStatus(tab, 'Online');
}

it('The template passes its type check and its own test', patient, async () => {
  await app.run('typecheck');

  expect(await ownTests(app.path)).toContain('Tests  1 passed');
});

describe('The built template', patient, () => {
  const secret = randomUUID();
  const start = (name: string) => app.start('start', { BETTER_AUTH_SECRET: secret, DATA_DIR: `data/${name}` });
  beforeAll(() => app.run('build'), installMilliseconds);

  it('demands a real secret', async () => {
    await expect(app.start('start', {})).rejects.toThrow('Set BETTER_AUTH_SECRET');
    await expect(app.start('start', { BETTER_AUTH_SECRET: 'secret' })).rejects.toThrow('Set BETTER_AUTH_SECRET');
  });

  it('lets two users share a team, and edit offline across a restart', async () => {
    await start('share');
    const ann = await newUser('ann');
    const bob = await newUser('bob');
    await submit(ann.tab, 'Invite', { 'Email of a new member': 'bob@example.com' });
    await bob.tab.goto(await app.linkInMail('bob', 'Join Team of ann'));
    expect(await bob.load(ann.team)).not.toContain('Plan of ann');
    await submit(bob.tab, 'Accept');
    await openTeam(bob.tab, 'Team of ann');
    await addTask(bob.tab, 'Live');
    await expectTasks(ann.tab, 'Live', 'Plan of ann');
    for (const { tab } of [ann, bob]) await untilKept(tab);

    await app.stop();
    for (const user of [ann, bob]) {
      await addTask(user.tab, `Offline ${user.name}`);
      await user.browser.restart();
      user.tab = await openTab(user.browser, app.url);
      await openTeam(user.tab, 'Team of ann');
      await expectTasks(user.tab, `Offline ${user.name}`, 'Live', 'Plan of ann');
    }
    await submit(ann.tab, 'Remove Live');
    await bob.tab.getByRole('checkbox', { name: 'Plan of ann' }).click();
    for (const { tab } of [ann, bob]) await expectStatus(tab, 'Offline, 2 waiting');
    await start('share');

    for (const { tab } of [ann, bob]) {
      const titles = async () => (await tab.locator('.task').allTextContents()).sort();
      await expect.poll(titles, within).toEqual(['Offline ann', 'Offline bob', 'Plan of ann']);
      await tab.getByRole('checkbox', { name: 'Plan of ann', checked: true }).waitFor();
    }
    await bob.browser.context.setOffline(true);
    await addTask(bob.tab, 'Too late');
    await bob.tab.getByRole('checkbox', { name: 'Plan of ann' }).click();
    await submit(ann.tab, 'Remove');
    await ann.tab.getByRole('button', { name: 'Remove', exact: true }).waitFor({ state: 'detached' });
    await bob.browser.context.setOffline(false);
    await bob.tab.getByText('You are not in this team').waitFor();
    await bob.tab.getByText('“Too late” was not saved: you may not change this team.').waitFor();
    await bob.tab.getByText('Your change was not saved: the task is gone').waitFor();

    const logged: string[] = [];
    bob.tab.on('console', (message) => logged.push(message.text()));
    await submit(bob.tab, 'Sign out');
    await bob.tab.getByRole('heading', { name: 'Sign in' }).waitFor();
    expect(logged.filter((text) => text.includes('the client is closed'))).toEqual([]);
  });

  it('loads a team in bulk at the first attempt', async () => {
    await start('bulk');
    const ann = await newUser('ann');
    await using phone = await openBrowser();
    await phone.context.addCookies(await ann.browser.context.cookies());
    const answers: string[] = [];
    // A device falls back to other transports, so the rows alone would not show a broken bulk load.
    phone.context.on('response', (response) => {
      if (response.request().headers().accept !== bulkType) return;
      answers.push(`${response.status()} ${response.headers()['content-type']}`);
    });

    const tab = await openTab(phone, ann.team);

    await expect.poll(() => answers.length, within).toBeGreaterThan(0);
    await untilKept(tab);
    await expectTasks(tab, 'Plan of ann');
    expect(new Set(answers)).toEqual(new Set([`200 ${bulkType}`]));
  });

  it('shows refusals that arrive after their part of the page has gone', async () => {
    await start('gone');
    const ann = await newUser('ann');
    const bob = await newUser('bob');
    await submit(ann.tab, 'Invite', { 'Email of a new member': 'bob@example.com' });
    await bob.tab.goto(await app.linkInMail('bob', 'Join Team of ann'));
    await submit(bob.tab, 'Accept');
    await openTeam(bob.tab, 'Team of ann');
    await bob.tab.getByLabel('New note').waitFor();
    await untilKept(bob.tab);
    const removed = bob.tab.getByText('You are not in this team').waitFor();
    await bob.tab.route('**/graphql', async (route) => {
      if (route.request().postData()?.includes('mutation')) await removed;
      await route.continue();
    });

    await bob.tab.getByRole('checkbox', { name: 'Plan of ann' }).click();
    await submit(bob.tab, 'Post', { 'New note': 'Goodbye' });
    await bob.tab.getByText('Goodbye (not sent)').waitFor();
    await submit(ann.tab, 'Remove');
    await removed;

    await bob.tab.getByText('Your change was not saved: the task is gone').waitFor();
    await bob.tab.getByText('“Goodbye” was not saved: you may not change this team.').waitFor();
  });

  it('shows the notes of docs/guide/teams.md, and keeps one that is posted offline', async () => {
    await start('notes');
    const { tab } = await newUser('ann');
    await submit(tab, 'Post', { 'New note': 'First' });
    await tab.getByText('ann: First', { exact: true }).waitFor();
    await untilKept(tab);

    await app.stop();
    await submit(tab, 'Post', { 'New note': 'Hello' });
    await expectStatus(tab, 'Offline, 1 waiting');
    await tab.reload();
    await tab.getByText('Hello (not sent)').waitFor();
    await start('notes');

    await tab.getByText('ann: Hello', { exact: true }).waitFor();
  });

  it("W80: renders each user's own rows and no other's", async () => {
    await start('html');
    const ann = await newUser('ann');
    const bob = await newUser('bob');
    async function check(user: typeof ann, other: typeof ann) {
      const pages = await Promise.all(['/', user.team, '/tasks', other.team].map((url) => user.load(url)));
      const payload = await user.load(user.team, { rsc: '1' });
      expect(pages[0]).toContain(`>Team of ${user.name}<`);
      for (const page of pages.slice(1, 3)) expect(page).toContain(`>Plan of ${user.name}<`);
      expect(payload).toContain(`Plan of ${user.name}`);
      expect(pages.join() + payload).not.toContain(`of ${other.name}`);
    }

    await Promise.all(Array.from({ length: 5 }).flatMap(() => [check(ann, bob), check(bob, ann)]));

    const visited = await fetch(ann.team, { redirect: 'manual' });
    expect(visited.headers.get('location')).toBe('/sign-in');
    expect(visited.headers.get('cache-control')).toContain('no-store');
  });

  it('W81: shows neither an older device after the HTML, nor an older page after the device', async () => {
    await start('order');
    const ann = await newUser('ann');
    await using laptop = await openBrowser();
    await laptop.context.addCookies(await ann.browser.context.cookies());
    // On a busy machine, the service worker would answer in the server's place.
    await laptop.context.addInitScript('delete Navigator.prototype.serviceWorker');
    const tab = await openTab(laptop);
    const lists = await recordLists(tab);
    const titles = ['Plan of ann'];
    async function add(): Promise<string> {
      titles.unshift(`Task ${titles.length}`);
      await addTask(ann.tab, titles[0] ?? '');
      await expectStatus(ann.tab, 'Online');
      return titles.join();
    }

    for (const url of [`${app.url}/tasks`, `${app.url}/tasks`, ann.team, ann.team]) {
      await tab.goto('about:blank');
      const rendered = await add();
      await tab.goto(url);
      await expectStatus(tab, 'Online');
      await expect.poll(lists, within).toEqual([rendered]);
      const live = await add();
      await expect.poll(lists, within).toEqual([rendered, live]);
    }
    await tab.getByRole('link', { name: 'Team tasks' }).click();
    await tab.getByText('Hello, ann').waitFor();
    await tab.goBack();
    await expectTasks(tab, ...titles);
    const known = titles.join();
    const next = await add();

    await expect.poll(async () => (await lists()).slice(2), within).toEqual(['', known, next]);
  });

  it('W82: shows nothing of a user who has signed out, in any tab and offline', async () => {
    await start('users');
    const { browser, tab, team } = await newUser('ann');
    const second = await openTab(browser, team);
    await untilKept(second);
    async function expectNothing(text: string | RegExp) {
      const visit = await openTab(browser);
      const lists = await recordLists(visit);
      await visit.goto(team);
      await visit.getByText(text).waitFor();
      expect(await visit.content()).not.toContain('of ann');
      expect(await lists()).toEqual([]);
      await visit.close();
    }

    expect(await storedText(tab)).toContain('Plan of ann');
    await submit(tab, 'Sign out');
    for (const each of [tab, second]) await each.getByRole('heading', { name: 'Sign in' }).waitFor();
    expect(await storedText(tab)).not.toContain('of ann');
    await app.stop();
    await expectNothing('Sign in when you are online');
    await start('users');
    await app.signUp(tab, 'eve');
    await untilKept(tab);
    await expectNothing('You are not in this team');
    await app.stop();
    await browser.restart();

    await expectNothing(/You are not in this team|This page did not load/);
  });

  it('signs a user out although the browser keeps their data, and says so', async () => {
    await start('locked');
    const ann = await newUser('ann');
    const alerts: string[] = [];
    ann.tab.on('dialog', (dialog) => dialog.accept().finally(() => alerts.push(dialog.message())));
    await ann.tab.evaluate(`IDBDatabase.prototype.transaction = IDBFactory.prototype.deleteDatabase = () => {
      throw new DOMException('The disk failed.', 'UnknownError');
    }`);

    await submit(ann.tab, 'Sign out');

    await ann.tab.getByRole('heading', { name: 'Sign in' }).waitFor();
    expect(alerts).toEqual([expect.stringContaining('Your data is still in this browser')]);
    expect(await ann.load(ann.team)).not.toContain('Plan of ann');
  });

  it('keeps a user signed in while a replica fails their requests', async () => {
    await start('failing');
    const ann = await newUser('ann');
    await using phone = await openBrowser();
    await phone.context.addCookies(await ann.browser.context.cookies());
    await phone.context.addInitScript('delete Navigator.prototype.serviceWorker');
    const tab = await openTab(phone);
    await tab.route('**/graphql', (route) => route.fulfill({ status: 503 }));

    await tab.goto(`${app.url}/offline`);
    await tab.getByText('Sign in when you are online').waitFor();
    await expect.poll(() => tab.getByRole('status').textContent(), within).toContain('Online');
    await tab.unrouteAll();

    await tab.getByText('Hello, ann').waitFor();
  });

  it('is backed up while it runs, and drains at a SIGTERM', async () => {
    const ADMIN_SECRET = randomUUID();
    const settings = { ADMIN_SECRET, BETTER_AUTH_SECRET: secret, DATA_DIR: 'data/drain', SHUTDOWN_DELAY_SECONDS: '10' };
    await app.start('start', settings);
    const env = { PATH: process.env.PATH, ADMIN_SECRET };
    await run('node_modules/.bin/tideline', ['backup', 'data/backups', '--url', app.url, '--verify'], {
      cwd: app.path,
      env,
    });

    const ended = app.terminate();

    await expect.poll(async () => (await fetch(`${app.url}/health/ready`)).status, within).toBe(503);
    expect(await ended).toBe(0);
  });

  it('says that a link to verify an address is invalid, and sends another at the sign-in', async () => {
    await start('verify');
    await using browser = await openBrowser();
    const tab = await openTab(browser, `${app.url}/sign-up`);
    const account = { Email: 'ann@example.com', Password: 'a long password' };
    await submit(tab, 'Sign up', { Name: 'ann', ...account });
    const link = await app.linkInMail('ann', 'Verify your address');

    await tab.goto(link.replace('token=', 'token=x'));
    await expectStatus(tab, 'This link is no longer valid. Sign in to get another.');
    await submit(tab, 'Sign in', account);
    await expect.poll(() => app.output.match(/Verify your address/g), within).toHaveLength(2);
    await tab.goto(await app.linkInMail('ann', 'Verify your address'));

    await expectStatus(tab, 'Your address is verified.');
  });

  it('resets a password, which ends the other sessions', async () => {
    await start('reset');
    const ann = await newUser('ann');
    await using phone = await openBrowser();
    const tab = await openTab(phone, `${app.url}/forgot-password`);

    await submit(tab, 'Send a link', { Email: 'ann@example.com' });
    await tab.goto(await app.linkInMail('ann', 'Reset your password'));
    await submit(tab, 'Save', { 'New password': 'another password' });

    await ann.tab.getByRole('heading', { name: 'Sign in' }).waitFor();
    await signIn(ann.tab, 'ann', 'another password');
  });
});

it('npm run dev keeps one client and one socket through strict mode and a fast refresh', patient, async () => {
  await app.start('dev', { DATA_DIR: 'data/dev' });
  const { tab, team, session, load } = await newUser('ann');
  const sockets: string[] = [];
  let received = '';
  tab.on('websocket', (socket) => {
    sockets.push(new URL(socket.url()).pathname);
    socket.on('framereceived', ({ payload }) => {
      received += payload;
    });
  });
  await tab.reload();
  await expectStatus(tab, 'Online');
  await tab.getByLabel('New task').fill('Typed');

  await app.edit('components/Frame.tsx', '<main>', '<main title="Edited">');
  await tab.getByTitle('Edited').waitFor();
  await app.edit('app/layout.tsx', 'Team tasks', 'Edited');
  await expect.poll(() => tab.title(), within).toBe('Edited');
  await submit(tab, 'Add');

  await expectTasks(tab, 'Typed', 'Plan of ann');
  await expectStatus(tab, 'Online');
  expect(sockets.filter((path) => path === '/graphql')).toHaveLength(1);
  expect(await load(team)).toContain('>Typed<');
  expect(received.includes(session), "React's debug data have the session").toBe(false);
});
