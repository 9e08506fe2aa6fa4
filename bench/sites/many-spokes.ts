/** What connected spokes cost a hub. */
import { rowOf, timesOf, type Work } from '../pairs.ts';
import { formatNumber } from '../results.ts';
import { Child } from '../site/child.ts';
import { markdownTable } from '../table.ts';
import { type Bench, orderOf, Site, tokenOf } from './site.ts';

const ordersOfShop = 20;

export async function measureManySpokes(bench: Bench): Promise<readonly string[]> {
  const shops = Array.from({ length: Math.max(2, bench.sized(200)) }, (_, index) => `s${index}`);
  const rounds = bench.sized(10);
  await using alone = await Site.hub(bench, shops);
  await using hub = await Site.hub(bench, shops);
  for (const site of [alone, hub])
    await site.upsert('orders', ordersOfShop * shops.length, (index) => orderOf(index, shops[index % shops.length]));

  await using spokes = new Child(
    bench.compiled.start('bench/sites/spokes', [`http://127.0.0.1:${hub.port}`, hub.folder]),
  );
  const memory = async () => [await hub.side.server.askNumber('heap'), await hub.side.server.askNumber('resident')];
  let before: readonly number[] = [];
  for (const shop of shops) {
    await spokes.ask('link', await tokenOf(shop));
    // The first spoke also makes the hub compile its code for all.
    if (shop === 's0') before = await memory();
  }
  const [heap, resident] = (await memory()).map((after, index) =>
    formatNumber((after - Number(before[index])) / (shops.length - 1) / 1_000),
  );

  let cents = 0;
  const writing = (name: string, orderAt: (index: number) => number): Work => ({
    ...{ name, user: 'clerk', events: 0, requests: 400 },
    query: 'mutation ($id: ID!, $cents: Int!) { updateOrder(id: $id, set: { cents: $cents }) { order { id cents } } }',
    variablesOf: (index) => ({ id: `o${orderAt(index)}`, cents: --cents }),
  });
  const rows: (readonly string[])[] = [];
  for (const work of [
    writing('all writes concern the same spoke', (index) => (index % ordersOfShop) * shops.length),
    writing('each write concerns another spoke', (index) => index % (ordersOfShop * shops.length)),
  ])
    rows.push(rowOf(work, await timesOf(work, hub.side, alone.side, rounds)));
  return [
    `A hub has ${shops.length} connected spokes, each with its own filter.`,
    '',
    markdownTable([['processor time of the hub (microseconds)', `${shops.length} spokes`, 'none', 'ratio'], ...rows]),
    markdownTable([
      ['memory of the hub for an idle spoke', 'kB'],
      ['heap and buffers, after a full garbage collection', `${heap}`],
      ['resident memory', `${resident}`],
    ]),
    'A signed-in clerk changes orders under a rule that follows a reference, with up to 16 requests in flight. Two hubs with',
    `an embedded log and the same documents alternate for ${rounds} rounds; times and ratios are medians. Writes to one spoke`,
    'share a message, and writes to different spokes cannot. The spokes are real replicas in one other process, each with',
    'its own folder and WebSocket. Resident memory includes zlib, and moves with the garbage collector.',
  ];
}
