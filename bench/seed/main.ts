/**
 * `npm run bench -- seed [documents]`: the time from the start of a new replica's process until it is ready, from the
 * site's snapshot, from a peer, and from a backup. Each new replica must answer as the first one does.
 */

import { deepStrictEqual, ok } from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { z } from 'zod';
import { keysOf } from '../../replica/redis/keys.ts';
import { startRedis } from '../../test/servers/redis.ts';
import { clientOf, type Environment, startServer, startServerProcess, urlOf } from '../../test/servers/tideline.ts';
import { publish } from '../publish.ts';
import { writeFileOf } from '../scale/documents.ts';
import { markdownTable } from '../table.ts';

const documents = z.coerce
  .number()
  .int()
  .positive()
  .parse(process.argv[2] ?? 1_000_000);
const folder = await mkdtemp(join(tmpdir(), 'tideline-seed-'));
await using _ = { [Symbol.asyncDispose]: () => rm(folder, { recursive: true, force: true }) };
await using redis = await startRedis({ appendOnly: false });
const site = { REDIS_URL: redis.url, COLLECTIONS: join(import.meta.dirname, '../scale/collections.ts') };
await using peer = await startServer({ ...site, REPLICA_ID: 'peer' });

const cli = join(import.meta.dirname, '../../scripts/cli.js');
const command = (...args: readonly string[]) =>
  promisify(execFile)(process.execPath, [cli, ...args, '--url', `${peer.url}/graphql`]);

const page = z.object({
  cars: z.object({ nodes: z.array(z.unknown()), pageInfo: z.object({ endCursor: z.string().nullable() }) }),
});

/** Reads all documents in the order of one index, and their ids in that of the other. */
async function contentsOf(url: string): Promise<string> {
  const hash = createHash('sha256');
  for (const [order, fields] of Object.entries({ price: 'name make color year price sold mileage', mileage: '' })) {
    const query = `query ($after: String) { cars(orderBy: [{ ${order}: ASC }], first: 1000, after: $after) {
      nodes { _id ${fields} } pageInfo { endCursor } } }`;
    let count = 0;
    let after: string | null = null;
    do {
      const { cars } = page.parse(await clientOf(url).run(query, { after }));
      hash.update(JSON.stringify(cars.nodes));
      count += cars.nodes.length;
      after = cars.pageInfo.endCursor;
    } while (after !== null);
    deepStrictEqual(count, documents);
  }
  return hash.digest('hex');
}

async function secondsToStart(name: string, seed: Environment, expected: string): Promise<number> {
  const begun = performance.now();
  const own = { REPLICA_ID: name, DATA_DIR: join(folder, name), LOG_LEVEL: 'info' };
  await using child = startServerProcess({ ...site, ...seed, ...own });
  let output = '';
  for (const stream of [child.process.stdout, child.process.stderr]) stream?.on('data', (text) => (output += text));
  const url = await urlOf(child);
  while (!(await fetch(`${url}/health/ready`)).ok) await sleep(50);
  const seconds = (performance.now() - begun) / 1_000;
  deepStrictEqual(await contentsOf(url), expected);
  ok(output.includes('starts from the copy') === 'SEED_FROM' in seed, output);
  await child.end('SIGTERM');
  return seconds;
}

const [file, backups] = [join(folder, 'cars.ndjson'), join(folder, 'backups')];
await writeFileOf(file, 0, documents);
await command('import', 'cars', file);
await command('backup', backups);
const expected = await contentsOf(peer.url);
const keys = keysOf('tideline', 0);
// A peer that still writes the snapshot of the import would slow the first start down.
while (await redis.client.exists(keys.lease('snapshot'))) await sleep(500);
const usualWay = (await redis.client.exists(keys.manifest)) ? 'the snapshot and the log' : 'the log';
const usual = await secondsToStart('usual', {}, expected);
const results = {
  [usualWay]: usual,
  'a peer': await secondsToStart('from-peer', { SEED_FROM: peer.url }, expected),
  'a backup': await secondsToStart('from-backup', { SEED_FROM: backups }, expected),
};
publish('A new replica from a copy', [
  markdownTable([
    [`${documents.toLocaleString('en-US')} documents with two indexes, from`, 'seconds until ready', 'share'],
    ...Object.entries(results).map(([way, seconds]) => [way, seconds.toFixed(1), (seconds / usual).toFixed(2)]),
  ]),
  '',
  `Each row is one start of a process, until \`/health/ready\` answers 200. Redis and the peer run on the same machine. The documents have
seven small fields. Each new replica must then answer as the peer does, through both indexes.`,
]);
