/** Both ends write while the link is cut. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Work } from '../pairs.ts';
import { formatNumber } from '../results.ts';
import { markdownTable } from '../table.ts';
import { type Bench, expectEqual, linkTo, orderOf, Site, setUp } from './site.ts';

const items = 100;

export async function measureCut(bench: Bench): Promise<readonly string[]> {
  const writes = bench.sized(10_000);
  await using hub = await Site.hub(bench);
  await hub.upsert('stock', items, (index) => ({ _id: `i${index}` }));
  await using link = await linkTo(hub);
  await using spoke = await Site.spoke(bench, link);
  const sites = [hub, spoke];
  const sale: Work = {
    ...{ name: 'a sale', user: 'clerk', events: 0, requests: writes },
    query: `mutation ($order: OrderInput!, $item: ID!) {
      upsertOrder(order: $order) { __typename } updateStockLevel(id: $item, increment: { sold: 1 }) { __typename } }`,
    variablesOf: (index) => ({ order: orderOf(index), item: `i${index % items}` }),
  };

  link.cut();
  await Promise.all(sites.map(({ side }, round) => side.time(sale, round)));
  const processorSeconds = () => Promise.all(sites.map((site) => site.processorSeconds()));
  const before = await processorSeconds();
  const restoredAt = performance.now();
  link.heal();
  for (const site of sites) while (!(await isSettled(site, 2 * writes))) await sleep(50);
  const equalAt = performance.now();
  const used = (await processorSeconds()).map((after, index) => formatNumber(after - Number(before[index])));
  await expectEqual(hub, spoke);

  const secondsSince = (time: number) => formatNumber((equalAt - time) / 1_000);
  return [
    markdownTable([
      [`${formatNumber(writes)} writes at each end`, 'seconds'],
      ['from the end of the cut until both are equal', secondsSince(restoredAt)],
      ['of these, from the next connection of the spoke', secondsSince(link.connectedAt())],
      ['processor time of the hub', `${used[0]}`],
      ['processor time of the spoke', `${used[1]}`],
    ]),
    `${setUp} While the proxy refuses connections, a signed-in clerk writes at both. Each write is a transaction that adds`,
    `an order and increments one of ${items} counters, which both ends share. The ends are equal when each has counted all`,
    'writes and the backlog is empty. A spoke waits a random time between its attempts to connect.',
  ];
}

async function isSettled(site: Site, sold: number): Promise<boolean> {
  interface Standing {
    readonly stock: { readonly nodes: readonly { readonly sold: number }[] };
    readonly replica: { readonly hub: { readonly backlog: number } | null };
  }
  const { stock, replica } = await site.run<Standing>('{ stock { nodes { sold } } replica { hub { backlog } } }');
  return !replica.hub?.backlog && stock.nodes.reduce((sum, level) => sum + level.sold, 0) === sold;
}
