/** Compares the processor time of operations under the rule `owner = sub` with that of the same ones on an open server. */
import type { Compiled } from '../children.ts';
import { formatNumber, median } from '../results.ts';
import { Child } from '../site/child.ts';
import type { Sending, Subscribing } from './users.ts';

/** Medians. The times are microseconds for each operation. */
export interface Comparison {
  readonly work: string;
  readonly withRule: number;
  readonly without: number;
  /** Of the two times of one round. */
  readonly ratio: number;
}

export interface Rules {
  readonly comparisons: readonly Comparison[];
  /** Microseconds in which the server identifies the user of a known token. */
  readonly identifying: number;
}

interface Work {
  readonly name: string;
  readonly query: string;
  variablesOf(index: number): object;
  /** Editors may write everybody's notes. */
  readonly user: 'ada' | 'editor';
  /** Whether a subscriber receives an event for each operation. */
  readonly isWatched: boolean;
}

const warmUpOperations = 5_000;
const operationsPerRound = 500;
const notesOfAda = 1_000;

const upsert = 'mutation ($document: JSON!) { upsert(collection: "notes", document: $document) { document { _id } } }';
const note = (_id: string, owner: string, n: number) => ({ document: { _id, owner, text: 'Ebb and flood.', n } });

const mutation: Work = {
  name: 'a mutation',
  query: upsert,
  // Ada's notes are the first on both servers, which so answer with the same page.
  variablesOf: (index) => note(`a${notesOfAda + (index % notesOfAda)}`, 'ada', index),
  user: 'ada',
  isWatched: false,
};
const page: Work = {
  name: 'a page of 20 documents',
  query: 'query ($first: Int!) { documents(collection: "notes", first: $first) { nodes { _id value } } }',
  variablesOf: () => ({ first: 20 }),
  user: 'ada',
  isWatched: false,
};

const changes = '{ inserted { index node { _id value } } updated { index node { _id value } } token }';
const ruledSubscription = `subscription { documents(collection: "notes") ${changes} }`;
const filteredSubscription = `subscription ($where: Filter) { documents(collection: "notes", where: $where) ${changes} }`;

/** A server and its users, each in a process of its own. */
class Side implements AsyncDisposable {
  readonly #isOpen: boolean;
  readonly #server: Child;
  readonly #users: Child;

  constructor(compiled: Compiled, definitions: string, isOpen: boolean) {
    this.#isOpen = isOpen;
    const environment = isOpen ? { JWT_SECRET: '', ACCESS: 'open' } : { CLIENT_COST_PER_MINUTE: '1000000000' };
    this.#server = new Child(compiled.start('bench/access/server', [definitions, JSON.stringify(environment)]));
    this.#users = new Child(compiled.start('bench/access/users', []));
  }

  /** @returns the processor time of the server for each operation, in microseconds */
  async time({ query, variablesOf, user, isWatched }: Work, from: number, count: number): Promise<number> {
    const sending: Sending = {
      port: await this.#server.askNumber('port'),
      headers: this.#isOpen ? [] : [`Authorization: Bearer ${await this.tokenOf(user)}`],
      query,
      variables: Array.from({ length: count }, (_, index) => variablesOf(from + index)),
      isWatched,
    };
    const before = await this.#server.askNumber('cpu');
    await this.#users.ask('send', sending);
    return ((await this.#server.askNumber('cpu')) - before) / count;
  }

  async tokenOf(subject: string): Promise<string> {
    return String(await this.#server.ask('token', subject));
  }

  /** Opens a subscription for each subject to that subject's notes. */
  async subscribe(subjects: readonly string[], tokens: readonly string[]): Promise<void> {
    const subscribing: Subscribing = {
      port: await this.#server.askNumber('port'),
      query: this.#isOpen ? filteredSubscription : ruledSubscription,
      subscribers: subjects.map((subject, index) =>
        this.#isOpen
          ? { init: {}, variables: { where: { path: 'owner', eq: subject } } }
          : { init: { authorization: `Bearer ${tokens[index]}` }, variables: {} },
      ),
    };
    await this.#users.ask('subscribe', subscribing);
  }

  /** @returns microseconds for each token */
  identify(tokens: readonly string[]): Promise<number> {
    return this.#server.askNumber('identify', tokens);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const child of [this.#users, this.#server]) await child[Symbol.asyncDispose]();
  }
}

/** Microseconds for an operation, in one round. */
interface Times {
  readonly withRule: number;
  readonly without: number;
}

async function timesOf(work: Work, closed: Side, open: Side, rounds: number): Promise<readonly Times[]> {
  for (const side of [closed, open])
    for (let done = 0; done < warmUpOperations; done += operationsPerRound)
      await side.time(work, done, operationsPerRound);
  const times: Times[] = [];
  for (let round = 0; round < rounds; round += 1) {
    const time = (side: Side) => side.time(work, round * operationsPerRound, operationsPerRound);
    // The order changes with each round, so that a growing load on the machine affects both alike.
    const early = round % 2 === 0 ? await time(closed) : undefined;
    const without = await time(open);
    times.push({ withRule: early ?? (await time(closed)), without });
  }
  return times;
}

function comparisonOf(work: Work, times: readonly Times[]): Comparison {
  const comparison = {
    work: work.name,
    withRule: median(times.map(({ withRule }) => withRule)),
    without: median(times.map(({ without }) => without)),
    ratio: median(times.map(({ withRule, without }) => withRule / without)),
  };
  const { withRule, without, ratio } = comparison;
  console.error(`${work.name}: ${formatNumber(withRule)} and ${formatNumber(without)}, ratio ${ratio.toFixed(2)}`);
  return comparison;
}

/**
 * Two processes that run the same code differ by up to a fifth for as long as they live, so new ones take the places of
 * these several times.
 */
export const pairsOfServers = 7;

/**
 * @param rounds for each work and pair of servers
 * @param subscribers their number: each has another `sub`
 */
export async function measureRules(
  compiled: Compiled,
  definitions: string,
  rounds: number,
  subscribers: number,
): Promise<Rules> {
  const times = new Map<Work, Times[]>([
    [mutation, []],
    [page, []],
  ]);
  for (let pair = 0; pair < pairsOfServers; pair += 1) {
    await using closed = new Side(compiled, definitions, false);
    await using open = new Side(compiled, definitions, true);
    for (const [work, all] of times) all.push(...(await timesOf(work, closed, open, rounds)));
  }
  const comparisons = [...times].map(([work, all]) => comparisonOf(work, all));

  await using closed = new Side(compiled, definitions, false);
  await using open = new Side(compiled, definitions, true);
  const subjects = Array.from({ length: subscribers }, (_, index) => `u${index}`);
  const tokens = await Promise.all(subjects.map((subject) => closed.tokenOf(subject)));
  const identifying = await closed.identify(tokens);
  for (const side of [closed, open]) await side.subscribe(subjects, tokens);
  const watched: Work = {
    name: `a mutation and its event, with ${formatNumber(subscribers)} subscribers`,
    query: upsert,
    variablesOf: (index) => {
      const subject = subjects[index % subscribers] ?? '';
      return note(`of ${subject}`, subject, index);
    },
    user: 'editor',
    isWatched: true,
  };
  return {
    comparisons: [...comparisons, comparisonOf(watched, await timesOf(watched, closed, open, rounds))],
    identifying,
  };
}
