/** The README's first minute, in a fresh clone. The weather is NOAA's, from the package vega-datasets. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Locator, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';
import { type Browser, openBrowser } from '../browser/browser.ts';
import { drop, faultsOf } from '../browser/console/stage.ts';
import { type Child, startChild } from '../servers/child.ts';
import { freePort } from '../servers/free-port.ts';
import { program } from '../servers/programs.ts';
import { root } from '../tidy/source-files.ts';
import { type App, cloneInto, emptyFolder, installMilliseconds } from './installed.ts';

let clone: App;
let terminal: Child;
let browser: Browser;
let consoleUrl: URL;

beforeAll(async () => {
  clone = await emptyFolder();
  await cloneInto(clone.path);
  const readme = await readFile(join(clone.path, 'README.md'), 'utf8');
  const [, command = '', address = ''] = /```sh\n(.+?)\n```.*?<(http.+?)>/s.exec(readme) ?? [];
  consoleUrl = new URL(address);
  consoleUrl.port = String(await freePort());
  const npm = { npm_config_prefer_offline: 'true', npm_config_audit: 'false', npm_config_local_prefix: undefined };
  const env = { ...process.env, ...npm, NODE_ENV: undefined, PORT: consoleUrl.port };
  terminal = startChild(program('bash'), ['-c', command], { cwd: clone.path, env, detached: true });
  await terminal.said(consoleUrl.href);
  browser = await openBrowser();
}, installMilliseconds);

afterEach(() =>
  Promise.all(
    browser.context
      .pages()
      .slice(1)
      .map((page) => page.close()),
  ),
);

afterAll(async () => {
  await browser?.[Symbol.asyncDispose]();
  // Like Ctrl-C, the signal goes to all processes of the command.
  if (terminal?.process.pid && terminal.process.exitCode === null) process.kill(-terminal.process.pid, 'SIGINT');
  await terminal?.end('SIGINT');
  await clone?.[Symbol.asyncDispose]();
});

const button = (within: Page | Locator, name: string) => within.getByRole('button', { name, exact: true });
const definitions = () => readFile(join(clone.path, 'collections.ts'), 'utf8');
const liveQuery = (page: Page) => page.getByRole('region', { name: 'Live query' });
const resultOf = async (page: Page) =>
  JSON.parse((await liveQuery(page).getByLabel('Result').locator('pre').textContent()) ?? '');

async function openConsole(): Promise<Page> {
  const page = await browser.context.newPage();
  page.setDefaultTimeout(150_000);
  await page.goto(consoleUrl.href);
  return page;
}

it('A dropped file becomes a typed live query by one button, which follows an edit and its undo', async () => {
  const page = await openConsole();
  const dialog = page.getByRole('dialog');
  const before = await definitions();
  await button(page, 'Choose a file').waitFor();
  expect(await faultsOf(page, 'first-screen')).toEqual([]);

  const name = 'seattle-weather.csv';
  await drop(page, name, await readFile(join(root, 'test/clients/node_modules/vega-datasets/data', name)));
  const change = (await dialog.getByText('date: date(),').textContent()) ?? '';
  await button(dialog, 'Use date as the _id').waitFor();
  await button(dialog, 'Save and import').click({ trial: true });
  expect(await faultsOf(page, 'first-file')).toEqual([]);
  expect(await definitions()).toBe(before);
  await button(dialog, 'Save and import').click();

  await dialog.waitFor({ state: 'detached' });
  const firstDay = async () => (await resultOf(page)).seattleWeather.nodes[0];
  await expect.poll(() => resultOf(page)).toMatchObject({ seattleWeather: { totalCount: 1461 } });
  expect(await firstDay()).toMatchObject({ date: '2012-01-01', tempMax: 12.8, weather: 'drizzle' });
  expect(await faultsOf(page, 'first-live-query')).toEqual([]);
  const day = page.getByRole('grid').getByTitle('2012-01-01');
  expect(await day.evaluate((cell) => cell.scrollWidth - cell.clientWidth)).toBe(0);
  const expected = before.split('\n');
  for (const [, number, text = ''] of change.matchAll(/^ *(\d+) \+ (.*)$/gm))
    expected.splice(Number(number) - 1, 0, text);
  expect(await definitions()).toBe(expected.join('\n'));

  await page.getByRole('grid').getByText('drizzle').first().click();
  await dialog.getByLabel('tempMax', { exact: true }).fill('40.5');
  await button(dialog, 'Save').click();
  await expect.poll(firstDay).toMatchObject({ date: '2012-01-01', tempMax: 40.5 });

  const history = await openConsole();
  await history.getByRole('link', { name: 'History' }).click();
  await button(history, 'Undo…').first().click();
  await button(history.getByRole('dialog'), 'Undo').click();
  await expect.poll(firstDay).toMatchObject({ date: '2012-01-01', tempMax: 12.8 });
  await history.getByRole('listitem').filter({ hasText: 'By an undo' }).getByText('By the admin').waitFor();
}, 300_000);

it('A column of ambiguous dates gets a choice, and rows without an id a warning, before anything is saved', async () => {
  const page = await openConsole();
  const dialog = page.getByRole('dialog');
  await page.getByRole('link', { name: /connected$/ }).waitFor();

  await drop(page, 'visits.csv', 'guests,day\n2,01/02/2027\n2,03/04/2027\n');
  await dialog.getByRole('group', { name: 'Open questions' }).getByLabel('Order of dates').waitFor();
  expect(await faultsOf(page, 'first-question')).toEqual([]);
  await dialog.getByLabel('Order of dates').selectOption('dmy');
  await dialog.getByRole('cell', { name: '"2027-02-01"' }).waitFor();
  await dialog.getByText('another import of this file would add them again').waitFor();
  await button(dialog, 'Save and import').click();

  await dialog.waitFor({ state: 'detached' });
  expect(await resultOf(page)).toMatchObject({ visits: { nodes: [{ day: '2027-02-01' }, { day: '2027-04-03' }] } });
}, 300_000);

it('A definition that cannot be saved imports nothing', async () => {
  const page = await openConsole();
  await page.getByRole('link', { name: /connected$/ }).waitFor();

  // `car` is the root field for one of the sample's cars.
  await drop(page, 'car.csv', 'seats,roof\n2,open\n');
  await button(page, 'Save and import').click();

  await page.getByText('would not load, so it stays as it is').waitFor();
  const query = '{ documents(collection: "car") { totalCount } }';
  const answer = await fetch(`${consoleUrl.origin}/graphql`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ query, extensions: { asAdmin: true } }),
  });
  expect(await answer.json()).toMatchObject({ data: { documents: { totalCount: 0 } } });
});
