/** The hooks in React's strict mode, and a shared text, in real browsers of two members. */
import type { Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, beforeEach, expect, it } from 'vitest';
import { type Browser, navigateBy, openBrowser } from '../../../browser/browser.ts';
import { type ServedPage, servePage } from '../../../browser/bundled-page.ts';
import { startProxy } from '../../../servers/proxy.ts';
import { type EmbeddedServer, openServer } from '../../../servers/tideline.ts';
import { Device } from '../device.ts';
import { upsert } from '../members.ts';
import type { App } from './page.ts';
import { type Person, Team, teamSite } from './team.ts';

declare const app: App;

let served: ServedPage;
let server: EmbeddedServer;
let ofAnn: Browser;
let ofBob: Browser;
let team: Team;
let ann: Person;
let bob: Person;
const pages: Page[] = [];
const proxies: AsyncDisposable[] = [];
const errors: string[] = [];
beforeAll(async () => {
  served = await servePage('test/clients/adapters/together/page.ts');
  server = await openServer({ ...teamSite, CORS_ORIGINS: served.url });
  [ofAnn, ofBob] = await Promise.all([openBrowser(), openBrowser()]);
});
afterAll(async () => {
  for (const opened of [ofAnn, ofBob, ...proxies, server, served]) await opened?.[Symbol.asyncDispose]();
});
beforeEach(async () => {
  team = await Team.open(server);
  ann = await add('ann');
  bob = await add('bob');
});
afterEach(async () => {
  for (const page of pages.splice(0)) await page.close();
  await team[Symbol.asyncDispose]();
  expect(errors).toEqual([]);
});

async function add(name: string): Promise<Person> {
  const proxy = await startProxy({ port: Number(new URL(server.url).port) });
  proxies.push(proxy);
  return await team.addAt(new Device([proxy]), name);
}

const render = (page: Page, name: string, id = team.id) => page.evaluate((props) => app.render(props), { id, name });
const signIn = (page: Page, { token = '' }: Person) =>
  page.evaluate((token) => localStorage.setItem('token', token), token);
const shows = (page: Page, id: string) => expect.poll(() => page.textContent(`#${id}`));

async function open({ context }: Browser, person: Person, name: string) {
  const page = await context.newPage();
  const sent: string[] = [];
  pages.push(page);
  page.on('pageerror', (error) => errors.push(String(error)));
  page.on('websocket', (socket) => socket.on('framesent', ({ payload }) => sent.push(String(payload))));
  await page.goto(`${served.url}/?server=${person.device.url}`);
  await signIn(page, person);
  await render(page, name);
  await shows(page, 'viewers').toContain('(you)');
  return { page, sent };
}

it('the hooks hydrate, follow their arguments and their user, and render only for what they show', async () => {
  const [{ page, sent }, other] = [await open(ofAnn, ann, 'Ann'), await open(ofBob, bob, 'Bob')];
  await shows(page, 'viewers').toBe(`${team.id}: Ann (you), Bob`);
  expect(sent.filter((message) => message.includes('presence('))).toHaveLength(1);
  expect(await page.evaluate(() => app.errors)).toEqual([]);

  const sets = () => sent.filter((message) => message.includes('setPresence')).length;
  const before = sets();
  await render(page, 'Ann');
  await page.evaluate((id) => app.setConflicts([id]), team.id);
  await shows(page, 'conflicts').toBe('1');
  const commits = await page.evaluate(() => app.commits);
  await page.evaluate((id) => app.setConflicts([id, 'another row']), team.id);
  await other.page.evaluate(() => app.point(7));
  await expect.poll(() => page.evaluate(() => app.cursors())).toEqual([7]);
  expect([await page.evaluate(() => app.commits), sets()]).toEqual([commits, before]);

  await render(page, 'Anna');
  await shows(other.page, 'viewers').toBe(`${team.id}: Anna, Bob (you)`);
  const second = `${team.id} second`;
  await upsert(server, 'issues', { _id: second, workspace: team.id });
  await render(page, 'Anna', second);
  await shows(page, 'viewers').toBe(`${second}: Anna (you)`);
  await shows(other.page, 'viewers').toBe(`${team.id}: Bob (you)`);
  expect(await page.evaluate(() => app.commits.viewers)).not.toContain(`${second}: Anna (you), Bob`);

  await render(page, 'Anna', 'missing');
  await shows(page, 'viewers').toBe('missing: DOCUMENT_NOT_FOUND');
  await render(page, 'Anna');
  await shows(other.page, 'viewers').toBe(`${team.id}: Anna, Bob (you)`);
  const keys = sent.filter((message) => message.includes('connection_init')).length;
  await signIn(page, await add('cy'));
  await expect.poll(() => sent.filter((message) => message.includes('connection_init')).length).toBeGreaterThan(keys);
  await shows(page, 'viewers').toBe(`${team.id}: Anna (you), Bob`);
  await page.evaluate(() => app.unmount());
  await shows(other.page, 'viewers').toBe(`${team.id}: Bob (you)`);
});

it('a text that is typed offline in two tabs survives a reload and a closed tab, and merges', async () => {
  const [first, second] = [(await open(ofAnn, ann, 'Ann')).page, (await open(ofAnn, ann, 'Ann')).page];
  const { page: other } = await open(ofBob, bob, 'Bob');
  await other.evaluate(() => app.type('Bob:'));
  for (const page of [first, second]) await shows(page, 'text').toBe('Bob:');

  ann.device.goOffline();
  await navigateBy(first, () => first.evaluate(() => app.typeAndLeave(' one')));
  await render(first, 'Ann');
  for (const page of [first, second]) await shows(page, 'text').toBe('Bob: one');
  await second.evaluate(() => app.type(' two'));
  await second.close();
  await shows(first, 'text').toBe('Bob: one two');
  await shows(first, 'status').toBe('1 waiting');
  await other.evaluate(() => app.type('!'));

  ann.device.goOnline(0);
  await first.evaluate(() => dispatchEvent(new Event('online')));
  await shows(first, 'status').toBe('0 waiting');
  await expect.poll(() => team.text()).toMatch(/^Bob:(! one two| one two!)$/);
  for (const page of [first, other]) await shows(page, 'text').toBe(await team.text());
});
