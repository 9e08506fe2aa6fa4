/**
 * `npm run bench -- crowd` measures many members online at one embedded server on default settings.
 * Options: `--teams N` (of 20 members), `--with COMMIT` (measures that too), and `--only PART,PART` with the parts
 * `writes`, `zero`, `joins`, `devices` and `return`. The return has a section of its own in results.md. The other parts
 * share one, so they are only printed after `--only` or `--with`.
 * `--only-members KIND,KIND` chooses among `boards`, `copies`, `devices` and `autoSync`, and `--only-online N,N`
 * measures writes just with so many of the large team; both leave results.md alone.
 * For the return, `--rate N` is the number of writes a second, `--limit S` the longest time under them, and
 * `--data FOLDER` keeps the imported documents for later runs.
 */

import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { z } from 'zod';
import { Baseline, build, root } from '../checkout.ts';
import { Compiled } from '../children.ts';
import { printResults, publish, publishSection } from '../publish.ts';
import { formatNumber } from '../results.ts';
import { markdownTable } from '../table.ts';
import { workloads as allWorkloads } from './member.ts';
import { type Case, measureDevices, measureJoins, measureWrites, type Plan, type Row } from './parts.ts';
import { measureReturns, type ReturnPlan } from './returns.ts';
import { returnsReport } from './returns-report.ts';
import { Site, type Version } from './site.ts';
import { kinds, rowsOf, type Team } from './teams.ts';
import { rounds } from './writes.ts';
import { costsAtZero } from './zero/zero.ts';

const { values: options } = parseArgs({
  options: {
    teams: { type: 'string', default: '500' },
    with: { type: 'string' },
    limit: { type: 'string', default: '300' },
    rate: { type: 'string', default: '200' },
    data: { type: 'string' },
    only: { type: 'string' },
    'only-members': { type: 'string' },
    'only-online': { type: 'string' },
  },
});
const allParts = ['writes', 'zero', 'joins', 'devices', 'return'];
const chosenParts = z.array(z.enum(allParts)).parse(options.only?.split(',') ?? allParts);
const isChosen = (part: string) => chosenParts.includes(part);

const positive = z.coerce.number().positive();
const chosenWorkloads = z.array(z.enum(allWorkloads)).optional().parse(options['only-members']?.split(','));
const workloads = chosenWorkloads ?? allWorkloads;
const teams = Array.from(
  { length: Number(options.teams) },
  (_, n): Team => ({ name: `team${n}`, members: 20, issues: 300 }),
);
const large: Team = { name: 'large', members: 1_000, issues: 5_000 };
const tenfold: Team = { name: 'tenfold', members: 100, issues: 50_000 };

const ofLarge = (online: number): Case => [`${formatNumber(online)} of the team`, large, online, 10];
const cases: readonly Case[] = options['only-online']?.split(',').map(Number).map(ofLarge) ?? [
  ofLarge(1_000),
  ofLarge(100),
  ['100, ten times the issues', tenfold, 100, 10],
  ['100, ten times the other teams', large, 100, 100],
];

async function measureZero(): Promise<string> {
  const costs = await costsAtZero(large, 100, 'boards');
  if ('reason' in costs) return `Zero has no figures. ${costs.reason}.`;
  const cells = [...costs.writes.map((one) => one.milliseconds), costs.joiningMilliseconds, costs.residentKilobytes];
  return markdownTable([
    ['Zero 1.9 on PostgreSQL', ...kinds, 'joining (ms)', 'resident (kB)'],
    ['boards: 100 of the team', ...cells.map((cell) => formatNumber(cell))],
  ]);
}

/** The rows of each table, by its heading. */
const tables = new Map<string, Row[]>();

async function measure(version: Version, plan: Plan): Promise<void> {
  await using site = await Site.start(plan.compiled, version);
  const written = isChosen('writes') ? new Set(plan.cases.map(([, team]) => team)) : [];
  await site.server.load(rowsOf([...written, ...teams]));
  const parts = { writes: measureWrites, joins: measureJoins, devices: measureDevices };
  for (const [name, part] of Object.entries(parts)) {
    if (!isChosen(name)) continue;
    for await (const [heading, [label, ...cells]] of part(site, plan)) {
      const row = [`${label}${version.suffix}`, ...cells];
      tables.set(heading.join(), [...(tables.get(heading.join()) ?? [heading]), row]);
      console.error(markdownTable([heading, row]));
    }
  }
}

const method = `The rules are those of the tracker: issues by a collection of memberships, comments through their issue, and users through a
shared workspace. Each member has a socket and a token, and every fourth also a workspace of their own. A board is four live columns of 50 cards,
each with its assignee and its number of comments. Copies are the adapters' live queries on all five collections, from a present token.
Devices keep the same collections with the requests of \`tideline/client\`: a first load, and then returns with their last token.
With \`autoSync\`, they have the scopes that it derives for the board: four windows and the assignees. The counts of comments are left to the boards.
The large team has 5,000 issues, the teams of 20 have 300 each, and each issue has two comments. Each member's result is checked at the end.

Joins, loads and writes are the server's processor time. That of a write is the median of ${rounds.measured} rounds of ${rounds.writes}, with ten other teams online.
The factor compares it with a write that nobody watches plus the time in which a bare \`ws\` server sends the same bytes. Heap is measured after a collection,
and includes buffers. The clients share the machine with the server.

Zero has one sync worker, the same rules for rows, and indexes for them; it is not tuned otherwise. Its times include PostgreSQL and the query server.
It gets its writes by SQL without checks, syncs the comments because it has no counts, and stores each client's view.
\`npm ci --prefix bench/crowd/zero\` installs it.`;

build(root);
using baseline = new Baseline(options.with ?? root);
using compiled = new Compiled();
const own: Version = { suffix: '', checkout: root, folder: join(baseline.folder, 'site') };
const other: Version | undefined =
  options.with === undefined
    ? undefined
    : { suffix: `, at ${baseline.name}`, checkout: baseline.checkout, folder: join(baseline.folder, 'other') };

async function reportCosts(): Promise<void> {
  const plan: Plan = { compiled, teams, workloads, cases };
  await measure(own, plan);
  if (other !== undefined) {
    const compared = workloads.filter((workload) => workload === 'boards' || workload === 'devices');
    await measure(other, { ...plan, workloads: compared, cases: cases.slice(0, 1) });
  }
  const blocks = Array.from(tables.values(), (rows) => markdownTable(rows));
  if (isChosen('zero')) blocks.push(await measureZero());
  const report = other === undefined ? publish : printResults;
  report('Many members online', [blocks.join('\n\n'), '', '## Method', '', method]);
}

async function reportReturns(): Promise<void> {
  const plan: ReturnPlan = {
    compiled,
    teams,
    workloads: chosenWorkloads?.filter((workload) => workload !== 'copies') ?? ['boards', 'autoSync'],
    writesPerSecond: positive.parse(options.rate),
    limitSeconds: positive.parse(options.limit),
    dataFolder: options.data ?? baseline.folder,
  };
  const returns = await measureReturns(plan, other === undefined ? [own] : [own, other]);
  const report = chosenWorkloads === undefined ? publishSection : printResults;
  report('A return after a restart', returnsReport(plan, returns));
}

if (chosenParts.some((part) => part !== 'return')) await reportCosts();
if (isChosen('return')) await reportReturns();
