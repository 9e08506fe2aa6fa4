/** All members return after a restart while writes go on, and then they rest. */
import { cpSync, existsSync, mkdirSync, renameSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { idle } from '../app/server.ts';
import type { Compiled } from '../children.ts';
import { formatNumber } from '../results.ts';
import type { DeviceKind } from './device-scopes.ts';
import { type Load, type Traffic, underLoad } from './load.ts';
import type { Member } from './member.ts';
import { membersOfAll } from './parts.ts';
import { Site, type Version } from './site.ts';
import { rowsOf } from './teams.ts';

export type Returning = 'boards' | DeviceKind;

export interface ReturnPlan extends Traffic {
  readonly compiled: Compiled;
  readonly workloads: readonly Returning[];
  readonly limitSeconds: number;
  /** Where the imported documents are kept. */
  readonly dataFolder: string;
}

export interface Return {
  readonly workload: Returning;
  readonly version: Version;
  readonly members: number;
  /** Fewer than all, if the return took longer than its limit. */
  readonly live: number;
  readonly retries: number;
  readonly during: Load;
  readonly atRest: Load;
  /** What the heap has grown by since the restart. */
  readonly heapBytes: number;
}

export const restSeconds = 10;
/** The pings of 10,000 sockets take a tenth of a core, so such a server is never quite idle. */
const idleSeconds = 0.25;
/** If this process opened all sockets in one turn, its own stall would count as the wait of the first writes. */
export const socketsInTurn = 50;

/** Each return begins with the same documents. The versions take turns, in case the machine's speed drifts. */
export async function measureReturns(plan: ReturnPlan, versions: readonly Version[]): Promise<Return[]> {
  const returns: Return[] = [];
  for (const workload of plan.workloads)
    for (const version of versions) {
      rmSync(version.folder, { recursive: true, force: true });
      cpSync(await imported(plan, versions.at(-1) ?? version), version.folder, { recursive: true });
      const measured = await measureReturn(plan, version, workload);
      const { seconds, untilAnswer } = measured.during;
      console.error(`${workload}${version.suffix}: ${formatNumber(seconds)} s, p99 ${formatNumber(untilAnswer)} ms`);
      returns.push(measured);
    }
  return returns;
}

/** @param oldest imports the documents, as all versions can open its folder @returns that folder */
async function imported({ compiled, teams, dataFolder }: ReturnPlan, oldest: Version): Promise<string> {
  const folder = resolve(dataFolder, `${teams.length}-teams`);
  if (existsSync(folder)) return folder;
  const unfinished = join(dataFolder, `import-${process.pid}`);
  mkdirSync(unfinished, { recursive: true });
  {
    await using site = await Site.start(compiled, { ...oldest, folder: resolve(unfinished) });
    await site.server.load(rowsOf(teams));
  }
  renameSync(unfinished, folder);
  return folder;
}

async function measureReturn(plan: ReturnPlan, version: Version, workload: Returning): Promise<Return> {
  await using site = await Site.start(plan.compiled, version);
  const members = await membersOfAll(site, plan.teams);
  if (workload !== 'boards') await loadDevices(site, members, workload);
  await site.restart();
  const heapBefore = await site.server.heapBytes();

  for (const member of members) member.retries = 0;
  let joined: Promise<unknown> | undefined;
  let live = 0;
  const during = await underLoad(site, plan, async () => {
    joined = joinAll(site, mixed(members), workload);
    await Promise.race([joined, sleep(1_000 * plan.limitSeconds, undefined, { ref: false })]);
    live = site.online.length;
  });
  await joined;
  const retries = members.reduce((sum, member) => sum + member.retries, 0);

  await idle(site.server, idleSeconds);
  const atRest = await underLoad(site, plan, () => sleep(1_000 * restSeconds));
  await idle(site.server, idleSeconds);
  const heapBytes = (await site.server.heapBytes()) - heapBefore;
  await site.leave(workload);
  return { workload, version, members: members.length, live, retries, during, atRest, heapBytes };
}

/** The devices leave in batches, as 0.2.0 has no memory for more than 4,600 that stay after their first load. */
async function loadDevices(site: Site, members: readonly Member[], kind: DeviceKind): Promise<void> {
  const batch = 2_000;
  for (let start = 0; start < members.length; start += batch) {
    await site.join(members.slice(start, start + batch), kind);
    await site.leave(kind);
  }
}

function mixed(members: readonly Member[]): Member[] {
  const places = members.map((member, n) => ({ member, at: (n * 7_919) % members.length }));
  return places.sort((a, b) => a.at - b.at).map(({ member }) => member);
}

/** No member waits for the answer to another. */
async function joinAll(site: Site, members: readonly Member[], workload: Returning): Promise<void> {
  const joins: Promise<void>[] = [];
  for (let start = 0; start < members.length; start += socketsInTurn) {
    joins.push(site.join(members.slice(start, start + socketsInTurn), workload, socketsInTurn));
    await nextTurn();
  }
  await Promise.all(joins);
}
