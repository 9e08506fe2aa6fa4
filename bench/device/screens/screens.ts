/** The part `screens`: an app with `autoSync` whose member may read far more than a device holds, beside Zero. */
import { Compiled } from '../../children.ts';
import { findPrograms } from '../../crowd/zero/servers.ts';
import { formatNumber } from '../../results.ts';
import { markdownTable } from '../../table.ts';
import { serveBundle } from '../bundle.ts';
import { measureCosts, members, timeAt } from './costs.ts';
import { backendOf, type Data, pages, startTideline, startZero, zeroServersFor } from './servers.ts';
import { measureVisits, quality, type Stage, stayMilliseconds } from './visits.ts';

interface Options extends Data, Pick<Stage, 'navigations' | 'runs'> {
  isChosen(name: string): boolean;
}

async function measureOurs(options: Options) {
  const { issues, isChosen } = options;
  using compiled = new Compiled();
  await using server = await startTideline(compiled, options);
  using bundle = await serveBundle(pages.tideline);
  const backend = backendOf(server);
  const stage: Stage = { ...options, backend, pageUrl: bundle.url, timeOf: (work) => timeAt(server, work) };
  return {
    visits: isChosen('client') ? await measureVisits(stage) : undefined,
    costs: isChosen('server') ? markdownTable(await measureCosts(server, issues)) : '',
  };
}

async function measureZero(options: Options) {
  const programs = findPrograms();
  if ('reason' in programs) return void console.error(programs.reason);
  await using servers = zeroServersFor(options);
  const backend = await startZero(servers, programs, options);
  using bundle = await serveBundle(pages.zero);
  return await measureVisits({ ...options, backend, pageUrl: bundle.url, timeOf: (work) => servers.timeOf(work) });
}

const methodOf = ({
  runs,
}: Options) => `One of 200 members may read all issues of a workspace, under a membership rule. The client has \`autoSync\`, IndexedDB and
no scopes. The server is embedded and has its default settings, but allows the page's origin. Headless Chromium shares the machine with it, on a line of
${(8 * quality.bytesPerSecond) / 1e6} Mbit/s with a round trip of ${quality.roundTripMilliseconds} ms. Zero has PostgreSQL, one sync worker, and the same queries and indexes. It checks the membership once for each query.

A board has four columns of 50 cards with their assignees. Every fifth screen is a board, and the others show an issue with five comments. The list of 500 chats shows the latest three
messages of each. A time runs from the navigation until the listener has the right documents. The page renders nothing, and stays ${stayMilliseconds} ms on a new screen.

A first screen includes the creation of the client in a new profile, but not the download of scripts, which [has its own table](#the-first-screen). Its figures are ${runs === 1 ? 'of one run' : `medians of ${runs} runs`}.
Bytes are all that pass a TCP proxy in both directions. Heap is measured after a garbage collection.

The server's costs are processor time and heap, with ${members} members who join a colleague on one board. Their devices run in Node.`;

export async function measureScreens(options: Options): Promise<string[]> {
  const ours = await measureOurs(options);
  const zero = options.isChosen('zero') ? await measureZero(options) : undefined;
  const names = [...((ours.visits ?? zero)?.keys() ?? [])];
  const cellsOf = (name: string) => {
    const own = ours.visits?.get(name) ?? Number.NaN;
    const theirs = zero?.get(name) ?? Number.NaN;
    return [own, theirs, own / theirs].map(formatNumber);
  };
  const table = markdownTable([
    [`${options.issues.toLocaleString('en-US')} issues`, '`tideline/client`', 'Zero 1.9', 'ratio'],
    ...names.map((name) => [name, ...cellsOf(name)]),
  ]);
  return [table, ours.costs, '## Method', '', methodOf(options)];
}
