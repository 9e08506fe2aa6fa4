/** The part `screens`: an app with `autoSync` whose member may read far more than a device holds, beside Zero. */
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runNode } from '../../../test/suites/named-run.ts';
import { Tideline } from '../../app/tideline.ts';
import { Compiled } from '../../children.ts';
import { findPrograms, Servers } from '../../crowd/zero/servers.ts';
import { formatNumber } from '../../results.ts';
import { markdownTable } from '../../table.ts';
import { zeroBackend } from '../backends.ts';
import { serveBundle } from '../bundle.ts';
import { measureCosts, members, timeAt } from './costs.ts';
import { tablesOf } from './rows.ts';
import { measureVisits, quality, type Stage, stayMilliseconds } from './visits.ts';

interface Options extends Pick<Stage, 'issues' | 'navigations' | 'runs'> {
  /** Keeps Tideline's data for later runs. */
  readonly folder: string;
  isChosen(name: string): boolean;
}

const zeroApp = {
  server: 'app/screens/server.ts',
  indexes: ['issues (project, status, rank, _id)', 'comments (issue, sent, _id)', 'messages (chat, sent desc, _id)'],
};

async function measureOurs(options: Options) {
  const { folder, issues, isChosen } = options;
  runNode('scripts/build.js');
  mkdirSync(folder, { recursive: true });
  const site = join(folder, `screens-${issues}`);
  const settings = { COLLECTIONS: join(import.meta.dirname, 'collections.ts'), CORS_ORIGINS: 'http://127.0.0.1:*' };
  using compiled = new Compiled();
  await using server = await Tideline.start(compiled, site, settings);
  if (!existsSync(`${site}.filled`)) await server.load(tablesOf(issues));
  writeFileSync(`${site}.filled`, '');
  using bundle = await serveBundle('test/clients/device/bench/screens-page.ts');
  const backend = { port: Number(new URL(server.url).port), tokenOf: (user: string) => server.tokenOf(user) };
  const stage: Stage = { ...options, backend, pageUrl: bundle.url, timeOf: (work) => timeAt(server, work) };
  return {
    visits: isChosen('client') ? await measureVisits(stage) : undefined,
    costs: isChosen('server') ? markdownTable(await measureCosts(server, issues)) : '',
  };
}

async function measureZero(options: Options) {
  const programs = findPrograms();
  if ('reason' in programs) return void console.error(programs.reason);
  await using servers = new Servers();
  const backend = await zeroBackend(servers, programs, tablesOf(options.issues), zeroApp);
  using bundle = await serveBundle('bench/crowd/zero/app/screens/page.ts');
  return await measureVisits({ ...options, backend, pageUrl: bundle.url, timeOf: (work) => servers.timeOf(work) });
}

const methodOf = ({
  runs,
}: Options) => `One of 200 members may read all issues of a workspace, under a membership rule. The client has \`autoSync: true\`, IndexedDB and
no scopes. The server is embedded and has its default settings, but allows the page's origin. Headless Chromium shares the machine with it, on a line of
${(8 * quality.bytesPerSecond) / 1e6} Mbit/s with a round trip of ${quality.roundTripMilliseconds} ms. Zero has PostgreSQL, one sync worker, and the same queries and indexes. It checks the membership once for each query.

A board has four columns of 50 cards with their assignees. Every fifth screen is a board, and the others show an issue with five comments. The list of 500 chats shows the latest three
messages of each. A time runs from the navigation until the listener has the right documents. The page renders nothing, and stays ${stayMilliseconds} ms on a new screen.

A first screen includes the creation of the client in a new profile, but not the download of scripts. Its figures are ${runs === 1 ? 'of one run' : `medians of ${runs} runs`}.
Bytes are all that pass a TCP proxy in both directions. Heap is measured after a garbage collection.

The server's costs are processor time and heap, with ${members} members who join a colleague on one board. Their devices run in Node.`;

export async function measureScreens(options: Options): Promise<string[]> {
  const ours = await measureOurs(options);
  const zero = options.isChosen('zero') ? await measureZero(options) : undefined;
  const names = [...((ours.visits ?? zero)?.keys() ?? [])];
  const cellsOf = (name: string) =>
    [ours.visits, zero].map((figures) => formatNumber(figures?.get(name) ?? Number.NaN));
  const table = markdownTable([
    [`${options.issues.toLocaleString('en-US')} issues`, '`tideline/client`', 'Zero 1.9'],
    ...names.map((name) => [name, ...cellsOf(name)]),
  ]);
  return [table, ours.costs, '## Method', '', methodOf(options)];
}
