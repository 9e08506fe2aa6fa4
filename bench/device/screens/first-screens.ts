/** The part `first-screens`: what a new user waits for, with the download of scripts, beside Zero. */
import { Compiled } from '../../children.ts';
import { findPrograms } from '../../crowd/zero/servers.ts';
import { formatNumber, median } from '../../results.ts';
import { markdownTable } from '../../table.ts';
import type { Screen } from './app.ts';
import { type FirstVisit, quality, type Side, visitFirst } from './first-visit.ts';
import { boardAt, chatList, times, userAt } from './rows.ts';
import { backendOf, type Data, pages, startTideline, startZero, zeroServersFor } from './servers.ts';
import { serveWebSite } from './web-site.ts';

interface Options extends Data {
  readonly runs: number;
}

/** @param screens one for each run, after one that warms the servers up */
async function rowsOf(name: string, screens: readonly Screen[], ours: Side, zero: Side): Promise<string[][]> {
  const turns: Record<'ours' | 'zero', FirstVisit>[] = [];
  for (const [run, screen] of screens.entries()) {
    const user = userAt(1 + run);
    const turn = { ours: await visitFirst(ours, user, screen), zero: await visitFirst(zero, user, screen) };
    console.error(name, JSON.stringify(turn));
    if (run > 0) turns.push(turn);
  }
  function rowOf(title: string, figure: keyof FirstVisit): string[] {
    const ourTime = median(turns.map((turn) => turn.ours[figure]));
    const zeroTime = median(turns.map((turn) => turn.zero[figure]));
    return [title, formatNumber(ourTime), formatNumber(zeroTime), (ourTime / zeroTime).toFixed(2)];
  }
  return [rowOf(`${name} (ms)`, 'milliseconds'), rowOf('of that, until the app starts (ms)', 'scriptMilliseconds')];
}

const methodOf = ({
  runs,
}: Options) => `The app and its servers are those of [the screens that sync themselves](#screens-that-sync-themselves).
A time runs from the navigation until the listener has the right documents, in a running browser that has never seen the app. The sides take turns, and each figure is
${runs === 1 ? 'of one run' : `the median of ${runs} runs`}, after one that warms the servers up. Each run has another member and another board.

Vite builds both pages with its default settings, and they are served gzipped. The page, its scripts and the data share one line of ${(8 * quality.bytesPerSecond) / 1e6} Mbit/s,
with ${quality.roundTripMilliseconds} ms for each round trip and for each new connection. The line has no TLS, slow start or packet loss. On both sides the API has another origin than the page,
which costs Tideline a CORS preflight. The page has its token from the start.`;

export async function measureFirstScreens(options: Options): Promise<string[]> {
  const { issues, runs } = options;
  const programs = findPrograms();
  if ('reason' in programs) throw new Error(programs.reason);
  using compiled = new Compiled();
  await using server = await startTideline(compiled, options);
  await using zeroServers = zeroServersFor(options);
  using ourSite = await serveWebSite(pages.tideline);
  using zeroSite = await serveWebSite(pages.zero);
  const ours = { backend: backendOf(server), site: ourSite };
  const zero = { backend: await startZero(zeroServers, programs, options), site: zeroSite };
  const boards = times(1 + runs, (run) => boardAt(run, issues));
  const table = markdownTable([
    [`${issues.toLocaleString('en-US')} issues`, '`tideline/client/early`', 'Zero 1.9', 'ratio'],
    ...(await rowsOf('a board', boards, ours, zero)),
    ...(await rowsOf('500 chats', times(1 + runs, chatList), ours, zero)),
  ]);
  return [table, methodOf(options)];
}
