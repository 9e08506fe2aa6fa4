/** Replicas roll from the previous release: one of 0.4.0 and one of this code serve one site on a real Redis. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { baseFormat } from '../../replica/log/formats.ts';
import { temporaryFolder } from '../replica/replicas.ts';
import { startRedisWithLog } from '../servers/redis-with-log.ts';
import { openServer, type TestServer } from '../servers/tideline.ts';
import { previousServers } from './previous-servers.ts';

const definitions = `import { collection, counter, defineCollections, string } from 'tideline';
export default defineCollections(
  { cards: collection('Card', { name: string(), visits: counter() }) },
  { api: { generic: false, nonNull: true } },
);`;

let release: Awaited<ReturnType<typeof previousServers>>;
beforeAll(async () => {
  release = await previousServers(definitions);
}, 300_000);
afterAll(() => release[Symbol.asyncDispose]());

type Replica = Pick<TestServer, 'ask' | 'run'>;

const creation = 'mutation { upsertCard(card: { _id: "ada", name: "Lovelace" }) { __typename } }';
const increment = 'mutation { updateCard(id: "ada", increment: { visits: 1 }) { __typename } }';

async function visit(replica: Replica, key: string): Promise<void> {
  expect((await replica.ask(increment, {}, { 'idempotency-key': key })).errors).toEqual([]);
}

async function allShow(visits: number, ...replicas: readonly Replica[]): Promise<void> {
  for (const { run } of replicas)
    await expect.poll(() => run('{ card(id: "ada") { name visits } }')).toEqual({ card: { name: 'Lovelace', visits } });
}

it.each([2, 3, 4, 5])('a site of 0.4.0 in format %i rolls to this release, and back', async (format) => {
  await using redis = await startRedisWithLog();
  await redis.client.hset('{tideline}:log', 'format', format);
  const siteFormat = async () => Number(await redis.client.hget('{tideline}:log', 'format'));
  await using folder = await temporaryFolder();
  const COLLECTIONS = join(folder.path, 'collections.ts');
  await writeFile(COLLECTIONS, definitions);
  const settingsOf = (name: string) => ({ REDIS_URL: redis.url, REPLICA_ID: name, DATA_DIR: join(folder.path, name) });
  const openPresent = (name: string) =>
    openServer({ ...settingsOf(name), COLLECTIONS }, { timing: { heartbeatMilliseconds: 200 } });

  await using released = await release.start(settingsOf('a'));
  await released.run(creation);
  await visit(released, 'before');
  expect(await siteFormat()).toBe(format);
  {
    await using present = await openPresent('b');
    expect(await siteFormat()).toBe(baseFormat);
    // Each replica gets each request, so it must know the keys that the other one has logged.
    for (const key of ['before', 'first at released']) for (const one of [released, present]) await visit(one, key);
    for (const one of [present, released]) await visit(one, 'first at present');
    await allShow(3, released, present);
  }

  // The two releases swap their data folders.
  await using rolledBack = await release.start(settingsOf('b'));
  await released[Symbol.asyncDispose]();
  await using upgraded = await openPresent('a');
  await visit(rolledBack, 'after at released');
  await visit(upgraded, 'after at present');
  await allShow(5, rolledBack, upgraded);
});
