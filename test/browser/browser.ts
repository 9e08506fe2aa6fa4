/** A real browser for tests: headless Chromium with a temporary profile. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type BrowserContext, chromium, type Page } from 'playwright-core';
import { noteAnswerToPage } from '../servers/failure-guard.ts';
import { program } from '../servers/programs.ts';

export interface Browser extends AsyncDisposable {
  readonly context: BrowserContext;
  /** Ends the browser's process, and starts another with the same profile. @param between gets its folder */
  restart(between?: (profile: string) => void): Promise<void>;
}

/** @param moreArguments further arguments for Chromium's command line */
export async function openBrowser(moreArguments: readonly string[] = []): Promise<Browser> {
  const profile = await mkdtemp(join(tmpdir(), 'tideline-browser-'));
  async function launch(): Promise<BrowserContext> {
    const launched = await chromium.launchPersistentContext(profile, {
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
    launched.on('response', (response) =>
      noteAnswerToPage(response.status(), response.request().method(), response.url()),
    );
    return launched;
  }
  let context = await launch();
  return {
    get context() {
      return context;
    },
    async restart(between) {
      await context.close();
      between?.(profile);
      context = await launch();
    },
    async [Symbol.asyncDispose]() {
      await context.close();
      await rm(profile, { recursive: true, force: true, maxRetries: 5 });
    },
  };
}

/** Waits for the next page after a script that leaves its own. The navigation may overtake the script's answer. */
export async function navigateBy(page: Page, evaluate: () => Promise<unknown>): Promise<void> {
  const unlessOvertaken = (error: Error) => {
    if (!error.message.includes('Execution context was destroyed')) throw error;
  };
  await Promise.all([page.waitForEvent('load'), evaluate().catch(unlessOvertaken)]);
}

/** Holds a page in the last moment of a closing tab: its scripts and storage work, but its channels deliver nothing. */
export async function beginToClose(page: Page): Promise<void> {
  await page.evaluate(() => {
    dispatchEvent(new Event('pagehide'));
    BroadcastChannel.prototype.postMessage = () => {};
  });
}
