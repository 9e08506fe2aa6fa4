/** Replicas on a real Redis that keep their snapshots in a bucket. */
import * as fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { bucketLimits } from '../../common/limits/snapshots.ts';
import { encodeDocument } from '../../replica/codec/document-codec.ts';
import { atOnce } from '../../replica/environment/turns.ts';
import { bucketOfNamespace } from '../../replica/log/bucket.ts';
import { chunkKey, copyKey, tableKey } from '../../replica/log/bucket-keys.ts';
import { markAtStart } from '../../replica/log/entry.ts';
import { newSecret } from '../../replica/log/ids.ts';
import type { Generation } from '../../replica/log/snapshots.ts';
import { defaultTiming } from '../../replica/options.ts';
import { openRedisSite } from '../../replica/redis/site.ts';
import type { Prefix } from '../../replica/state/prefix/prefix.ts';
import { random, turns } from '../../replica/store/machine.ts';
import { openStore, type StoreOptions } from '../../replica/store/store.ts';
import { heal } from '../../replica/sync/healing/heal.ts';
import { readTable } from '../../replica/sync/snapshots/chunk-source.ts';
import { listCopies, readCopy } from '../../replica/sync/snapshots/copies.ts';
import { loadCopy } from '../../replica/sync/snapshots/load-copy.ts';
import { listBucket, sweep } from '../../replica/sync/snapshots/sweep.ts';
import { writeToBucket } from '../../replica/sync/snapshots/write-to-bucket.ts';
import { scaled, seed } from '../seed.ts';
import { type RedisServer, startRedis } from '../servers/redis.ts';
import { eventually } from '../servers/wait.ts';
import { MemoryBucket } from './memory-bucket.ts';
import { inMemory, prefixAt } from './prefixes.ts';
import { type OpenReplica, quiet, readAll, timers, upsert } from './replicas.ts';

let redis: RedisServer;
beforeAll(async () => {
  redis = await startRedis();
});
afterAll(() => redis[Symbol.asyncDispose]());

const timing = {
  ...{ heartbeatMilliseconds: 25, leaseMilliseconds: 250, chunkDocuments: 10 },
  retryMilliseconds: [20, 50],
  ...{ bucketIntervalMilliseconds: 0, bucketGraceMilliseconds: 0 },
} as const;
const loading = { ...inMemory, turns, logger: quiet };

async function open(namespace: string, options: StoreOptions, isEarly = false): Promise<OpenReplica> {
  const all = { redisUrl: redis.url, namespace, ...options, timing: { ...timing, ...options.timing } };
  const { replica, close } = await openStore(all);
  if (!isEarly) await replica.ready;
  return { replica, close, [Symbol.asyncDispose]: close };
}

const idOf = (number: number) => String(number).padStart(4, '0');

async function write(at: OpenReplica, count: number, version = 1): Promise<void> {
  await Promise.all(Array.from({ length: count }, (_, number) => upsert(at, 'cars', { _id: idOf(number), version })));
  await eventually('all is in the log', () => at.replica.status.unsent === 0);
}

/** Waits until the newest generation has all that the replica has, and is in this place. */
async function stored({ replica }: OpenReplica, store: string | undefined) {
  const hasAll = ({ snapshot, version } = replica.status) =>
    snapshot?.store === store && snapshot?.position === version[0]?.position;
  await eventually(`a generation in ${store}`, () => hasAll());
  return replica.status.snapshot;
}

const entriesIn = async (namespace: string) =>
  redis.client.xlen(`{${namespace}}:log:${await redis.client.hget(`{${namespace}}:log`, 'id')}`);

const wipe = async (namespace: string) => redis.client.del(await redis.client.keys(`{${namespace}}*`));

describe('snapshots in a bucket', () => {
  it('N3: hold the chunks, take only what changed, and load with and without Redis', async () => {
    const snapshotBucket = new MemoryBucket();
    await using a = await open('changes', { snapshotBucket });
    await write(a, 1_000);
    await stored(a, snapshotBucket.address);
    await using b = await open('changes', { snapshotBucket });
    await a.close();

    await write(b, 10, 2);
    const { bytes = 0, writtenBytes, reusedBytes } = (await stored(b, snapshotBucket.address)) ?? {};

    expect(reusedBytes).toBeGreaterThan(0.95 * bytes);
    expect(writtenBytes).toBeLessThan(0.1 * bytes);
    expect(await redis.client.keys('changes:snapshot:*')).toEqual([]);
    await using c = await open('changes', { snapshotBucket });
    expect(readAll(c, 'cars')).toEqual(readAll(b, 'cars'));
    const bucket = bucketOfNamespace(snapshotBucket, 'changes');
    const [copy] = await listCopies(bucket);
    const manifest = copy && (await readCopy(bucket, copy));
    expect(manifest && [...(await loadCopy(loading, bucket, manifest)).keys()]).toHaveLength(1_000);
  });

  it('stop trimming and loading while the bucket is away, and then bound the log on its first day', async () => {
    const snapshotBucket = new MemoryBucket();
    await using a = await open('away', { snapshotBucket, timing: { bucketLogBytes: 300 } });
    await write(a, 1);
    await stored(a, snapshotBucket.address);
    snapshotBucket.isAway = true;
    for (let version = 0; version < 30; version += 1) await write(a, 1, version + 2);
    await eventually('a problem', () => a.replica.status.snapshotProblem?.includes('does not answer') === true);
    await using b = await open('away', { snapshotBucket }, true);
    await eventually('the loader waits', () => b.replica.status.problem?.includes('does not answer') === true);
    expect(await entriesIn('away')).toBeGreaterThanOrEqual(30);

    await b.close();
    snapshotBucket.isAway = false;
    await stored(a, snapshotBucket.address);
    await write(a, 1, 0);

    await eventually('the log is trimmed', async () => (await entriesIn('away')) <= 1);
    expect(a.replica.status.snapshotProblem).toBeUndefined();
  });

  it('move to a bucket once all replicas have it, tell one without it what to set, and move back', async () => {
    const bucket = new MemoryBucket();
    const often = { snapshotMinimumBytes: 1 };
    await using plain = await open('moves', { timing: often });
    await write(plain, 30);
    await using moving = await open('moves', { snapshotBucket: bucket, timing: often });
    await eventually('a problem', () => moving.replica.status.snapshotProblem?.includes('stay in Redis') === true);
    await eventually('chunks in Redis', async () => (await redis.client.keys('moves:snapshot:*')).length > 0);
    expect(bucket.objects.size).toBe(0);

    await plain.close();
    await eventually('no chunks in Redis', async () => (await redis.client.keys('moves:snapshot:*')).length === 0);
    await using lacking = await open('moves', {}, true);
    const remedy = `set SNAPSHOT_STORE=${bucket.address}`;
    await eventually('the remedy', () => lacking.replica.status.problem?.includes(remedy) === true);

    await using back = await open('moves', { formerSnapshotBucket: bucket });
    await moving.close();
    await stored(back, undefined);
    await lacking.replica.ready;
    expect(Object.keys(readAll(lacking, 'cars'))).toHaveLength(30);
  });

  it('replace a damaged chunk that both generations name', async () => {
    const snapshotBucket = new MemoryBucket();
    await using a = await open('damage', { snapshotBucket, timing: { newLogKeepMilliseconds: 0 } });
    for (const count of [50, 1, 2]) {
      await write(a, count, count);
      await stored(a, snapshotBucket.address);
    }
    for (const [key, { bytes }] of snapshotBucket.objects) if (/\/\d$/.test(key)) bytes.fill(0, -8);

    await using b = await open('damage', { snapshotBucket });

    expect(readAll(b, 'cars')).toEqual(readAll(a, 'cars'));
  });

  it.each([
    ['into the bucket', false],
    ['into Redis while the bucket is away', true],
  ])('heal a wiped Redis %s, and keep the generations of the closed log', async (_, isAway) => {
    const [snapshotBucket, namespace] = [new MemoryBucket(), `heals-${isAway}`];
    await using a = await open(namespace, { snapshotBucket });
    await write(a, 30);
    await stored(a, snapshotBucket.address);
    const closed = a.replica.status.version[0]?.log;
    const bucket = bucketOfNamespace(snapshotBucket, namespace);
    const [copy] = await listCopies(bucket);

    snapshotBucket.isAway = isAway;
    await wipe(namespace);
    await eventually('another log', () => a.replica.status.version[0]?.log !== closed && a.replica.status.connected);
    expect(a.replica.status.snapshot?.store).toBe(isAway ? undefined : snapshotBucket.address);
    snapshotBucket.isAway = false;
    await write(a, 5, 2);
    await stored(a, snapshotBucket.address);

    await using b = await open(namespace, { snapshotBucket });
    expect(readAll(b, 'cars')).toEqual(readAll(a, 'cars'));
    const manifest = copy && (await readCopy(bucket, copy));
    expect(manifest && [...(await loadCopy(loading, bucket, manifest)).keys()]).toHaveLength(30);
  });

  it('keep the lease while a put takes longer than it, and stop without waiting for the bucket', async () => {
    const snapshotBucket = new MemoryBucket();
    const put = snapshotBucket.put.bind(snapshotBucket);
    const held: (() => void)[] = [];
    snapshotBucket.put = (key, bytes) => new Promise<void>((resolve) => held.push(resolve)).then(() => put(key, bytes));
    await using a = await open('slow', { snapshotBucket, timing: { leaseMilliseconds: 1_500 } });
    await write(a, 1);
    await eventually('a put', () => held.length > 0);
    const lease = '{slow}:lease:snapshot';
    const [token, endsAt] = [await redis.client.get(lease), await redis.client.pexpiretime(lease)];

    await eventually('a renewal', async () => (await redis.client.pexpiretime(lease)) > endsAt);
    expect(await redis.client.get(lease)).toBe(token);
    await a.close();
    expect(await redis.client.exists(lease, '{slow}:snapshot')).toBe(0);
  });

  it("N7: lose old orphans and long closed logs by the bucket's clock, and nothing of another site", async () => {
    let now = 0;
    const bucket = new MemoryBucket(() => now);
    const put = (keys: readonly string[]) => Promise.all(keys.map((key) => bucket.put(key, Buffer.of(1))));
    const [one, two] = ['1'.repeat(32), '2'.repeat(32)];
    const site = (log: string) => [chunkKey(log, { generation: one, index: 0 }), copyKey(1, log, one)];
    const gone = [`logs/own/${one}/0`, ...site('closed'), `logs/unborn-grown/${one}/0`];
    const old = [
      ...site('another'),
      ...site('another-grown'),
      ...site('used'),
      'logs/own/notes.txt',
      'manifests/notes',
    ];
    const young = [`logs/own/${two}/0`, `logs/used/${two}/0`];
    await put([...gone, ...old]);
    now = bucketLimits.closedLogMilliseconds;
    await put(young);
    const listing = await listBucket(bucket);
    const prefix = prefixAt({ log: 'own', position: 0, mark: markAtStart('own') });
    const parts = { bucket, timers, log: { read: async () => [] }, step: async () => {} };
    const generation = await writeToBucket({
      ...parts,
      prefix,
      name: newSecret(random),
      chunkDocuments: 1,
      logBytes: 0,
    });
    const closedLogs = ['closed', 'used'].map((log) => ({ log, position: 0, marks: [] }));

    await sweep({
      ...parts,
      listing,
      manifest: { generation, before: undefined, closedLogs },
      loading: [],
      graceMilliseconds: 1,
    });

    expect([...bucket.objects.keys()].filter((key) => !key.includes(generation.name))).toEqual([...old, ...young]);
  });

  it('N7: keep the chunks of the generation before, although its table is gone', async () => {
    const bucket = new MemoryBucket(() => 0);
    const prefix = prefixAt({ log: 'own', position: 0, mark: markAtStart('own') });
    const parts = { bucket, timers, prefix, log: { read: async () => [] }, step: async () => {} };
    const written = () => writeToBucket({ ...parts, name: newSecret(random), chunkDocuments: 1, logBytes: 0 });
    const before = await written();
    await bucket.delete([tableKey('own', before.name)]);
    const listing = await listBucket(bucket);
    const manifest = { generation: await written(), before, closedLogs: [] };

    await sweep({ ...parts, listing, manifest, loading: [], graceMilliseconds: 0 });

    expect([...bucket.objects.keys()]).toContain(chunkKey('own', { generation: before.name, index: 0 }));
  });

  it('leave nothing in Redis if the bucket is away and the site is too large to heal without it', async () => {
    const bucket = Object.assign(new MemoryBucket(), { isAway: true });
    const { log, snapshots, close } = openRedisSite({ url: redis.url, namespace: 'large', logger: quiet });
    await eventually('a connection', () =>
      snapshots.releaseLease('heal', '').then(
        () => true,
        () => false,
      ),
    );
    const parts = { ...defaultTiming, log, snapshots, timers, random, logger: quiet, bucket, redisBytes: 1 };

    const outcome = await heal(parts, prefixAt({ log: 'own', position: 0, mark: markAtStart('own') }), undefined);

    await close();
    expect(outcome).toBe('too large');
    expect(await redis.client.keys('*large*')).toEqual([]);
  });

  it('N3, N7: load to the state at their end, after any writes, removals, generations and sweeps', async () => {
    await using a = await open('laws', {});
    await a.replica.events.declare([
      { name: 'mail', collections: ['cars'], before: false, isPulled: true, keptBytes: 6_000 },
    ]);
    const writes = fc.tuple(fc.constantFrom('boats', 'cars'), fc.nat(40), fc.nat(2));
    for (const [collection, number, kind] of await fc.sample(writes, { seed, numRuns: 200 })) {
      const key = { key: newSecret(random), fingerprint: '0'.repeat(8) };
      const transaction = number < 4 ? await a.replica.beginOnce(key) : a.replica.begin();
      if ('token' in transaction) throw new Error('the key is new');
      // A program without types may return a boolean, which the record of a key must survive.
      transaction.request((writer) =>
        kind === 0
          ? JSON.parse(String(writer.remove(collection, idOf(number))))
          : writer.upsert(collection, idOf(number), { kind }, 'MERGE', () => false),
      );
      await a.replica.commit(transaction);
      transaction.close();
      while (a.replica.status.unsent > 0) await new Promise(setImmediate);
    }
    const site = openRedisSite({ url: redis.url, namespace: 'laws', logger: quiet });
    const id = a.replica.status.version[0]?.log ?? '';
    await eventually('a connection', () => site.log.head().then(Boolean, () => false));
    const entries = await site.log.read(id, 0, 500);
    await site.close();
    const log = { read: async (_: string, after: number) => entries.filter(({ last }) => last > after).slice(0, 7) };
    const empty = () => prefixAt({ log: id, position: 0, mark: markAtStart(id) });
    const advance = (prefix: Prefix, count = 0) => {
      for (const entry of entries.filter(({ last }) => last > prefix.head.position).slice(0, count)) {
        for (const transaction of atOnce(prefix.prepare(entry)).transactions) prefix.put(transaction);
        prefix.advance(entry);
      }
      return prefix;
    };
    const hex = (bytes: Uint8Array) => Buffer.from(bytes).toString('hex');
    const contents = (prefix: Prefix) => ({
      head: prefix.head,
      events: [...prefix.events.chunks(1_000)].flat().map(({ id, state }) => [id, hex(encodeDocument(state))]),
      keys: prefix.idempotencyKeys.blocksFrom(0).map(({ bytes }) => hex(bytes)),
      states: [...prefix.documents.statesAfter(undefined)].map(({ state, ...key }) => [
        key,
        hex(encodeDocument(state)),
      ]),
      removals: [...prefix.documents.removals()].map(({ collection, id, position }) => [collection, id, position]),
    });
    const plans = fc.array(fc.record({ between: fc.nat(25), during: fc.array(fc.nat(2)) }), {
      minLength: 2,
      maxLength: 12,
    });
    const reused = new Set<string>();

    await fc.assert(
      fc.property(plans, fc.integer({ min: 1, max: 12 }), async (plan, chunkDocuments) => {
        const [bucket, prefix] = [new MemoryBucket(), empty()];
        let before: Generation | undefined;
        for (const { between, during } of plan) {
          advance(prefix, between);
          const [listing, counts] = [await listBucket(bucket), [...during]];
          const generation = await writeToBucket({
            ...{ bucket, log, timers, prefix, chunkDocuments, name: newSecret(random), logBytes: 0 },
            base: before && { generation: before, objects: listing.objects },
            step: async () => void advance(prefix, counts.pop()),
          });
          const manifest = { generation, before, closedLogs: [] };
          await sweep({ bucket, listing, manifest, loading: [], graceMilliseconds: 0, step: async () => {} });

          const loaded = await loadCopy(loading, bucket, manifest);
          expect(contents(loaded)).toEqual(
            contents(advance(empty(), entries.findIndex(({ last }) => last === loaded.head.position) + 1)),
          );
          expect(loaded.head).toEqual(generation.bucket?.end);
          expect([...bucket.objects.keys()].filter((key) => key.endsWith('/table'))).toHaveLength(before ? 2 : 1);
          for (const { generation: by, content } of (await readTable(bucket, id, generation.name)).rows)
            if (by !== generation.name) reused.add(content.kind);
          before = generation;
        }
      }),
      { seed, numRuns: scaled(15) },
    );
    expect(reused).toEqual(new Set(['range', 'keys', 'events']));
  });
});
