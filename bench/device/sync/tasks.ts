/** The part `tasks`: the longest task of the page in a load, a start, a second page and a search. */
import { strictEqual } from 'node:assert/strict';
import { openBrowser } from '../../../test/browser/browser.ts';
import { formatNumber } from '../../results.ts';
import { memberAt } from './issues.ts';
import { Line } from './line.ts';
import type { Figure, MakePart } from './part.ts';
import { Tab } from './tab.ts';

const typed = 'replica';

/** @returns milliseconds of processor time, which other processes disturb less than the time on a clock */
async function longestTask(tab: Tab, work: () => Promise<unknown>): Promise<number> {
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
  await work();
  await tab.stored();
  // A full trace drops later events, and would so lack this mark.
  await tab.page.evaluate('void performance.mark("measured page")');
  const completed = new Promise((resolve) => session.once('Tracing.tracingComplete', resolve));
  await session.send('Tracing.end');
  await completed;
  const microseconds = microsecondsByThread.get(pageThread);
  if (!microseconds) throw new Error('the trace has no tasks of the page');
  return microseconds / 1_000;
}

interface Listed {
  readonly issues: { readonly nodes: readonly unknown[]; readonly pageInfo: { readonly endCursor: string } };
}

/** @returns the cursor of its end */
async function list(tab: Tab, choice: string): Promise<string> {
  const query = `{ issues(${choice}, first: 50) { nodes { _id title } pageInfo { endCursor } } }`;
  const { issues } = await tab.execute<Listed>(query);
  strictEqual(issues.nodes.length, 50);
  return issues.pageInfo.endCursor;
}

export const tasks: MakePart = () => {
  const ofRelease = new Map<string, number>();
  const figureOf = async (name: string, tab: Tab, work: () => Promise<unknown>): Promise<Figure> => {
    const milliseconds = await longestTask(tab, work);
    const former = ofRelease.get(name);
    if (former === undefined) ofRelease.set(name, milliseconds);
    const ratio = former === undefined ? '' : ` (${(milliseconds / former).toFixed(2)})`;
    return { name, aim: '0.1', result: `${formatNumber(milliseconds)} ms${ratio}` };
  };
  return {
    title: 'Sync: the longest task',
    method: `The app is that of [a first load](#sync-a-first-load), and renders nothing. A figure is the processor time of the longest task on the
      page's main thread, from Chromium's trace, with its ratio to the release in brackets. A load and a start end with a sorted list of 50 issues.
      The start is offline, in a restarted browser. The search runs for each letter of "${typed}", in titles and descriptions.`,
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
      line[Symbol.dispose]();
      await browser.restart();
      const tab = await Tab.open(browser, site.build);
      let cursor = '';
      yield await figureOf('a start', tab, async () => {
        await tab.start(line, memberAt(0));
        cursor = await list(tab, order);
      });
      yield await figureOf('a second page', tab, () => list(tab, `${order}, after: "${cursor}"`));
      yield await figureOf('a search', tab, async () => {
        for (let length = 1; length <= typed.length; length += 1)
          await list(tab, `search: "${typed.slice(0, length)}"`);
      });
    },
  };
};
