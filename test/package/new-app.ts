/** An app that create-tideline has made from the tarballs, and its page in the tabs of a real browser. */
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, onTestFinished } from 'vitest';
import { type Browser, openBrowser } from '../browser/browser.ts';
import { freePort } from '../servers/free-port.ts';
import { root } from '../tidy/source-files.ts';
import { startDevScript } from './dev-script.ts';
import { type App, emptyFolder, installed, installMilliseconds, npmInstall, run } from './installed.ts';

export const within = { timeout: 20_000 };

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

export let app: App;
export let browser: Browser;

/** Gives the tests of a file one app and one browser. */
export function shareNewApp(): void {
  beforeAll(async () => {
    app = await createdApp();
    await npmInstall(app.path);
    browser = await openBrowser();
  }, installMilliseconds);
  afterAll(async () => {
    await browser?.[Symbol.asyncDispose]();
    await app?.[Symbol.asyncDispose]();
  });
}

/** What `npm run dev` or `npm run preview` starts. */
export async function startApp(settings: Readonly<Record<string, string>>, command = 'dev', formerPort?: number) {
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

export async function signIn(tab: Page, token: string): Promise<void> {
  await tab.getByText('Sign in', { exact: true }).click();
  await tab.getByLabel('Token').fill(token);
  await tab.getByRole('button', { name: 'Use token' }).click();
}

export async function add(tab: Page, text: string): Promise<void> {
  await tab.getByLabel('New note').fill(text);
  await tab.getByRole('button', { name: 'Add' }).click();
  await expect.poll(() => tab.getByLabel('New note').inputValue(), within).toBe('');
}

type Polled<Value> = ReturnType<typeof expect.poll<Value>>;

export const items = (tab: Page): Polled<string[]> => expect.poll(() => tab.locator('li').allTextContents(), within);

export const status = (tab: Page): Polled<string | null> =>
  expect.poll(() => tab.getByRole('status').textContent(), within);

export const alert = (tab: Page): Polled<string | null> =>
  expect.poll(() => tab.getByRole('alert').textContent(), within);

export const build = () =>
  run('npx', ['vite', 'build'], { cwd: app.path, env: { ...process.env, NODE_ENV: 'production' } });
