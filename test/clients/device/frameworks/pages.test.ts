/** The code of docs/clients/vue.md and svelte.md, compiled by each framework and run in a real browser. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { join, relative } from 'node:path';
import type { Page } from 'playwright-core';
import { compile } from 'svelte/compiler';
import { expect, it, onTestFinished } from 'vitest';
import { compileScript, parse } from 'vue/compiler-sfc';
import { openBrowser } from '../../../browser/browser.ts';
import { servePage } from '../../../browser/bundled-page.ts';
import { blockOf, withAddress } from '../../../guide/pages.ts';
import { openServer } from '../../../servers/tideline.ts';
import { root } from '../../../tidy/source-files.ts';
import { linkTo } from '../site.ts';

const frameworks = [
  {
    name: 'vue',
    compiled: (source: string) =>
      compileScript(parse(source).descriptor, { id: 'notes', inlineTemplate: true }).content,
    mount: "import { createApp } from 'vue'; createApp(Notes).mount('main');",
  },
  {
    name: 'svelte',
    compiled: (source: string) => compile(source, { filename: 'Notes.svelte' }).js.code,
    mount: "import { mount } from 'svelte'; mount(Notes, { target: document.body });",
  },
];

async function shows(page: Page, status: string, notes: readonly string[]): Promise<void> {
  await expect.poll(async () => (await page.getByRole('listitem').allTextContents()).sort()).toEqual(notes);
  await expect.poll(() => page.getByRole('status').textContent()).toBe(status);
  expect(await page.getByRole('alert').allTextContents()).toEqual([]);
}

it.each(frameworks)('$name shows a live list, its status, and an offline write across a reload', async (framework) => {
  const { name, compiled, mount } = framework;
  const codeOf = (language: string) => blockOf(`docs/clients/${name}.md`, language, 'page').text;
  // Here the bundler finds the frameworks.
  const folder = await mkdtemp(join(root, 'test/clients/.guide-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  await writeFile(join(folder, 'collections.ts'), blockOf('docs/guide/first-app.md', 'ts', 'collections').text);
  await using server = await openServer({ COLLECTIONS: join(folder, 'collections.ts') });
  await using link = await linkTo(server);
  await writeFile(join(folder, 'tideline.js'), withAddress(codeOf('js'), `http://127.0.0.1:${link.port}`));
  await writeFile(join(folder, 'Notes.js'), compiled(codeOf(name)));
  await writeFile(join(folder, 'main.js'), `import Notes from './Notes.js'; ${mount}`);
  await using served = await servePage(relative(root, join(folder, 'main.js')), '<main></main>');
  await using browser = await openBrowser();
  const page = await browser.context.newPage();
  const errors: Error[] = [];
  page.on('pageerror', (error) => errors.push(error));

  await page.goto(served.url);
  await shows(page, 'Online, 0 unsent', []);
  await server.ask('mutation { upsertNote(note: { text: "live" }) { __typename } }');
  await shows(page, 'Online, 0 unsent', ['live']);

  link.cut();
  await page.getByLabel('New note').fill('offline');
  await page.keyboard.press('Enter');
  await expect.poll(() => page.getByLabel('New note').inputValue()).toBe('');
  await page.reload();
  await shows(page, 'Offline, 1 unsent', ['live', 'offline']);

  link.heal();
  await page.evaluate(() => dispatchEvent(new Event('online')));
  await shows(page, 'Online, 0 unsent', ['live', 'offline']);
  expect((await server.ask('{ notes { totalCount } }')).data).toEqual({ notes: { totalCount: 2 } });
  expect(errors).toEqual([]);
});
