/** Compares the processor time that two servers take for the same requests, in alternating rounds. */
import type { Compiled } from './children.ts';
import { formatNumber, median } from './results.ts';
import { Child } from './site/child.ts';
import type { Sending, Subscribing } from './users.ts';

export interface Work {
  readonly name: string;
  readonly query: string;
  variablesOf(index: number): object;
  /** The subject of the token that sends the requests. */
  readonly user: string;
  /** The events that subscribers receive for each request. */
  readonly events: number;
  /** The requests of one round. */
  readonly requests: number;
  readonly writers?: Sending['writers'];
}

/** A server and its users, each in a process of its own. The server answers the questions `port`, `cpu` and `token`. */
export class Side implements AsyncDisposable {
  readonly server: Child;
  readonly #users: Child;

  constructor(compiled: Compiled, server: Child) {
    this.server = server;
    this.#users = new Child(compiled.start('bench/users', []));
  }

  /** @returns the processor time of the server for each request, in microseconds */
  async time({ query, variablesOf, user, events, requests, writers }: Work, round: number): Promise<number> {
    const token = await this.server.ask('token', user);
    const sending: Sending = {
      port: await this.server.askNumber('port'),
      headers: token === undefined ? [] : [`Authorization: Bearer ${token}`],
      query,
      variables: Array.from({ length: requests }, (_, index) => variablesOf(round * requests + index)),
      events,
      writers,
    };
    const before = await this.server.askNumber('cpu');
    await this.#users.ask('send', sending);
    return ((await this.server.askNumber('cpu')) - before) / requests;
  }

  async subscribe(query: string, subscribers: Subscribing['subscribers']): Promise<void> {
    await this.#users.ask('subscribe', { port: await this.server.askNumber('port'), query, subscribers });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const child of [this.#users, this.server]) await child[Symbol.asyncDispose]();
  }
}

/** The microseconds for a request at each side, in one round. */
export type Times = readonly [first: number, second: number];

export async function timesOf(
  work: Work,
  first: Side,
  second: Side,
  rounds: number,
  warmUpRounds = 10,
): Promise<readonly Times[]> {
  const times: Times[] = [];
  for (let round = 0; round < warmUpRounds + rounds; round += 1) {
    // The order changes with each round, so that a growing load on the machine affects both alike.
    const early = round % 2 === 0 ? await first.time(work, round) : undefined;
    const ofSecond = await second.time(work, round);
    times.push([early ?? (await first.time(work, round)), ofSecond]);
  }
  return times.slice(warmUpRounds);
}

/** The median of the rounds' ratios: the two times of one round are close in time. */
export const ratioOf = (times: readonly Times[]): number => median(times.map(([first, second]) => first / second));

/** A row of a table: the work, the median time at each side, and their ratio. */
export function rowOf(work: Pick<Work, 'name'>, times: readonly Times[]): readonly string[] {
  const medians = [median(times.map(([first]) => first)), median(times.map(([, second]) => second))];
  return [work.name, ...medians.map(formatNumber), ratioOf(times).toFixed(2)];
}

/** The same for several pairs of servers, and the range of their ratios. */
export function rowOfPairs(work: Pick<Work, 'name'>, byPair: readonly (readonly Times[])[]): readonly string[] {
  const ratios = byPair.map(ratioOf);
  return [...rowOf(work, byPair.flat()), `${Math.min(...ratios).toFixed(2)} to ${Math.max(...ratios).toFixed(2)}`];
}
