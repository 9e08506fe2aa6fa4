/**
 * Chaos of linked sites: five processes, two Redis servers, and links with a delay. In each round one link fails, or
 * both, and meanwhile the sites fail one after the other. The seed decides the faults, but not the exact times.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { there } from '../../servers/there.ts';
import { Random } from '../../simulation/random.ts';
import { type ChaosOptions, isSoon } from '../chaos.ts';
import { Subscriber, type Watched } from '../subscriber.ts';
import { audit, differences, glanceAt, leaks } from './audit.ts';
import { Company, delayMilliseconds, patienceMilliseconds } from './company.ts';
import { eastFaults, eastWiped, linkFaults, redisSiteFaults, wipeEast } from './faults.ts';
import { openShops, Trade } from './trade.ts';

const watched: readonly Watched[] = [
  { collection: 'stock', orderBy: [{ path: 'sold', direction: 'DESC' }], first: 3 },
  { collection: 'parcels', orderBy: [], first: undefined },
];

/** @returns the problems */
export async function runSitesChaos({ seed, minutes, print, only }: ChaosOptions): Promise<readonly string[]> {
  const random = new Random(seed);
  const begun = performance.now();
  const report = (line: string) => print(`${((performance.now() - begun) / 1_000).toFixed(1).padStart(7)} s  ${line}`);
  const problems: string[] = [];
  const note = (after: string, problem: string | undefined) => {
    if (problem !== undefined) problems.push(`not whole again after ${after}:\n${problem}`);
  };
  const isChosen = (name: string) => (only?.split(',') ?? ['']).some((part) => name.includes(part));
  const drawLinkFault = bagOf(
    random,
    linkFaults.filter(({ name }) => isChosen(name)),
  );
  const siteFaults = [...redisSiteFaults, ...eastFaults, ...eastFaults, ...eastFaults];
  const drawSiteFault = bagOf(
    random,
    siteFaults.filter(({ name }) => isChosen(name)),
  );

  await using company = await Company.open();
  const hub = there(company.hub.replicas[0], 'a replica of the hub');
  note('the start', await company.hub.healed(company.hub.replicas, patienceMilliseconds));
  await openShops(hub);
  note('the first write', await company.synced());
  if (problems.length > 0) return problems;

  const trade = new Trade(company, seed);
  const atSpokes = company.spokes.flatMap(({ shop, replicas }) => replicas.map((replica) => ({ shop, replica })));
  const subscribers = atSpokes.flatMap(({ replica }) => watched.map((what) => new Subscriber(replica, what)));
  const end = performance.now() + minutes * 60_000;
  const goesOn = () => performance.now() < end && problems.length === 0;
  let glances = 0;
  const glancing = atSpokes.map(async ({ shop, replica }) => {
    for (; goesOn(); await sleep(500)) {
      const found = await glanceAt(replica, shop);
      if (found !== undefined) glances += 1;
      problems.push(...(found ?? []));
    }
  });

  for (let round = 0; goesOn(); round += 1) {
    const striking = { company, random: new Random(random.below(2 ** 31)), report };
    const fault = drawLinkFault();
    const struck = random.chance(0.3) ? company.spokes : [random.pick(company.spokes)];
    const milliseconds = Math.min(random.within(fault?.held ?? [5_000, 5_000]), end - performance.now());
    const name = `${fault?.name ?? 'no fault'} (${struck.map(({ shop }) => shop).join(', ')})`;
    report(`${name}, for ${(milliseconds / 1_000).toFixed(1)} s`);
    for (const { link } of struck) fault?.begin(link);
    const until = performance.now() + milliseconds;
    const mending = sleep(milliseconds).then(() => {
      for (const { link } of struck) {
        link.heal();
        link.delay(delayMilliseconds);
      }
    });
    while (performance.now() < until && goesOn()) {
      await sleep(striking.random.within([500, 3_000]));
      const other = drawSiteFault();
      if (other !== undefined) note(`${other.name}, during ${name}`, await other.run(striking));
    }
    await mending;
    if (problems.length === 0) note(name, await company.synced());
    if (problems.length === 0) report('all sites are in sync');
    if (goesOn() && round % 4 === 0 && isChosen(eastWiped)) {
      note(name, await wipeEast(striking, trade));
      note(eastWiped, await company.synced());
    }
  }

  await Promise.all([trade.close(), ...glancing]);
  if (problems.length === 0) {
    for (const site of [company.hub, company.west])
      note('the end', await site.healed(site.replicas, patienceMilliseconds));
    note('the last write', await company.synced());
    // A sale that ran at two sites shows twice until the hub's verdict is back, which a second round proves.
    note('the last verdict', await company.synced());
    problems.push(...(await differences(hub, company)), ...(await audit(hub, trade)), ...(await leaks(company)));
    for (const { shop, replica } of atSpokes)
      problems.push(...((await glanceAt(replica, shop)) ?? [`${replica.name} does not answer`]));
    for (const subscriber of subscribers) {
      if (!(await isSoon(() => subscriber.isCurrent()))) problems.push(await subscriber.difference());
      problems.push(...subscriber.problems);
    }
  }
  await Promise.all(subscribers.map((subscriber) => subscriber.close()));
  for (const outcome of ['answered', 'refused', 'unknown'])
    print(`${trade.sales.filter((sale) => sale.outcome === outcome).length} sales ${outcome}`);
  const events = subscribers.reduce((sum, subscriber) => sum + subscriber.events, 0);
  print(`${glances} looks at the scopes and tills of the spokes, and ${events} events of their live queries`);
  return problems;
}

/** Draws each item once, before it draws any again. */
function bagOf<Item>(random: Random, items: readonly Item[]): () => Item | undefined {
  const own = new Random(random.below(2 ** 31));
  let bag: Item[] = [];
  return () => {
    if (bag.length === 0) bag = [...items];
    return bag.splice(own.below(bag.length), 1)[0];
  };
}
