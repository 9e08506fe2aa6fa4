/** What a member's browser takes to show the screens. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { JSHandle, Page } from 'playwright-core';
import { type Browser, openBrowser } from '../../../test/browser/browser.ts';
import { median } from '../../results.ts';
import type { Backend } from '../backends.ts';
import { untilStored, watchStorage } from '../stored.ts';
import { Line } from '../sync/line.ts';
import type { App, Screen } from './app.ts';
import { boardAt, chatList, screenAt, times, userAt } from './rows.ts';

export interface Stage {
  readonly backend: Pick<Backend, 'port' | 'tokenOf'>;
  readonly pageUrl: string;
  readonly issues: number;
  readonly navigations: number;
  readonly runs: number;
  /** The processor time that the servers spend on some work, in milliseconds. */
  timeOf(work: () => Promise<unknown>): Promise<number>;
}

type Figures = AsyncGenerator<readonly [name: string, value: number]>;

export const quality = { bytesPerSecond: 2_500_000, roundTripMilliseconds: 40 };
export const stayMilliseconds = 100;
export const usualScreens = 20;

/** More than pings take. */
const quietBytes = 200;

/** A new browser profile on a line of its own. */
class Visit implements AsyncDisposable {
  readonly line: Line;
  sockets = 0;
  readonly #browser: Browser;
  readonly #page: Page;
  readonly #app: JSHandle<App>;

  private constructor(line: Line, browser: Browser, page: Page, app: JSHandle<App>) {
    this.line = line;
    this.#browser = browser;
    this.#page = page;
    this.#app = app;
    page.on('pageerror', (error) => console.error(error));
    page.on('console', (message) => message.type() === 'error' && console.error(message.text()));
    page.on('websocket', () => {
      this.sockets += 1;
    });
  }

  static async open({ backend, pageUrl }: Stage, user: string): Promise<Visit> {
    const line = await Line.open(backend, quality);
    const browser = await openBrowser();
    const page = await browser.context.newPage();
    await page.addInitScript(watchStorage);
    await page.goto(pageUrl, { waitUntil: 'networkidle' });
    const login = { url: line.url, user, token: await backend.tokenOf(user) };
    return new Visit(line, browser, page, await page.evaluateHandle<App>(`openApp(${JSON.stringify(login)})`));
  }

  navigate(screen: Screen): Promise<number> {
    return this.#app.evaluate((app, next) => app.navigate(next), screen);
  }

  /** @returns the time of each screen */
  async walk(screens: readonly Screen[], stay: number): Promise<number[]> {
    const all = [];
    for (const screen of screens) {
      all.push(await this.navigate(screen));
      await sleep(stay);
    }
    return all;
  }

  /** Waits until the line and the storage are quiet. */
  async rest(): Promise<void> {
    let before: number;
    do {
      before = this.line.allBytes;
      await untilStored(this.#page);
    } while (this.line.allBytes - before > quietBytes);
  }

  async heapMegabytes(): Promise<number> {
    await this.rest();
    const debug = await this.#browser.context.newCDPSession(this.#page);
    await debug.send('HeapProfiler.collectGarbage');
    return (await debug.send('Runtime.getHeapUsage')).usedSize / 1e6;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#browser[Symbol.asyncDispose]();
    this.line[Symbol.dispose]();
  }
}

/** @param screens one for each run, after one that warms the servers up */
async function* firstScreen(stage: Stage, name: string, screens: readonly Screen[]): Figures {
  const runs = [];
  for (const [run, screen] of screens.entries()) {
    await using visit = await Visit.open(stage, userAt(1 + run));
    const time = await visit.navigate(screen);
    await visit.rest();
    const bytes = visit.line.allBytes;
    await visit.walk([screenAt(1, stage.issues)], 5 * stayMilliseconds);
    const again = await visit.navigate(screen);
    if (run > 0) runs.push({ time, bytes, again });
  }
  yield [`${name} as the first screen (ms)`, median(runs.map(({ time }) => time))];
  yield [`${name}, until all is stored (kB)`, median(runs.map(({ bytes }) => bytes)) / 1_000];
  yield [`${name}, at the second visit (ms)`, median(runs.map(({ again }) => again))];
}

const p95 = (all: readonly number[]) => all.toSorted((a, b) => a - b)[Math.floor(0.95 * all.length)] ?? Number.NaN;

async function* navigation(stage: Stage): Figures {
  const { navigations, issues } = stage;
  const screens = times(navigations, (number) => screenAt(number, issues));
  const usual = screens.slice(0, usualScreens);
  await using visit = await Visit.open(stage, userAt(0));
  await visit.walk([...usual, ...usual], stayMilliseconds);
  yield [`heap with ${usualScreens} visited screens (MB)`, await visit.heapMegabytes()];
  const visited = await visit.walk(times(navigations / usualScreens, () => usual).flat(), stayMilliseconds / 5);
  yield [`heap after ${navigations} navigations among them (MB)`, await visit.heapMegabytes()];
  yield ['a visited screen, median (ms)', median(visited)];
  yield ['a visited screen, p95 (ms)', p95(visited)];

  const { allBytes } = visit.line;
  const fresh: number[] = [];
  let serverTime = 0;
  for (const share of [0.5, 0.75, 1]) {
    const count = Math.floor(share * navigations);
    const next = screens.slice(usualScreens + fresh.length, count);
    serverTime += await stage.timeOf(async () => {
      fresh.push(...(await visit.walk(next, stayMilliseconds)));
      await visit.rest();
    });
    yield [`heap after ${count} different screens (MB)`, await visit.heapMegabytes()];
  }
  yield ['a new screen, median (ms)', median(fresh)];
  yield ['a new screen, p95 (ms)', p95(fresh)];
  yield ['a new screen, mean (kB)', (visit.line.allBytes - allBytes) / fresh.length / 1_000];
  yield ["a new screen, the servers' processor time (ms)", serverTime / fresh.length];
  yield ['WebSockets in all these navigations', visit.sockets];
}

/** @returns the figures by name */
export async function measureVisits(stage: Stage): Promise<ReadonlyMap<string, number>> {
  const boards = times(1 + stage.runs, (run) => boardAt(run, stage.issues));
  const chats = times(1 + stage.runs, chatList);
  const figures = new Map<string, number>();
  for (const part of [firstScreen(stage, 'a board', boards), firstScreen(stage, '500 chats', chats), navigation(stage)])
    for await (const [name, value] of part) {
      console.error(name, value);
      figures.set(name, value);
    }
  return figures;
}
