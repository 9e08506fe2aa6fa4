/**
 * `npm run bench -- site` measures a mutation's way through a site, and compares it with other servers, as far as they do the same.
 * Options: `--seconds S` (of each measurement), `--rounds R`, `--documents N,M` (to start with), `--only rates|replicas|delays|start`
 * (prints, and leaves results.md alone).
 */
import { parseArgs } from 'node:util';
import { Compiled } from '../children.ts';
import { publish } from '../publish.ts';
import { formatNumber, median } from '../results.ts';
import { markdownTable } from '../table.ts';
import { type Delays, type Rate, Site, type Subject } from './site.ts';
import { measureStart, type Start } from './start.ts';

const { values: options } = parseArgs({
  options: {
    part: { type: 'string' },
    seconds: { type: 'string', default: '2' },
    rounds: { type: 'string', default: '2' },
    documents: { type: 'string', default: '10000,1000000' },
    only: { type: 'string' },
  },
});
const seconds = Number(options.seconds);
const rounds = Number(options.rounds);
const isAsked = (name: string): boolean => options.only === undefined || options.only === name;

const writerCounts = [1, 16, 64, 256];
const subjects: readonly Subject[] = ['tideline', 'bare', 'mercurius', 'apollo', 'yoga'];
const watchedSubjects: readonly Subject[] = ['tideline', 'bare', 'apollo'];
const eventRates = [200, 1_000];
/** A server in production runs optimised code, so it is warmed up before the measurement. */
const firstWarmUpSeconds = 10;
const warmUpSeconds = 1;
const snapshotPatienceSeconds = 60;

type Measured = { readonly subject: string; readonly key: string } & Readonly<Record<string, number | string>>;
const measured: Measured[] = [];
const text: string[] = [];

const valuesOf = (subject: string, key: string, name: string): readonly number[] =>
  measured.filter((one) => one.subject === subject && one.key === key).map((one) => Number(one[name]));
const middleOf = (subject: string, key: string, name: string): number => median(valuesOf(subject, key, name));

function record(subject: string, key: string, values: Readonly<Rate | Delays | Start>): void {
  measured.push({ subject, key, ...values });
  const numbers = Object.entries(values).map(([name, value]) => `${name} ${formatNumber(value)}`);
  console.error(`${subject} ${key}: ${numbers.join(', ')}`);
}

/** Reports results as a table, with a line for each subject and a column for each key. */
function report(title: string, names: readonly string[], keys: readonly string[], name: string, unit: string): void {
  const line = (subject: string) => [subject, ...keys.map((key) => formatNumber(middleOf(subject, key, name)))];
  text.push(`### ${title} (${unit})`, '', markdownTable([['', ...keys], ...names.map(line)]));
}

const writersKey = (writers: number) => `${writers} ${writers === 1 ? 'writer' : 'writers'}`;
const replicasName = (replicas: number) => `${replicas} ${replicas === 1 ? 'replica' : 'replicas'}`;

using compiled = new Compiled();

/** Whether a single server had a processor of its own. */
let isSeparate = true;

if (isAsked('rates')) {
  // The subjects take turns in each round, so that other load on the machine affects all alike.
  for (let round = 0; round < rounds; round++)
    for (const subject of subjects) {
      await using site = await Site.open(compiled, subject, 1);
      if (!(await site.separate())) isSeparate = false;
      await site.prepare();
      // Warm up with many writers and with one: V8 optimises the code anew for each case.
      for (const writers of [64, 1]) await site.measureRate(writers, firstWarmUpSeconds, 0.1);
      for (const writers of writerCounts)
        record(subject, writersKey(writers), await site.measureRate(writers, warmUpSeconds, seconds));
    }
  text.push('## One server', '');
  const keys = writerCounts.map(writersKey);
  report('answered mutations', subjects, keys, 'perSecond', 'per second');
  report('processor time of the server per mutation', subjects, keys, 'cpuMicroseconds', 'microseconds');
  report('mutations per append', ['tideline'], keys, 'batch', 'mutations');
}

if (isAsked('replicas')) {
  const counts = [1, 2, 4];
  for (const replicas of counts) {
    await using site = await Site.open(compiled, 'tideline', replicas);
    await site.prepare();
    await site.measureRate(64, firstWarmUpSeconds, 0.1);
    for (const writers of writerCounts)
      record(replicasName(replicas), writersKey(writers), await site.measureRate(writers, warmUpSeconds, seconds));
  }
  text.push('## Several replicas on one machine', '');
  const names = counts.map(replicasName);
  const keys = writerCounts.map(writersKey);
  report('answered mutations of a site', names, keys, 'perSecond', 'per second');
  report('processor time of all replicas per mutation', names, keys, 'cpuMicroseconds', 'microseconds');
  report('mutations per append of one replica', names, keys, 'batch', 'mutations');
}

if (isAsked('delays')) {
  for (let round = 0; round < rounds; round++)
    for (const subject of watchedSubjects) {
      await using site = await Site.open(compiled, subject, 2);
      await site.prepare();
      await site.measureDelays(Math.max(...eventRates), firstWarmUpSeconds, 0.1);
      for (const rate of eventRates)
        record(subject, `${rate} per second`, await site.measureDelays(rate, warmUpSeconds, 2 * seconds));
    }
  text.push('## From a mutation at one server to its event at a WebSocket subscriber of another', '');
  const keys = eventRates.map((rate) => `${rate} per second`);
  report('propagation, p50', watchedSubjects, keys, 'p50', 'milliseconds');
  report('propagation, p99', watchedSubjects, keys, 'p99', 'milliseconds');
}

if (isAsked('start')) {
  const counts = options.documents.split(',').map(Number);
  for (const documents of counts)
    record(
      'tideline',
      `${formatNumber(documents)} documents`,
      await measureStart(compiled, documents, snapshotPatienceSeconds),
    );
  text.push('## Starts with documents of six fields', '');
  const keys = counts.map((documents) => `${formatNumber(documents)} documents`);
  report('start from the log', ['tideline'], keys, 'fromLog', 'seconds');
  report('start from a snapshot', ['tideline'], keys, 'fromSnapshot', 'seconds');
  report('log in Redis per document', ['tideline'], keys, 'logBytes', 'bytes');
  report('snapshot in Redis per document', ['tideline'], keys, 'snapshotBytes', 'bytes');
  report('memory of a replica', ['tideline'], keys, 'residentBytes', 'bytes');
  report(
    'longest block of the event loop after a start, while the first checkpoint is written',
    ['tideline'],
    keys,
    'longestHoldAtFirst',
    'milliseconds',
  );
  report(
    'longest block of the event loop while a snapshot is written',
    ['tideline'],
    keys,
    'longestHold',
    'milliseconds',
  );
}

publish('Mutations beside other servers', [
  'A mutation sets one field of one of a thousand small documents. The other servers do less: `bare` is a `node:http` server that',
  'runs one HSET and one PUBLISH per request with ioredis, and sends published messages to raw WebSockets. The resolvers of',
  '`mercurius` (with its just-in-time compiler), `apollo` (Apollo Server with graphql-redis-subscriptions and graphql-ws) and `yoga`',
  'do the same. Each server has its own Redis, with `appendonly yes` and `appendfsync everysec`. Only Tideline merges concurrent',
  'writes, keeps a log, and sends a subscriber the events that it missed.',
  '',
  ...text,
  '## Method',
  '',
  `Servers, load and Redis are separate processes. Each writer waits for its answer before it writes again. The`,
  `processor time is that of all threads of the servers' processes. Each number is the median of ${rounds} rounds of ${seconds} seconds, in`,
  `which the subjects take turns; the numbers of several replicas and of starts were measured once. Before its first measurement, each`,
  `server was under full load for ${firstWarmUpSeconds} seconds, and a single server then as long under the load of one writer. ${isSeparate ? 'A single server had a processor of its own, apart from load and Redis.' : ''}`,
]);
