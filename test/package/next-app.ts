/** An app from `--template next`, and what its users do. */
import { once } from 'node:events';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { Locator, Page } from 'playwright-core';
import { expect } from 'vitest';
import { blocksOf, withAddress } from '../guide/pages.ts';
import { addNotes } from '../guide/teams-page.ts';
import { type Child, startChild } from '../servers/child.ts';
import { freePort } from '../servers/free-port.ts';
import { emptyFolder, installed, npmInstall, run } from './installed.ts';

export const within = { timeout: 180_000 };

export class NextApp implements AsyncDisposable {
  readonly path: string;
  readonly url: string;
  readonly #folder: AsyncDisposable;
  readonly #env: NodeJS.ProcessEnv;
  #server: Child | undefined;

  private constructor(folder: AsyncDisposable, path: string, port: number) {
    this.#folder = folder;
    this.path = path;
    this.url = `http://localhost:${port}`;
    // Vitest's own variables would turn Better Auth's checks of origins off.
    const { PATH, HOME } = process.env;
    this.#env = {
      PATH,
      HOME,
      PORT: String(port),
      // `next dev` asks the registry for its latest version.
      npm_config_registry: `http://127.0.0.1:${port}/health/`,
      npm_config_update_notifier: 'false',
      NO_COLOR: '1',
      NEXT_TELEMETRY_DISABLED: '1',
      BETTER_AUTH_TELEMETRY: '0',
    };
  }

  /** A second build would take long, so the app also has next.md's files, at /tasks, and the notes of teams.md. */
  static async create(): Promise<NextApp> {
    const { tarball, modules } = await installed();
    const folder = await emptyFolder();
    await run(join(modules, '.bin/create-tideline'), [folder.path, tarball, '--template', 'next']);
    await npmInstall(folder.path);
    const port = await freePort();
    for (const { text } of blocksOf('docs/clients/next.md').filter(({ language }) => language === 'tsx')) {
      const file = join(folder.path, text.slice('// '.length, text.indexOf('\n')));
      await mkdir(dirname(file), { recursive: true });
      await writeFile(file, withAddress(text, `http://127.0.0.1:${port}`));
    }
    await addNotes(folder.path);
    return new NextApp(folder, folder.path, port);
  }

  async run(script: string): Promise<void> {
    await run('npm', ['run', script], { cwd: this.path, env: this.#env });
  }

  async start(script: 'dev' | 'start', settings: NodeJS.ProcessEnv): Promise<void> {
    const env = { ...this.#env, ...settings };
    this.#server = startChild('npm', ['run', script], { cwd: this.path, env, detached: true });
    await this.#server.said('Ready at');
  }

  /** Like Ctrl-C, the signal goes to npm and its children. */
  async stop(): Promise<void> {
    const server = this.#server;
    this.#server = undefined;
    if (server?.process.pid && server.process.exitCode === null) process.kill(-server.process.pid, 'SIGINT');
    await server?.end('SIGINT');
  }

  /** Like a supervisor, signals only npm. @returns its exit code */
  async terminate(): Promise<number | null | undefined> {
    const npm = this.#server?.process;
    npm?.kill('SIGTERM');
    const [code] = npm ? await once(npm, 'exit') : [];
    return code;
  }

  get output(): string {
    return this.#server?.lastWords ?? '';
  }

  async edit(file: string, before: string, after: string): Promise<void> {
    const text = await readFile(join(this.path, file), 'utf8');
    expect(text).toContain(before);
    await writeFile(join(this.path, file), text.replace(before, after));
  }

  async linkInMail(name: string, subject: string): Promise<string> {
    const head = `Mail to ${name}@example.com: ${subject}\n`;
    await this.#server?.said(head);
    return this.output.split(head).at(-1)?.split('\n')[0] ?? '';
  }

  async signUp(tab: Page, name: string): Promise<void> {
    await tab.goto(`${this.url}/sign-up`);
    await submit(tab, 'Sign up', { Name: name, Email: `${name}@example.com`, Password: 'a long password' });
    await tab.goto(await this.linkInMail(name, 'Verify your address'));
    await expectStatus(tab, 'Your address is verified.');
    await signIn(tab, name, 'a long password');
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
    await this.#folder[Symbol.asyncDispose]();
  }
}

export async function submit(tab: Page, name: string, fields: Readonly<Record<string, string>> = {}): Promise<void> {
  const button = tab.getByRole('button', { name, exact: true, disabled: false });
  await button.waitFor();
  for (const [label, value] of Object.entries(fields)) await tab.getByLabel(label, { exact: true }).fill(value);
  await button.click();
}

export async function signIn(tab: Page, name: string, password: string): Promise<void> {
  await submit(tab, 'Sign in', { Email: `${name}@example.com`, Password: password });
  await tab.getByText(`Hello, ${name}`).waitFor();
}

export async function openTeam(tab: Page, name: string): Promise<void> {
  await tab.getByRole('link', { name }).click();
  await tab.getByRole('heading', { name }).waitFor();
}

export async function createTeam(tab: Page, name: string): Promise<void> {
  await submit(tab, 'Create', { 'New team': name });
  await openTeam(tab, name);
}

export async function addTask(tab: Page, title: string): Promise<void> {
  await submit(tab, 'Add', { 'New task': title });
  await expect.poll(() => tab.getByLabel('New task').inputValue(), within).toBe('');
}

const texts = (locator: Locator) => expect.poll(() => locator.allTextContents(), within);

export const expectTasks = (tab: Page, ...titles: string[]): Promise<void> =>
  texts(tab.locator('.task')).toEqual(titles);

export const expectStatus = (tab: Page, text: string): Promise<void> => texts(tab.getByRole('status')).toEqual([text]);

/** From the next load on, records each different list that the tab has. An empty text means that the list has gone. */
export async function recordLists(tab: Page): Promise<() => Promise<string[]>> {
  await tab.addInitScript(`window.lists = [];
    new MutationObserver(() => {
      const items = [...document.querySelectorAll('[aria-label=Tasks] li')].filter((item) => item.checkVisibility());
      const text = items.map((item) => item.firstChild?.textContent).join();
      if (document.readyState !== 'loading' && text !== (lists.at(-1) ?? '')) lists.push(text);
    }).observe(document, { subtree: true, childList: true, characterData: true, attributes: true });`);
  return () => tab.evaluate('lists');
}

/** What the tab's origin has in IndexedDB, in localStorage and in its caches. */
export async function storedText(tab: Page): Promise<string> {
  const cached = await tab.evaluate(async () => {
    const texts: string[] = [];
    for (const name of await caches.keys()) {
      const cache = await caches.open(name);
      for (const response of await cache.matchAll()) texts.push(await response.text());
    }
    return texts.join();
  });
  return JSON.stringify(await tab.context().storageState({ indexedDB: true })) + cached;
}
