/**
 * `npm run bench -- site --part namespaces` measures what a write costs each node of a Redis Cluster with a namespace on each.
 * Options: `--seconds S` (of each measurement), `--only print` (leaves results.md alone).
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import type { RedisServer } from '../../test/servers/redis.ts';
import { startRedisCluster } from '../../test/servers/redis-cluster.ts';
import { Compiled } from '../children.ts';
import { publish } from '../publish.ts';
import { formatNumber } from '../results.ts';
import { markdownTable } from '../table.ts';
import { Child } from './child.ts';
import { upsertAt } from './site.ts';
import { writeAt } from './work.ts';

const { values: options } = parseArgs({
  options: { part: { type: 'string' }, seconds: { type: 'string', default: '5' }, only: { type: 'string' } },
});
/** In the order of the nodes that have their slots. */
const namespaces = ['tenants-2', 'tenants-1', 'tenants-4'];

using compiled = new Compiled();
await using cluster = await startRedisCluster({
  settings: { appendfsync: 'everysec', 'cluster-node-timeout': '15000' },
});
const folder = mkdtempSync(join(tmpdir(), 'tideline-bench-'));
process.on('exit', () => rmSync(folder, { recursive: true, force: true }));
// They end with this process.
const replicas = namespaces.map((NAMESPACE) => {
  const environment = { REDIS_URL: cluster.url, NAMESPACE, DATA_DIR: join(folder, NAMESPACE) };
  return new Child(compiled.start('bench/site/servers/of-environment', [JSON.stringify(environment)]));
});
const ports = await Promise.all(replicas.map((replica) => replica.askNumber('port')));

async function cpuMicroseconds({ client }: RedisServer): Promise<number> {
  const seconds = [...(await client.info('cpu')).matchAll(/^used_cpu_(?:sys|user):([\d.]+)/gm)];
  return 1e6 * seconds.reduce((sum, [, one]) => sum + Number(one), 0);
}

/** @returns the processor time of each node per write */
async function measure(written: readonly number[]): Promise<readonly string[]> {
  const before = await Promise.all(cluster.masters.map(cpuMicroseconds));
  const end = performance.now() + 1_000 * Number(options.seconds);
  let writes = 0;
  const writer = async (port: number) => {
    while (performance.now() < end) {
      const { id, n } = writeAt(writes++);
      await upsertAt(port, 'bench', [{ _id: id, n }]);
    }
  };
  await Promise.all(written.map(writer));
  const after = await Promise.all(cluster.masters.map(cpuMicroseconds));
  return after.map((spent, node) => formatNumber((spent - (before[node] ?? 0)) / writes));
}

// The first measurement warms the replicas up.
await measure(ports);
const rows = [
  ['the namespace on node 1', ...(await measure(ports.slice(0, 1)))],
  ['all three namespaces', ...(await measure(ports))],
];
for (const replica of replicas) await replica[Symbol.asyncDispose]();

publish('Namespaces on a Redis Cluster', [
  "Each node's processor time per write to the cluster, in microseconds:",
  '',
  markdownTable([['writes go to', 'node 1', 'node 2', 'node 3'], ...rows]),
  'Each of three nodes has one namespace with one replica. A namespace has a single writer, so each write is an append of its own:',
  'concurrent writes share one. In the first row, nodes 2 and 3 only receive what node 1 publishes.',
]);
