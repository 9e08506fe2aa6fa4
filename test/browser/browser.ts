/** A real browser for tests: headless Chromium with a temporary profile. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type BrowserContext, chromium } from 'playwright-core';
import { program } from '../servers/programs.ts';

export interface Browser extends AsyncDisposable {
  readonly context: BrowserContext;
  /** Ends the browser's process, and starts another with the same profile. */
  restart(): Promise<void>;
}

/** @param moreArguments further arguments for Chromium's command line */
export async function openBrowser(moreArguments: readonly string[] = []): Promise<Browser> {
  const profile = await mkdtemp(join(tmpdir(), 'tideline-browser-'));
  const launch = () =>
    chromium.launchPersistentContext(profile, {
      executablePath: program('chromium'),
      args: [
        '--headless',
        '--no-sandbox',
        '--disable-gpu',
        '--disable-quic',
        '--no-first-run',
        '--disable-background-networking',
        '--disable-component-update',
        '--disable-sync',
        ...moreArguments,
      ],
      viewport: { width: 1400, height: 900 },
    });
  let context = await launch();
  return {
    get context() {
      return context;
    },
    async restart() {
      await context.close();
      context = await launch();
    },
    async [Symbol.asyncDispose]() {
      await context.close();
      await rm(profile, { recursive: true, force: true, maxRetries: 5 });
    },
  };
}
