/** What clients notice while another one asks for a hundred times what it may. */
import { setTimeout as sleep } from 'node:timers/promises';
import { z } from 'zod';
import { rateLimits } from '../../common/limits/rates.ts';
import type { Compiled } from '../children.ts';
import { median } from '../results.ts';
import { Child } from '../site/child.ts';
import { runOn, runWhenIdle } from '../site/processors.ts';
import type { Sending } from './client.ts';

export interface Felt {
  /** Milliseconds in which 95 % of the answers came. */
  readonly p95: number;
  /** The part of a processor that the server took. */
  readonly processor: number;
}

export interface Neighbours {
  readonly alone: Felt;
  readonly beside: Felt;
  /** For each round, the p95 beside the busy client over that without it. */
  readonly ratios: readonly number[];
  /** The part of the busy client's requests that the server refused. */
  readonly refused: number;
  /** What the busy client asked for, as a multiple of its budget. */
  readonly asked: number;
}

/** They keep the server as busy as it is in use: an idle process answers more slowly. */
const quietClients = 20;
const quietPerSecond = 300;
const warmUpSeconds = 55;
export const neighbourRounds = 3;
const documents = 1_000;
const page = 'query ($first: Int!) { documents(collection: "bench", first: $first) { nodes { _id value } } }';
/** Of a page with all documents: each is an object, as the connection is, and the operation itself costs 10. */
const cost = 10 + 1 + documents;
/** A tenth of the default: one client process cannot ask for a hundred times the default. */
const costPerMinute = 60_000;
const busyPerSecond = (100 * costPerMinute) / 60 / cost;
/** So many that the busy client keeps its rate, however the server slows down its answers. */
const busyConnections = Math.ceil(busyPerSecond * (1 + rateLimits.longestSlowdownMilliseconds / 1_000));

/**
 * Times with the busy client and without it take turns, as the speed of a machine changes.
 * @param seconds of each turn; in less than a minute, the burst that a client may use once a minute weighs too much
 */
export async function measureNeighbours(compiled: Compiled, definitions: string, seconds: number): Promise<Neighbours> {
  const settings = JSON.stringify({ CLIENT_COST_PER_MINUTE: `${costPerMinute}` });
  await using server = new Child(compiled.start('bench/access/server', [definitions, settings]));
  await using quiet = new Child(compiled.start('bench/access/client', []));
  await using busy = new Child(compiled.start('bench/access/client', []));
  const port = await server.askNumber('port');
  runOn(0, server.processId);
  for (const { processId } of [quiet, busy]) runOn(1, processId);
  // The busy client must delay the others through the server alone, as it would from another machine.
  runWhenIdle(busy.processId);
  const tokenOf = async (subject: string) => String(await server.ask('token', subject));
  await write(port, await tokenOf('writer'));

  const ofQuiet = {
    port,
    tokens: await Promise.all(Array.from({ length: quietClients }, (_, index) => tokenOf(`quiet ${index}`))),
    query: page,
    variables: { first: 20 },
    perSecond: quietPerSecond,
    connections: quietClients,
  };
  const ofBusy = {
    ...ofQuiet,
    tokens: [await tokenOf('busy')],
    variables: { first: documents },
    perSecond: busyPerSecond,
    connections: busyConnections,
  };
  const measure = async (duration: number): Promise<Felt> => {
    const before = await server.askNumber('cpu');
    await quiet.ask('send', ofQuiet satisfies Sending);
    await sleep(duration * 1_000);
    const { delays, refusals } = await stop(quiet);
    if (refusals > 0) throw new Error(`the server refused ${refusals} requests of ordinary clients`);
    return { p95: percentile95(delays), processor: ((await server.askNumber('cpu')) - before) / 1e6 / duration };
  };
  const measureBeside = async (duration: number) => {
    await busy.ask('send', ofBusy satisfies Sending);
    const felt = await measure(duration);
    const { delays, refusals, sent } = await stop(busy);
    // The requests that the server has slowed down must not count for the next turn.
    await sleep(rateLimits.longestSlowdownMilliseconds);
    const asked = (sent * cost) / ((costPerMinute * duration) / 60);
    return { ...felt, refused: refusals / delays.length, asked };
  };
  // V8 compiles what is hot first, and once more when it meets large pages.
  await measureBeside(warmUpSeconds);
  const all = [];
  for (let round = 0; round < neighbourRounds; round += 1)
    all.push({ alone: await measure(seconds), beside: await measureBeside(seconds) });
  return {
    alone: medianOf(all.map(({ alone }) => alone)),
    beside: medianOf(all.map(({ beside }) => beside)),
    ratios: all.map(({ alone, beside }) => beside.p95 / alone.p95),
    refused: median(all.map(({ beside }) => beside.refused)),
    asked: Math.min(...all.map(({ beside }) => beside.asked)),
  };
}

const medianOf = (rounds: readonly Felt[]): Felt => ({
  p95: median(rounds.map(({ p95 }) => p95)),
  processor: median(rounds.map(({ processor }) => processor)),
});

async function write(port: number, token: string): Promise<void> {
  const all = Array.from({ length: documents }, (_, index) => ({
    _id: `d${index}`,
    name: `document ${index}`,
    n: index,
  }));
  const query = 'mutation ($all: [JSON!]!) { upsertMany(collection: "bench", documents: $all) { __typename } }';
  const response = await fetch(`http://127.0.0.1:${port}/graphql`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', authorization: `Bearer ${token}` },
    body: JSON.stringify({ query, variables: { all } }),
  });
  const text = await response.text();
  if (text.includes('"errors"')) throw new Error(text);
}

const counted = z.object({ delays: z.array(z.number()), refusals: z.number(), sent: z.number() });

const stop = async (client: Child) => counted.parse(await client.ask('stop'));

function percentile95(delays: readonly number[]): number {
  const sorted = [...delays].sort((one, other) => one - other);
  return sorted[Math.floor(sorted.length * 0.95)] ?? Number.NaN;
}
