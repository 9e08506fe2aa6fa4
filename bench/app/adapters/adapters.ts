/** How long a browser takes to load a member's issues with each adapter, and how many bytes each visit costs. */
import { join } from 'node:path';
import { openBrowser } from '../../../test/browser/browser.ts';
import { servePage } from '../../../test/browser/bundled-page.ts';
import { startRedis } from '../../../test/servers/redis.ts';
import type { Compiled } from '../../children.ts';
import { formatNumber } from '../../results.ts';
import { markdownTable } from '../../table.ts';
import { syncingMember, tracker } from '../data.ts';
import { idle } from '../server.ts';
import { Tideline } from '../tideline.ts';
import { type Visit, type Visitor, visit } from './visit.ts';

const adapters = ['TanStack DB', 'RxDB'];

interface Measured {
  readonly name: string;
  readonly adapter: string;
  readonly visit: Visit;
}

const retitle = `mutation ($ids: [JSON!]) {
  updateMany(collection: "issues", where: { path: "_id", in: $ids }, operations: [{ set: { path: "title", value: "changed" } }]) {
    __typename } }`;

async function measure(compiled: Compiled, folder: string, issues: number) {
  const member = syncingMember(issues);
  await using redis = await startRedis({ settings: { appendfsync: 'everysec' } });
  await using page = await servePage('test/clients/adapters/loading-page.ts');
  const start = (name: string) =>
    Tideline.start(compiled, join(folder, name), { REDIS_URL: redis.url, CORS_ORIGINS: page.url, COMPRESSION: 'off' });
  const visitorOf = async (adapter: string) => {
    const browser = await openBrowser();
    const visitor: Visitor = { browser, adapter, pageUrl: page.url, member: member.id, rows: member.ownIssues.length };
    return { ...visitor, [Symbol.asyncDispose]: () => browser[Symbol.asyncDispose]() };
  };
  const measured: Measured[] = [];
  const note = (name: string, { adapter }: Visitor, visit: Visit) => {
    console.error(name, adapter, JSON.stringify(visit));
    measured.push({ name, adapter, visit });
  };
  let [rounds, titled] = [0, 0];
  /** Changes a further hundredth of the member's issues, and of all others. */
  const change = async (server: Tideline) => {
    const part = (ids: readonly string[]) => ids.filter((_, index) => index % 100 === rounds);
    await server.request('admin', retitle, { ids: [...part(member.ownIssues), ...part(member.otherIssues)] });
    titled += part(member.ownIssues).length;
    rounds += 1;
    await idle(server);
    return titled;
  };
  const loadAnew = async (name: string, adapter: string, server: Tideline) => {
    await using visitor = await visitorOf(adapter);
    note(name, visitor, await visit(visitor, server, titled));
  };

  await using tanStack = await visitorOf('TanStack DB');
  await using rxDb = await visitorOf('RxDB');
  const visitAll = async (name: string, server: Tideline) => {
    for (const visitor of [tanStack, rxDb]) note(name, visitor, await visit(visitor, server, titled));
  };
  {
    await using first = await start('first');
    const { comments: _, ...rows } = tracker(issues);
    await first.load({ ...rows, memberships: () => [...(rows.memberships?.() ?? []), ...member.memberships] });
    await loadAnew('first load that a replica ever serves', 'TanStack DB', first);
    await visitAll('full load', first);
    await visitAll('reload, nothing changed', first);
    await change(first);
    await visitAll('reload, 1 % changed', first);
    await using second = await start('second');
    await visitAll('reload at a new replica, nothing changed', second);
    await change(first);
    await visitAll('reload at the other replica, 1 % changed', second);
    // The newest token of each page is now that of a live event.
    await visit(tanStack, first, titled, async () => {
      await visit(rxDb, first, titled, () => change(first));
      return titled;
    });
    await change(first);
  }
  await using restarted = await start('first');
  await loadAnew('first load after a restart', 'TanStack DB', restarted);
  await visitAll('reload after a restart, 1 % changed', restarted);
  return { measured, rows: member.ownIssues.length, workspaces: member.memberships.length };
}

const bytesOf = ({ httpBytes, socketBytes }: Visit): number => httpBytes + socketBytes;

function tableOf(measured: readonly Measured[], adapter: string): string {
  const own = measured.filter((one) => one.adapter === adapter);
  const isReload = (name: string) => name.startsWith('reload');
  const full = Math.min(...own.flatMap(({ name, visit }) => (isReload(name) ? [] : [bytesOf(visit)])));
  const rows = own.map(({ name, visit }) => {
    const { firstMilliseconds: first, allMilliseconds: all, serverMilliseconds, httpBytes, socketBytes } = visit;
    const share = (100 * bytesOf(visit)) / full;
    const numbers = [first, all, serverMilliseconds, httpBytes, socketBytes].map(formatNumber);
    return [name, ...numbers, isReload(name) ? `${share.toFixed(2)} %` : ''];
  });
  const times = ['first rows (ms)', 'all rows (ms)', 'server CPU (ms)'];
  return markdownTable([[adapter, ...times, 'HTTP bytes', 'WebSocket bytes', 'of a full load'], ...rows]);
}

/** @returns the results and their method, as lines of Markdown */
export async function measureAdapters(compiled: Compiled, folder: string, issues: number): Promise<readonly string[]> {
  const { measured, rows, workspaces } = await measure(compiled, folder, issues);
  const refused = measured.reduce((sum, { visit }) => sum + visit.refused, 0);
  return [
    `A member of ${workspaces} workspaces sees ${rows.toLocaleString('en-US')} of ${issues.toLocaleString('en-US')} issues, under a rule over a collection of`,
    `memberships. The rate limit, at its default, refused ${refused === 0 ? 'no request' : `${refused} requests`}.`,
    '',
    ...adapters.map((adapter) => tableOf(measured, adapter)),
    '## Method',
    '',
    'Headless Chromium, two replicas and Redis share the machine. The page has no filter of its own, and stores the issues in',
    'IndexedDB; RxDB uses its Dexie storage. Each figure is of one visit. Times run from the creation of the connection until',
    'a query of the page shows a row, and until it shows all rows with their newest titles. Bytes are all that the server',
    'sends until then and until the first event of the live query, with headers, and without compression. A change gives a',
    "new title to a hundredth of the member's issues, and of all others. Before the restart, both pages were open during a",
    'change, and then missed one.',
  ];
}
