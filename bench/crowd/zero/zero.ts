/** The same crowd at Zero on PostgreSQL. Install it by hand: `npm ci --prefix bench/crowd/zero`. */
import { fork } from 'node:child_process';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePort } from '../../../test/servers/free-port.ts';
import { Child } from '../../site/child.ts';
import type { Workload } from '../member.ts';
import { type Kind, kinds, type Team } from '../teams.ts';
import { median, rounds } from '../writes.ts';
import { environment, findPrograms, Servers } from './servers.ts';

/** Of zero-cache, PostgreSQL and the query server together. Times are medians of processor time. */
export interface ZeroCosts {
  /** In the order of `kinds`. */
  readonly writes: readonly { readonly kind: Kind; readonly milliseconds: number }[];
  /** Both are for one more member. The first, who warms the servers up, is left out. */
  readonly joiningMilliseconds: number;
  readonly residentKilobytes: number;
}

/** What the process of the members is told. */
export interface Setting {
  readonly team: Team;
  readonly workload: Exclude<Workload, 'devices'>;
  readonly databaseUrl: string;
  readonly cacheUrl: string;
}

/**
 * @returns a reason if something is not installed, or the time is up
 * @throws {Error} a member's result is wrong, or a process has ended
 */
export async function costsAtZero(
  team: Team,
  online: number,
  workload: Exclude<Workload, 'devices'>,
  limitSeconds = 900,
): Promise<ZeroCosts | { readonly reason: string }> {
  if (online < 2 || online > team.members) throw new RangeError(`from 2 to ${team.members} members can be online`);
  const programs = findPrograms();
  if ('reason' in programs) return programs;
  const { node, postgres } = programs;

  const deadline = performance.now() + 1_000 * limitSeconds;
  const [databasePort, cachePort] = [await freePort(), await freePort()];
  const databaseUrl = `postgres://postgres@127.0.0.1:${databasePort}/postgres`;
  const setting: Setting = { team, workload, databaseUrl, cacheUrl: `http://127.0.0.1:${cachePort}` };
  await using servers = new Servers();
  await using members = new Child(
    fork(join(import.meta.dirname, 'app/members.ts'), [JSON.stringify(setting)], {
      execPath: node,
      execArgv: ['--max-old-space-size=8000'],
      env: environment,
    }),
  );
  const done = { join: 0, write: 0 };
  const timeOf = (step: keyof typeof done, kind?: Kind) =>
    servers.timeOf(() => members.ask(step, kind)).finally(() => (done[step] += 1));

  const measure = async (): Promise<ZeroCosts> => {
    await servers.startPostgres(postgres, databasePort);
    await members.ask('load');
    await servers.startZero(node, cachePort, databaseUrl, 'app/query-server.ts');

    await timeOf('join');
    const [before, joinings] = [servers.residentKilobytes(), [] as number[]];
    while (done.join < online) joinings.push(await timeOf('join'));
    const residentKilobytes = (servers.residentKilobytes() - before) / joinings.length;

    const costs = kinds.map((kind) => ({ kind, times: [] as number[] }));
    for (let round = -rounds.warmUp; round < rounds.measured; round += 1)
      for (const { kind, times } of costs) {
        let time = 0;
        for (let n = 0; n < rounds.writes; n += 1) time += await timeOf('write', kind);
        if (round >= 0) times.push(time / rounds.writes);
      }
    await members.ask('check');
    const writes = costs.map(({ kind, times }) => ({ kind, milliseconds: median(times) }));
    return { writes, joiningMilliseconds: median(joinings), residentKilobytes };
  };

  const measured = measure();
  do {
    const costs = await Promise.race([measured, sleep(500)]);
    if (costs !== undefined) return costs;
    // The clients would wait for it until the time is up.
    if (servers.failure !== undefined) throw new Error(`a server of Zero has ended: ${servers.failure}`);
  } while (performance.now() < deadline);
  return { reason: `not finished in ${limitSeconds} s: ${done.join} members joined, ${done.write} writes done` };
}
