/** An app from `--template next`, and what its users do. */
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { Locator, Page } from 'playwright-core';
import { expect } from 'vitest';
import { invariant } from '../../common/invariant.ts';
import { blocksOf, withAddress } from '../guide/pages.ts';
import { addNotes } from '../guide/teams-page.ts';
import { type Child, startChild } from '../servers/child.ts';
import { freePort } from '../servers/free-port.ts';
import { type App, emptyFolder, installed, npmInstall, run } from './installed.ts';

export const within = { timeout: 180_000 };

type Settings = NodeJS.ProcessEnv;

/** Vitest's own variables would turn Better Auth's checks of origins off, so an app gets only these. */
export const plainEnvironment: Settings = {
  PATH: process.env.PATH,
  HOME: process.env.HOME,
  npm_config_update_notifier: 'false',
  NO_COLOR: '1',
  NEXT_TELEMETRY_DISABLED: '1',
  BETTER_AUTH_TELEMETRY: '0',
};

const answers = (url: string): Promise<boolean> =>
  fetch(url).then(
    ({ ok }) => ok,
    () => false,
  );

/** Like Ctrl-C, the signal goes to the process and its children. @param child was started with `detached` */
export async function interrupt(child: Child | undefined): Promise<void> {
  if (child?.process.pid && child.process.exitCode === null) process.kill(-child.process.pid, 'SIGINT');
  await child?.end('SIGINT');
}

export class NextApp implements AsyncDisposable {
  readonly path: string;
  readonly url: string;
  readonly #tidelineUrl: string;
  readonly #folder: AsyncDisposable;
  readonly #env: Settings;
  /** Tideline, or the npm script that runs it and the page. */
  #server: Child | undefined;
  #page: Child | undefined;

  private constructor(folder: App, pagePort: number, tidelinePort: number) {
    this.#folder = folder;
    this.path = folder.path;
    this.url = `http://localhost:${pagePort}`;
    this.#tidelineUrl = `http://127.0.0.1:${tidelinePort}`;
    this.#env = {
      ...plainEnvironment,
      PORT: String(tidelinePort),
      // `next dev` asks the registry for its latest version.
      npm_config_registry: `${this.#tidelineUrl}/health/`,
    };
  }

  /** @param folder has the template with its packages */
  static async inFolder(folder: App): Promise<NextApp> {
    const pagePort = await freePort();
    const app = new NextApp(folder, pagePort, await freePort());
    await app.edit('package.json', '3000', String(pagePort));
    return app;
  }

  /** A second build would take long, so the app also has next.md's files, at /tasks, and the notes of teams.md. */
  static async create(): Promise<NextApp> {
    const { tarball, modules } = await installed();
    const folder = await emptyFolder();
    await run(join(modules, '.bin/create-tideline'), [folder.path, tarball, '--template', 'next']);
    await npmInstall(folder.path);
    const app = await NextApp.inFolder(folder);
    for (const { text } of blocksOf('docs/clients/next.md').filter(({ language }) => language === 'tsx'))
      await app.write(text.slice('// '.length, text.indexOf('\n')), withAddress(text, app.#tidelineUrl));
    await addNotes(folder.path);
    return app;
  }

  async run(script: string): Promise<void> {
    await run('npm', ['run', script], { cwd: this.path, env: { ...this.#env, TIDELINE_URL: this.#tidelineUrl } });
  }

  /** Runs a script that starts both Tideline and the page. */
  async start(script: 'dev' | 'start', settings: Settings): Promise<void> {
    this.#server = this.#spawn('npm', ['run', script], settings);
    await this.#server.said('Ready in');
  }

  /** Starts Tideline and the built page each on its own, as in production. */
  async serve(settings: Settings): Promise<void> {
    await this.startTideline(settings);
    const address = ['--hostname', 'localhost', '--port', new URL(this.url).port];
    this.#page = this.#spawn('node_modules/.bin/next', ['start', ...address], { TIDELINE_URL: this.#tidelineUrl });
    await this.#page.said('Ready in');
  }

  async startTideline(settings: Settings): Promise<void> {
    const printingMail = { PUBLIC_URL: this.url, NODE_ENV: 'development' };
    this.#server = this.#spawn('node_modules/.bin/tideline', ['serve'], { ...printingMail, ...settings });
    await this.#server.said(this.#tidelineUrl);
    await expect.poll(() => answers(`${this.#tidelineUrl}/health/ready`), within).toBe(true);
  }

  #spawn(command: string, args: readonly string[], settings: Settings): Child {
    return startChild(command, args, { cwd: this.path, env: { ...this.#env, ...settings }, detached: true });
  }

  async stopTideline(): Promise<void> {
    await interrupt(this.#server);
    this.#server = undefined;
  }

  /** The page ends first, because its rewrites answer 500 without Tideline. It would wait for open WebSockets. */
  async stop(): Promise<void> {
    await this.#page?.end('SIGKILL');
    this.#page = undefined;
    await this.stopTideline();
  }

  get output(): string {
    return this.#server?.lastWords ?? '';
  }

  async write(file: string, text: string): Promise<void> {
    await mkdir(dirname(join(this.path, file)), { recursive: true });
    await writeFile(join(this.path, file), text);
  }

  async edit(file: string, before: string, after: string): Promise<void> {
    const text = await readFile(join(this.path, file), 'utf8');
    expect(text).toContain(before);
    await writeFile(join(this.path, file), text.replaceAll(before, after));
  }

  linkInMail(name: string, subject: string): Promise<string> {
    invariant(this.#server !== undefined, 'only a running app sends mail');
    return printedLink(this.#server, name, subject);
  }

  signUp(tab: Page, name: string): Promise<void> {
    return signUp(tab, this.url, name, () => this.linkInMail(name, 'Verify your address'));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
    await this.#folder[Symbol.asyncDispose]();
  }
}

/** The link in the latest such mail that the app has printed. */
export async function printedLink(server: Child, name: string, subject: string): Promise<string> {
  const head = `Mail to ${name}@example.com: ${subject}\n`;
  await server.said(head);
  return server.lastWords.split(head).at(-1)?.split('\n')[0] ?? '';
}

/** Next.js keeps the pages that a tab has left, and hides them. */
const visible = (locator: Locator): Locator => locator.filter({ visible: true });

export async function submit(tab: Page, name: string, fields: Readonly<Record<string, string>> = {}): Promise<void> {
  const button = tab.getByRole('button', { name, exact: true, disabled: false });
  await button.waitFor();
  for (const [label, value] of Object.entries(fields))
    await visible(tab.getByLabel(label, { exact: true })).fill(value);
  await button.click();
}

/** Creates an account for NAME@example.com, verifies its address, and signs in. */
export async function signUp(tab: Page, url: string, name: string, linkInMail: () => Promise<string>): Promise<void> {
  await tab.goto(`${url}/sign-up`);
  await submit(tab, 'Sign up', { Name: name, Email: `${name}@example.com`, Password: 'a long password' });
  await tab.goto(await linkInMail());
  await expectStatus(tab, 'Your address is verified.');
  await signIn(tab, name, 'a long password');
}

export async function signIn(tab: Page, name: string, password: string): Promise<void> {
  await submit(tab, 'Sign in', { Email: `${name}@example.com`, Password: password });
  await tab.getByRole('heading', { name: `Hello, ${name}` }).waitFor();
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
  await expect.poll(() => visible(tab.getByLabel('New task')).inputValue(), within).toBe('');
}

const texts = (locator: Locator) => expect.poll(() => locator.allTextContents(), within);

export const expectTasks = (tab: Page, ...titles: string[]): Promise<void> =>
  texts(visible(tab.locator('.task'))).toEqual(titles);

export const expectStatus = (tab: Page, text: string): Promise<void> => texts(tab.getByRole('status')).toEqual([text]);

/** Resolves once the page's scripts and the team's rows are on the disk. */
export async function untilKept(tab: Page): Promise<void> {
  await tab.waitForFunction('navigator.serviceWorker.controller');
  await expectStatus(tab, 'Online');
}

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
