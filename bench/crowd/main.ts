/**
 * `npm run bench -- crowd` measures many members online at one embedded server on default settings.
 * Options: `--teams N` (of 20 members), and `--only PART,PART` (prints, and leaves the guide alone) with the parts `writes`,
 * `zero`, `heap`, `devices`, `load` and `return`. `--only-members KIND,KIND` chooses among `boards`, `copies`, `devices` and
 * `autoSync`, and `--only-online N,N` measures writes just with so many of the large team.
 */

import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { z } from 'zod';
import { root } from '../app/tideline.ts';
import { Compiled } from '../children.ts';
import { publish } from '../publish.ts';
import { formatNumber } from '../results.ts';
import { markdownTable } from '../table.ts';
import { costsOfDevices } from './first-loads.ts';
import { underLoad, writesPerSecond } from './load.ts';
import { workloads as allWorkloads } from './member.ts';
import { Site, startServer } from './site.ts';
import { kinds, rowsOf, type Team } from './teams.ts';
import { costsOfSends, costsOfWrites, median, rounds } from './writes.ts';
import { costsAtZero } from './zero/zero.ts';

const { values: options } = parseArgs({
  options: {
    teams: { type: 'string', default: '500' },
    only: { type: 'string' },
    'only-members': { type: 'string' },
    'only-online': { type: 'string' },
  },
});
const isChosen = (part: string) => options.only?.split(',').includes(part) ?? true;

const workloads = z.array(z.enum(allWorkloads)).parse(options['only-members']?.split(',') ?? allWorkloads);
const teams = Array.from(
  { length: Number(options.teams) },
  (_, n): Team => ({ name: `team${n}`, members: 20, issues: 300 }),
);
const large: Team = { name: 'large', members: 1_000, issues: 5_000 };
const tenfold: Team = { name: 'tenfold', members: 100, issues: 50_000 };

type Case = readonly [name: string, team: Team, online: number, otherTeams: number];
const ofLarge = (online: number): Case => [`${formatNumber(online)} of the team`, large, online, 10];
const cases: readonly Case[] = options['only-online']?.split(',').map(Number).map(ofLarge) ?? [
  ofLarge(1_000),
  ofLarge(100),
  ['100, ten times the issues', tenfold, 100, 10],
  ['100, ten times the other teams', large, 100, 100],
];

async function membersOfAll(site: Site, some: readonly Team[]) {
  const members = [];
  for (const team of some) members.push(...(await site.membersOf(team)));
  return members;
}

async function measureWrites(site: Site): Promise<string> {
  await costsOfWrites(site, large, []);
  const unwatched = await costsOfWrites(site, large, []);
  const rows = [['nobody', ...unwatched.map(({ milliseconds }) => formatNumber(milliseconds))]];
  for (const workload of workloads)
    for (const [name, team, count, others] of cases) {
      const members = await site.membersOf(team, count);
      await site.join([...(await membersOfAll(site, teams.slice(0, others))), ...members], workload);
      const costs = await costsOfWrites(site, team, members);
      await site.leave(workload);
      const sends = await costsOfSends(compiled, count, costs);
      const cells = costs.map(({ milliseconds }, at) => {
        const least = (unwatched[at]?.milliseconds ?? 0) + (sends[at] ?? 0);
        return `${formatNumber(milliseconds)} (${(milliseconds / least).toFixed(1)} ×)`;
      });
      rows.push([`${workload}: ${name}`, ...cells]);
    }
  return markdownTable([['online', ...kinds], ...rows]);
}

async function measureZero(): Promise<string> {
  const costs = await costsAtZero(large, 100, 'boards');
  if ('reason' in costs) return `Zero has no figures. ${costs.reason}.`;
  const cells = [...costs.writes.map((one) => one.milliseconds), costs.joiningMilliseconds, costs.residentKilobytes];
  return markdownTable([
    ['Zero 1.9 on PostgreSQL', ...kinds, 'joining (ms)', 'resident (kB)'],
    ['boards: 100 of the team', ...cells.map((cell) => formatNumber(cell))],
  ]);
}

async function measureHeap(site: Site): Promise<string> {
  const rows = [];
  for (const [place, workload] of workloads.entries()) {
    const own = teams.slice(-60 * workloads.length).filter((_, n) => n % workloads.length === place);
    await site.join(await membersOfAll(site, own.slice(0, 10)), workload);
    const members = await membersOfAll(site, own.slice(10));
    const cells = [];
    let heap = await site.server.heapBytes();
    for (const isFirst of [true, false]) {
      const [joining, before, times] = [members.filter((_, n) => (n % 20 === 0) === isFirst), heap, [] as number[]];
      for (const member of joining) times.push(await site.timeOf(() => site.join([member], workload)));
      heap = await site.server.heapBytes();
      cells.push(median(times), (heap - before) / joining.length / 1_000);
    }
    rows.push([workload, ...cells.map((cell) => formatNumber(cell))]);
    await site.leave(workload);
  }
  return markdownTable([['joining', 'first of a team (ms)', 'heap (kB)', 'a colleague (ms)', 'heap (kB)'], ...rows]);
}

async function measureLoad(site: Site): Promise<string> {
  const members = await membersOfAll(site, teams);
  const rows = [];
  for (const workload of workloads) {
    const joining = (await site.timeOf(() => site.join(members, workload))) / 1_000;
    await underLoad(site, teams, () => sleep(5_000));
    const { cores, untilEvent, failedWrites } = await underLoad(site, teams, () => sleep(20_000));
    const cells = [joining, (await site.server.heapBytes()) / 1e6, cores, untilEvent];
    rows.push([workload, ...cells.map((cell) => formatNumber(cell)), `${failedWrites}`]);
    await site.leave(workload);
  }
  const title = `${members.length.toLocaleString('en-US')} members, ${writesPerSecond} writes a second`;
  return markdownTable([
    [title, 'joining before (CPU s)', 'heap (MB)', 'cores', 'p99 from write to event (ms)', 'failed writes'],
    ...rows,
  ]);
}

async function measureDevices(site: Site): Promise<string> {
  const rows = [];
  for (const kind of workloads.filter((workload) => workload === 'devices' || workload === 'autoSync')) {
    const { firstOfTeam, colleague, unchangedReturn } = await costsOfDevices(site, teams.slice(0, 30), kind);
    rows.push([kind, ...[firstOfTeam, colleague, unchangedReturn].map((cell) => formatNumber(cell))]);
  }
  const title = ['until a device is live', 'first load of a team (ms)', "a colleague's (ms)", 'a return (ms)'];
  return markdownTable([title, ...rows]);
}

async function measureReturn(site: Site): Promise<string> {
  const rows = [];
  for (const workload of workloads.filter((one) => one !== 'copies')) {
    const members = await membersOfAll(site, teams);
    if (workload !== 'boards') {
      await site.join(members, workload);
      await site.leave(workload);
    }
    await site.server[Symbol.asyncDispose]();
    site.server = await startServer(compiled, join(folder, 'site'));
    const places = members.map((member, n) => ({ member, at: (n * 7_919) % members.length }));
    const mixed = places.sort((a, b) => a.at - b.at).map(({ member }) => member);
    for (const member of members) member.retries = 0;
    const load = await underLoad(site, teams, () => site.join(mixed, workload, members.length));
    await site.leave(workload);
    const retries = members.reduce((sum, member) => sum + member.retries, 0);
    const failed = `${load.failedWrites} of ${load.writes}`;
    rows.push([workload, formatNumber(load.seconds), `${retries}`, formatNumber(load.untilAnswer), failed]);
  }
  return markdownTable([
    ['all return at once after a restart', 'all live (s)', 'retries', 'p99 of a write (ms)', 'failed writes'],
    ...rows,
  ]);
}

const method = `The rules are those of the tracker: issues by a collection of memberships, comments through their issue, and users through a
shared workspace. Each member has a socket and a token, and every fourth also a workspace of their own. A board is four live columns of 50 cards,
each with its assignee and its number of comments. Copies are the adapters' live queries on all five collections, from a present token.
Devices keep the same collections with the requests of \`tideline/client\`: a first load, and then returns with their last token.
With \`autoSync\`, they have the scopes that it derives for the board: four windows and the assignees. The counts of comments are left to the boards.
The large team has 5,000 issues, the teams of 20 have 300 each, and each issue has two comments. Each member's result is checked at the end.

The first table has the server's processor time for one write, in milliseconds: the median of ${rounds.measured} rounds of ${rounds.writes}, with ten other teams online.
The factor compares it with a write that nobody watches plus the time in which a bare \`ws\` server sends the same bytes. Heap is measured after a collection,
and includes buffers. The clients share the machine with the server.

Zero has one sync worker, the same rules for rows, and indexes for them; it is not tuned otherwise. Its times include PostgreSQL and the query server.
It gets its writes by SQL without checks, syncs the comments because it has no counts, and stores each client's view.
\`npm ci --prefix bench/crowd/zero\` installs it.`;

execFileSync(process.execPath, ['scripts/build.js'], { cwd: root });
using compiled = new Compiled();
const folder = mkdtempSync(join(tmpdir(), 'tideline-bench-'));
const site = new Site(await startServer(compiled, join(folder, 'site')));
try {
  await site.server.load(rowsOf(isChosen('writes') ? [...new Set(cases.map(([, team]) => team)), ...teams] : teams));
  const tables: string[] = [];
  const parts = {
    writes: measureWrites,
    zero: measureZero,
    heap: measureHeap,
    devices: measureDevices,
    load: measureLoad,
    return: measureReturn,
  };
  for (const [name, measure] of Object.entries(parts)) {
    if (!isChosen(name)) continue;
    tables.push(await measure(site), '');
    console.error(tables.at(-2));
  }
  publish('Many members online', [...tables, '## Method', '', method]);
} finally {
  await site.server[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true });
}
