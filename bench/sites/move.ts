/** Two devices lose their site, and move to the other one, which lacks their latest writes. */
import { setTimeout as sleep } from 'node:timers/promises';
import { WebSocket } from 'ws';
import { type Client, createClient } from '../../clients/client/client.ts';
import { type Proxy as Line, startProxy } from '../../test/servers/proxy.ts';
import { formatNumber, median } from '../results.ts';
import { markdownTable } from '../table.ts';
import { type Bench, linkTo, orderOf, Site, setUp } from './site.ts';

const orders = 1_000;
const patienceSeconds = 300;
let lastCents = 10_000;

interface Network {
  readonly link: Line;
  readonly toSpoke: Line;
  readonly toHub: Line;
  readonly token: string;
}

interface Move {
  readonly name: string;
  readonly from: Line;
  readonly to: Line;
  readonly failure: 'cut' | 'freeze';
}

interface Seconds {
  readonly untilMoved: number;
  readonly untilSeen: number;
}

export async function measureMove(bench: Bench): Promise<readonly string[]> {
  const rounds = bench.sized(5);
  await using hub = await Site.hub(bench);
  await hub.upsert('orders', orders, orderOf);
  await using link = await linkTo(hub);
  await using spoke = await Site.spoke(bench, link);
  await using toSpoke = await startProxy(spoke);
  await using toHub = await startProxy(hub);
  const network = { link, toSpoke, toHub, token: String(await hub.side.server.ask('token', 'clerk')) };
  const moves: readonly Move[] = [
    { name: 'to the spoke, as the hub refuses connections', from: toHub, to: toSpoke, failure: 'cut' },
    { name: 'to the spoke, as the hub falls silent', from: toHub, to: toSpoke, failure: 'freeze' },
    { name: 'to the hub, as the spoke refuses connections', from: toSpoke, to: toHub, failure: 'cut' },
    { name: 'to the hub, as the spoke falls silent', from: toSpoke, to: toHub, failure: 'freeze' },
  ];

  const rows: string[][] = [];
  for (const move of moves) {
    const times: Seconds[] = [];
    for (let round = 0; round < rounds; round += 1) {
      times.push(await timeMove(network, move));
      for (const line of [link, toSpoke, toHub]) line.heal();
      await until('the sites are equal', () => areEqual(hub, spoke));
    }
    const moved = times.map(({ untilMoved }) => untilMoved);
    const seen = times.map(({ untilSeen }) => untilSeen);
    rows.push([move.name, ...[median(moved), median(seen), Math.max(...seen)].map(formatNumber)]);
  }
  return [
    markdownTable([['seconds', 'from the failure to the move', 'then until they see each other', 'at worst'], ...rows]),
    `${setUp} Two device clients in Node hold ${formatNumber(orders)} orders, and have both addresses. The link is cut,`,
    'and each device changes an order at its site. Then that site fails, and each changes the order again. The move ends',
    "when both have the other `status.url`. They see each other when a live query of each shows the other's second",
    `change. The first two columns are medians of ${rounds} rounds.`,
  ];
}

const urlOf = ({ port }: Line) => `http://127.0.0.1:${port}/graphql`;

/** A device that changes one order, and watches that of its colleague. */
class Device implements AsyncDisposable {
  readonly client: Client;
  readonly #order: string;
  written = 0;
  seen: unknown;

  constructor({ toSpoke, toHub, token }: Network, order: string, otherOrder: string) {
    this.#order = order;
    this.client = createClient({
      url: [urlOf(toSpoke), urlOf(toHub)],
      accessToken: () => token,
      sync: [{ collection: 'orders', where: { shopId: { eq: 's0' } } }],
      waitFor: 'device',
      webSocketImpl: WebSocket,
    });
    this.client.watch<{ order: { cents: number } | null }>(
      `{ order(id: "${otherOrder}") { cents } }`,
      {},
      ({ data }) => {
        this.seen = data?.order?.cents;
      },
    );
  }

  async write(): Promise<void> {
    lastCents += 1;
    this.written = lastCents;
    const change = `mutation { updateOrder(id: "${this.#order}", set: { cents: ${lastCents} }) { __typename } }`;
    const { errors } = await this.client.execute(change);
    if (errors !== undefined) throw new Error(JSON.stringify(errors));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.client.close();
  }
}

async function timeMove(network: Network, { from, to, failure }: Move): Promise<Seconds> {
  // Devices prefer the spoke, so they begin at the hub only while the spoke is out of their reach.
  to.cut();
  await using ann = new Device(network, 'o0', 'o1');
  await using bob = new Device(network, 'o1', 'o0');
  const writeBoth = () => Promise.all([ann.write(), bob.write()]);
  const seeEachOther = () => ann.seen === bob.written && bob.seen === ann.written;
  const areAt = (line: Line) => [ann, bob].every(({ client }) => client.status.get().url === urlOf(line));
  await Promise.all([ann.client.synced(), bob.client.synced()]);
  network.link.cut();
  await writeBoth();
  await until('the devices see each other at the first site', () => areAt(from) && seeEachOther());

  to.heal();
  from[failure]();
  const failedAt = performance.now();
  await writeBoth();
  await until('the devices have moved', () => areAt(to));
  const movedAt = performance.now();
  await until('the devices see each other', seeEachOther);
  return { untilMoved: (movedAt - failedAt) / 1_000, untilSeen: (performance.now() - movedAt) / 1_000 };
}

async function areEqual(...sites: readonly Site[]): Promise<boolean> {
  const query = '{ a: order(id: "o0") { cents } b: order(id: "o1") { cents } }';
  const answers = await Promise.all(sites.map(async (site) => JSON.stringify(await site.run(query))));
  return new Set(answers).size === 1;
}

async function until(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
  const deadline = performance.now() + patienceSeconds * 1_000;
  while (!(await holds())) {
    if (performance.now() > deadline) throw new Error(`waited ${patienceSeconds} s until ${what}`);
    await sleep(10);
  }
}
