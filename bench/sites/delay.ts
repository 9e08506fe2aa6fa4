/** From a mutation at one site to its event at a subscriber of the other. */
import { setTimeout as sleep } from 'node:timers/promises';
import { createClient } from 'graphql-ws';
import { WebSocket } from 'ws';
import { clientOf } from '../../test/servers/tideline.ts';
import { formatNumber, median } from '../results.ts';
import { markdownTable } from '../table.ts';
import { type Bench, linkTo, orderOf, Site, setUp } from './site.ts';

const pauseMilliseconds = 20;
let written = 0;

export async function measureDelay(bench: Bench): Promise<readonly string[]> {
  const writes = bench.sized(200);
  await using hub = await Site.hub(bench);
  await hub.upsert('orders', 1_000, orderOf);
  await using link = await linkTo(hub);
  await using spoke = await Site.spoke(bench, link);
  const ways = [
    ['hub to spoke', hub, spoke],
    ['spoke to hub', spoke, hub],
  ] as const;

  const rows: string[][] = [];
  for (const [, from, to] of ways) await delaysOf(from, to, writes / 2);
  for (const delay of [0, 200]) {
    link.delay(delay);
    for (const [name, from, to] of ways) {
      const delays = (await delaysOf(from, to, writes)).toSorted((a, b) => a - b);
      const [p50, p99] = [median(delays), Number(delays[Math.ceil(delays.length * 0.99) - 1])];
      rows.push([name, ...[delay, p50, p99, p50 - delay].map(formatNumber)]);
    }
  }
  return [
    markdownTable([['milliseconds', 'delay of the link', 'p50', 'p99', 'p50 beyond the delay'], ...rows]),
    `${setUp} The proxy delays each direction. A signed-in clerk changes ${writes} orders under a rule that follows a`,
    `reference, with ${pauseMilliseconds} ms between an answer and the next write. The time runs from sending a mutation`,
    'until a live query at the other site reports it over a WebSocket.',
  ];
}

async function delaysOf(from: Site, to: Site, writes: number): Promise<readonly number[]> {
  const headers = { authorization: `Bearer ${await from.side.server.ask('token', 'clerk')}` };
  const url = `ws://127.0.0.1:${to.port}/graphql`;
  const client = createClient({ url, webSocketImpl: WebSocket, connectionParams: headers });
  const events = client.iterate<{ orders: { updated: { node: { cents: number } }[] } }>({
    query: 'subscription { orders { updated { node { cents } } } }',
  });
  await events.next();

  const sentAt = new Map<number, number>();
  const delays: number[] = [];
  const read = async () => {
    for await (const { data, errors } of events) {
      if (!data) throw new Error(JSON.stringify(errors));
      for (const { node } of data.orders.updated) delays.push(performance.now() - Number(sentAt.get(node.cents)));
      if (delays.length >= writes) return;
    }
  };
  const write = async () => {
    const query = 'mutation ($id: ID!, $cents: Int!) { updateOrder(id: $id, set: { cents: $cents }) { __typename } }';
    for (let index = 0; index < writes; index += 1) {
      const cents = -++written;
      sentAt.set(cents, performance.now());
      const { errors } = await clientOf(`http://127.0.0.1:${from.port}`).ask(
        query,
        { id: `o${index}`, cents },
        headers,
      );
      if (errors.length > 0) throw new Error(JSON.stringify(errors));
      await sleep(pauseMilliseconds);
    }
  };
  await Promise.all([read(), write()]);
  await client.dispose();
  return delays;
}
