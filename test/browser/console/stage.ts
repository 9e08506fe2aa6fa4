/** The built console in Chromium, on two replicas of the team app that share a Redis. One stage serves a whole file. */
import { execFile } from 'node:child_process';
import { mkdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { Page } from 'playwright-core';
import { adminSecret, bearer, jwtSecret } from '../../server/identity/tokens.ts';
import type { RedisServer } from '../../servers/redis.ts';
import { startRedisWithLog } from '../../servers/redis-with-log.ts';
import { type EmbeddedServer, type Environment, openServer, type TestServer } from '../../servers/tideline.ts';
import { root } from '../../tidy/source-files.ts';
import { type Browser, openBrowser } from '../browser.ts';
import { sample } from './sample.ts';

export interface Stage extends AsyncDisposable {
  readonly redis: RedisServer;
  readonly a: EmbeddedServer;
  readonly b: EmbeddedServer;
  readonly browser: Browser;
  /** The settings of both replicas, to start another one. */
  readonly environment: Environment;
  /** Runs an operation as the admin. @returns its data, once both replicas show it @throws {Error} it has errors */
  run<Data = unknown>(query: string, variables?: object, at?: TestServer): Promise<Data>;
  /** Opens a new tab that is signed in. @param path below /console, such as `/data/issues` */
  open(path: string, at?: TestServer): Promise<Page>;
  /** Opens a new tab at any address, without the secret. */
  visit(url: string): Promise<Page>;
  /** For `afterEach`: closes the tabs. @throws {Error} one had an uncaught error, broke the CSP, or asked another host */
  closePages(): Promise<void>;
}

const upsert =
  'mutation ($collection: String!, $documents: [JSON!]!) { upsertMany(collection: $collection, documents: $documents) { __typename } }';

/** @param settings of both replicas, such as COLLECTIONS for definitions that add to those of collections.ts */
export async function openStage(settings: Environment = {}): Promise<Stage> {
  const building = promisify(execFile)(process.execPath, ['scripts/build.js', 'console'], { cwd: root });
  const [redis, browser] = await Promise.all([startRedisWithLog({ appendOnly: false }), openBrowser()]);
  const opened: AsyncDisposable[] = [redis, browser];
  const close = async () => {
    for (const each of opened.reverse()) await each[Symbol.asyncDispose]();
  };
  const environment = {
    REDIS_URL: redis.url,
    COLLECTIONS: join(import.meta.dirname, 'collections.ts'),
    JWT_SECRET: jwtSecret,
    ADMIN_SECRET: adminSecret,
    ...settings,
  };
  const start = async (REPLICA_ID: string) => {
    const server = await openServer({ ...environment, REPLICA_ID });
    opened.push(server);
    return server;
  };
  try {
    await building;
    const [a, b] = await Promise.all([start('a'), start('b')]);
    const run = async <Data>(query: string, variables?: object, at: TestServer = a) => {
      const { data, errors, token = '' } = await at.ask(query, variables, bearer(adminSecret));
      if (errors.length > 0) throw new Error(JSON.stringify(errors));
      const headers = { ...bearer(adminSecret), 'causality-token': token };
      await (at === a ? b : a).ask('{ collections { name } }', {}, headers);
      // The caller knows its operation.
      return data as Data;
    };
    for (const [collection, documents] of Object.entries(sample)) await run(upsert, { collection, documents });
    return { redis, a, b, browser, environment, run, ...tabsOf(browser, a), [Symbol.asyncDispose]: close };
  } catch (error) {
    await close();
    throw error;
  }
}

function tabsOf(browser: Browser, usual: TestServer): Pick<Stage, 'open' | 'visit' | 'closePages'> {
  const pages: Page[] = [];
  const complaints: string[] = [];
  async function visit(url: string, script?: string): Promise<Page> {
    const page = await browser.context.newPage();
    pages.push(page);
    page.setDefaultTimeout(20_000);
    page.on('pageerror', ({ message }) => complaints.push(message));
    page.on('console', (message) => {
      const isFault = message.type() === 'error' && !/^(Failed to load resource|WebSocket conn)/.test(message.text());
      if (isFault) complaints.push(message.text());
    });
    page.on('request', (request) => {
      const asked = request.url();
      if (asked.startsWith('http') && new URL(asked).host !== new URL(url).host) complaints.push(`asked ${asked}`);
    });
    await page.setViewportSize(wide);
    await page.emulateMedia({ colorScheme: 'light', reducedMotion: 'reduce' });
    if (script !== undefined) await page.addInitScript(script);
    await page.goto(url);
    return page;
  }
  return {
    visit,
    open: (path, at = usual) =>
      visit(`${at.url}/console${path}`, `sessionStorage.setItem('tideline-console-secret /', '${adminSecret}')`),
    async closePages() {
      for (const page of pages.splice(0)) await page.close();
      if (complaints.length > 0) throw new Error(complaints.splice(0).join('\n'));
    },
  };
}

export async function drop(page: Page, name: string, content: string | Buffer): Promise<void> {
  await page.evaluate(`{
    const dataTransfer = new DataTransfer();
    const bytes = Uint8Array.from(atob('${Buffer.from(content).toString('base64')}'), (byte) => byte.charCodeAt(0));
    dataTransfer.items.add(new File([bytes], '${name}'));
    document.querySelector('main').dispatchEvent(new DragEvent('drop', { dataTransfer, bubbles: true, cancelable: true }));
  }`);
}

const wide = { width: 1280, height: 800 };
const narrow = { width: 390, height: 800 };

async function show(page: Page, colorScheme: 'light' | 'dark', size: typeof wide): Promise<void> {
  await page.setViewportSize(size);
  await page.emulateMedia({ colorScheme });
  await page.locator(`html[data-mantine-color-scheme=${colorScheme}]`).waitFor({ state: 'attached' });
  await page.evaluate(`new Promise((drawn) => requestAnimationFrame(() => requestAnimationFrame(drawn))).then(() => {
    for (const each of document.getAnimations()) if (each.effect.getComputedTiming().endTime < Infinity) each.finish();
  })`);
}

const axeFaults = `axe.run({ resultTypes: ['violations'] }).then(({ violations }) => violations.flatMap(({ id, nodes }) =>
  nodes.slice(0, 3).map(({ html, failureSummary }) => id + ': ' + html.slice(0, 200) + ' ' + failureSummary)))`;

/**
 * Runs axe on the page as it is, wide in the light theme and narrow in the dark one, and looks whether it scrolls
 * sideways. If TEST_PICTURES names a folder, it saves a screenshot there for each width and theme.
 * @returns the faults; expect none
 */
export async function faultsOf(page: Page, name: string): Promise<readonly string[]> {
  const folder = process.env.TEST_PICTURES;
  if (folder !== undefined) {
    await mkdir(folder, { recursive: true });
    for (const size of [wide, narrow]) {
      for (const scheme of ['light', 'dark'] as const) {
        await show(page, scheme, size);
        await page.screenshot({ path: join(folder, `${name}-${size.width}-${scheme}.png`) });
      }
    }
  }
  if (!(await page.evaluate('"axe" in window'))) {
    await page.evaluate(await readFile(join(root, 'console/node_modules/axe-core/axe.min.js'), 'utf8'));
  }
  await show(page, 'dark', narrow);
  const faults = await page.evaluate<string[]>(axeFaults);
  const isTooWide = '[...document.querySelectorAll("html, main")].some((each) => each.scrollWidth > each.clientWidth)';
  if (await page.evaluate(isTooWide)) faults.push('the page scrolls sideways at 390 pixels');
  await show(page, 'light', wide);
  return [...faults, ...(await page.evaluate<string[]>(axeFaults))];
}
