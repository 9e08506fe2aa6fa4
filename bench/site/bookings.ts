/**
 * `npm run bench -- site --part bookings` lets many clients book rooms at two replicas, with a check and without one.
 * Options: `--seconds S` (of each measurement), `--rounds R`, `--clients C`, `--only` (prints, and leaves results.md alone).
 */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { startRedis } from '../../test/servers/redis.ts';
import { Compiled } from '../children.ts';
import { publish } from '../publish.ts';
import { formatNumber, median } from '../results.ts';
import { markdownTable } from '../table.ts';
import { Child } from './child.ts';
import { HttpConnection, requestBytes } from './http-client.ts';

const { values: options } = parseArgs({
  options: {
    part: { type: 'string' },
    seconds: { type: 'string', default: '3' },
    rounds: { type: 'string', default: '3' },
    clients: { type: 'string', default: '64' },
    only: { type: 'boolean' },
  },
});
const seconds = Number(options.seconds);
const rounds = Number(options.rounds);
const clientCount = Number(options.clients);
const warmUpSeconds = 4;
const races = 20;

const mutation = (field: string) => `mutation ($room: String!, $from: Int!, $to: Int!) { ${field} }`;
const byResolver = (name: string) => mutation(`${name}(room: $room, from: $from, to: $to) { _id }`);
const generated = (type: string, name: string) =>
  mutation(`create${type}(${name}: { room: $room, from: $from, to: $to }) { ${name} { _id } }`);

const comparisons = [
  { way: 'a shared resolver', unchecked: byResolver('bookUnchecked'), checked: byResolver('book') },
  { way: '`beforeCommit`', unchecked: generated('Booking', 'booking'), checked: generated('Visit', 'visit') },
];

/** No two bookings of the run have the same slot, unless they are meant to. */
let nextSlot = 0;

class Client {
  readonly #connection: HttpConnection;

  constructor(port: number) {
    this.#connection = new HttpConnection(port, (problem) => {
      throw new Error(`a client got an error: ${problem}`);
    });
  }

  /** @returns whether it got the room */
  book(query: string, room: string, from: number): Promise<boolean> {
    const request = requestBytes('/graphql', JSON.stringify({ query, variables: { room, from, to: from + 1 } }));
    return new Promise((resolve) => this.#connection.send(request, (body) => resolve(body.includes('_id'))));
  }

  close(): void {
    this.#connection.close();
  }
}

using compiled = new Compiled();
await using redis = await startRedis({ settings: { appendfsync: 'everysec' } });
const definitions = join(import.meta.dirname, 'bookings-collections.ts');
const startServer = (name: string) =>
  new Child(compiled.start('bench/site/servers/tideline', [redis.url, name, definitions]));
await using first = startServer('replica-0');
const firstPort = await first.askNumber('port');
await using second = startServer('replica-1');
const ports = [firstPort, await second.askNumber('port')];
const clients = Array.from({ length: clientCount }, (_, index) => new Client(Number(ports[index % ports.length])));

interface Measured {
  readonly rate: number;
  /** Of both servers, for each booking. */
  readonly cpu: number;
}

/** Each client books its own room, again after each answer. */
async function measure(query: string, warmUp: number): Promise<Measured> {
  let booked = 0;
  let isStopped = false;
  const counts = async () => {
    const cpu = (await first.askNumber('cpu')) + (await second.askNumber('cpu'));
    return { booked, cpu, at: performance.now() };
  };
  const running = clients.map(async (client, index) => {
    for (; !isStopped; booked += 1)
      if (!(await client.book(query, `room ${index}`, nextSlot++))) throw new Error('a free slot was refused');
  });
  await sleep(warmUp * 1_000);
  const before = await counts();
  await sleep(seconds * 1_000);
  const after = await counts();
  isStopped = true;
  await Promise.all(running);
  const count = after.booked - before.booked;
  return { rate: count / ((after.at - before.at) / 1_000), cpu: (after.cpu - before.cpu) / count };
}

/** All clients want one room at once. @returns the milliseconds until the last has its verdict, in the worst race */
async function slowestVerdict(query: string, winners: number): Promise<number> {
  let slowest = 0;
  for (let race = 0; race < races; race += 1) {
    const [from, begun] = [nextSlot++, performance.now()];
    const verdicts = await Promise.all(clients.map((client) => client.book(query, `suite ${winners}`, from)));
    slowest = Math.max(slowest, performance.now() - begun);
    const won = verdicts.filter(Boolean).length;
    if (won !== winners) throw new Error(`${won} clients got the room, not ${winners}`);
  }
  return slowest;
}

const rows: string[][] = [];
for (const { way, unchecked, checked } of comparisons) {
  const pairs: (readonly [Measured, Measured])[] = [];
  for (let round = 0; round < rounds; round += 1) {
    const warmUp = round === 0 ? warmUpSeconds : 1;
    pairs.push([await measure(unchecked, warmUp), await measure(checked, warmUp)] as const);
  }
  const rates = [0, 1].map((side) => formatNumber(median(pairs.map((pair) => pair[side]?.rate ?? Number.NaN))));
  const ratio = (figure: 'rate' | 'cpu') => median(pairs.map(([plain, other]) => other[figure] / plain[figure]));
  rows.push([way, ...rates, ratio('rate').toFixed(2), ratio('cpu').toFixed(2)]);
}
const ofOneSlot = await slowestVerdict(byResolver('book'), 1);
const ofNextSlots = await slowestVerdict(byResolver('bookNext'), clientCount);
for (const client of clients) client.close();

publish('Checked bookings', [
  `${clientCount} clients book a room each at two replicas. The check counts the overlapping bookings, by an index.`,
  '',
  markdownTable([['The check is in', 'Unchecked a second', 'Checked a second', 'Ratio', 'Ratio of CPU time'], ...rows]),
  `When all wanted the same slot, one got it, and the last had its verdict after ${formatNumber(ofOneSlot)} ms. When each wanted the`,
  `slot after the room's last booking, so that all conflicted and all succeeded, that took ${formatNumber(ofNextSlots)} ms. Each is the worst of ${races} races.`,
  '',
  `Servers, load and Redis are separate processes. Each client waits for its answer before it books again. Each figure is the median of ${rounds}`,
  `rounds of ${seconds} seconds, in which the two mutations take turns.`,
]);
