/** `npm run bench -- tracing` measures what tracing costs a server. Options: `--seconds S` for each kind of request. */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { freePort } from '../../test/servers/free-port.ts';
import { startRedis } from '../../test/servers/redis.ts';
import { Compiled } from '../children.ts';
import { fanOut, filling, mutation, page, project, subscribeMembers, tasks } from '../compare/works.ts';
import { Side, type Work } from '../pairs.ts';
import { publish } from '../publish.ts';
import { formatNumber } from '../results.ts';
import { Child } from '../site/child.ts';
import { markdownTable } from '../table.ts';

const { values: options } = parseArgs({ options: { seconds: { type: 'string', default: '30' } } });
const root = join(import.meta.dirname, '../..');
const warmUpRounds = 8;
/** The share of the operations that each server samples; undefined if tracing is off. */
const shares = [undefined, undefined, 0.01, 0.1, 1];

/** The microseconds for a request, by server. */
async function timesOf(side: Side, work: Work): Promise<readonly number[]> {
  const sums = shares.map(() => 0);
  let [round, end] = [0, Number.POSITIVE_INFINITY];
  for (; performance.now() < end; round += 1) {
    if (round === warmUpRounds) end = performance.now() + Number(options.seconds) * 1_000;
    for (const step of shares.keys()) {
      // Each server follows each other one equally often, as it pays for some of that one's garbage.
      const index = (step * (1 + (round % (shares.length - 1))) + round) % shares.length;
      await side.server.ask('choose', index);
      const time = await side.time(work, round);
      if (round >= warmUpRounds) sums[index] = (sums[index] ?? 0) + time;
    }
  }
  return sums.map((sum) => sum / (round - warmUpRounds));
}

async function measure(compiled: Compiled, folder: string, collectorUrl: string): Promise<readonly string[][]> {
  await using redis = await startRedis({ settings: { appendfsync: 'everysec' } });
  const environments = shares.map((share, index) => ({
    NAMESPACE: `site${index}`,
    DATA_DIR: join(folder, `${index}`),
    OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: share === undefined ? '' : collectorUrl,
    OTEL_TRACES_SAMPLER_ARG: `${share ?? ''}`,
  }));
  const child = compiled.start('bench/tracing/servers', [root, JSON.stringify(environments)], {
    COLLECTIONS: join(root, 'bench/compare/collections.ts'),
    REDIS_URL: redis.url,
    PUBLIC_URL: 'https://api.example.org',
    CLIENT_COST_PER_MINUTE: '1000000000',
    LOG_LEVEL: 'warn',
    OTEL_EXPORTER_OTLP_ENDPOINT: '',
    OTEL_TRACES_SAMPLER: 'parentbased_traceidratio',
    // Only full batches are sent, so each server sends its own while it is measured.
    OTEL_BSP_SCHEDULE_DELAY: '3600000',
  });
  await using side = new Side(compiled, new Child(child));
  const atEach = async (work: () => Promise<unknown>) => {
    for (const index of shares.keys()) await side.server.ask('choose', index).then(work);
  };
  for (const work of [project, filling]) await atEach(() => side.time(work, 0));
  const rows: string[][] = [];
  for (const work of [mutation, page, fanOut]) {
    if (work === fanOut) await atEach(() => subscribeMembers(side));
    const [first = 0, second = 0, ...traced] = await timesOf(side, work);
    const off = (first + second) / 2;
    const ratios = [...traced.map((time) => time / off), second / first];
    rows.push([work.name, formatNumber(off), ...ratios.map((ratio) => ratio.toFixed(2))]);
  }
  return rows;
}

execFileSync(process.execPath, ['scripts/build.js'], { cwd: root, stdio: 'inherit' });
using compiled = new Compiled();
let batches = 0;
const collector = createServer((request, response) => {
  batches += 1;
  request.resume().on('end', () => response.end());
});
const port = await freePort();
await once(collector.listen(port, '127.0.0.1'), 'listening');
const folder = await mkdtemp(join(tmpdir(), 'tideline-bench-'));
const rows = await measure(compiled, folder, `http://127.0.0.1:${port}/v1/traces`).finally(() => {
  collector.close().closeAllConnections();
  return rm(folder, { recursive: true, force: true });
});
if (batches === 0) throw new Error('the collector has got no spans');

publish('What tracing costs', [
  `A signed-in member works on the ${formatNumber(tasks)} tasks of a project, under a rule that follows the reference to the`,
  'project. The server uses Redis, and sends its [traces](../../docs/guide/monitoring.md) to a collector as protobuf. The table has its',
  'processor time for a request, relative to that without tracing, by the share of the operations that it samples.',
  '',
  markdownTable([['', 'off (microseconds)', '1 %', '10 %', '100 %', 'off against off'], ...rows]),
  '',
  '## Method',
  '',
  `Five servers run in one process, two of them without tracing: the last column shows the noise. They take turns for ${options.seconds}`,
  'seconds for each row, with up to 16 requests in flight. Times are means, so they include the export of spans and the',
  'collection of garbage.',
]);
