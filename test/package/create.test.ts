/**
 * create-tideline and the package of the server, both from their tarballs, and the page in two tabs of a real browser.
 */
import { readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Page, Route } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import packageFile from '../../package.json' with { type: 'json' };
import { type Browser, openBrowser } from '../browser/browser.ts';
import { jwtSecret } from '../server/identity/tokens.ts';
import { freePort } from '../servers/free-port.ts';
import { clientOf } from '../servers/tideline.ts';
import { root } from '../tidy/source-files.ts';
import { startDevScript } from './dev-script.ts';
import { type App, emptyFolder, installed, installMilliseconds, npmInstall, ownTests, run } from './installed.ts';

beforeAll(installed, installMilliseconds);

const within = { timeout: 20_000 };

async function createdApp(): Promise<App> {
  const folder = await emptyFolder();
  await run('npm', ['pack', '--silent', '--pack-destination', folder.path], { cwd: join(root, 'create-tideline') });
  const [name = ''] = await readdir(folder.path);
  const { tarball } = await installed();
  const args = ['--yes', `--package=${join(folder.path, name)}`, 'create-tideline', 'my-app', tarball];
  const { stdout } = await run('npx', args, { cwd: folder.path });
  expect(stdout).toContain('cd my-app');
  return { ...folder, path: join(folder.path, 'my-app') };
}

it('create-tideline --help prints the usage, and succeeds', async () => {
  const { stdout } = await run(process.execPath, [join(root, 'create-tideline/create.js'), '--help'], { cwd: root });

  expect(stdout).toMatch(/^Name a new folder/);
});

describe('A new app', () => {
  let app: App;
  let browser: Browser;
  beforeAll(async () => {
    app = await createdApp();
    await npmInstall(app.path);
    browser = await openBrowser();
  }, installMilliseconds);
  afterAll(async () => {
    await browser?.[Symbol.asyncDispose]();
    await app?.[Symbol.asyncDispose]();
  });

  /** What `npm run dev` or `npm run preview` starts. */
  async function startApp(settings: Readonly<Record<string, string>>, command = 'dev', formerPort?: number) {
    const [port, pagePort] = [await freePort(), formerPort ?? (await freePort())];
    const env = { ...process.env, ...settings, PORT: String(port), NO_COLOR: '1' };
    const dev = await startDevScript(app.path, command, pagePort, env);
    async function stop() {
      await dev.end('SIGTERM');
      for (const url of [`http://127.0.0.1:${port}/health/live`, `http://localhost:${pagePort}`])
        await expect.poll(() => fetch(url).catch(() => 'down'), within).toBe('down');
    }
    onTestFinished(stop);
    await dev.said('Local:');
    async function openTab(subject?: string): Promise<Page> {
      const tab = await browser.context.newPage();
      await tab.goto(`http://localhost:${pagePort}`);
      if (subject === undefined) return tab;
      const { stdout } = await run('npx', ['tideline', 'token', '--sub', subject], { cwd: app.path, env });
      await signIn(tab, stdout);
      await tab.getByText(`Signed in as ${subject}`).waitFor();
      return tab;
    }
    return { openTab, stop, dev, pagePort, url: `http://127.0.0.1:${port}` };
  }
  async function signIn(tab: Page, token: string): Promise<void> {
    await tab.getByText('Sign in', { exact: true }).click();
    await tab.getByLabel('Token').fill(token);
    await tab.getByRole('button', { name: 'Use token' }).click();
  }
  async function add(tab: Page, text: string): Promise<void> {
    await tab.getByLabel('New note').fill(text);
    await tab.getByRole('button', { name: 'Add' }).click();
    await expect.poll(() => tab.getByLabel('New note').inputValue(), within).toBe('');
  }
  const items = (tab: Page) => expect.poll(() => tab.locator('li').allTextContents(), within);
  const status = (tab: Page) => expect.poll(() => tab.getByRole('status').textContent(), within);
  const alert = (tab: Page) => expect.poll(() => tab.getByRole('alert').textContent(), within);

  it('passes its type checks, and its own tests', async () => {
    await run('npx', ['tsc'], { cwd: app.path });
    const output = await ownTests(app.path);
    expect(output).toContain('lines hold');
    expect(output).toContain('Tests  3 passed');
  });

  it('keeps the secrets of production from the visitors of its development server', async () => {
    await writeFile(join(app.path, 'production.env'), 'ADMIN_SECRET=of production');
    const { pagePort } = await startApp({ DATA_DIR: 'data-secrets' });

    expect((await fetch(`http://localhost:${pagePort}/production.env`)).status).toBe(403);
  });

  it('shows a live list in two tabs', async () => {
    const { openTab } = await startApp({ DATA_DIR: 'data-open' });
    const [left, right] = [await openTab(), await openTab()];

    await add(left, 'Buy milk');
    await right.getByRole('button', { name: 'Like Buy milk' }).click();

    await items(left).toEqual(['Buy milk♥ 1']);
  });

  it('gives the open page a saved field without a reload, and opens the console signed in', async () => {
    const definitions = join(app.path, 'collections.ts');
    const settings = join(app.path, '.env.local');
    const source = await readFile(definitions, 'utf8');
    await writeFile(settings, `JWT_SECRET=${jwtSecret}`);
    onTestFinished(() => rm(settings));
    const { openTab, dev } = await startApp({ DATA_DIR: 'data-saved' });
    onTestFinished(() => writeFile(definitions, source));
    const tab = await openTab('ann');
    await add(tab, 'Buy milk');
    await tab.evaluate(`import(location.origin + '/src/client.ts').then(({ client }) => { window.kept = client; })`);

    await writeFile(
      definitions,
      source.replace('likes: counter(),', '$& size: string({ required: true, default: "M" }),'),
    );

    const ask = `kept.execute('{ notes { nodes { size } } }').then(({ data }) => data)`;
    await expect.poll(() => tab.evaluate(ask), within).toEqual({ notes: { nodes: [{ size: 'M' }] } });
    const admin = await browser.context.newPage();
    await admin.goto(/The console is at (\S+)/.exec(dev.lastWords)?.[1] ?? '');
    await admin.getByText('Buy milk').waitFor();
    expect(admin.url()).toMatch(/\/console\/data\/notes$/);
  });

  it('works online in a browser that blocks site data, also after a sign-in', async () => {
    const { openTab, pagePort } = await startApp({ DATA_DIR: 'data-blocked', JWT_SECRET: jwtSecret });
    const other = await openTab('ann');
    const tab = await browser.context.newPage();
    await tab.addInitScript(() => {
      const deny = () => {
        throw new DOMException('Access is denied for this document.', 'SecurityError');
      };
      for (const name of ['indexedDB', 'localStorage', 'sessionStorage'])
        Object.defineProperty(window, name, { get: deny });
    });
    await tab.goto(`http://localhost:${pagePort}`);

    await signIn(tab, await other.evaluate(() => String(sessionStorage.getItem('token'))));
    await tab.getByText('Signed in as ann').waitFor();
    await add(tab, 'Buy milk');
    await other.getByRole('button', { name: 'Like Buy milk' }).click();

    await items(tab).toEqual(['Buy milk by ann♥ 1']);
    await alert(tab).toContain('cannot store data');
  });

  it('shows a refusal that arrives after its note has gone', async () => {
    const { openTab, url } = await startApp({ DATA_DIR: 'data-gone' });
    const server = clientOf(url);
    await expect.poll(async () => (await fetch(`${url}/health/ready`)).status, within).toBe(200);
    const created = await server.ask(
      'mutation { createNote(note: { _id: "cream", text: "Buy cream" }) { __typename } }',
    );
    expect(created.errors).toEqual([]);
    const tab = await openTab();
    await items(tab).toEqual(['Buy cream♥ 0']);
    const stored = async () => JSON.stringify(await tab.context().storageState({ indexedDB: true }));
    await expect.poll(stored, within).toContain('Buy cream');
    const removed = tab.getByRole('listitem').waitFor({ state: 'detached' });
    await tab.route('**/graphql', async (route) => {
      if (route.request().postData()?.includes('mutation')) await removed;
      await route.continue();
    });

    await tab.getByRole('checkbox').click();
    await tab.getByRole('checkbox', { checked: true }).waitFor();
    await server.ask('mutation { removeNote(id: "cream") { __typename } }');
    await removed;

    await alert(tab).toContain('Your change was not saved: the note is gone');
  });

  it('keeps the text of a refused note that the user has typed over', async () => {
    const { openTab } = await startApp({ DATA_DIR: 'data-typed-over' });
    const tab = await openTab();
    await add(tab, 'Buy milk');
    await items(tab).toEqual(['Buy milk♥ 0']);
    await expect.poll(() => tab.getByLabel('New note').inputValue(), within).toBe('');
    // The server refuses a text that is too long.
    await tab.route('**/graphql', async (route) => {
      const body = route.request().postData();
      if (!body?.includes('Buy cream')) return await route.continue();
      await expect.poll(() => tab.getByLabel('New note').inputValue(), within).toBe('Buy tea');
      await route.continue({ postData: body.replace('Buy cream', 'a'.repeat(501)) });
    });

    await tab.getByLabel('New note').fill('Buy cream');
    await tab.getByRole('button', { name: 'Add' }).click();
    await tab.getByLabel('New note').fill('Buy tea');

    await tab.getByText('“Buy cream” was not saved').waitFor();
    expect(await tab.getByLabel('New note').inputValue()).toBe('Buy tea');
  });

  const build = () => run('npx', ['vite', 'build'], { cwd: app.path, env: { ...process.env, NODE_ENV: 'production' } });

  it('starts without a network once it is built, and sends what was written there', { timeout: 120_000 }, async () => {
    await build();
    const { openTab, stop, pagePort } = await startApp({ DATA_DIR: 'data-built' }, 'preview');
    const first = await openTab();
    await add(first, 'Buy milk');
    await status(first).toBe('Online');
    await first.evaluate('navigator.serviceWorker.ready');

    await stop();
    await first.getByRole('button', { name: 'Like Buy milk' }).click();
    await add(first, 'Make tea');
    await browser.restart();
    const tab = await openTab();
    await items(tab).toEqual(['Buy milk♥ 1', 'Make tea♥ 0']);
    await status(tab).toBe('Offline, 2 waiting');
    expect(await tab.locator('li.pending').count()).toBe(2);

    const { url } = await startApp({ DATA_DIR: 'data-built' }, 'preview', pagePort);
    await status(tab).toBe('Online');
    const { data } = await clientOf(url).ask('{ notes(orderBy: [{ text: ASC }]) { nodes { likes } } }');
    expect(data).toEqual({ notes: { nodes: [{ likes: 1 }, { likes: 0 }] } });
  });

  it('shows a first visit its notes before the engine, and keeps what is typed then', {
    timeout: 120_000,
  }, async () => {
    await build();
    const { url, pagePort } = await startApp({ DATA_DIR: 'data-first-visit' }, 'preview');
    const server = clientOf(url);
    await server.run('mutation { createNote(note: { text: "Buy milk" }) { __typename } }');
    const tab = await browser.context.newPage();
    const devTools = await browser.context.newCDPSession(tab);
    const speed = { downloadThroughput: 500_000, uploadThroughput: 125_000 };
    await devTools.send('Network.emulateNetworkConditions', { offline: false, latency: 100, ...speed });
    const heldChunks: Route[] = [];
    await tab.route('**/device-chunk-*', (route) => heldChunks.push(route));

    await tab.goto(`http://localhost:${pagePort}`);

    await items(tab).toEqual(['Buy milk♥ 0']);
    const list = await tab.locator('li').elementHandle();
    await tab.getByRole('button', { name: 'Like Buy milk' }).click();
    await status(tab).toBe('Online, 1 waiting');
    const asked = tab.waitForEvent('dialog');
    await tab.evaluate('setTimeout(() => location.reload())');
    await (await asked).dismiss();
    await tab.getByLabel('Details of Buy milk').fill('Oat');
    await tab.getByLabel('Details of Buy milk').blur();
    await Promise.all(heldChunks.map((route) => route.continue()));
    const stored = () => server.run('{ notes { nodes { likes details conflicts { path } } } }');
    await expect.poll(stored, within).toEqual({ notes: { nodes: [{ likes: 1, details: 'Oat', conflicts: [] }] } });
    await server.run('mutation { createNote(note: { text: "Make tea" }) { __typename } }');
    await items(tab).toEqual(['Buy milk♥ 1', 'Make tea♥ 0']);
    // An empty list or an error in between would have replaced the element.
    expect(await list?.evaluate((item) => item.isConnected)).toBe(true);
    expect(await tab.getByRole('alert').count()).toBe(0);
  });

  it('keeps its rules with tokens on, and shows each refusal', async () => {
    const { openTab } = await startApp({ DATA_DIR: 'data-closed', JWT_SECRET: jwtSecret });
    const [ann, bob, nobody] = [await openTab('ann'), await openTab('bob'), await openTab()];

    await add(ann, 'Buy milk');
    await bob.getByRole('button', { name: 'Like Buy milk' }).click();
    await bob.getByRole('checkbox').click();
    await nobody.getByLabel('New note').fill('Make tea');
    await nobody.getByRole('button', { name: 'Add' }).click();

    await items(nobody).toEqual(['Buy milk by ann♥ 1']);
    await bob.getByText('Your change was not saved: you may not make this change').waitFor();
    await alert(nobody).toMatch(/may not create|token/);
    expect(await nobody.getByLabel('New note').inputValue()).toBe('Make tea');
    await expect.poll(() => bob.getByRole('checkbox').isChecked(), within).toBe(false);
    expect(await nobody.getByRole('button', { name: 'Dismiss' }).count()).toBe(0);
    await ann.getByLabel('Details of Buy milk').fill('Oat');
    await items(nobody).toEqual(['Buy milk by annOat♥ 1']);
    await ann.getByRole('checkbox').click();
    await expect.poll(() => nobody.getByRole('checkbox').isChecked(), within).toBe(true);

    await signIn(nobody, 'no-token');
    await nobody.getByRole('button', { name: 'Sign out' }).waitFor();
    await alert(nobody).toMatch(/token/);
  });
});

it('Both packages have the same version', async () => {
  const text = await readFile(join(root, 'create-tideline/package.json'), 'utf8');
  expect(JSON.parse(text)).toMatchObject({ version: packageFile.version });
});
