/** The parts of the benchmark. Each yields rows, with the headings of their tables. */
import type { Compiled } from '../children.ts';
import { formatNumber } from '../results.ts';
import { costsOfDevices } from './first-loads.ts';
import type { Member, Workload } from './member.ts';
import type { Site } from './site.ts';
import { kinds, type Team } from './teams.ts';
import { costsOfSends, costsOfWrites } from './writes.ts';

export type Case = readonly [name: string, team: Team, online: number, otherTeams: number];
export type Row = readonly string[];
type Rows = AsyncGenerator<readonly [heading: Row, row: Row]>;

export interface Plan {
  readonly compiled: Compiled;
  readonly teams: readonly Team[];
  readonly workloads: readonly Workload[];
  readonly cases: readonly Case[];
}

const rowOf = (label: string, figures: readonly number[]): Row => [label, ...figures.map((one) => formatNumber(one))];

export async function membersOfAll(site: Site, teams: readonly Team[]): Promise<Member[]> {
  const members = [];
  for (const team of teams) members.push(...(await site.membersOf(team)));
  return members;
}

export async function* measureWrites(site: Site, { compiled, teams, workloads, cases }: Plan): Rows {
  const heading = ['a write (ms), watched by', ...kinds];
  const large = cases[0]?.[1];
  if (large === undefined) return;
  await costsOfWrites(site, large, []);
  const unwatched = (await costsOfWrites(site, large, [])).map(({ milliseconds }) => milliseconds);
  yield [heading, rowOf('nobody', unwatched)];
  for (const workload of workloads)
    for (const [name, team, count, others] of cases) {
      const members = await site.membersOf(team, count);
      await site.join([...(await membersOfAll(site, teams.slice(0, others))), ...members], workload);
      const costs = await costsOfWrites(site, team, members);
      await site.leave(workload);
      const sends = await costsOfSends(compiled, count, costs);
      const cells = costs.map(({ milliseconds }, at) => {
        const least = (unwatched[at] ?? 0) + (sends[at] ?? 0);
        return `${formatNumber(milliseconds)} (${(milliseconds / least).toFixed(1)} ×)`;
      });
      yield [heading, [`${workload}: ${name}`, ...cells]];
    }
}

/** One member after the other, while nobody writes. */
export async function* measureJoins(site: Site, { teams, workloads }: Plan): Rows {
  const heading = ['joining', 'first of a team (ms)', 'heap (kB)', 'a colleague (ms)', 'heap (kB)'];
  for (const workload of workloads.filter((one) => one === 'boards' || one === 'copies')) {
    const own = teams.slice(-60);
    const early = Math.floor(own.length / 3);
    await site.join(await membersOfAll(site, own.slice(0, early)), workload);
    const members = await membersOfAll(site, own.slice(early));
    const figures = [];
    let heap = await site.server.heapBytes();
    for (const isFirst of [true, false]) {
      const joining = members.filter((_, n) => (n % 20 === 0) === isFirst);
      const before = heap;
      const time = await site.timeOf(() => site.join(joining, workload, 1));
      heap = await site.server.heapBytes();
      figures.push(time / joining.length, (heap - before) / joining.length / 1_000);
    }
    await site.leave(workload);
    yield [heading, rowOf(workload, figures)];
  }
}

export async function* measureDevices(site: Site, { teams, workloads }: Plan): Rows {
  const heading = ['until a device is live', 'first load of a team (ms)', "a colleague's (ms)", 'a return (ms)'];
  for (const kind of workloads.filter((workload) => workload === 'devices' || workload === 'autoSync')) {
    const { firstOfTeam, colleague, unchangedReturn } = await costsOfDevices(site, teams.slice(0, 30), kind);
    yield [heading, rowOf(kind, [firstOfTeam, colleague, unchangedReturn])];
  }
}
