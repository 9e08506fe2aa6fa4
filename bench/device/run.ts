/** One member's session in a new browser profile: a first load, edits, a start without a network, and the way back. */
import { strictEqual } from 'node:assert/strict';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import type { JSHandle } from 'playwright-core';
import { type Browser, openBrowser } from '../../test/browser/browser.ts';
import { type Proxy as Link, startProxy } from '../../test/servers/proxy.ts';
import { median } from '../results.ts';
import type { Backend } from './backends.ts';
import { type Edit, issueId } from './lists.ts';
import type { Board, Visit } from './page.ts';
import { expectedLists, workspaceOf } from './rows.ts';
import { untilStored, watchStorage } from './stored.ts';

export const figureNames = {
  title: 'a new title, until 20 watches show it (ms)',
  slowestTitle: 'the slowest title (ms)',
  move: 'an issue leaves or enters 20 watches (ms)',
  slowestMove: 'the slowest move (ms)',
  load: 'first load (ms)',
  loadBytes: 'first load (MB)',
  start: 'offline start (ms)',
  received: "another's title in a 10 kB document (bytes)",
  sent: 'an own title in it, both ways (bytes)',
  arrived: '1,000 queued operations arrive (ms)',
  confirmed: 'and the client knows it (ms)',
};

/** A step that takes too long has the figure Infinity, and ends its run. */
export type Figures = Partial<Record<keyof typeof figureNames, number>>;

export interface Run {
  readonly backend: Backend;
  readonly pageUrl: string;
  readonly size: number;
  readonly user: string;
  readonly limitSeconds: number;
  readonly hasQueue: boolean;
}

/** Four times the aim. A client that waits for each answer would take minutes. */
export const queueSeconds = 20;
export const edits = { warmUp: 4, measured: 20 };

export async function openPage({ context }: Browser, pageUrl: string, visit: Visit, isOnline: boolean) {
  const page = await context.newPage();
  page.on('pageerror', (error) => console.error(error));
  if (isOnline) page.on('console', (message) => message.type() === 'error' && console.error(message.text()));
  await page.addInitScript(watchStorage);
  await page.goto(pageUrl);
  const board = await page.evaluateHandle<Board>(
    `const board = openBoard(${JSON.stringify(visit)}); globalThis.shown = board.show(${isOnline}); board`,
  );
  const stored = () => untilStored(page);
  return { page, board, stored, milliseconds: await page.evaluate<number>('shown') };
}

async function timesOf(board: JSHandle<Board>, editOf: (number: number) => Edit): Promise<number[]> {
  const times = [];
  for (let n = 0; n < edits.warmUp + edits.measured; n += 1) {
    times.push(await board.evaluate((board, edit) => board.edit(edit), editOf(n)));
    await sleep(20);
  }
  return times.slice(edits.warmUp);
}

const bytesOn = ({ asked, answered }: Link): number => asked + answered.http + answered.webSocket;

/** The median leaves out a ping. */
async function bytesOf(link: Link, work: (number: number) => Promise<unknown>): Promise<number> {
  const counts = [];
  for (let n = 0; n < 3; n += 1) {
    const before = bytesOn(link);
    await work(n);
    await sleep(100);
    counts.push(bytesOn(link) - before);
  }
  return median(counts);
}

/** Yields the figures as they come, and before each step what stands for it if the time runs out. */
async function* steps(run: Run, browser: Browser, link: Link, signal: AbortSignal): AsyncGenerator<Figures, undefined> {
  const { backend, pageUrl, size, user } = run;
  const [workspace, token] = [workspaceOf(size), await backend.tokenOf(user)];
  const visit = { url: `http://127.0.0.1:${link.port}`, user, token, workspace, expected: expectedLists(size) };
  // The run before may have ended between two moves.
  await backend.set(issueId(workspace, 0), 'status', 'TODO');

  yield { load: Infinity };
  const online = await openPage(browser, pageUrl, visit, true);
  yield { load: online.milliseconds, loadBytes: bytesOn(link) / 1e6 };
  await online.stored();
  const titles = await timesOf(online.board, (n) => ({ title: `Title ${n} of ${user}` }));
  yield { title: median(titles), slowestTitle: Math.max(...titles) };
  const moves = await timesOf(online.board, (n) => ({ status: n % 2 === 0 ? 'DONE' : 'TODO' }));
  yield { move: median(moves), slowestMove: Math.max(...moves) };
  const sent = await bytesOf(link, (n) =>
    online.board.evaluate((board, title) => board.edit({ title }), `My title ${n}`),
  );
  const received = await bytesOf(link, async (n) => {
    await backend.set(issueId(workspace, 0), 'title', `Their title ${n}`);
    await online.board.evaluate((board, title) => board.untilShown({ title }), `Their title ${n}`);
  });
  await online.stored();
  link.cut();
  await browser.restart();

  yield { sent, received, start: Infinity };
  const { board, stored, milliseconds } = await openPage(browser, pageUrl, visit, false);
  yield { start: milliseconds };
  strictEqual(await board.evaluate(({ subject }) => subject.count()), size);
  if (!run.hasQueue) return;
  const queue = { ids: Array.from({ length: 1_000 }, (_, n) => issueId(workspace, n + 1)), title: `Queued by ${user}` };
  await board.evaluate((board, { ids, title }) => board.queue(ids, title), queue);
  await stored();
  const { asked } = link;
  link.heal();
  link.delay(100);
  await board.evaluate('dispatchEvent(new Event("online"))');
  // A client's pause between its attempts to connect does not count.
  while (link.asked === asked) await sleep(2, undefined, { signal });

  yield { arrived: Infinity };
  const begun = performance.now();
  // Asking for all issues again and again would slow the server.
  await backend.untilTitled(queue.ids.slice(-1), queue.title, signal);
  yield { arrived: performance.now() - begun, confirmed: Infinity };
  await board.evaluate(({ subject }) => subject.confirmed());
  const confirmed = performance.now() - begun;
  await backend.untilTitled(queue.ids, queue.title, signal);
  yield { confirmed };
}

export async function measure(run: Run): Promise<Figures> {
  await using link = await startProxy(run.backend);
  await using browser = await openBrowser();
  const late = new AbortController();
  const overdue = once(late.signal, 'abort').then(() => ({ value: undefined }));
  const [figures, coming] = [{}, steps(run, browser, link, late.signal)];
  for (;;) {
    const timer = setTimeout(() => late.abort(), 1_000 * ('arrived' in figures ? queueSeconds : run.limitSeconds));
    const { value } = await Promise.race([overdue, coming.next()]).finally(() => clearTimeout(timer));
    if (value === undefined) return figures;
    Object.assign(figures, value);
  }
}
