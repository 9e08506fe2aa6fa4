/** What unique values, sequences and sinks cost. */
import { deepStrictEqual } from 'node:assert';
import { setTimeout as sleep } from 'node:timers/promises';
import { z } from 'zod';
import { startRedis } from '../../../test/servers/redis.ts';
import type { Compiled } from '../../children.ts';
import { ratioOf, type Times } from '../../pairs.ts';
import { formatNumber, median } from '../../results.ts';
import { markdownTable } from '../../table.ts';
import { Receiver } from './receiver.ts';
import { addMember, inserts, Replica } from './site.ts';

const rounds = { warmUp: 10, measured: 20, requests: 500 };
const numbering = { writers: 20, seconds: 10 };
const backlog = 20_000;

/** The processor time of an insert with a unique field and of one without, by round. */
async function uniqueInserts(replica: Replica): Promise<readonly Times[]> {
  const [unique, plain] = [inserts('Project', rounds.requests), inserts('Note', rounds.requests)];
  const times: Times[] = [];
  for (let round = 0; round < rounds.warmUp + rounds.measured; round += 1)
    times.push([await replica.time(unique, round), await replica.time(plain, round)]);
  return times.slice(rounds.warmUp);
}

const numbered = z.object({ insert: z.object({ new: z.object({ number: z.number() }) }) });

/** @returns the numbers that each replica gave in a second @throws {AssertionError} a number is doubled or missing */
async function numbersPerSecond(replicas: readonly Replica[]): Promise<readonly number[]> {
  const { query, variablesOf } = inserts('Issue', 1, 'number');
  const clients = await Promise.all(replicas.map((replica) => replica.client('member')));
  const begun = performance.now();
  const numbers = await Promise.all(
    clients.map(async (send) => {
      const given: number[] = [];
      const write = async () => {
        while (performance.now() - begun < 1_000 * numbering.seconds)
          given.push(numbered.parse(await send(query, variablesOf(given.length))).insert.new.number);
      };
      await Promise.all(Array.from({ length: numbering.writers / replicas.length }, write));
      return given;
    }),
  );
  const seconds = (performance.now() - begun) / 1_000;
  const all = numbers.flat().sort((one, other) => one - other);
  deepStrictEqual(
    all,
    Array.from(all, (_, index) => index + 1),
  );
  return numbers.map(({ length }) => length / seconds);
}

async function deliveriesPerSecond(replica: Replica, receiver: Receiver): Promise<number> {
  await receiver.holdDuring(() => replica.time(inserts('Comment', backlog), 0));
  const begun = performance.now();
  await receiver.until(() => receiver.ids.size === backlog);
  return (1_000 * backlog) / (performance.now() - begun);
}

/** The time from a kill -9 of the replica that delivers until the other has delivered a new event. */
async function takeoverSeconds(replicas: readonly Replica[], receiver: Receiver): Promise<number> {
  const [holder, other] = receiver.sender === 0 ? replicas : replicas.toReversed();
  const send = await other?.client('member');
  const { query, variablesOf } = inserts('Comment', 1);
  // The holder stores its cursor meanwhile, as in a sink that has caught up.
  await sleep(2_000);
  const begun = performance.now();
  await holder?.server.end('SIGKILL');
  await send?.(query, variablesOf(0));
  await receiver.until(() => receiver.ids.size > backlog);
  return (performance.now() - begun) / 1_000;
}

async function tableOfFeatures(compiled: Compiled, folder: string): Promise<string> {
  await using redis = await startRedis({ settings: { appendfsync: 'everysec' } });
  await using receiver = new Receiver();
  const addresses = { redis: redis.url, receiver: await receiver.listen() };
  await using first = new Replica(compiled, folder, addresses, 0);
  await (await first.client('admin'))(addMember);
  await using second = new Replica(compiled, folder, addresses, 1);
  await second.server.ask('port');

  const times = await uniqueInserts(first);
  const medians = [0, 1].map((side) => formatNumber(median(times.map((pair) => pair[side] ?? Number.NaN))));
  const ratio = ratioOf(times);
  const rates = await numbersPerSecond([first, second]);
  const numbers = rates.reduce((sum, rate) => sum + rate);
  const deliveries = await deliveriesPerSecond(first, receiver);
  const takeover = await takeoverSeconds([first, second], receiver);
  return markdownTable([
    ['work', 'measured'],
    [
      'CPU time of an insert with a unique field / without one (microseconds)',
      `${medians.join(' / ')}: ${ratio.toFixed(2)} times`,
    ],
    [
      `numbers a second from one sequence, for ${numbering.writers} writers (at each replica)`,
      `${formatNumber(numbers)} (${rates.map(formatNumber).join(' + ')})`,
    ],
    ['transactions a second to a webhook, in batches', formatNumber(deliveries)],
    ['seconds until another replica delivers, after kill -9', formatNumber(takeover)],
  ]);
}

/** @returns the results and their method, as lines of Markdown */
export async function measureBackend(compiled: Compiled, folder: string) {
  const table = await tableOfFeatures(compiled, folder);
  return [
    'Two replicas share a Redis that flushes its file once a second. A signed-in member writes, under a rule over a',
    'collection of memberships, and with a raised rate limit.',
    '',
    table,
    '',
    `The two kinds of insert alternate at one replica, with up to 16 requests in flight; the times are that replica's, and`,
    `medians of ${rounds.measured} rounds. Each writer of the sequence waits for its answer, for ${numbering.seconds} seconds in all, and the`,
    'benchmark fails if a number is doubled or missing. The webhook gets batches of 100 events, with the values before and',
    `after, until it has the ${backlog.toLocaleString('en-US')} that waited for it.`,
    '',
    'A unique value costs a second document and an index entry.',
  ];
}
