/** The part `load`: the bytes of a first load, and what a reload fetches twice. */
import { strictEqual } from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { openBrowser } from '../../../test/browser/browser.ts';
import { findPrograms, Servers } from '../../crowd/zero/servers.ts';
import { formatNumber } from '../../results.ts';
import { zeroBackend } from '../backends.ts';
import { serveBundle } from '../bundle.ts';
import type { Issue } from '../lists.ts';
import { gzippedBytes, memberAt, tablesOf, workspace } from './issues.ts';
import { Line } from './line.ts';
import type { MakePart } from './part.ts';
import type { Site } from './site.ts';
import { Tab } from './tab.ts';

/** The line is slower than the device, or the reload would also lose what waits in the browser's buffers. */
const reloadedSeconds = 30;

async function bytesOfZero(issues: Issue[]): Promise<number | undefined> {
  const programs = findPrograms();
  if ('reason' in programs) return void console.error(programs.reason);
  await using servers = new Servers();
  const backend = await zeroBackend(servers, programs, tablesOf(issues));
  using bundle = await serveBundle('bench/crowd/zero/app/device/page.ts');
  using line = await Line.open(backend);
  await using browser = await openBrowser();
  const page = await browser.context.newPage();
  await page.goto(bundle.url);
  const user = memberAt(0);
  const visit = { url: line.url, user, token: await backend.tokenOf(user), workspace, expected: [] };
  const script = `const { subject } = openBoard(${JSON.stringify(visit)}); subject.loaded().then(subject.count)`;
  strictEqual(await page.evaluate(script), issues.length);
  return line.allBytes;
}

/** @param wholeBytes those of an undisturbed load, at 80 % of which the page reloads */
async function bytesOfLoad(site: Site, user: string, rows: number, wholeBytes?: number): Promise<number> {
  const bytesPerSecond = (wholeBytes ?? Number.POSITIVE_INFINITY) / reloadedSeconds;
  using line = await Line.open(site, { bytesPerSecond, roundTripMilliseconds: 0 });
  await using browser = await openBrowser();
  const tab = await Tab.open(browser, site.build);
  await tab.start(line, user);
  if (wholeBytes !== undefined) {
    while (line.allBytes < 0.8 * wholeBytes) await sleep(10);
    await tab.page.reload();
    await tab.start(line, user);
  }
  await tab.synced();
  await tab.expectIssues(rows);
  return line.allBytes;
}

export const load: MakePart = async (issues, isChosen) => {
  const gzipped = gzippedBytes(issues);
  const ofZero = isChosen('zero') ? await bytesOfZero(issues) : undefined;
  const megabytes = (bytes: number) => formatNumber(bytes / 1e6);
  return {
    title: 'Sync: a first load',
    method: `One of 30 members syncs all issues of a workspace into IndexedDB, under a membership rule, in headless Chromium.
      An issue has about ${Math.round(JSON.stringify(issues).length / issues.length)} bytes of JSON, with random UUIDs, and English text from a Markov chain over the manual.
      The server runs on Redis with default settings, but allows the page's origin. Each release has its own server and client. Each figure is of one run.

      Bytes are all that pass a TCP proxy in both directions, headers included. The gzipped rows are one JSON array at level 6.
      Zero has its default settings, which do not compress. For the reload, the line carries a whole load in ${reloadedSeconds} s.`,
    async *measure(site) {
      const bytes = await bytesOfLoad(site, memberAt(0), issues.length);
      yield { name: 'a first load (MB)', result: megabytes(bytes) };
      yield { name: `÷ the gzipped rows, ${megabytes(gzipped)} MB`, aim: '1.2', result: (bytes / gzipped).toFixed(2) };
      if (ofZero)
        yield { name: `÷ Zero 1.9, ${megabytes(ofZero)} MB`, aim: '0.33', result: (bytes / ofZero).toFixed(2) };
      const twice = (await bytesOfLoad(site, memberAt(1), issues.length, bytes)) - bytes;
      yield { name: 'fetched twice after a reload at 80 % (%)', aim: '5', result: ((100 * twice) / bytes).toFixed(1) };
    },
  };
};
