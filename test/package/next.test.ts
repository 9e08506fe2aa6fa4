/** The template `next` and the guide's page on Next.js, from the tarball, in real browsers. */
import { randomUUID } from 'node:crypto';
import type { Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { bulkType } from '../../common/bulk-format.ts';
import { type Browser, openBrowser } from '../browser/browser.ts';
import { allowAnswer } from '../servers/failure-guard.ts';
import { installMilliseconds, ownTests } from './installed.ts';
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
  untilKept,
  within,
} from './next-app.ts';
import { startGitHub } from './next-github.ts';

const patient = { timeout: installMilliseconds };
const photoWidth = 300;
const pageErrors: string[] = [];

let app: NextApp;
beforeAll(async () => {
  app = await NextApp.create();
  await addLazyHelp();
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

/** Two users in the team of the first, each with that team open. */
async function teamOfTwo() {
  const ann = await newUser('ann');
  const bob = await newUser('bob');
  await submit(ann.tab, 'Invite', { 'Email of a new member': 'bob@example.com' });
  await bob.tab.goto(await app.linkInMail('bob', 'Join Team of ann'));
  expect(await bob.load(ann.team)).not.toContain('Plan of ann');
  await submit(bob.tab, 'Accept');
  await openTeam(bob.tab, 'Team of ann');
  return { ann, bob };
}

/** Gives the header a button whose code loads at the first click. */
async function addLazyHelp(): Promise<void> {
  const show = "async () => { document.title = (await import('../lib/help.ts')).help; }";
  await app.write('lib/help.ts', "export const help = 'Old help';");
  await app.edit('components/Header.tsx', '</nav>', `<button type="button" onClick={${show}}>Help</button></nav>`);
}

/** The width of the picture that the tab has decoded for a task. */
const expectPhoto = (tab: Page, title: string) =>
  expect
    .poll(() => tab.getByRole('img', { name: title }).evaluate((image: HTMLImageElement) => image.naturalWidth), within)
    .toBe(photoWidth);

/** The rewrites of Next.js answer 500 while Tideline is away. */
function allowAnswersWithoutTideline(): void {
  for (const path of ['/graphql', '/api/auth']) allowAnswer(500, path);
}

it('The template passes its type check and its own test', patient, async () => {
  await app.run('typecheck');

  expect(await ownTests(app.path)).toContain('Tests  1 passed');
});

describe('The built template', patient, () => {
  const secret = randomUUID();
  const settingsOf = (name: string) => ({ BETTER_AUTH_SECRET: secret, DATA_DIR: `data/${name}` });
  const start = (name: string) => app.serve(settingsOf(name));
  beforeAll(() => app.run('build'), installMilliseconds);

  it('does not start in production without a mail service', async () => {
    await expect(app.startTideline({ ...settingsOf('mail'), NODE_ENV: 'production' })).rejects.toThrow('Set SMTP_URL');
  });

  it('runs with `npm start` and no setting', async () => {
    allowAnswersWithoutTideline();
    await app.start('start', { DATA_DIR: 'data/start' });
    const { tab } = await newUser('ann');
    await untilKept(tab);

    await app.stop();
    await tab.reload();

    await expectTasks(tab, 'Plan of ann');
  });

  it('lets two users share a team, and edit offline across a restart', async () => {
    await start('share');
    const { ann, bob } = await teamOfTwo();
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
    await bob.tab.getByText('“Too late” was not saved. You are not allowed to do this in this team.').waitFor();
    await bob.tab.getByText('Your change was not saved. The task is gone').waitFor();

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
      if (!response.request().headers().accept?.includes(bulkType)) return;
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
    const { ann, bob } = await teamOfTwo();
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

    await bob.tab.getByText('Your change was not saved. The task is gone').waitFor();
    await bob.tab.getByText('“Goodbye” was not saved. You are not allowed to do this in this team.').waitFor();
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

  it("renders each user's own rows and no other's", async () => {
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
    const forged = await fetch(ann.team, { headers: { cookie: 'better-auth.session_token=forged' } });
    expect(forged.headers.get('cache-control')).toContain('no-store');
    expect(await forged.text()).not.toContain('of ann');
  });

  it('shows neither an older device after the HTML, nor an older page after the device', async () => {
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
    await tab.getByRole('heading', { name: 'Hello, ann' }).waitFor();
    await tab.goBack();
    await expectTasks(tab, ...titles);
    const known = titles.join();
    const next = await add();

    await expect.poll(async () => (await lists()).slice(2), within).toEqual(['', known, next]);
  });

  it('shows nothing of a user who has signed out, in any tab and offline', async () => {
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

    await tab.getByRole('heading', { name: 'Hello, ann' }).waitFor();
  });

  it('keeps a page live that Next.js has hidden and shows again', async () => {
    await start('return');
    const { tab } = await newUser('ann');
    await tab.getByRole('link', { name: 'Team tasks' }).click();
    await submit(tab, 'Create', { 'New team': 'Second' });
    await tab.getByRole('link', { name: 'Second' }).waitFor();

    await tab.goBack();
    await addTask(tab, 'Back again');

    await expectTasks(tab, 'Back again', 'Plan of ann');
  });

  it('shows who else has the team open', async () => {
    await start('presence');
    const { ann, bob } = await teamOfTwo();
    await ann.tab.getByText('bob is here').waitFor();
    await bob.tab.getByText('ann is here').waitFor();
    expect(await ann.tab.getByText('ann is here').count()).toBe(0);

    await bob.tab.getByRole('link', { name: 'Team tasks' }).click();

    await ann.tab.getByText('bob is here').waitFor({ state: 'detached' });
  });

  it('takes a photo offline, and shows it to the team, also offline', async () => {
    await start('photo');
    const { ann, bob } = await teamOfTwo();
    const buffer = await ann.tab.screenshot({ clip: { x: 0, y: 0, width: photoWidth, height: 200 } });
    const picker = ann.tab.getByLabel('Photo for Plan of ann');
    await picker.setInputFiles({ name: 'notes.txt', mimeType: 'text/plain', buffer: Buffer.from('Notes') });
    await ann.tab.getByText('Choose a picture').waitFor();
    for (const { tab } of [ann, bob]) await untilKept(tab);

    await app.stop();
    await picker.setInputFiles({ name: 'photo.png', mimeType: 'image/png', buffer });
    await expectStatus(ann.tab, 'Offline, 1 waiting');
    await ann.tab.reload();
    await expectPhoto(ann.tab, 'Plan of ann');
    await start('photo');
    await bob.tab.locator('img[src^="blob:"]').waitFor();
    await expectPhoto(bob.tab, 'Plan of ann');
    await app.stop();
    await bob.tab.reload();

    await expectPhoto(bob.tab, 'Plan of ann');
    await submit(bob.tab, 'Remove photo');
    await bob.tab.getByRole('img', { name: 'Plan of ann' }).waitFor({ state: 'detached' });
  });

  it('searches the tasks, and offline finds new words and unsent tasks', async () => {
    await start('search');
    const { tab } = await newUser('ann');
    await addTask(tab, 'Buy rope');
    await tab.getByLabel('Search').fill('ROP');
    await expectTasks(tab, 'Buy rope');
    await untilKept(tab);

    await app.stop();
    await tab.reload();
    await addTask(tab, 'Café for the crew');
    await tab.getByLabel('Search').fill('cafe');

    await expectTasks(tab, 'Café for the crew');
    await tab.getByLabel('Search').fill('anchor');
    await tab.getByText('No task has these words.').waitFor();
  });

  it('lets a member remove tasks only while they are an admin', async () => {
    await start('roles');
    const { ann, bob } = await teamOfTwo();
    await addTask(bob.tab, 'Mistake');
    expect(await bob.tab.getByRole('button', { name: /^(Remove|Make|Invite)/ }).count()).toBe(0);

    await submit(ann.tab, 'Make admin');
    await submit(bob.tab, 'Remove Mistake');
    await expectStatus(bob.tab, 'Online');
    await expectTasks(ann.tab, 'Plan of ann');
    await bob.browser.context.setOffline(true);
    await submit(bob.tab, 'Remove Plan of ann');
    await submit(ann.tab, 'Make member');
    await ann.tab.getByRole('button', { name: 'Make admin' }).waitFor();
    await bob.browser.context.setOffline(false);

    await bob.tab.getByText('Your change was not saved. You are not allowed to do this in this team.').waitFor();
    for (const { tab } of [ann, bob]) await expectTasks(tab, 'Plan of ann');
  });

  it("says in a user's words why a form has failed", async () => {
    await start('words');
    const { tab } = await newUser('ann');

    await submit(tab, 'Invite', { 'Email of a new member': 'ann@example.com' });
    await tab.getByText('This person is in the team already.').waitFor();
    await tab.goto(`${app.url}/sign-in`);
    await submit(tab, 'Sign in', { Email: 'ann@example.com', Password: 'a wrong password' });
    await tab.getByText('The email address or the password is wrong.').waitFor();
    await app.stop();
    await submit(tab, 'Sign in');
    await tab.getByText('The server cannot be reached.').waitFor();
  });

  it('signs a user in with GitHub, and says so if they cancel', async () => {
    await using github = await startGitHub('octo');
    await app.serve({ ...settingsOf('social'), ...github.settings });
    await using browser = await openBrowser();
    await github.answerFor(browser.context);
    const tab = await openTab(browser, app.url);

    await tab.getByRole('button', { name: 'Continue with GitHub' }).waitFor();
    expect(await tab.getByRole('button', { name: 'Continue with Google' }).count()).toBe(0);
    await submit(tab, 'Continue with GitHub');
    await tab.getByRole('link', { name: 'Cancel' }).click();
    await expectStatus(tab, 'The sign-in was not completed. Try again.');
    await submit(tab, 'Continue with GitHub');
    await tab.getByRole('link', { name: 'Authorize' }).click();

    await tab.getByRole('heading', { name: 'Hello, octo' }).waitFor();
    await createTeam(tab, 'Crew');
  });

  it("shows the device's data while only Tideline is away", async () => {
    allowAnswersWithoutTideline();
    await start('away');
    const { tab } = await newUser('ann');
    await untilKept(tab);

    await app.stopTideline();
    await tab.goto(app.url);
    await openTeam(tab, 'Team of ann');
    await addTask(tab, 'Meanwhile');
    await expectStatus(tab, 'Offline, 1 waiting');
    await app.startTideline(settingsOf('away'));

    await expectStatus(tab, 'Online');
    await expectTasks(tab, 'Meanwhile', 'Plan of ann');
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

  it.each(['open', 'closed'])('resets a password, which empties another browser whose tab is %s', async (state) => {
    await start(`reset-${state}`);
    const ann = await newUser('ann');
    const buffer = await ann.tab.screenshot({ clip: { x: 0, y: 0, width: photoWidth, height: 200 } });
    await ann.tab
      .getByLabel('Photo for Plan of ann')
      .setInputFiles({ name: 'photo.png', mimeType: 'image/png', buffer });
    await expectPhoto(ann.tab, 'Plan of ann');
    await untilKept(ann.tab);
    // The cached scripts have the words of a chunk's key too, but no id after them.
    const marks = /Plan of ann|Team of ann|file chunk(?= \w)/g;
    const traces = async () => [...new Set((await storedText(ann.tab)).match(marks))];
    expect(await traces()).toHaveLength(3);
    if (state === 'closed') await ann.tab.goto(`${app.url}/icon.svg`);
    await using phone = await openBrowser();
    const tab = await openTab(phone, `${app.url}/forgot-password`);

    await submit(tab, 'Send a link', { Email: 'ann@example.com' });
    await tab.goto(await app.linkInMail('ann', 'Reset your password'));
    await submit(tab, 'Save', { 'New password': 'another password' });

    await expectStatus(tab, 'Your password has changed.');
    if (state === 'closed') await ann.tab.goto(app.url);
    await ann.tab.getByRole('heading', { name: 'Sign in' }).waitFor();
    await expect.poll(traces, within).toEqual([]);
    await signIn(ann.tab, 'ann', 'another password');
    await openTeam(ann.tab, 'Team of ann');
    await expectPhoto(ann.tab, 'Plan of ann');
  });

  it('keeps a tab of the old build working across a deploy', async () => {
    await start('deploy');
    const { browser, tab, team } = await newUser('ann');
    await untilKept(tab);
    await tab.evaluate(`navigator.serviceWorker.oncontrollerchange = () => { window.hasNewWorker = true; }`);
    await app.stop();
    await addTask(tab, 'During');
    await app.edit('lib/help.ts', 'Old help', 'New help');
    await app.edit('components/Home.tsx', 'Your teams', 'New teams');
    await app.run('build');
    await start('deploy');
    const fresh = await openTab(browser, team);
    await tab.waitForFunction('window.hasNewWorker');

    for (const each of [tab, fresh]) await submit(each, 'Help');
    await addTask(tab, 'After');

    await expect.poll(() => Promise.all([tab.title(), fresh.title()]), within).toEqual(['Old help', 'New help']);
    await expectTasks(fresh, 'After', 'During', 'Plan of ann');
    await tab.getByRole('link', { name: 'Team tasks' }).click();
    await tab.getByRole('heading', { name: 'Hello, ann' }).waitFor();
    await app.stop();
    await fresh.goto(app.url);
    await fresh.getByRole('heading', { name: 'New teams' }).waitFor();
  });
});

it('npm run dev keeps one client and one socket through strict mode and a fast refresh', patient, async () => {
  allowAnswersWithoutTideline();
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
