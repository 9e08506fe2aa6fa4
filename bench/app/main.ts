/**
 * `npm run bench -- app` measures an issue tracker in four parts, of which `--part NAME` chooses one.
 *
 * `backend` measures unique values, sequences and sinks, and needs Redis.
 *
 * `import` measures the first requests after an import of `--issues N` and twice as many comments, beside release 0.3.0
 * or `--with COMMIT`, which may also be the folder of a built checkout.
 *
 * `adapters` measures how a browser loads a member's issues, and needs Redis, Chromium and the packages of test/clients.
 *
 * `postgres` measures queries beside PostgreSQL behind PostGraphile, and needs Linux and PostgreSQL.
 * Options: `--issues N` (the other sizes follow it), `--requests N` (of each round), `--only KEY,KEY` (prints, and
 * leaves results.md alone). The keys are those of works.ts, `use`, and `workspaces` and `issues`, which repeat the chosen
 * lists on a larger site. The import always runs. Without `--part`, `--only` leaves out the other parts.
 */

import { execFileSync } from 'node:child_process';
import { chmodSync, cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Baseline } from '../checkout.ts';
import { Compiled } from '../children.ts';
import { publish } from '../publish.ts';
import { measureAdapters } from './adapters/adapters.ts';
import { measureAfterImport } from './after-import.ts';
import { measureBackend } from './backend/backend.ts';
import { type Comparison, compare, type Rounds } from './comparison.ts';
import { moreIssues, moreWorkspaces, type Rows, tracker, visits } from './data.ts';
import { useBoard } from './ordinary-use.ts';
import { Postgres } from './postgres.ts';
import { type Growth, type Peers, report } from './report.ts';
import { bytesOf, type Server } from './server.ts';
import { root, Tideline } from './tideline.ts';
import { lists, scansOfIssues, scansOfVisits, searches, type Work, writes } from './works.ts';

const { values: options } = parseArgs({
  options: {
    issues: { type: 'string' },
    requests: { type: 'string', default: '100' },
    only: { type: 'string' },
    part: { type: 'string' },
    with: { type: 'string' },
  },
});
const [issues, requests] = [Number(options.issues ?? 200_000), Number(options.requests)];
const sizes = { issues, visits: 5 * issues, workspaces: Math.max(400, issues / 10) };
const isChosen = (key: string): boolean => options.only?.split(',').includes(key) ?? true;

const ofReads: Rounds = { warmUp: 4, measured: 6, requests };
const ofWrites: Rounds = { warmUp: 5, measured: 4, requests: 3 * requests };
const ofScans: Rounds = { warmUp: 1, measured: 4, requests: 3 };

async function compareAll(works: readonly Work[], first: Server, second: Server, rounds: Rounds) {
  const comparisons: Comparison[] = [];
  for (const work of works) if (isChosen(work.key)) comparisons.push(await compare(work, first, second, rounds));
  return comparisons;
}

execFileSync(process.execPath, ['scripts/build.js'], { cwd: root });
using compiled = new Compiled();
const folder = mkdtempSync(join(tmpdir(), 'tideline-bench-'));
// PostgreSQL may run as another user.
chmodSync(folder, 0o755);
const site = join(folder, 'site');

/** Imports into a site, and shuts its server down. */
async function importInto(path: string, rows: Rows) {
  await using tideline = await Tideline.start(compiled, path);
  return await tideline.load(rows);
}

/** Does some work on a copy of the site that has further documents. */
async function withMore<Result>(rows: Rows, work: (tideline: Tideline) => Promise<Result>): Promise<Result> {
  const copy = join(folder, 'copy');
  cpSync(site, copy, { recursive: true });
  try {
    await importInto(copy, rows);
    await using tideline = await Tideline.start(compiled, copy);
    return await work(tideline);
  } finally {
    rmSync(copy, { recursive: true });
  }
}

async function besidePostgres(): Promise<Peers> {
  await using postgres = await Postgres.start(join(folder, 'postgres'));
  const loads = [await importInto(site, tracker(issues)), await postgres.loadAndIndex(tracker(issues))] as const;
  const disk = { tideline: bytesOf(site), postgres: await postgres.bytes() };
  console.error(JSON.stringify({ loads, disk }));
  const version = await postgres.sql('-c', 'show server_version');
  await postgres.serve();

  const onTracker = async () => {
    await using tideline = await Tideline.start(compiled, site);
    return {
      lists: await compareAll(lists(issues), tideline, postgres, ofReads),
      searches: await compareAll(searches, tideline, postgres, ofReads),
      scans: await compareAll(scansOfIssues, tideline, postgres, ofScans),
      writes: await compareAll(writes(issues), tideline, postgres, ofWrites),
    };
  };
  const measured = await onTracker();
  const uses = "select idx_scan from pg_stat_user_indexes where indexrelname = 'issues_by_words'";
  if (measured.searches.length > 0 && (await postgres.sql('-c', uses)) === '0')
    throw new Error('PostgreSQL did not use its text index');

  if (isChosen('visits')) {
    await postgres.load(visits(sizes.visits), '-c', 'vacuum analyze app.visits');
    const scan = (tideline: Tideline) => compareAll(scansOfVisits, tideline, postgres, ofScans);
    measured.scans.push(...(await withMore(visits(sizes.visits), scan)));
  }
  return { ...measured, loads, disk, version };
}

/** Compares a site that has further documents with one that lacks them. Both servers are new. */
const growth = (rows: Rows): Promise<Growth> =>
  withMore(rows, async (grown) => {
    await using plain = await Tideline.start(compiled, site);
    const comparisons = await compareAll([...lists(issues), ...searches], grown, plain, ofReads);
    return { comparisons, heapBytes: [await grown.heapBytes(), await plain.heapBytes()] };
  });

async function onDefaults() {
  await using tideline = await Tideline.start(compiled, site, {});
  return await useBoard(tideline);
}

async function measureQueries(): Promise<void> {
  const results = {
    sizes,
    peers: await besidePostgres(),
    withWorkspaces: isChosen('workspaces') ? await growth(moreWorkspaces(sizes.workspaces, issues)) : undefined,
    withIssues: isChosen('issues') ? await growth(moreIssues(issues)) : undefined,
    use: isChosen('use') ? await onDefaults() : undefined,
  };
  publish('An issue tracker beside PostgreSQL', report(results));
}

try {
  const isWanted = (part: string) => (options.part === undefined ? options.only === undefined : options.part === part);
  if (options.part === undefined || options.part === 'postgres') await measureQueries();
  if (isWanted('import')) {
    using baseline = new Baseline(options.with ?? '0.3.0');
    publish(
      'Requests after an import',
      await measureAfterImport(compiled, baseline, Number(options.issues ?? 150_000)),
    );
  }
  if (isWanted('adapters'))
    publish('Loading in a browser', await measureAdapters(compiled, folder, Number(options.issues ?? 100_000)));
  if (isWanted('backend')) publish('Unique values, sequences and sinks', await measureBackend(compiled, folder));
} finally {
  rmSync(folder, { recursive: true, force: true });
}
