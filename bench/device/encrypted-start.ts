/** The offline start of one member's app, from a plain store and from an encrypted one. */
import { openBrowser } from '../../test/browser/browser.ts';
import { startProxy } from '../../test/servers/proxy.ts';
import { formatNumber, median } from '../results.ts';
import { markdownTable } from '../table.ts';
import type { Backend } from './backends.ts';
import { serveBundle } from './bundle.ts';
import { expectedLists, memberOf, workspaceOf } from './rows.ts';
import { openPage } from './run.ts';

const method = `A member has synced the issues of a workspace into IndexedDB. A start runs in a new tab of Chromium without a network, from the creation of
the client until 20 lists are right. The key is at hand. Plain and encrypted starts take turns, and each figure is their median. The move is one
start: the first with encryption, from a plain store.`;

async function rowOf(backend: Backend, size: number, runs: number): Promise<string[]> {
  using plain = await serveBundle('test/clients/device/bench/client-page.ts');
  using encrypted = await serveBundle('test/clients/device/bench/encrypted-page.ts');
  await using link = await startProxy(backend);
  await using browser = await openBrowser();
  const user = memberOf(size, 0);
  const token = await backend.tokenOf(user);
  const url = `http://127.0.0.1:${link.port}`;
  const visit = { url, user, token, workspace: workspaceOf(size), expected: expectedLists(size) };
  async function start(pageUrl: string, isOnline = false): Promise<number> {
    const { page, milliseconds } = await openPage(browser, pageUrl, visit, isOnline);
    await page.close();
    return milliseconds;
  }

  await start(plain.url, true);
  await start(`${encrypted.url}/?plain`, true);
  link.cut();
  const move = await start(encrypted.url);
  await browser.restart();
  const plainTimes = [];
  const encryptedTimes = [];
  for (let run = 0; run < runs; run += 1) {
    plainTimes.push(await start(plain.url));
    encryptedTimes.push(await start(encrypted.url));
  }
  const ratio = median(encryptedTimes) / median(plainTimes);
  return [size, median(plainTimes), median(encryptedTimes), ratio, move].map((figure) => formatNumber(figure));
}

export async function measureEncryptedStart(
  backend: Backend,
  sizes: readonly number[],
  runs: number,
): Promise<string[]> {
  const table = [['rows', 'plain start (ms)', 'encrypted start (ms)', 'ratio', 'the move (ms)']];
  for (const size of sizes) table.push(await rowOf(backend, size, runs));
  return [markdownTable(table), '', method];
}
