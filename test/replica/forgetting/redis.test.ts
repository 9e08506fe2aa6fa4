/** Replicas on a real Redis forget. */
import { dirname } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import type { StoreOptions } from '../../../replica/store/store.ts';
import { type RedisServer, startRedis } from '../../servers/redis.ts';
import { tracesOf } from '../../servers/traces.ts';
import { eventually } from '../../servers/wait.ts';
import { MemoryBucket } from '../memory-bucket.ts';
import { type OpenReplica, quiet, read, readAll, twoFolders, upsert } from '../replicas.ts';
import { addPeople, eraseLeavers, expectOthers, forgotten, open, secrets, writingUntil } from './people.ts';

let redis: RedisServer;
beforeAll(async () => {
  redis = await startRedis({ appendOnly: false });
});
beforeEach(() => redis.wipe());
afterAll(() => redis[Symbol.asyncDispose]());

const join = (name: string, folder?: string, options?: StoreOptions) =>
  open({ redisUrl: redis.url, redisIsDurable: folder === undefined, name, folder, ...options });
const statesAt = ({ replica }: OpenReplica) =>
  replica.forgetting.status().replicas.map(({ name, state }) => `${name} ${state}`);
const logOf = ({ replica }: OpenReplica) => replica.status.version[0]?.log;

describe('a site on Redis', () => {
  it.each(['Redis', 'a bucket'])(
    'X28: forgets during writes with snapshots in %s, and outlives Redis',
    async (place) => {
      await using folders = await twoFolders();
      const bucket = place === 'Redis' ? undefined : new MemoryBucket();
      const options = { snapshotBucket: bucket, timing: { snapshotMinimumBytes: 50_000 } };
      const places = { folders: [folders.a, folders.b], redis: redis.client, bucket };
      await using a = await join('a', folders.a, options);
      await using b = await join('b', folders.b, options);
      await a.replica.events.declare([{ name: 'mail', collections: ['people'], before: true, isPulled: true }]);
      await addPeople(a, 800);
      await eventually('a snapshot', () => [a, b].some(({ replica }) => replica.counters.snapshotsWritten > 0));
      const end = a.replica.status.version[0]?.position;
      for (const { folder } of [a, b])
        await eventually('a checkpoint', async () => (await folder?.head())?.position === end);
      await eraseLeavers(a, 800);
      const before = (await tracesOf(secrets, places)).join();
      for (const one of [folders.a, folders.b, ':log:', bucket ? 'bucket ' : ':snapshot:'])
        expect(before).toContain(one);

      const notes = await writingUntil(b, forgotten(b, await a.replica.forgetting.request()));

      expect(await tracesOf(secrets, places)).toEqual([]);
      const lost = logOf(a);
      await redis.wipe();
      await eventually('the log is healed', () => logOf(a) !== lost && logOf(b) === logOf(a));
      await forgotten(a);
      await using c = await join('c', undefined, options);
      for (const one of [a, b, c]) {
        expectOthers(one, 800);
        expect(Object.keys(readAll(one, 'notes'))).toEqual(notes);
      }
      expect(await tracesOf(secrets, places)).toEqual([]);
    },
  );

  it('leaves nothing in the node of a stream that later entries would share', async () => {
    await using a = await join('a');
    await addPeople(a, 6);
    await eraseLeavers(a, 6);
    // Its append comes between the beginning of the snapshot and the trimming.
    const info = (_: object, line: string) =>
      void (line === 'a snapshot was written' && upsert(b, 'notes', { _id: 'n' }));
    await a.replica.handOver();
    await using b: OpenReplica = await join('b', undefined, { logger: { info, warn() {}, error() {} } });

    await forgotten(b, await b.replica.forgetting.request());

    expect(await tracesOf(secrets, { redis: redis.client })).toEqual([]);
  });

  it.each(['a', 'b'])('names the replica %s that is away, which finishes on its return', async (name) => {
    await using folders = await twoFolders();
    await using a = await join('a', folders.a);
    await using b = await join(name, folders.b);
    await addPeople(a, 100);
    await b.replica.waitFor(a.replica.token, 10_000);
    await eventually('it was heard', () => a.replica.status.peers[0]?.behindBy === 0);
    await b.close();
    await eraseLeavers(a, 100);
    await forgotten(a, await a.replica.forgetting.request());
    expect(statesAt(a)).toEqual(['a DONE', `${name} AWAY`]);

    await using back = await join(name, folders.b);
    await eventually('both are done', () => statesAt(a).join() === `a DONE,${name} DONE`);

    expect(await tracesOf(secrets, { folders: [folders.b] })).toEqual([]);
    expectOthers(back, 100);
  });

  it('loses no write if a replica that was away heals the log first', async () => {
    await using folders = await twoFolders();
    await using a = await join('a', folders.a);
    await using b = await join('b', folders.b);
    await addPeople(b, 100);
    await a.replica.waitFor(b.replica.token, 10_000);
    await b.close();
    await upsert(a, 'notes', { _id: 'of a' });
    await eraseLeavers(a, 100);
    await forgotten(a, await a.replica.forgetting.request());
    await a.close();
    await redis.wipe();
    await using behind = await join('b', folders.b);
    await eventually('the log is healed', () => logOf(behind) !== logOf(a));
    await upsert(behind, 'notes', { _id: 'of b' });

    await using ahead = await join('a', folders.a);
    await eventually('both have both', () => Boolean(read(ahead, 'notes', 'of b') && read(behind, 'notes', 'of a')));
    await Promise.all([forgotten(ahead), forgotten(behind)]);

    expectOthers(behind, 100);
    expect(await tracesOf(secrets, { folders: [folders.a, folders.b], redis: redis.client })).toEqual([]);
  });

  it('a replica forgets that starts from a copy from before the request', async () => {
    await using folders = await twoFolders();
    await using a = await join('a', folders.a);
    await addPeople(a, 100);
    await eraseLeavers(a, 100);
    const lines: string[] = [];
    const fetchSeed = async (file: string) => {
      await eventually(
        'a checkpoint',
        async () => (await a.folder?.head())?.position === a.replica.status.version[0]?.position,
      );
      await a.folder?.copyTo(dirname(file));
      await a.replica.forgetting.request();
    };

    await using b = await join('b', folders.b, {
      fetchSeed,
      logger: { ...quiet, warn: (_, line) => lines.push(line) },
    });
    await forgotten(b);

    expect([lines, await tracesOf(secrets, { folders: [folders.b] })]).toEqual([[], []]);
    expectOthers(b, 100);
  });

  it('reports a bucket that is away, and finishes once it is back', async () => {
    const bucket = new MemoryBucket();
    await using a = await join('a', undefined, { snapshotBucket: bucket });
    await addPeople(a, 20);
    await eventually('a snapshot', () => a.replica.counters.snapshotsWritten > 0);
    await eraseLeavers(a, 20);
    bucket.isAway = true;

    await a.replica.forgetting.request();
    await eventually('a problem', () =>
      /does not answer/.test(a.replica.forgetting.status().replicas[0]?.problem ?? ''),
    );
    expect(a.replica.forgetting.status()).toMatchObject({ isDone: false, isSiteDone: false });
    bucket.isAway = false;

    await forgotten(a);
    expect(await tracesOf(secrets, { bucket, redis: redis.client })).toEqual([]);
  });
});
