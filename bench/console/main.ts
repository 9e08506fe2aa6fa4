/**
 * npm run bench -- console [--documents 1000000 --seconds 10 --folder PATH --only]
 * Measures the console's table in Chromium. `--folder` keeps the documents for the next run. With `--only`, the results
 * are printed and not written into results.md.
 */
import { mkdir, mkdtemp, readdir, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import type { BrowserContext } from 'playwright-core';
import { openBrowser } from '../../test/browser/browser.ts';
import type { ServerProcess } from '../../test/servers/tideline.ts';
import { collection } from '../crdt/workload.ts';
import { publish } from '../publish.ts';
import { formatNumber, median } from '../results.ts';
import { markdownTable } from '../table.ts';
import { openSite, write } from './site.ts';
import { Tab } from './tab.ts';

const { values: options } = parseArgs({
  options: {
    documents: { type: 'string', default: '1000000' },
    seconds: { type: 'string', default: '10' },
    folder: { type: 'string' },
    only: { type: 'boolean' },
  },
});
const [documents, seconds] = [Number(options.documents), Number(options.seconds)];
const loads = 5;
const rounds = 3;
const writesPerSecond = 1_000;

type Line = readonly [what: string, measured: string];

/** The bytes of all files of the console, as they are sent to a browser that takes Brotli. */
async function builtBytes(): Promise<number> {
  const assets = join(import.meta.dirname, '../../console/dist/assets');
  const names = (await readdir(assets)).filter((name) => name.endsWith('.br'));
  const files = await Promise.all(names.map((name) => stat(join(assets, name))));
  return files.reduce((sum, { size }) => sum + size, 0);
}

async function measureLoads(context: BrowserContext, url: string): Promise<readonly Line[]> {
  const [times, sizes]: [number[], number[]] = [[], []];
  for (let load = 0; load < loads; load += 1) {
    await using tab = await Tab.open(context);
    times.push(await tab.load(url));
    sizes.push(tab.bytes / 1_000);
  }
  const [time, size, whole] = [median(times), median(sizes), (await builtBytes()) / 1_000];
  return [
    ['first rows, with an empty cache (ms)', formatNumber(time)],
    ['loaded until then, with the data (kB)', formatNumber(size)],
    ['all files of the console, compressed (kB)', formatNumber(whole)],
  ];
}

async function measureJumps(context: BrowserContext, url: string, order: string): Promise<Line> {
  await using tab = await Tab.open(context);
  await tab.load(url);
  const times: number[] = [];
  for (const share of [0.5, 1, 0.25, 0.75, 0.1]) {
    const { milliseconds, id } = await tab.jump(share);
    console.error(`${order}, at ${100 * share} %: ${id} after ${formatNumber(milliseconds)} ms`);
    times.push(milliseconds);
  }
  return [`a jump with the scroll bar, ${order} (ms)`, formatNumber(median(times))];
}

/** The first round fills the caches of the browser and of the code, so the heap is measured from its end. */
async function measureHeap(tab: Tab, round: () => Promise<number>, what: (amounts: readonly number[]) => string) {
  const [amounts, heaps]: [number[], number[]] = [[], []];
  for (let count = 0; count <= rounds; count += 1) {
    amounts.push(await round());
    heaps.push(await tab.heap());
  }
  const line: Line = [`heap ${what(amounts)} (MB)`, heaps.map(formatNumber).join(', ')];
  return line;
}

async function measure(server: ServerProcess): Promise<readonly Line[]> {
  await using browser = await openBrowser();
  const { context } = browser;
  const url = `${server.url}/console/data/${collection}`;
  const lines = [
    ...(await measureLoads(context, url)),
    await measureJumps(context, url, 'by `_id`'),
    await measureJumps(context, `${url}?order=price:desc`, 'down an index'),
  ];
  await using tab = await Tab.open(context);
  await tab.load(url);
  const scrolled = (rows: readonly number[]) =>
    `while ${formatNumber(rows.reduce((sum, more) => sum + more))} rows scroll by`;
  lines.push(await measureHeap(tab, () => tab.scroll(seconds), scrolled));
  await tab.jump(0);
  const written = (rates: readonly number[]) => `under ${formatNumber(median(rates))} writes a second`;
  lines.push(await measureHeap(tab, () => write(server, writesPerSecond, seconds), written));
  return lines;
}

const folder = options.folder ?? (await mkdtemp(join(tmpdir(), 'tideline-bench-')));
await mkdir(folder, { recursive: true });
try {
  await using server = await openSite(folder, documents);
  const lines = await measure(server);
  await server.stop();
  publish('The console', [
    `Headless Chromium shows a table of ${formatNumber(documents)} documents with seven small fields. The browser, an embedded`,
    'server and the writing client share the machine. Times are medians of five.',
    '',
    markdownTable([['', 'measured'], ...lines], 'TEXT'),
    `The heap is what the tab keeps after a garbage collection, scripts and elements together, every ${seconds} seconds.`,
    'Each write is a transaction of its own, and changes one of the first hundred rows or adds one above them.',
  ]);
} finally {
  if (options.folder === undefined) await rm(folder, { recursive: true, force: true });
}
