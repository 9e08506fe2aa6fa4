/** What members' requests cost right after an import, while the server still merges the indexes that it deferred. */

import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Baseline } from '../checkout.ts';
import type { Compiled } from '../children.ts';
import { markdownTable } from '../table.ts';
import { newIssue, type Row, signedIn, tracker, turnOf } from './data.ts';
import { idle } from './server.ts';
import { root, Tideline, withoutBudget } from './tideline.ts';
import { lists, type Work, writes } from './works.ts';

/** In each, a member creates an issue, and asks two queries. */
const rounds = 200;
const requestsPerSecond = 100;
const warmUpRounds = 600;
const batchSizes: Readonly<Record<string, number>> = { issues: 300, comments: 600 };
const upsertMany = `mutation ($collection: String!, $documents: [JSON!]!) {
  upsertMany(collection: $collection, documents: $documents) { __typename } }`;

/** Some rounds, in milliseconds. */
interface Requests {
  /** For each request. It has all that the server did meanwhile. */
  readonly processor: number;
  readonly writes: readonly number[];
  readonly queries: readonly number[];
  /** An overloaded server fails requests. Their times count, too. */
  readonly failed: number;
}

/** In seconds. */
interface Moment {
  readonly wall: number;
  readonly processor: number;
}

interface Side {
  readonly name: string;
  /** Since the beginning of the import. */
  readonly answered: Moment;
  readonly indexed: Moment;
  readonly atOnce: Requests;
  readonly onceIndexed: Requests;
  readonly later: Requests;
}

class Members {
  readonly #server: Tideline;
  readonly #works: readonly Work[];
  #round = 0;
  #failed = 0;

  constructor(server: Tideline, issues: number) {
    this.#server = server;
    this.#works = [...writes(issues), ...lists(issues)].filter(({ key }) => ['insert', 'issue', 'page'].includes(key));
  }

  /** The issues that the queries name do not exist yet, so these ask for the new ones. */
  async warmUp(): Promise<void> {
    for (const { id } of signedIn) await this.#server.signIn(id);
    for (; this.#round < warmUpRounds; this.#round += 1) {
      const round = this.#round;
      for (const work of this.#works)
        await this.#ask(work, round, work.key === 'issue' ? { id: newIssue(round)._id } : work.variablesOf(round));
    }
    if (this.#failed > 0) throw new Error('requests have failed before the import');
  }

  /** Members do not wait for each other, so each request is sent at its time, however many are unanswered. */
  async measure(): Promise<Requests> {
    const times: Record<'writes' | 'queries', Promise<number>[]> = { writes: [], queries: [] };
    const before = await this.#server.seconds();
    this.#failed = 0;
    let due = performance.now();
    for (const end = this.#round + rounds; this.#round < end; this.#round += 1)
      for (const work of this.#works) {
        await sleep(Math.max(0, due - performance.now()));
        due += 1_000 / requestsPerSecond;
        const answered = this.#ask(work, this.#round, work.variablesOf(this.#round));
        (work.key === 'insert' ? times.writes : times.queries).push(answered);
      }
    const [writes, queries] = await Promise.all([Promise.all(times.writes), Promise.all(times.queries)]);
    const seconds = (await this.#server.seconds()) - before;
    return { writes, queries, failed: this.#failed, processor: (1_000 * seconds) / (writes.length + queries.length) };
  }

  /** @returns the milliseconds until the answer */
  async #ask(work: Work, round: number, variables: object): Promise<number> {
    const ask = await this.#server.signIn(turnOf(round).member.id);
    const begun = performance.now();
    await ask(work.tideline, variables).catch(() => {
      this.#failed += 1;
    });
    return performance.now() - begun;
  }
}

/** Unlike `tideline import`, this does not wait for the indexes. */
async function upsertAll(server: Tideline, collection: string, rows: Iterable<Row>): Promise<void> {
  const documents: Row[] = [];
  const send = () => server.request('admin', upsertMany, { collection, documents: documents.splice(0) });
  for (const row of rows) if (documents.push(row) === (batchSizes[collection] ?? 1_000)) await send();
  if (documents.length > 0) await send();
}

async function measureSide(name: string, server: Tideline, issues: number): Promise<Side> {
  const all = Object.entries(tracker(issues));
  for (const [collection, rows] of all) if (!(collection in batchSizes)) await upsertAll(server, collection, rows());
  const members = new Members(server, issues);
  await members.warmUp();
  await idle(server);

  const begun = { wall: performance.now(), processor: await server.seconds() };
  const now = async (): Promise<Moment> => ({
    wall: (performance.now() - begun.wall) / 1_000,
    processor: (await server.seconds()) - begun.processor,
  });
  for (const [collection, rows] of all) if (collection in batchSizes) await upsertAll(server, collection, rows());
  const answered = await now();
  const [atOnce, indexed] = await Promise.all([members.measure(), server.indexed().then(now)]);
  const onceIndexed = await members.measure();
  await idle(server);
  // The caches fill before the usual cost is taken.
  await members.measure();
  return { name, answered, indexed, atOnce, onceIndexed, later: await members.measure() };
}

const median = (times: readonly number[]): number =>
  times.toSorted((a, b) => a - b)[Math.floor(times.length / 2)] ?? Number.NaN;

const figures: readonly ((requests: Requests) => number)[] = [
  ({ processor }) => processor,
  ({ writes }) => median(writes),
  ({ queries }) => median(queries),
];

function rowsOf({ name, atOnce, onceIndexed, later }: Side): readonly (readonly string[])[] {
  const row = (moment: string, requests: Requests) => [
    `${name}, ${moment}`,
    ...figures.flatMap((of) => [of(requests).toFixed(1), (of(requests) / of(later)).toFixed(1)]),
    Math.max(...requests.writes, ...requests.queries).toFixed(0),
    `${requests.failed}`,
  ];
  return [row('at once', atOnce), row('with whole indexes', onceIndexed), row('later', later)];
}

function report(sides: readonly Side[], issues: number): readonly string[] {
  const secondsOf = ({ wall, processor }: Moment) => [wall.toFixed(1), processor.toFixed(1)];
  const count = (documents: number) => documents.toLocaleString('en');
  return [
    `The admin imports ${count(issues)} issues and ${count(2 * issues)} comments by \`upsertMany\`, in batches of 300 and
    600, into an embedded server. Members begin as soon as the last batch is answered, while the server still merges the
    indexes that it has deferred. They make ${rounds} rounds at ${requestsPerSecond} requests a second: a new issue,
    an issue with its comments, and a column of a board. Then they repeat this with whole indexes, and once more when the server is idle and
    its caches are warm. The processor time has all that the server did meanwhile, so "at once" includes the rest of the
    import's work. Times are in milliseconds, and each ratio is to "later". The aim is 3.`,
    '',
    markdownTable([
      ['requests', 'CPU, each', 'ratio', 'median write', 'ratio', 'median query', 'ratio', 'longest wait', 'failed'],
      ...sides.flatMap(rowsOf),
    ]),
    'An import ends when its indexes serve. These times are in seconds, and include the requests made meanwhile.',
    '',
    markdownTable([
      ['import', 'last answer', 'CPU', 'indexes serve', 'CPU'],
      ...sides.map(({ name, answered, indexed }) => [name, ...secondsOf(answered), ...secondsOf(indexed)]),
    ]),
  ];
}

export async function measureAfterImport(compiled: Compiled, baseline: Baseline, issues: number) {
  const sides: Side[] = [];
  const folder = join(baseline.folder, 'site');
  for (const [name, checkout] of Object.entries({ 'this commit': root, [baseline.name]: baseline.checkout })) {
    rmSync(folder, { recursive: true, force: true });
    await using server = await Tideline.start(compiled, folder, withoutBudget, checkout);
    const side = await measureSide(name, server, issues);
    console.error(JSON.stringify([rowsOf(side), side.answered, side.indexed]));
    sides.push(side);
  }
  return report(sides, issues);
}
