/** Data keeps opening: this code serves the sites that each release stored, and answers as the release did. */
import { createHash } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createClient } from 'graphql-ws';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { storeFile } from '../../replica/lmdb/store.ts';
import { temporaryFolder } from '../replica/replicas.ts';
import { type RedisServer, startRedis } from '../servers/redis.ts';
import { seedOutcome } from '../servers/seed-outcome.ts';
import { there } from '../servers/there.ts';
import type { TestServer } from '../servers/tideline.ts';
import { readSite, releases, type StoredSite, sitesOf } from './fixtures.ts';
import { expectAnswers, openSite } from './open-site.ts';
import { counted, update } from './scenario.ts';

let redis: RedisServer;
beforeAll(async () => {
  redis = await startRedis({ appendOnly: false });
});
afterAll(() => redis[Symbol.asyncDispose]());

async function expectResumed({ socketUrl }: TestServer, { after, id }: NonNullable<StoredSite['resume']>) {
  const client = createClient({ url: socketUrl, webSocketImpl: WebSocket });
  const query = 'subscription ($after: CausalToken) { transactions(after: $after) { changes { _id } } }';
  const { value } = await client.iterate({ query, variables: { after } }).next();
  expect(value.data).toEqual({ transactions: { changes: [{ _id: id }] } });
  await client.dispose();
}

async function countAt(server: TestServer): Promise<number> {
  const data = await server.run('{ document(collection: "things", id: "counter") { at(path: "count") } }');
  return JSON.parse(JSON.stringify(data)).document.at;
}

describe.each(releases())('what %s stored', (release) => {
  const large = sitesOf(release).filter((name) => name.startsWith('large-'));
  const small = sitesOf(release).filter((name) => !/^(large|shops|default|migrated|till)-/.test(name));

  it.each(small)('opens whole, and takes writes: %s', async (name) => {
    const site = readSite(release, name);
    await using stored = await openSite(release, site, redis);
    await using server = await stored.serve();
    await expectAnswers(server, site);
    for (const [id, bytes] of Object.entries(site.downloads ?? {})) {
      const response = await fetch(`${server.url}/attachments/${id}`);
      expect(Buffer.from(await response.arrayBuffer()).toString('base64')).toBe(bytes);
    }
    if (site.resume) await expectResumed(server, site.resume);
    const before = await countAt(server);
    await update(server, 'counter', counted(5));
    expect(await countAt(server)).toBe(before + 5);
  });

  it('gives a new replica its tables, and not the writes in its journal', async () => {
    const site = readSite(release, 'redis');
    const store = Buffer.from(there(readSite(release, 'replica').folder?.[storeFile], 'the store'), 'base64');
    const sha256 = createHash('sha256').update(store).digest('hex');
    const description = { format: 1, storage: 'REDIS', namespace: 'tideline', sha256, definitions: '' };
    await using backup = await temporaryFolder();
    await writeFile(join(backup.path, storeFile), store);
    await writeFile(join(backup.path, 'backup.json'), JSON.stringify(description));
    await using stored = await openSite(release, site, redis);
    const { logger, outcome } = seedOutcome();

    await using server = await stored.serve({ SEED_FROM: backup.path }, logger);

    expect(outcome()).toBe('copied');
    await expectAnswers(server, site);
    if (site.resume) await expectResumed(server, site.resume);
  });

  it('opens again after this version has opened it', async () => {
    const site = readSite(release, 'embedded');
    await using stored = await openSite(release, site, redis);
    await (await stored.serve())[Symbol.asyncDispose]();
    await using server = await stored.serve();
    await expectAnswers(server, site);
  });

  it('in a journal reaches the site once', async () => {
    const site = readSite(release, 'replica');
    await using stored = await openSite(release, site, redis);
    await using server = await stored.serve();
    await expect.poll(() => server.run('{ replica { unsent } }')).toEqual({ replica: { unsent: 0 } });
    await using other = await stored.serve({ DATA_DIR: '', REDIS_IS_DURABLE: 'true', REPLICA_ID: 'other' });
    await expectAnswers(other, site);
    // 7.5, then 100 at each of two replicas that were cut off, and 1,000 in the journal; later releases
    // add 1 with a key.
    expect([1_207.5, 1_208.5]).toContain(await countAt(other));
  });

  it('as a value beside a default shows the value, and no conflict', async () => {
    const site = readSite(release, 'default-conflict');
    const { query, data } = there(site.answers[0], 'answer');
    await using stored = await openSite(release, site, redis);
    await using server = await stored.serve();

    const value = { _id: 'one', colour: 'red', size: 1 };
    const conflicts = ['193dced', '2786244'].includes(release) ? [{ path: 'colour' }] : [];
    expect(data).toEqual({ document: { value, conflicts } });
    expect(await server.run(query)).toEqual({ document: { value, conflicts: [] } });
  });

  it.each(large)('above the limits of writes opens whole: %s', async (name) => {
    const site = readSite(release, name);
    await using stored = await openSite(release, site, redis);
    await using server = await stored.serve();
    await expectAnswers(server, site);
  });
});
