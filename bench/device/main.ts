/**
 * `npm run bench -- device` measures `tideline/client` in Chromium, beside Zero's client and the adapter for TanStack DB.
 * Options: `--rows N,N`, `--runs N`, `--limit SECONDS` for one step, and `--only NAME,NAME` (prints, and leaves results.md
 * alone) with the names `client`, `zero` and `tanstack`. `--part lists` measures only that, and `--part field` only
 * field-app.ts, with `--photos N` and `--documents N`.
 * The parts `load`, `lines`, `returns` and `tasks` measure the sync beside the former release, whose name is `release`.
 * They run once, at the largest size of `--rows`; `lines` always has 3,000 rows.
 * The part `screens` measures `autoSync` with `--documents N` issues and `--navigations N`. Its names are `client`, `server`
 * and `zero`. `--data FOLDER` keeps the imported issues of both sides for the next run.
 * The part `first-screens` measures the same app from the navigation, scripts included. `--documents 20000` makes it quick.
 * The part `first-load` measures only the first load of `lists`, at the first size of `--rows`, in turns with Zero.
 * The part `encryption` compares an encrypted start with a plain one, at each size of `--rows`.
 * The part `sizes` only bundles pages, and takes a few seconds.
 */
import { chmodSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { runNode } from '../../test/suites/named-run.ts';
import { Tideline } from '../app/tideline.ts';
import { Compiled } from '../children.ts';
import { findPrograms, Servers } from '../crowd/zero/servers.ts';
import { publish } from '../publish.ts';
import { formatNumber, median } from '../results.ts';
import { markdownTable } from '../table.ts';
import { type Backend, tidelineBackend, zeroBackend } from './backends.ts';
import { serveBundle } from './bundle.ts';
import { measureEncryptedStart } from './encrypted-start.ts';
import { measureFieldApp } from './field-app.ts';
import { measureFirstLoad } from './first-load.ts';
import { memberOf, rowsOf } from './rows.ts';
import { edits, type Figures, figureNames, measure, queueSeconds } from './run.ts';
import { measureFirstScreens } from './screens/first-screens.ts';
import { measureScreens } from './screens/screens.ts';
import { measureSizes } from './sizes.ts';
import { load } from './sync/load.ts';
import { runPart } from './sync/part.ts';
import { returns } from './sync/returns.ts';
import { lines } from './sync/slow-lines.ts';
import { tasks } from './sync/tasks.ts';

const { values: options } = parseArgs({
  options: {
    rows: { type: 'string', default: '10000,100000' },
    runs: { type: 'string', default: '3' },
    limit: { type: 'string', default: '120' },
    only: { type: 'string' },
    part: { type: 'string' },
    photos: { type: 'string', default: '200' },
    documents: { type: 'string', default: '1000000' },
    navigations: { type: 'string', default: '500' },
    data: { type: 'string' },
  },
});
const isChosen = (name: string) => options.only?.split(',').includes(name) ?? true;
const [sizes, runs, limitSeconds] = [options.rows.split(',').map(Number), Number(options.runs), Number(options.limit)];
if (!sizes.every((size) => size >= 8_000)) throw new RangeError('--rows must be at least 8000, to fill all lists');
const syncParts = { load, lines, returns, tasks };
const parts = [
  'sizes',
  'lists',
  'first-load',
  'field',
  'first-screens',
  'screens',
  'encryption',
  ...Object.keys(syncParts),
];
if (![undefined, ...parts].includes(options.part)) throw new RangeError(`--part must be one of ${parts.join(', ')}`);
const defaultParts = options.only === undefined ? parts : ['lists'];
const chosenParts = options.part === undefined ? defaultParts : [options.part];

/** Each run has a member of its own, and so a full rate limit. */
const members = 3 * sizes.length * runs;
const rows = rowsOf(sizes, members);
const columns: { readonly title: string; readonly bytes: number; readonly runsBySize: Figures[][] }[] = [];
const ourTitle = '`tideline/client`';
const zeroTitle = 'Zero 1.9';
let visits = 0;
const notes: string[] = [];

/** @param queued the sizes at which it sends a queue, which takes the peers long */
async function addColumn(title: string, file: string, backend: Backend, queued = sizes.slice(0, 1)): Promise<void> {
  using bundle = await serveBundle(file);
  const runsBySize = [];
  for (const size of sizes) {
    const all = [];
    for (let run = 0; run < runs; run += 1) {
      const user = memberOf(size, visits++);
      all.push(
        await measure({ backend, pageUrl: bundle.url, size, user, limitSeconds, hasQueue: queued.includes(size) }),
      );
      console.error(title, size, all.at(-1));
    }
    runsBySize.push(all);
  }
  columns.push({ title, bytes: bundle.gzippedBytes(), runsBySize });
}

async function withOurServer<Result>(folder: string, work: (backend: Backend) => Promise<Result>): Promise<Result> {
  runNode('scripts/build.js');
  using compiled = new Compiled();
  const settings = { COLLECTIONS: join(import.meta.dirname, 'collections.ts'), CORS_ORIGINS: 'http://127.0.0.1:*' };
  await using server = await Tideline.start(compiled, folder, settings);
  return await work(await tidelineBackend(server, rows));
}

async function measureOurs(backend: Backend): Promise<void> {
  if (isChosen('client')) await addColumn(ourTitle, 'test/clients/device/bench/client-page.ts', backend, sizes);
  if (isChosen('tanstack')) await addColumn('TanStack DB', 'test/clients/device/bench/tanstack-page.ts', backend);
}

async function measureZero(): Promise<void> {
  const programs = findPrograms();
  await using servers = new Servers();
  if ('reason' in programs) notes.push(`Zero has no figures. ${programs.reason}.`, '');
  else await addColumn(zeroTitle, 'bench/crowd/zero/app/device/page.ts', await zeroBackend(servers, programs, rows));
}

type Runs = readonly Partial<Record<string, number>>[];

const medianOf = (all: Runs, name: string): number => median(all.flatMap((figures) => figures[name] ?? []));

function ratioOf(sizePlace: number, name: string): string {
  const [ours = Number.NaN, zero = Number.NaN] = [ourTitle, zeroTitle].map((wanted) =>
    medianOf(columns.find(({ title }) => title === wanted)?.runsBySize[sizePlace] ?? [], name),
  );
  return formatNumber(Number.isFinite(zero) ? ours / zero : Number.NaN);
}

function cellOf(all: Runs, name: string): string {
  const value = medianOf(all, name);
  const seconds = ['arrived', 'confirmed'].includes(name) ? queueSeconds : limitSeconds;
  return value === Infinity ? `over ${formatNumber(1_000 * seconds)}` : formatNumber(value);
}

function tables(): string[] {
  const titles = columns.map(({ title }) => title);
  const ofSizes = sizes.map((size, at) => [
    [`${size.toLocaleString('en-US')} rows`, ...titles, 'the client ÷ Zero'],
    ...Object.entries(figureNames).map(([name, text]) => [
      text,
      ...columns.map(({ runsBySize }) => cellOf(runsBySize[at] ?? [], name)),
      ratioOf(at, name),
    ]),
  ]);
  const bundles = ['minified and gzipped (kB)', ...columns.map(({ bytes }) => formatNumber(bytes / 1_000))];
  return [...ofSizes, [['the page with all its libraries', ...titles], bundles]].map((table) => markdownTable(table));
}

const method = `A signed-in member syncs all issues of a workspace into IndexedDB, under a rule over a collection of memberships. An issue has eleven
short strings. The server is embedded and has its default settings, rate limit included, but allows the page's origin. Headless Chromium shares the machine with it.
Each figure is ${runs === 1 ? 'of one run' : `the median of ${runs} runs`} in a new profile. A step that takes over ${limitSeconds} s ends its run, as does a queue after ${queueSeconds} s.

The page watches 20 different lists of 50 issues: ten filters in two orders, without joins. It renders nothing. An edit changes the issue at the top of all lists,
and its time runs from the call until the last listener has the result: the median of ${edits.measured} edits, after ${edits.warmUp} to warm up.

A first load runs from the creation of the client until it has all rows and the lists, which open then, are right. An offline start runs until
they are right in a restarted browser. Bytes are all that pass a TCP proxy, headers included. Each queued operation changes the title of
another issue. The proxy then delays each direction by 100 ms, and the time runs from the client's first byte until the database has the last operation, which is asked every 100 ms.
The peers send a queue only at the first size.

TanStack DB uses [Tideline's adapter](../../docs/clients/tanstack.md), with its automatic indexes, at the same server, whose rate limit slows its load of 100,000 rows. Zero has PostgreSQL, one sync worker, and the same rule in its query and its mutator.
It preloads the issues, and its lists are local queries that cost its server nothing. By default it refuses writes after a minute offline, so that time is raised. It stores rows and
writes in the background, which no time here waits for. Neither server compresses WebSockets by default, and Tideline compresses a first load, which travels over HTTP.
\`npm ci --prefix bench/crowd/zero\` installs Zero.`;

const folder = mkdtempSync(join(tmpdir(), 'tideline-bench-'));
// PostgreSQL runs as another user, and must reach its own folder in this one.
chmodSync(folder, 0o711);
try {
  if (chosenParts.includes('sizes')) publish('The size of the scripts', await measureSizes());
  if (chosenParts.includes('lists')) {
    if (isChosen('client') || isChosen('tanstack')) await withOurServer(join(folder, 'site'), measureOurs);
    if (isChosen('zero')) await measureZero();
    publish('GraphQL on the device', [...tables(), ...notes, '## Method', '', method]);
  }
  if (chosenParts.includes('first-load')) {
    const measureLoads = (backend: Backend) => measureFirstLoad(backend, { rows, size: sizes[0] ?? 0, runs });
    publish('A first load beside Zero', await withOurServer(join(folder, 'first-load'), measureLoads));
  }
  if (chosenParts.includes('encryption')) {
    const measureStarts = (backend: Backend) => measureEncryptedStart(backend, sizes, runs);
    publish('An encrypted start', await withOurServer(join(folder, 'encrypted'), measureStarts));
  }
  if (chosenParts.includes('field'))
    publish('A field app', await measureFieldApp(folder, Number(options.photos), Number(options.documents)));
  const app = { issues: Number(options.documents), folder: options.data ?? folder, runs };
  if (chosenParts.includes('first-screens')) publish('The first screen', await measureFirstScreens(app));
  if (chosenParts.includes('screens')) {
    const navigations = Number(options.navigations);
    publish('Screens that sync themselves', await measureScreens({ ...app, navigations, isChosen }));
  }
  for (const [name, part] of Object.entries(syncParts))
    if (chosenParts.includes(name)) await runPart(part, name === 'lines' ? 3_000 : Math.max(...sizes), isChosen);
} finally {
  rmSync(folder, { recursive: true });
}
