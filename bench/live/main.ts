/**
 * `npm run bench -- live` compares live queries with other ways to notify many subscribers of one write.
 * Options: `--rounds R`, `--documents N` (that lists are read from), `--only fan-out|filters|memory|lists|counts` (prints, and leaves the
 * guide alone).
 */
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { startRedis } from '../../test/servers/redis.ts';
import { Compiled } from '../children.ts';
import { publish } from '../publish.ts';
import { formatNumber, median } from '../results.ts';
import { Child } from '../site/child.ts';
import { markdownTable } from '../table.ts';
import { measureCounts } from './counts.ts';
import { measureLists, writeItems } from './lists.ts';
import type { Filters, Watching } from './subscribers.ts';

const { values: options } = parseArgs({
  options: {
    rounds: { type: 'string', default: '3' },
    documents: { type: 'string', default: '1000000' },
    only: { type: 'string' },
  },
});
const rounds = Number(options.rounds);
const isAsked = (part: string): boolean => options.only === undefined || options.only === part;

const subjects = ['tideline', 'raw', 'graphql-ws', 'apollo'] as const;
type Subject = (typeof subjects)[number];
const dialectOf = (subject: Subject): Watching['dialect'] =>
  subject === 'tideline' || subject === 'raw' ? subject : 'resolver';
const subscriberCounts = [100, 1_000, 5_000];
const filterCounts = [100, 1_000, 10_000];
const deliveries = 100_000;
const warmUpDeliveries = 50_000;
const idleSubscriptions = 10_000;
const definitions = join(import.meta.dirname, 'collections.ts');

const measured = new Map<string, number[]>();
const text: string[] = [];

const keyOf = (subject: string, work: string) => `${work} | ${subject}`;
function record(subject: string, work: string, value: number): void {
  const key = keyOf(subject, work);
  measured.set(key, [...(measured.get(key) ?? []), value]);
  console.error(`${subject}: ${work}: ${formatNumber(value)}`);
}

/** Reports results as a table, with a line for each subject and a column for each task. */
function report(
  title: string,
  unit: string,
  names: readonly string[],
  works: readonly (readonly [string, string])[],
): void {
  const middleOf = (subject: string, work: string) => median(measured.get(keyOf(subject, work)) ?? []);
  const line = (subject: string) => [subject, ...works.map(([work]) => formatNumber(middleOf(subject, work)))];
  text.push(`### ${title} (${unit})`, '', markdownTable([['', ...works.map(([, key]) => key)], ...names.map(line)]));
}

using compiled = new Compiled();

/** Starts a server and its subscribers, each in a process of its own. */
async function open(subject: Subject, redisUrl: string) {
  const server = new Child(compiled.start(`bench/live/servers/${subject}`, [redisUrl, definitions]));
  const others = new Child(compiled.start('bench/live/subscribers', []));
  const port = await server.askNumber('port');
  return {
    server,
    others,
    port,
    async [Symbol.asyncDispose]() {
      for (const child of [others, server]) await child[Symbol.asyncDispose]();
    },
  };
}

if (isAsked('fan-out')) {
  for (let round = 0; round < rounds; round++)
    for (const subscribers of subscriberCounts)
      for (const subject of subjects) {
        await using redis = await startRedis({ appendOnly: false });
        await using opened = await open(subject, redis.url);
        const { server, others, port } = opened;
        const watching: Watching = { dialect: dialectOf(subject), port, subscribers };
        await others.ask('watch', watching);
        await others.ask('write', Math.ceil(warmUpDeliveries / subscribers));
        const writes = Math.ceil(deliveries / subscribers);
        const before = await server.askNumber('cpu');
        const answer = await others.ask('write', writes);
        const microseconds = (await server.askNumber('cpu')) - before;
        const delays = (Array.isArray(answer) ? answer.map(Number) : []).sort((a, b) => a - b);
        const work = `${subscribers} subscribers`;
        record(subject, `cpu ${work}`, (microseconds / 1e6 / (writes * subscribers)) * 100_000);
        record(subject, `p50 ${work}`, delays[Math.floor(delays.length * 0.5)] ?? Number.NaN);
        record(subject, `p99 ${work}`, delays[Math.floor(delays.length * 0.99)] ?? Number.NaN);
      }
  text.push('## One write to many equal subscriptions, each on its own socket', '');
  const works = (name: string) =>
    subscriberCounts.map((count) => [`${name} ${count} subscribers`, `${formatNumber(count)} subscribers`] as const);
  report('processor time of the server per 100,000 deliveries', 'seconds', subjects, works('cpu'));
  report('from the write to its event, p50', 'milliseconds', subjects, works('p50'));
  report('from the write to its event, p99', 'milliseconds', subjects, works('p99'));
}

if (isAsked('filters')) {
  for (let round = 0; round < rounds; round++)
    for (const kind of ['equal', 'range'] as const)
      for (const count of filterCounts) {
        await using opened = await open('tideline', '');
        const { server, others, port } = opened;
        const filters: Filters = { port, count, kind };
        await others.ask('filter', filters);
        await others.ask('writeMatching', 2_000);
        const writes = 3_000;
        const before = await server.askNumber('cpu');
        await others.ask('writeMatching', writes);
        record(kind, `${count} filters`, ((await server.askNumber('cpu')) - before) / writes);
      }
  text.push('## One write that matches one of many different filters', '');
  const works = filterCounts.map((count) => [`${count} filters`, `${formatNumber(count)} filters`] as const);
  report('processor time of a mutation and its event', 'microseconds', ['equal', 'range'], works);
}

if (isAsked('memory')) {
  for (const kind of ['same', 'equal'] as const) {
    await using opened = await open('tideline', '');
    const { server, others, port } = opened;
    // First create the sockets, and all that the server creates only once.
    await others.ask('filter', { port, count: 10, kind } satisfies Filters);
    await others.ask('close');
    const before = await server.askNumber('live');
    await others.ask('filter', { port, count: idleSubscriptions, kind } satisfies Filters);
    const live = (await server.askNumber('live')) - before;
    record(kind === 'same' ? 'equal ones' : 'different ones', 'memory', live / idleSubscriptions);
  }
  text.push(`## ${formatNumber(idleSubscriptions)} idle subscriptions, a thousand per socket`, '');
  report('memory of an idle subscription', 'bytes', ['equal ones', 'different ones'], [['memory', 'bytes']]);
}

if (isAsked('lists')) {
  const counts = [10_000, Number(options.documents)];
  for (const documents of counts) {
    await using opened = await open('tideline', '');
    const port = await opened.server.askNumber('port');
    await writeItems(port, documents);
    for (const [subject, milliseconds] of await measureLists(port, documents))
      record(subject, `${documents} documents`, milliseconds);
  }
  text.push('## Lists of 100 documents', '');
  const works = counts.map((count) => [`${count} documents`, `of ${formatNumber(count)}`] as const);
  report(
    'one page over HTTP',
    'milliseconds',
    [
      ...new Set(
        [...measured.keys()].filter((key) => key.includes(' documents | ')).map((key) => key.split(' | ')[1] ?? ''),
      ),
    ],
    works,
  );
}

if (isAsked('counts')) {
  const documents = Number(options.documents);
  await using opened = await open('tideline', '');
  const { server, others, port } = opened;
  await writeItems(port, documents);
  const names = new Set<string>();
  for (let round = 0; round < rounds; round++) {
    const costs = await measureCounts(server, others);
    const alone = costs[0]?.microseconds ?? Number.NaN;
    for (const { name, microseconds, groups } of costs) {
      names.add(name);
      record(name, 'mutation', microseconds);
      record(name, 'times', microseconds / alone);
      record(name, 'groups', groups);
    }
  }
  text.push(
    `## One write, while somebody counts ${formatNumber(documents)} documents live, by a filter without an index`,
    '',
  );
  const all = [...names];
  report('processor time of a mutation and its event', 'microseconds', all, [['mutation', 'microseconds']]);
  report('the same, relative to that without a live query', 'times', all, [['times', 'times']]);
  report('groups in an event', 'groups', all.slice(1), [['groups', 'groups']]);
}

publish('Live queries beside other servers', [
  'A client writes one field of a document over HTTP, and every subscriber receives an event of the same length. `raw` is a `ws`',
  'server that sends the same bytes as Tideline and does nothing else. `graphql-ws` uses the in-memory pub/sub of GraphQL Yoga.',
  '`apollo` is Apollo Server with graphql-redis-subscriptions and graphql-ws, through a Redis. Only Tideline stores each write, and',
  'flushes it to its disk before it answers, and only Tideline computes how a result changed.',
  '',
  ...text,
  '## Method',
  '',
  'Server and subscribers are separate processes. Each write waits until all subscribers have received the event of the previous one.',
  'Processor times include the mutation. Delays are from the request of the write to each event, with subscribers and server on one',
  `machine. Each number is the median of ${rounds} ${rounds === 1 ? 'round' : 'rounds'}, in which the subjects take turns; memory and lists`,
  'were measured once.',
]);
