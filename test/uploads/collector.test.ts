/** Unused attachments. The servers live by a clock that the tests move on. */
import { readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { attachmentLimits } from '../../common/limits/attachments.ts';
import { historyLimits } from '../../common/limits/history.ts';
import type { Timers } from '../../replica/environment/timers.ts';
import { historySelection } from '../../replica/versions.ts';
import { openFolderBlobs } from '../../uploads/blobs/folder.ts';
import { Collector } from '../../uploads/collector.ts';
import { timers as realTimers } from '../replica/replicas.ts';
import { startProxy } from '../servers/proxy.ts';
import { startRedisWithLog } from '../servers/redis-with-log.ts';
import { silentLogger } from '../servers/silent-logger.ts';
import { type EmbeddedServer, type Environment, openServer } from '../servers/tideline.ts';
import { eventually } from '../servers/wait.ts';
import { keepBlob, sha256 } from './blobs/contract.ts';

const { unusedMilliseconds, expiredKeepMilliseconds } = attachmentLimits;

class Clock implements Timers {
  #ahead = 0;
  now = () => Date.now() + this.#ahead;
  after = realTimers.after;
  pass(milliseconds: number): void {
    this.#ahead += milliseconds;
  }
}

async function open(clock: Clock, environment: Environment = {}) {
  const server = await openServer(environment, { timers: clock });
  const blobs = await openFolderBlobs(join(server.dataFolder, 'blobs'), clock.now());
  const { replica } = server.tideline;
  const attachments = { deleteBlob: blobs.delete.bind(blobs) };
  const collector = new Collector({ replica, blobs, attachments, timers: clock, logger: silentLogger });
  return { server, blobs, collector, [Symbol.asyncDispose]: () => server[Symbol.asyncDispose]() };
}

async function upload({ url }: EmbeddedServer, content: string) {
  const form = new FormData();
  form.set('file', new Blob([content], { type: 'text/plain' }), 'a.txt');
  const response = await fetch(`${url}/attachments`, { method: 'POST', body: form });
  const { id }: { readonly id: string } = JSON.parse(await response.text());
  return { id, token: response.headers.get('causality-token') ?? '' };
}

const put = (server: EmbeddedServer, id: string, headers = {}) =>
  server.ask(
    'mutation ($d: JSON!) { upsert(collection: "notes", document: $d) { document { _id } } }',
    { d: { _id: 'a', file: { $attachment: id } } },
    headers,
  );

const removeNote = (server: EmbeddedServer) => server.run('mutation { remove(collection: "notes", id: "a") { ids } }');

const statusOf = async ({ url }: EmbeddedServer, id: string) => (await fetch(`${url}/attachments/${id}`)).status;

async function unused({ url }: EmbeddedServer): Promise<readonly unknown[]> {
  const lines = (await (await fetch(`${url}/attachments/unused`)).text()).split('\n');
  return lines.filter((line) => line !== '').map((line) => JSON.parse(line));
}

describe('an attachment', () => {
  it('does not expire while the history has it', async () => {
    const clock = new Clock();
    await using site = await open(clock);
    const { server, collector } = site;
    await server.tideline.replica.events.declare([historySelection({ days: 365, bytes: historyLimits.keptBytes })]);
    const [kept, never] = [await upload(server, 'a flag'), await upload(server, 'in no document')];
    await put(server, kept.id);
    await removeNote(server);

    for (const _ of Array(3)) {
      await collector.collect();
      clock.pass(expiredKeepMilliseconds);
    }

    expect([await statusOf(server, kept.id), await statusOf(server, never.id)]).toEqual([200, 404]);
    expect((await put(server, kept.id)).errors).toEqual([]);
  });

  it('stays as long as a document contains it, and is removed with its bytes a month after it has expired', async () => {
    const clock = new Clock();
    await using site = await open(clock);
    const { server, collector } = site;
    const { id } = await upload(server, 'a flag');
    await put(server, id);
    for (const _ of Array(3)) {
      await collector.collect();
      clock.pass(expiredKeepMilliseconds);
    }
    expect([await unused(server), await statusOf(server, id)]).toEqual([[], 200]);

    await removeNote(server);
    await collector.collect();
    const removedAfter = new Date(clock.now() + unusedMilliseconds + expiredKeepMilliseconds).toISOString();
    expect(await unused(server)).toEqual([
      {
        id,
        filename: 'a.txt',
        contentType: 'text/plain',
        size: 6,
        sha256: sha256(Buffer.from('a flag')),
        hasExpired: false,
        removedAfter: expect.any(String),
      },
    ]);
    expect(JSON.stringify(await unused(server))).toContain(removedAfter.slice(0, 10));

    clock.pass(unusedMilliseconds);
    await collector.collect();
    expect(await unused(server)).toMatchObject([{ id, hasExpired: true }]);
    clock.pass(expiredKeepMilliseconds - 60_000);
    await collector.collect();
    expect(await statusOf(server, id)).toBe(200);

    clock.pass(60_000);
    await collector.collect();
    expect([await unused(server), await statusOf(server, id)]).toEqual([[], 404]);
    expect(await readdir(join(server.dataFolder, 'blobs'), { recursive: true })).toEqual(
      expect.not.arrayContaining([expect.stringMatching(/[0-9a-f]{64}$/)]),
    );
    expect(collector.counters).toMatchObject({ attachmentsRemoved: 1, blobsDeleted: 1, bytesDeleted: 6 });
  });

  it('stays as long as a conflict of a document contains it', async () => {
    const clock = new Clock();
    await using redis = await startRedisWithLog({ appendOnly: false });
    await using proxy = await startProxy(redis);
    await using a = await open(clock, { REDIS_URL: redis.url, REPLICA_ID: 'a' });
    await using b = await open(clock, { REDIS_URL: `redis://127.0.0.1:${proxy.port}`, REPLICA_ID: 'b' });
    const flag = await upload(a.server, 'a flag');
    const map = await upload(a.server, 'a map');
    await b.server.ask('{ __typename }', {}, { 'causality-token': map.token });
    proxy.cut();
    await eventually('b is cut off', () => !b.server.tideline.replica.status.connected);
    for (const answer of [await put(a.server, flag.id), await put(b.server, map.id)]) expect(answer.errors).toEqual([]);
    proxy.heal();
    const conflicts = () => a.server.run('{ document(collection: "notes", id: "a") { conflicts { path } } }');
    await eventually('a knows of both', async () => JSON.stringify(await conflicts()).includes('"file"'));

    await a.collector.collect();

    expect(await unused(a.server)).toEqual([]);
  });

  it('can be taken again by a document for a week, and then has a whole week again', async () => {
    const clock = new Clock();
    await using site = await open(clock);
    const { server, collector } = site;
    const { id } = await upload(server, 'a flag');
    await collector.collect();
    clock.pass(unusedMilliseconds - 60_000);

    expect((await put(server, id)).errors).toEqual([]);
    await removeNote(server);
    await collector.collect();
    clock.pass(60_000);
    await collector.collect();

    expect(await unused(server)).toMatchObject([{ id, hasExpired: false }]);
  });

  it('cannot be put into a document once it has expired, unless it is uploaded again', async () => {
    const clock = new Clock();
    await using site = await open(clock);
    const { server, collector } = site;
    const { id } = await upload(server, 'a flag');
    await collector.collect();
    clock.pass(unusedMilliseconds);
    await collector.collect();
    expect((await put(server, id)).errors).toMatchObject([{ extensions: { code: 'ATTACHMENT_NOT_FOUND' } }]);

    expect((await upload(server, 'a flag')).id).toBe(id);
    expect((await put(server, id)).errors).toEqual([]);
    clock.pass(expiredKeepMilliseconds);
    await collector.collect();

    expect([await unused(server), await statusOf(server, id)]).toEqual([[], 200]);
  });

  it('outlives its expiry if a replica that was cut off brings a document with it', async () => {
    const clock = new Clock();
    await using redis = await startRedisWithLog({ appendOnly: false });
    await using proxy = await startProxy(redis);
    await using a = await open(clock, { REDIS_URL: redis.url, REPLICA_ID: 'a' });
    await using b = await open(clock, { REDIS_URL: `redis://127.0.0.1:${proxy.port}`, REPLICA_ID: 'b' });
    const { id, token } = await upload(a.server, 'a flag');
    await put(b.server, id, { 'causality-token': token });
    await removeNote(b.server);
    await a.collector.collect();

    proxy.cut();
    await eventually('b is cut off', () => !b.server.tideline.replica.status.connected);
    expect((await put(b.server, id)).errors).toEqual([]);
    clock.pass(unusedMilliseconds);
    await a.collector.collect();
    expect(await unused(a.server)).toMatchObject([{ id, hasExpired: true }]);
    proxy.heal();
    const noted = async () => JSON.stringify(await a.server.run('{ document(collection: "notes", id: "a") { _id } }'));
    await eventually('a has the document of b', async () => (await noted()).includes('"a"'));
    clock.pass(expiredKeepMilliseconds);
    await a.collector.collect();

    expect([await unused(a.server), await statusOf(a.server, id)]).toEqual([[], 200]);
  });
});

describe('the collector', () => {
  it('deletes bytes that no attachment has had for a month, and abandoned partials', async () => {
    const clock = new Clock();
    await using site = await open(clock);
    const { server, blobs, collector } = site;
    const hash = await keepBlob(blobs, new Uint8Array(10));
    const partial = join(server.dataFolder, 'blobs/partial', `${'0'.repeat(64)}.transfer`);
    await writeFile(partial, 'begun');

    clock.pass(expiredKeepMilliseconds - 60_000);
    await collector.collect();
    expect(await blobs.size(hash)).toBe(10);
    expect(await blobs.partialSize('0'.repeat(64))).toBeUndefined();
    await keepBlob(blobs, new Uint8Array(10));
    clock.pass(60_000);
    await collector.collect();

    expect(await blobs.size(hash)).toBeUndefined();
  });

  it('decides nothing while documents are evicted on its replica', async () => {
    const clock = new Clock();
    await using site = await open(clock);
    const { server, collector } = site;
    const { id } = await upload(server, 'a flag');
    await put(server, id);
    await server.run('mutation { evict(collection: "notes", id: "a") { ids } }');

    await collector.collect();

    expect(await unused(server)).toEqual([]);
  });
});
