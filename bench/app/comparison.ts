/** Sends the same requests to two servers in alternating rounds, and checks that their answers are equal. */
import { deepStrictEqual } from 'node:assert';
import { formatNumber, median } from '../results.ts';
import { turnOf } from './data.ts';
import { type Ask, idle, type Server } from './server.ts';
import type { Work } from './works.ts';

export interface Rounds {
  readonly warmUp: number;
  readonly measured: number;
  /** Of each round. */
  readonly requests: number;
}

/** For one request. */
export interface Cost {
  /** The median time until the answer. */
  readonly milliseconds: number;
  /** The mean processor time, so that the rare collections of garbage and checkpoints count. */
  readonly processorMilliseconds: number;
}

export interface Comparison {
  readonly work: Work;
  readonly costs: readonly [first: Cost, second: Cost];
  /** The processor time of the first over that of the second. */
  readonly ratio: number;
}

interface Round {
  readonly answers: readonly unknown[];
  readonly milliseconds: readonly number[];
  readonly seconds: number;
}

/** @throws {AssertionError} two answers differ */
export async function compare(work: Work, first: Server, second: Server, rounds: Rounds): Promise<Comparison> {
  const pairs: (readonly [Round, Round])[] = [];
  for (let round = 0; round < rounds.warmUp + rounds.measured; round += 1) {
    const run = (server: Server) => runRound(work, server, round * rounds.requests, rounds.requests);
    // The order changes with each round, so that a growing load on the machine affects both alike.
    const early = round % 2 === 0 ? await run(first) : undefined;
    const ofSecond = await run(second);
    const ofFirst = early ?? (await run(first));
    for (const [index, answer] of ofFirst.answers.entries())
      deepStrictEqual(comparable(work, answer), comparable(work, ofSecond.answers[index]));
    if (round >= rounds.warmUp) pairs.push([ofFirst, ofSecond]);
  }
  const costs = [costOf(pairs.map(([round]) => round)), costOf(pairs.map(([, round]) => round))] as const;
  const times = costs.map(({ processorMilliseconds }) => formatNumber(processorMilliseconds));
  console.error(`${work.name}: ${times.join(' / ')} ms`);
  return { work, costs, ratio: costs[0].processorMilliseconds / costs[1].processorMilliseconds };
}

async function runRound(work: Work, server: Server, from: number, requests: number): Promise<Round> {
  const query = work[server.kind];
  const answers: unknown[] = [];
  const milliseconds: number[] = [];
  const asks: Ask[] = [];
  for (let index = from; index < from + requests; index += 1) asks.push(await askerOf(work, server, index));
  const before = await server.seconds();
  for (const [place, ask] of asks.entries()) {
    const begun = performance.now();
    answers.push(await ask(query, work.variablesOf(from + place)));
    milliseconds.push(performance.now() - begun);
  }
  if (query.startsWith('mutation')) await idle(server);
  return { answers, milliseconds, seconds: (await server.seconds()) - before };
}

async function askerOf({ user }: Work, server: Server, request: number): Promise<Ask> {
  if (user === undefined) return server.signIn(turnOf(request).member.id);
  return (query, variables) => server.request(user, query, variables);
}

function costOf(rounds: readonly Round[]): Cost {
  const milliseconds = rounds.flatMap((round) => round.milliseconds);
  const seconds = rounds.reduce((sum, round) => sum + round.seconds, 0);
  return { milliseconds: median(milliseconds), processorMilliseconds: (1_000 * seconds) / milliseconds.length };
}

/** The servers spell instants differently. */
const comparable = (work: Work, answer: unknown): unknown =>
  work.compared?.(answer) ??
  JSON.parse(JSON.stringify(answer), (key, value) => (key === 'createdAt' ? Date.parse(value) : value));
