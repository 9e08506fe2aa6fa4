/** The part `tasks`: the longest task of the page in a load, a start, a second page and a search. */
import { strictEqual } from 'node:assert/strict';
import { openBrowser } from '../../../test/browser/browser.ts';
import { formatNumber } from '../../results.ts';
import { memberAt } from './issues.ts';
import { Line } from './line.ts';
import type { Figure, MakePart } from './part.ts';
import { Tab } from './tab.ts';

const typed = 'replica';
const rename = 'mutation ($id: ID!) { updateIssue(id: $id, set: { title: "Renamed" }) { __typename } }';

/** Milliseconds of processor time, which other processes disturb less than the time on a clock. */
interface TaskTimes {
  readonly longest: number;
  readonly total: number;
}

async function timesOf(tab: Tab, work: () => Promise<unknown>): Promise<TaskTimes> {
  const session = await tab.page.context().newCDPSession(tab.page);
  const microsecondsByThread = new Map<unknown, number>();
  let pageThread: unknown;
  session.on('Tracing.dataCollected', ({ value }) => {
    for (const { name, cat, tid, tdur = 0 } of value) {
      if (name === 'measured page') pageThread = tid;
      if (cat === 'toplevel') microsecondsByThread.set(tid, Math.max(microsecondsByThread.get(tid) ?? 0, Number(tdur)));
    }
  });
  await session.send('Tracing.start', { traceConfig: { includedCategories: ['toplevel', 'blink.user_timing'] } });
  await session.send('Performance.enable');
  const spent = async () => {
    const { metrics } = await session.send('Performance.getMetrics');
    return 1_000 * Number(metrics.find(({ name }) => name === 'ThreadTime')?.value);
  };
  const before = await spent();
  await work();
  const total = (await spent()) - before;
  await tab.stored();
  // A full trace drops later events, and would so lack this mark.
  await tab.page.evaluate('void performance.mark("measured page")');
  const completed = new Promise((resolve) => session.once('Tracing.tracingComplete', resolve));
  await session.send('Tracing.end');
  await completed;
  const microseconds = microsecondsByThread.get(pageThread);
  if (!microseconds) throw new Error('the trace has no tasks of the page');
  return { longest: microseconds / 1_000, total };
}

interface Listed {
  readonly issues: { readonly nodes: readonly unknown[]; readonly pageInfo: { readonly endCursor: string } };
}

/** @returns the cursor of its end */
async function list(tab: Tab, choice: string, end = 'first'): Promise<string> {
  const query = `{ issues(${choice}, ${end}: 50) { nodes { _id title } pageInfo { endCursor } } }`;
  const { issues } = await tab.execute<Listed>(query);
  strictEqual(issues.nodes.length, 50);
  return issues.pageInfo.endCursor;
}

export const tasks: MakePart = (issues) => {
  const ofRelease = new Map<string, number>();
  const figureOf = async (name: string, tab: Tab, work: () => Promise<unknown>): Promise<Figure> => {
    const { longest, total } = await timesOf(tab, work);
    const former = ofRelease.get(name);
    if (former === undefined) ofRelease.set(name, longest);
    const ratio = former === undefined ? '' : ` (${(longest / former).toFixed(2)})`;
    return { name, aim: '0.1', result: `${formatNumber(longest)} ms${ratio} of ${formatNumber(total)}` };
  };
  return {
    title: 'Sync: the longest task',
    method: `The app is that of [a first load](#sync-a-first-load), and renders nothing. A figure is the processor time of the longest task on the
      page's main thread, from Chromium's trace, with its ratio to the release in brackets, and then that of all tasks. A load and a start end with a sorted list of 50 issues.
      Starts are offline, in a restarted browser. The search runs for each letter of "${typed}", in titles and descriptions.`,
    async *measure(site) {
      using line = await Line.open(site);
      await using browser = await openBrowser();
      const order = 'orderBy: [{ rank: ASC }]';
      const online = await Tab.open(browser, site.build);
      yield await figureOf('a first load', online, async () => {
        await online.start(line, memberAt(0));
        await online.synced();
        await list(online, order);
      });
      await site.deploy('field');
      yield await figureOf('a new manifest', online, async () => {
        await online.synced();
        await list(online, 'orderBy: [{ estimate: ASC }]');
      });
      line[Symbol.dispose]();
      await browser.restart();
      const tab = await Tab.open(browser, site.build);
      let cursor = '';
      yield await figureOf('a start', tab, async () => {
        await tab.start(line, memberAt(0));
        cursor = await list(tab, order);
      });
      yield await figureOf('a second page', tab, () => list(tab, `${order}, after: "${cursor}"`));
      yield await figureOf('the last page of another order', tab, () => list(tab, 'orderBy: [{ due: ASC }]', 'last'));
      yield await figureOf('the first key of a search', tab, () => list(tab, `search: "${typed[0]}"`));
      yield await figureOf('its further keys', tab, async () => {
        for (let length = 2; length <= typed.length; length += 1)
          await list(tab, `search: "${typed.slice(0, length)}"`);
      });
      await Promise.all(issues.slice(0, 1_000).map(({ _id }) => tab.execute(rename, { id: _id })));
      const second = await Tab.open(browser, site.build);
      yield await figureOf('a second tab, with 1,000 queued mutations', second, async () => {
        await second.start(line, memberAt(0));
        await list(second, order);
      });
    },
  };
};
