/** The tracker's production build, and two people with a browser profile and a replica each. */
import { execFile } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { Page } from 'playwright-core';
import type { TestServer } from '../../servers/tideline.ts';
import { root } from '../../tidy/source-files.ts';
import { openBrowser } from '../browser.ts';
import { type Front, startFront } from './front.ts';
import { type Site, startSite, tracker } from './site.ts';

const run = promisify(execFile);
const vite = join(tracker, 'node_modules/vite/bin/vite.js');

export interface Person {
  readonly page: Page;
  readonly network: Front;
  /** Closes the browser, and opens the tracker's start page in a new one. */
  restart(prepare?: (page: Page) => Promise<void>): Promise<Page>;
}

export interface Stage extends AsyncDisposable {
  readonly site: Site;
  readonly ann: Person;
  readonly bob: Person;
  /** Errors of the pages, and answers that ordinary use must not get. */
  readonly complaints: string[];
}

/** @returns a new folder, which the caller removes */
export async function buildTracker(): Promise<string> {
  const built = await mkdtemp(join(tmpdir(), 'tideline-tracker-'));
  await run(process.execPath, ['scripts/build.js', 'package'], { cwd: root });
  // Test files build side by side, each into its own folder.
  await run(process.execPath, [vite, 'build', '--bypass-lock', '--outDir', built], {
    cwd: tracker,
    env: { ...process.env, NODE_ENV: 'production' },
  });
  return built;
}

export async function openStage(): Promise<Stage> {
  const built = await buildTracker();
  const site = await startSite();
  const opened: AsyncDisposable[] = [site];
  const complaints: string[] = [];

  async function personAt(replica: TestServer, colorScheme: 'light' | 'dark'): Promise<Person> {
    const [network, browser] = [await startFront(built, replica.url), await openBrowser()];
    opened.push(network, browser);
    async function openPage(prepare?: (page: Page) => Promise<void>): Promise<Page> {
      const page = await browser.context.newPage();
      page.on('pageerror', ({ message }) => complaints.push(message));
      page.on('response', (answer) => {
        if (answer.status() >= 429) complaints.push(`${answer.status()} ${answer.url()}`);
      });
      await page.emulateMedia({ colorScheme, reducedMotion: 'reduce' });
      await prepare?.(page);
      await page.goto(network.url);
      return page;
    }
    return { page: await openPage(), network, restart: (prepare) => browser.restart().then(() => openPage(prepare)) };
  }

  return {
    site,
    ann: await personAt(site.replicas[0], 'light'),
    bob: await personAt(site.replicas[1], 'dark'),
    complaints,
    async [Symbol.asyncDispose]() {
      for (const each of opened.reverse()) await each[Symbol.asyncDispose]();
      await rm(built, { recursive: true });
    },
  };
}
