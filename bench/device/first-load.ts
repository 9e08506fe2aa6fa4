/** The part `first-load`: only the first load of the part `lists`, in turns with Zero, and with the ratio. */
import { openBrowser } from '../../test/browser/browser.ts';
import { findPrograms, Servers } from '../crowd/zero/servers.ts';
import { formatNumber, median } from '../results.ts';
import { markdownTable } from '../table.ts';
import { type Backend, zeroBackend } from './backends.ts';
import { type Bundle, serveBundle } from './bundle.ts';
import { expectedLists, memberOf, type rowsOf, workspaceOf } from './rows.ts';
import { openPage } from './run.ts';

interface Options {
  readonly rows: ReturnType<typeof rowsOf>;
  readonly size: number;
  readonly runs: number;
}

type Turn = Readonly<Record<'ours' | 'zero', number>>;

async function timeOfLoad(backend: Backend, bundle: Bundle, size: number, user: string): Promise<number> {
  await using browser = await openBrowser();
  const login = { url: `http://127.0.0.1:${backend.port}`, user, token: await backend.tokenOf(user) };
  const visit = { ...login, workspace: workspaceOf(size), expected: expectedLists(size) };
  return (await openPage(browser, bundle.url, visit, true)).milliseconds;
}

function rowOf(title: string, turns: readonly Turn[]): string[] {
  const ourTime = median(turns.map(({ ours }) => ours));
  const zeroTime = median(turns.map(({ zero }) => zero));
  return [title, formatNumber(ourTime), formatNumber(zeroTime), (ourTime / zeroTime).toFixed(2)];
}

const methodOf = (
  runs: number,
) => `The app and its servers are those of [GraphQL on the device](#graphql-on-the-device), without a proxy. A time runs from the creation of
the client in a new profile until it has all rows and 20 lists are right. The sides take turns. The first member's figure is of one run, at a server that has never
sent these rows. That of a colleague is ${runs === 1 ? 'of one run' : `the median of ${runs} runs`}. Tideline's time includes storing the rows, which Zero does later.`;

export async function measureFirstLoad(ours: Backend, { rows, size, runs }: Options): Promise<string[]> {
  const programs = findPrograms();
  if ('reason' in programs) throw new Error(programs.reason);
  await using servers = new Servers();
  const zero = await zeroBackend(servers, programs, rows);
  using ourBundle = await serveBundle('test/clients/device/bench/client-page.ts');
  using zeroBundle = await serveBundle('bench/crowd/zero/app/device/page.ts');
  const turns: Turn[] = [];
  for (let run = 0; run <= runs; run += 1) {
    const user = memberOf(size, run);
    turns.push({
      ours: await timeOfLoad(ours, ourBundle, size, user),
      zero: await timeOfLoad(zero, zeroBundle, size, user),
    });
    console.error(turns.at(-1));
  }
  const table = markdownTable([
    [`${size.toLocaleString('en-US')} rows`, '`tideline/client`', 'Zero 1.9', 'ratio'],
    rowOf("the first member's load (ms)", turns.slice(0, 1)),
    rowOf("a colleague's load (ms)", turns.slice(1)),
  ]);
  return [table, methodOf(runs)];
}
