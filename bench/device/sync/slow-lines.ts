/** The part `lines`: a first load on slow lines, and a write after a dead spot. */
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { openBrowser } from '../../../test/browser/browser.ts';
import { formatNumber } from '../../results.ts';
import type { Issue } from '../lists.ts';
import { gzippedBytes, memberAt } from './issues.ts';
import { Line } from './line.ts';
import type { Figure, MakePart } from './part.ts';
import type { Site } from './site.ts';
import { Tab, within } from './tab.ts';

const roundTripMilliseconds = 400;
const minute = 60_000;
const deadSpotSeconds = [3, 10, 40];

async function slowLoad(site: Site, issues: Issue[], user: string, kilobits: number): Promise<Figure> {
  const bytesPerSecond = 125 * kilobits;
  const needed = (1_000 * gzippedBytes(issues)) / bytesPerSecond;
  const limit = Math.max(2 * needed, 3 * minute);
  using line = await Line.open(site, { bytesPerSecond, roundTripMilliseconds });
  await using browser = await openBrowser();
  const tab = await Tab.open(browser, site.build);
  await tab.start(line, user);
  using _cuts = setInterval(() => line.cut(), minute);
  const milliseconds = await within(limit, tab.synced());
  const isLoaded = Number.isFinite(milliseconds);
  if (isLoaded) await tab.expectIssues(issues.length);
  const ratios = [await tab.loadMilliseconds(), milliseconds].map((time) => (time / needed).toFixed(2));
  return {
    name: `a load at ${formatNumber(kilobits)} kbit/s ÷ the ${formatNumber(needed / 1_000)} s of the gzipped rows`,
    aim: '1.5',
    result: isLoaded ? ratios.join(' / ') : `not done in ${formatNumber(limit / 1_000)} s`,
  };
}

/** @returns the longest time from the end of a dead spot until the server has the write that was made in it */
async function writeAfterDeadSpots(site: Site, id: string | undefined): Promise<number> {
  using line = await Line.open(site, { bytesPerSecond: 125_000, roundTripMilliseconds });
  await using browser = await openBrowser();
  const tab = await Tab.open(browser, site.build);
  await tab.start(line, memberAt(3));
  const update = 'mutation ($id: ID!, $title: String) { updateIssue(id: $id, set: { title: $title }) { __typename } }';
  const read = () => site.request('query ($id: ID!) { issue(id: $id) { title } }', { id });
  let longest = 0;
  for (const seconds of deadSpotSeconds) {
    await tab.synced();
    const title = `Written in a dead spot of ${seconds} s`;
    await Promise.all([line.deadSpot(1_000 * seconds), tab.execute(update, { id, title })]);
    const begun = performance.now();
    while (!isDeepStrictEqual(await read(), { issue: { title } })) {
      if (performance.now() - begun > minute) return Number.POSITIVE_INFINITY;
      await sleep(100);
    }
    longest = Math.max(longest, performance.now() - begun);
  }
  return longest;
}

export const lines: MakePart = (issues) => ({
  title: 'Sync: slow lines',
  method: `The app is that of [a first load](#sync-a-first-load). A TCP proxy limits the rate of all connections together, adds
    ${roundTripMilliseconds} ms to each round trip and to each new connection, and cuts all connections each minute. It has no TLS, slow start or packet loss.
    A load runs from the creation of the client until the rows show (the first ratio), and until \`synced()\` resolves (the second), CORS preflights included.

    In a dead spot, all connections fall silent for good, and the page makes a write. The figure is the longest wait after dead spots of ${new Intl.ListFormat('en-GB').format(deadSpotSeconds.map(String))} s.`,
  async *measure(site) {
    // The first load warms the server up.
    await slowLoad(site, issues, memberAt(4), 100_000);
    yield await slowLoad(site, issues, memberAt(0), 1_000);
    // These wait for their lines, so they can share the processor.
    const [wait, ...loads] = await Promise.all([
      writeAfterDeadSpots(site, issues[0]?._id),
      slowLoad(site, issues, memberAt(1), 128),
      slowLoad(site, issues, memberAt(2), 32),
    ]);
    yield* loads;
    const result = Number.isFinite(wait) ? (wait / 1_000).toFixed(1) : 'over 60';
    yield { name: 'a write arrives after a dead spot (s)', aim: '5', result };
  },
});
