/**
 * Chaos: a real Redis, three replicas as processes, a network that fails, and a bank with constant writes. The seed
 * decides the faults and their order, but not the exact times.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { Random } from '../simulation/random.ts';
import { Bank, isBankThere, openBank, type Write } from './bank.ts';
import { ChaosBucket } from './bucket.ts';
import { audit, differences, dumpOf, type Loss } from './checks.ts';
import { Desks, type DesksReport, sharedBadges } from './desks.ts';
import { Editors } from './editors.ts';
import { bucketFaults, type Fault, faults } from './faults.ts';
import { Receiver, type ReceiverReport } from './receiver.ts';
import { type ReplicaProcess, Site } from './site.ts';
import { Subscriber, watched } from './subscriber.ts';

export interface ChaosOptions {
  readonly seed: number;
  readonly minutes: number;
  /** Called with a line for each fault when it begins, and for other events. */
  readonly print: (line: string) => void;
  /** Parts of names, separated by commas: only faults with one of them in their name occur. */
  readonly only?: string | undefined;
  /** Whether the snapshots are in a bucket, which fails too. */
  readonly bucket?: boolean | undefined;
}

export interface Report {
  readonly problems: readonly string[];
  readonly lost: ReadonlyMap<string, readonly string[]>;
  /** How often each fault occurred. */
  readonly faults: ReadonlyMap<string, number>;
  readonly outcomes: Readonly<Record<NonNullable<Write['outcome']>, number>>;
  readonly desks: DesksReport;
  /** The number of writes that were made earlier. */
  readonly edits: number;
  readonly webhook: ReceiverReport;
  readonly events: number;
  readonly resumed: number;
  /** The number of different logs after the faults. `generations` counts snapshots likewise. */
  readonly logs: number;
  readonly generations: number;
  /** The number of log entries at the end. */
  readonly entries: number;
  /** The number of objects in the bucket at the end; undefined without one. */
  readonly objects: number | undefined;
}

/** Time for the site to heal after a fault is over. */
const patienceMilliseconds = 60_000;

export async function runChaos(options: ChaosOptions): Promise<Report> {
  const { seed, minutes, print, only } = options;
  const random = new Random(seed);
  const begun = performance.now();
  const now = () => performance.now() - begun;
  const report = (line: string) => print(`${(now() / 1_000).toFixed(1).padStart(7)} s  ${line}`);
  const parts = only?.split(',') ?? [''];
  const all = options.bucket ? [...faults, ...bucketFaults, ...bucketFaults] : faults;
  const chosen = all.filter(({ name }) => parts.some((part) => name.includes(part)));
  const counts = new Map<string, number>();
  const losses: Loss[] = [];
  const problems: string[] = [];
  const logs = new Set<string | null>();
  const generations = new Set<string | null>();

  await using receiver = await Receiver.open(seed);
  await using bucket = options.bucket ? await ChaosBucket.open() : undefined;
  await using site = await Site.open(receiver.environment, { bucket });
  const [first] = site.replicas;
  if (first === undefined) throw new Error('a site has replicas');
  await check(site, problems, 'the start');
  await openBank(first);
  await check(site, problems, 'the first write');
  const subscribers = site.replicas.flatMap((replica) => watched.map((what) => new Subscriber(replica, what)));
  const bank = new Bank(site.replicas, seed, now);
  const desks = new Desks(site.replicas, seed, now);
  const editors = new Editors(site.replicas, seed);
  let bag: Fault[] = [];
  const draw = (fits: (fault: Fault) => boolean): Fault | undefined => {
    if (bag.length === 0) bag = [...chosen];
    const fitting = bag.filter(fits);
    if (fitting.length === 0) return undefined;
    const fault = random.pick(fitting);
    bag.splice(bag.indexOf(fault), 1);
    return fault;
  };
  // A busy machine may need longer for the start than a short run lasts.
  const started = now();
  while (now() - started < minutes * 60_000 && problems.length === 0) {
    await sleep(random.within([200, 1_500]));
    const fault = draw(() => true);
    const other =
      fault !== undefined && random.chance(0.3) ? draw(({ strikes }) => strikes !== fault.strikes) : undefined;
    const both = [fault, other].filter((one) => one !== undefined);
    const names = both.map(({ name }) => name).join(', and ');
    await Promise.all(both.map((one) => strike(one, site, new Random(random.below(2 ** 31)), report)));
    const at = now();
    await check(site, problems, names);
    const healedAt = problems.length === 0 ? now() : Number.POSITIVE_INFINITY;
    for (const { name, losesRedis } of both) {
      counts.set(name, (counts.get(name) ?? 0) + 1);
      const withCrash = both.some(({ crashes }) => crashes);
      if (losesRedis) losses.push({ name: names, at, healedAt, withCrash });
    }
    if (problems.length === 0 && both.some(({ needsLoading }) => needsLoading)) {
      await using joining = await site.freshReplica();
      await check(site, problems, `${names}, for a fresh replica`, [joining]);
    }
    if (problems.length === 0 && !(await isBankThere(first))) problems.push(`all is gone after ${names}`);
    if (problems.length === 0) problems.push(...(await sharedBadges(site.replicas)));
    const { log, generation } = await site.stored();
    logs.add(log);
    generations.add(generation);
  }
  await Promise.all([bank.close(), desks.close(), editors.close()]);
  report(`${bank.writes.length} writes; all faults are over`);
  await check(site, problems, 'the end');
  // This writes all evicted documents, so that they show again.
  await openBank(first);
  await check(site, problems, 'the last write');
  for (const subscriber of subscribers) {
    if (!(await isSoon(() => subscriber.isCurrent()))) problems.push(await subscriber.difference());
    problems.push(...subscriber.problems);
  }
  await using fresh = await site.freshReplica();
  const unhealed = await site.healed([...site.replicas, fresh], patienceMilliseconds);
  if (unhealed !== undefined) problems.push(`a fresh replica does not come to the same:\n${unhealed}`);
  const dumps = await Promise.all([...site.replicas, fresh].map(dumpOf));
  problems.push(...differences(dumps));
  const [dump] = dumps;
  const account = dump === undefined ? undefined : audit(dump, bank.writes, losses);
  problems.push(...(account?.problems ?? []));
  const tickets = await desks.audit([fresh, ...site.replicas], losses, problems);
  const edits = await editors.audit(fresh, losses.length > 0, problems);
  await isSoon(async () => (await receiver.missing(fresh)).length === 0, patienceMilliseconds);
  const webhook = await receiver.audit(fresh, losses.length > 0, problems);
  await Promise.all(subscribers.map((subscriber) => subscriber.close()));
  if (bucket && !(await isSoon(() => site.isAllInBucket(), patienceMilliseconds)))
    problems.push(`the bucket does not take over from Redis: ${JSON.stringify(await site.stored())}`);
  const outcomes = { answered: 0, refused: 0, unknown: 0 };
  for (const { outcome } of bank.writes) if (outcome !== undefined) outcomes[outcome] += 1;
  return {
    problems,
    lost: account?.lost ?? new Map(),
    faults: counts,
    outcomes,
    desks: tickets,
    edits,
    webhook,
    logs: logs.size,
    generations: generations.size,
    entries: (await site.stored()).entries,
    objects: (await bucket?.keys())?.length,
    events: subscribers.reduce((sum, { events }) => sum + events, 0),
    resumed: subscribers.reduce((sum, { resumed }) => sum + resumed, 0),
  };
}

export async function strike(fault: Fault, site: Site, random: Random, report: (line: string) => void): Promise<void> {
  const struck = random.pick(site.replicas);
  const milliseconds = random.within(fault.held);
  const where = fault.strikes === 'Redis' || fault.strikes === 'bucket' ? '' : `, ${struck.name}`;
  report(`${fault.name}${where}, for ${(milliseconds / 1_000).toFixed(1)} s`);
  const end = await fault.begin(site, struck, random);
  await sleep(milliseconds);
  await end();
}

async function check(
  site: Site,
  problems: string[],
  after: string,
  which: readonly ReplicaProcess[] = site.replicas,
): Promise<void> {
  const unhealed = await site.healed(which, patienceMilliseconds);
  if (unhealed !== undefined) problems.push(`not whole again after ${after}:\n${unhealed}`);
}

export async function isSoon(holds: () => Promise<boolean>, milliseconds = 10_000): Promise<boolean> {
  const end = performance.now() + milliseconds;
  while (!(await holds())) {
    if (performance.now() > end) return false;
    await sleep(50);
  }
  return true;
}
