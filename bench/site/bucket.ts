/**
 * `npm run bench -- site --part bucket --documents N` measures a site whose snapshots are in a bucket. Each size is a row of its
 * table, and a run keeps the other rows. `--only print` leaves results.md alone.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { startBucket } from '../../test/servers/bucket.ts';
import { startRedis } from '../../test/servers/redis.ts';
import { Compiled } from '../children.ts';
import { publish, publishedRows } from '../publish.ts';
import { formatNumber } from '../results.ts';
import { markdownTable } from '../table.ts';
import { Child } from './child.ts';

const { values: options } = parseArgs({
  options: { part: { type: 'string' }, documents: { type: 'string', default: '1000000' }, only: { type: 'string' } },
});
const documents = Number(options.documents);
if (!Number.isSafeInteger(documents) || documents < 100)
  throw new Error('--documents must be one number, at least 100');

const documentsPerLine = 250_000;
const writesNoGeneration = { bucketIntervalMilliseconds: Number.MAX_SAFE_INTEGER };
const writesGenerationSoon = { bucketIntervalMilliseconds: 1_000 };
const unindexed = join(import.meta.dirname, './no-collections.ts');
const indexed = join(import.meta.dirname, '../../collections.ts');

using compiled = new Compiled();
await using redis = await startRedis({ settings: { appendfsync: 'everysec' } });
await using bucket = await startBucket();
const folder = mkdtempSync(join(tmpdir(), 'tideline-bench-'));
process.on('exit', () => rmSync(folder, { recursive: true, force: true }));

/** Starts a replica on the data folder of its name, and closes it after the work. */
async function atReplica<Result>(
  name: string,
  { definitions = unindexed, timing = {}, LOG_LEVEL = 'warn' },
  work: (replica: Child) => Promise<Result>,
): Promise<Result> {
  const { BLOB_STORE: SNAPSHOT_STORE, ...access } = bucket.environment;
  const site = { REDIS_URL: redis.url, SNAPSHOT_STORE, COLLECTIONS: definitions, LOG_LEVEL };
  const environment = { ...site, ...access, REPLICA_ID: name, DATA_DIR: join(folder, name) };
  const args = [JSON.stringify(environment), JSON.stringify(timing)];
  await using replica = new Child(compiled.start('bench/site/servers/of-environment', args, access));
  const result = await work(replica);
  await replica.ask('close');
  return result;
}

const fill = () =>
  atReplica('writer', {}, async (replica) => {
    for (let from = 0; from < documents; from += documentsPerLine) {
      const to = Math.min(documents, from + documentsPerLine);
      await replica.ask('write', [from, to]);
      const figures = [process.uptime(), to, await replica.askNumber('generations'), await redisPeakMegabytes()];
      console.error("%s s: %s documents, %s generations, Redis' peak %s MB", ...figures.map(formatNumber));
    }
  });

/** No generation begins meanwhile, so the next one has the whole change. */
const change = (from: number, to: number) =>
  atReplica('writer', { timing: writesNoGeneration }, (replica) => replica.ask('write', [from, to, 1]));

const nextGeneration = () =>
  atReplica('writer', { timing: writesGenerationSoon }, async (replica) => {
    while (!(await replica.ask('isAllInSnapshot'))) await sleep(200);
    const generations = await replica.askNumber('generations');
    const [bytes, written] = [await replica.askNumber('snapshotBytes'), await replica.askNumber('writtenBytes')];
    return { generations, bytes, written };
  });

const redisPeakMegabytes = async () =>
  Number(/used_memory_peak:(\d+)/.exec(await redis.client.info('memory'))?.[1]) / 1e6;

async function load(definitions: string): Promise<readonly number[]> {
  const figures = await atReplica('new', { definitions, LOG_LEVEL: 'info' }, async (replica) => {
    const loaded = await replica.askNumber('documents');
    if (loaded !== documents) throw new Error(`a new replica has ${loaded} of ${documents} documents`);
    return [documents / (await replica.askNumber('startSeconds')), (await replica.askNumber('peakHeap')) / 1e6];
  });
  rmSync(join(folder, 'new'), { recursive: true });
  return figures;
}

async function step<Result>(name: string, work: Promise<Result>): Promise<Result> {
  const begun = performance.now();
  const result = await work;
  console.error(`${name}: ${formatNumber((performance.now() - begun) / 1_000)} s`);
  return result;
}

await step('fill', fill());
await step('generation', nextGeneration());
const loads = [...(await step('load', load(unindexed))), ...(await step('load with indexes', load(indexed)))];
const middle = Math.floor(documents / 2);
await step('change', change(middle, middle + Math.floor(documents / 100)));
const { generations, bytes, written } = await step('next generation', nextGeneration());
if (generations !== 1) throw new Error(`the change is in ${generations} generations instead of one`);

const title = 'Snapshots in a bucket';
const row = [documents, bytes / 1e6, await redisPeakMegabytes(), ...loads, (100 * written) / bytes].map(formatNumber);
const sizeOf = ([size = '']: readonly string[]) => Number(size.replaceAll(',', ''));
const rows = [...publishedRows(title).filter((one) => sizeOf(one) > 0 && one[0] !== row[0]), row];
publish(title, [
  markdownTable([
    [
      ...['documents', 'snapshot (MB)', "Redis' peak (MB)", 'load (documents/s)', 'its heap (MB)'],
      ...['load with three indexes (documents/s)', 'its heap (MB)', 'written after a change of 1 % (%)'],
    ],
    ...rows.sort((one, other) => sizeOf(one) - sizeOf(other)),
  ]),
  'Each row is one run; the command above made the latest. Redis and SeaweedFS run on the same machine. One replica on default',
  'settings commits documents of six fields, 500 at a time and without GraphQL, as fast as it can. It then restarts with a short interval of generations,',
  'so that the bucket has all documents. A load is the time from opening a replica with an empty data folder until it is ready, and',
  'its heap is the most that was in use, garbage included. The change sets one field in 1 % of the documents, which are neighbours.',
]);
