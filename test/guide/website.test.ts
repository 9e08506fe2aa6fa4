/** The manual's website, as `npm run build:manual` builds it, in a real browser. */
import { execFile } from 'node:child_process';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { searchWords } from '../../docs/manual/search-words.ts';
import packageFile from '../../package.json' with { type: 'json' };
import { type Browser, openBrowser } from '../browser/browser.ts';
import { temporaryFolder } from '../replica/replicas.ts';
import { type Child, startChild } from '../servers/child.ts';
import { freePort } from '../servers/free-port.ts';
import { root } from '../tidy/source-files.ts';
import { blockOf, partOfPage } from './pages.ts';
import { pagesByQuestion } from './questions.ts';

const run = promisify(execFile);
const manual = join(root, 'docs/manual');
const patient = { timeout: 300_000 };

let url: string;
let server: Child;
let browser: Browser;
let page: Page;
const foreignRequests: string[] = [];
const pageErrors: Error[] = [];

beforeAll(async () => {
  await run('npm', ['run', 'build:manual'], { cwd: root, env: { ...process.env, NODE_ENV: undefined } });
  const port = String(await freePort());
  url = `http://127.0.0.1:${port}`;
  const command = ['node_modules/.bin/vite', 'preview', '--host', '127.0.0.1', '--port', port];
  server = startChild(process.execPath, command, { cwd: manual });
  await server.said(port);
  browser = await openBrowser();
  await browser.context.route(
    ({ origin }) => origin !== url,
    (route) => {
      foreignRequests.push(route.request().url());
      return route.abort();
    },
  );
  page = await browser.context.newPage();
  page.on('pageerror', (error) => pageErrors.push(error));
}, 900_000);

afterAll(async () => {
  await browser?.[Symbol.asyncDispose]();
  await server?.end('SIGTERM');
});

const textAt = async (path: string) => (await fetch(`${url}/${path}`)).text();

async function searchFor(question: string): Promise<void> {
  await page.goto(url, { waitUntil: 'networkidle' });
  // The box would otherwise open with the hits of the previous question.
  await page.evaluate('sessionStorage.clear()');
  await page.getByRole('button', { name: 'Search' }).click();
  await page.getByRole('searchbox').fill(question);
}

it('the front page shows the sentence, the recording and the code, and leads to the first step', patient, async () => {
  await page.goto(url, { waitUntil: 'networkidle' });
  const recording = page.getByRole('img', { name: 'lose the network' });

  expect(await page.getByRole('heading', { level: 1 }).textContent()).toBe(packageFile.description);
  expect(await recording.evaluate((image) => Reflect.get(image, 'naturalWidth'))).toBeGreaterThan(1_000);
  expect(await page.locator('pre').allTextContents()).toContain(blockOf('README.md', 'jsx').text.trimEnd());
  await page.getByRole('link', { name: 'Get started' }).click();
  await page.getByRole('heading', { level: 1, name: 'Install' }).waitFor();
});

it.each(Object.entries(pagesByQuestion))('the first hit for "%s" is in %s', patient, async (question, expected) => {
  await searchFor(question);

  const address = await page.getByRole('option').first().getByRole('link').first().getAttribute('href');
  expect(address?.split('#')[0]).toBe(`/docs/${expected}.html`);
});

it('each guide has search words, and each entry of search words has a page', () => {
  const withWords = Object.keys(searchWords).map((name) => `docs/${name}.md`);
  const guides = [...partOfPage].filter(([, part]) => part !== 'Reference').map(([path]) => path);

  expect(guides.filter((path) => !withWords.includes(path))).toEqual([]);
  expect(withWords.filter((path) => !partOfPage.has(path))).toEqual([]);
});

it('the search leads from a symptom to its page', patient, async () => {
  await searchFor('device not syncing');
  await page.getByRole('option').first().getByText('Why is my').waitFor();
  await page.keyboard.press('Enter');

  await page.getByRole('heading', { level: 1, name: 'Why is my device not syncing?' }).waitFor();
  expect(page.url()).toContain('/docs/clients/inspect.html');
});

it('each page fits a phone, without an error or a request to another host', patient, async () => {
  await page.setViewportSize({ width: 375, height: 700 });
  const tooWide = [];
  for (const path of [
    'index.md',
    ...partOfPage.keys(),
    'reference/schema.md',
    'reference/exports/tideline/client.md',
  ]) {
    const response = await page.goto(`${url}/${path.replace(/\.md$/, '.html')}`);
    expect(response?.status(), path).toBe(200);
    if (await page.evaluate('document.documentElement.scrollWidth > innerWidth')) tooWide.push(path);
  }

  expect({ tooWide, foreignRequests, pageErrors }).toEqual({ tooWide: [], foreignRequests: [], pageErrors: [] });
});

it('the reference has each entry of the package, the schema, the commands and the settings', async () => {
  const entries = Object.keys(packageFile.exports).filter((name) => !name.endsWith('.json'));
  const index = await textAt('reference/exports/');
  expect(entries.filter((name) => !index.includes(`>${name.replace('.', 'tideline')}</a>`))).toEqual([]);

  expect(await textAt('reference/exports/tideline/client.md')).toContain('autoSync');
  expect(await textAt('reference/schema.md')).toContain('Mutation.createNote');
  expect(await textAt('reference/commands.md')).toMatch(/REDIS_URL[\s\S]*## tideline backup/);
});

it('llms.txt lists each page, at the path that error messages name', async () => {
  const list = await textAt('llms.txt');

  expect([...partOfPage.keys()].filter((path) => !list.includes(`(/${path})`))).toEqual([]);
  expect(await textAt('docs/clients/inspect.md')).toContain('# Why is my device not syncing?');
});

it.each(['missing.html', 'guide/other.html#missing'])(
  'a link to %s fails the check of links',
  patient,
  async (link) => {
    await using folder = await temporaryFolder();
    await mkdir(join(folder.path, 'guide'));
    await writeFile(
      join(folder.path, 'index.html'),
      '<a href="/guide/other.html">other</a><a href="/page.html">page</a>',
    );
    await writeFile(join(folder.path, 'page.html'), `<a href="/${link}">broken</a>`);
    await writeFile(join(folder.path, 'guide/other.html'), '<h1 id="present">Other</h1>');
    const program = `(await import(${JSON.stringify(join(manual, 'links.ts'))})).checkLinks(process.argv[1])`;

    const checking = run(process.execPath, ['--input-type=module', '--eval', program, folder.path]);

    await expect(checking).rejects.toThrow(`${link}, which does not exist`);
  },
);
