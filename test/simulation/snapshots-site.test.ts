/** Snapshots of a simulated site: replicas write and load them, and trim the log, in virtual time. */
import { describe, expect, it } from 'vitest';
import { snapshotLimits } from '../../common/limits/snapshots.ts';
import type { UpdateOperation } from '../../replica/crdt/writes.ts';
import type { LiveEvent } from '../../replica/replica.ts';
import type { DocumentWriter } from '../../replica/transaction.ts';
import { there } from '../servers/there.ts';
import { SimulatedReplica, simulate, upserting } from './site.ts';
import { problemOfStored } from './stored.ts';
import type { World } from './world.ts';

/** Any write makes a snapshot due at the next heartbeat, and the log is trimmed without delay. */
const often = { snapshotMinimumBytes: 1, newLogKeepMilliseconds: 0, leaseMilliseconds: 500 };

const removing = (collection: string, id: string) => (writer: DocumentWriter) =>
  writer.remove(collection, id) ? ['removed'] : [];

const count = { kind: 'increment', path: ['count'], by: 1 } as const;
const reset = { kind: 'remove', path: ['count'] } as const;
const counting =
  (id: string, ...operations: readonly UpdateOperation[]) =>
  (writer: DocumentWriter) => {
    writer.upsert('numbers', id, {}, 'MERGE', () => false);
    return writer.update('numbers', id, operations, () => false);
  };

const generations = (world: World) => [...world.server.redis.snapshots.contents.listed.keys()];
const manifestOf = (world: World) => world.server.redis.snapshots.manifest();
const logBytes = (world: World) => world.server.redis.logBytes;

/** Adds a replica, and waits until it is ready. */
async function joined(world: World): Promise<SimulatedReplica> {
  const replica = new SimulatedReplica(world, world.addMachine({ disk: false }));
  replica.start();
  await world.run(() => replica.machine.serving !== undefined, 30_000);
  return replica;
}

/** Writes until the manifest has named the given number of new generations. */
async function writeOver(world: World, replica: SimulatedReplica, count: number): Promise<void> {
  const named = new Set([manifestOf(world)?.generation.name]);
  for (let number = 0; named.size <= count; number += 1) {
    await replica.upsert('numbers', { _id: `${number % 20}`, number });
    await world.run(() => false, 100);
    named.add(manifestOf(world)?.generation.name);
  }
}

describe('P29: a replica that starts', () => {
  it('reads the snapshot and the tail of the trimmed log', async () => {
    const { a, world, settle } = await simulate({ seed: 41, snapshots: often });
    await a.upsert('cars', { _id: 'vw', doors: 4, make: 'VW' });
    await a.upsert('cars', { _id: 'bmw', doors: 2 });
    await world.until(a.send(removing('cars', 'bmw')));
    await writeOver(world, a, 3);

    const c = await joined(world);
    await settle();

    expect(world.server.redis.trimmedUpTo).toBeGreaterThan(2);
    expect(c.read('cars', 'vw')).toEqual({ doors: 4, make: 'VW' });
    expect(c.read('cars', 'bmw')).toBeUndefined();
    expect(c.replica.status.documentCount).toBe(a.replica.status.documentCount);
    expect(await problemOfStored(world.server.redis, world.oracle)).toBeUndefined();
  });

  it('starts over if the log is trimmed past it, says so, and succeeds', async () => {
    const snapshots = { ...often, chunkKeepMilliseconds: 60_000 };
    const { a, world, settle } = await simulate({ seed: 42, snapshots, isTraced: true });
    await writeOver(world, a, 1);
    const c = new SimulatedReplica(world, world.addMachine({ disk: false }));
    // Replica c loads more slowly than the others write and trim.
    c.machine.link.conditions.latency = [400, 500];
    c.start();

    await writeOver(world, a, 15);
    c.machine.link.conditions.latency = [1, 2];
    await settle();

    expect(world.trace.lines).toContainEqual(expect.stringMatching(/m3 +says: the log was trimmed .* starts over/));
    expect(c.replica.status.ready).toBe(true);
    expect(c.replica.status.documentCount).toBe(a.replica.status.documentCount);
  });
});

describe('a generation of many chunks', () => {
  it('has all documents that are written, added and removed meanwhile, each in its chunk', async () => {
    for (let seed = 90; seed < 100; seed += 1) {
      const { a, b, world, settle } = await simulate({ seed, snapshots: { ...often, chunkDocuments: 2 } });
      for (let number = 0; number < 30; number += 1) await a.upsert('numbers', { _id: `${number}`, number });
      const before = manifestOf(world)?.generation.name;

      for (let number = 0; manifestOf(world)?.generation.name === before; number += 1) {
        const writer = number % 2 === 0 ? a : b;
        const some = `${(number * 7) % 30}`;
        if (number % 4 === 0) await writer.upsert('numbers', { _id: `new ${number}`, number });
        else if (number % 4 === 1) await writer.upsert('numbers', { _id: `${number % 30}`, number });
        else if (number % 4 === 2) await world.until(writer.send(removing('numbers', some)));
        else {
          // If the first of these were applied again after the second, it would reset what the second counted.
          await world.until(writer.send(counting(some, reset, count, reset, count)));
          await world.until(writer.send(counting(some, count)));
        }
      }

      expect(manifestOf(world)?.generation.chunks).toBeGreaterThan(5);
      expect(await problemOfStored(world.server.redis, world.oracle)).toBeUndefined();
      await settle();
      expect(await problemOfStored(world.server.redis, world.oracle)).toBeUndefined();
    }
  });
});

describe('a generation of more chunks than are listed at once', () => {
  it('is listed with all of them, and deleted with all of them', async () => {
    const { a, world } = await simulate({ seed: 102, snapshots: { ...often, chunkDocuments: 1 } });
    const ids = Array.from({ length: snapshotLimits.chunksListedAtOnce + 1 }, (_, index) => `${index}`);
    await world.until(a.send(...ids.map((_id) => upserting('cars', { _id }))));
    await world.run(() => manifestOf(world) !== undefined, 10_000);
    const { name = '', chunks = 0 } = manifestOf(world)?.generation ?? {};
    expect(chunks).toBeGreaterThan(snapshotLimits.chunksListedAtOnce);

    await writeOver(world, a, 2);
    await world.run(() => !generations(world).includes(name), 10_000);

    const { chunks: stored } = world.server.redis.snapshots.contents;
    expect([...stored.keys()].filter((key) => key.startsWith(name))).toEqual([]);
  });
});

describe('a first generation of large documents', () => {
  it('has more chunks than for as many small ones, so that no chunk takes a long turn', async () => {
    const minimum = 4 * snapshotLimits.chunkBytes;
    const { a, world } = await simulate({ seed: 101, snapshots: { ...often, snapshotMinimumBytes: minimum } });
    const text = 'x'.repeat(snapshotLimits.chunkBytes / 2);
    for (let number = 0; number < 10; number += 1) await a.upsert('texts', { _id: `${number}`, text });
    await world.run(() => manifestOf(world) !== undefined, 10_000);

    expect(manifestOf(world)?.generation.chunks).toBeGreaterThanOrEqual(4);
    expect(await problemOfStored(world.server.redis, world.oracle)).toBeUndefined();
  });
});

describe('an unusable chunk', () => {
  it('makes a starting replica load the previous generation, and another replica write a new one', async () => {
    const { a, world, settle } = await simulate({ seed: 43, snapshots: often });
    await writeOver(world, a, 2);
    await settle();
    const lost = manifestOf(world)?.generation.name ?? '';
    world.server.redis.snapshots.deleteChunk(lost, 0);

    const c = await joined(world);
    await world.run(() => manifestOf(world)?.generation.name !== lost, 10_000);
    await settle();

    expect(c.replica.status.documentCount).toBe(a.replica.status.documentCount);
    expect(manifestOf(world)?.generation.name).not.toBe(lost);
    expect(manifestOf(world)?.before?.name).not.toBe(lost);
    expect(await problemOfStored(world.server.redis, world.oracle)).toBeUndefined();
  });

  it('in both generations makes a starting replica wait until a running one has written another', async () => {
    const { a, world, settle } = await simulate({ seed: 44, snapshots: often });
    await writeOver(world, a, 3);
    await settle();
    const { generation, before } = manifestOf(world) ?? {};
    for (const name of [generation?.name, before?.name]) world.server.redis.snapshots.deleteChunk(name ?? '', 0);

    const c = await joined(world);
    await settle();

    expect(c.replica.status.documentCount).toBe(a.replica.status.documentCount);
    expect(manifestOf(world)?.generation.name).not.toBe(generation?.name);
  });

  it('may be one with damaged bytes', async () => {
    const { a, world, settle } = await simulate({ seed: 45, snapshots: often });
    await writeOver(world, a, 2);
    await settle();
    const lost = manifestOf(world)?.generation.name ?? '';
    world.server.redis.snapshots.putChunk(lost, 0, Buffer.from('no chunk'), 1e9);

    const c = await joined(world);
    await settle();

    expect(c.replica.status.documentCount).toBe(a.replica.status.documentCount);
  });

  it('in a newer format stops the start with its name, and no replica writes another', async () => {
    const { a, world, settle, pass } = await simulate({ seed: 51, snapshots: often });
    await writeOver(world, a, 2);
    await settle();
    await pass(2_000);
    const { generation } = manifestOf(world) ?? {};
    world.server.redis.snapshots.putChunk(generation?.name ?? '', 0, Buffer.from('2\nwhatever\n'), 1e9);

    const c = new SimulatedReplica(world, world.addMachine({ disk: false }));
    c.start();
    await pass(10_000);

    expect(c.replica.status.ready).toBe(false);
    expect(c.replica.status.problem).toMatch(/a chunk of the snapshot is of format 2/);
    expect(manifestOf(world)?.generation.name).toBe(generation?.name);
  });

  it('is not the only reason for a new generation: a replica that cannot read a log entry requests one, too', async () => {
    const { a, b, world, settle, pass } = await simulate({
      seed: 46,
      snapshots: { ...often, snapshotMinimumBytes: 1e9 },
    });
    await a.upsert('cars', { _id: 'vw', doors: 4 });
    await settle();
    Object.assign(b.machine.link.conditions, { lostMessages: 1 });
    await a.upsert('cars', { _id: 'vw', doors: 5 });
    world.server.redis.damageEntry(2);
    await a.upsert('cars', { _id: 'vw', doors: 6 });
    await pass(3_000);
    expect(b.replica.status.problem).toMatch(/cannot be read past position 1/);

    Object.assign(b.machine.link.conditions, { lostMessages: 0 });
    await settle();

    expect(b.read('cars', 'vw')).toEqual({ doors: 6 });
    expect(b.replica.status.problem).toBeUndefined();
    const c = await joined(world);
    expect(c.read('cars', 'vw')).toEqual({ doors: 6 });
  });
});

describe('a running replica that the log was trimmed past', () => {
  async function trimmedPast(seed: number) {
    const site = await simulate({ seed, snapshots: often });
    const { a, b, world } = site;
    await a.upsert('cars', { _id: 'vw', doors: 4 });
    await a.upsert('cars', { _id: 'bmw', doors: 2 });
    await a.upsert('cars', { _id: 'opel', doors: 5 });
    await site.settle();
    await b.cutOff();
    return { ...site, writeMeanwhile: () => writeOver(world, a, 4) };
  }

  it('swaps its state in one turn, with one event for each live query, and open views keep their version', async () => {
    const { a, b, world, settle, writeMeanwhile } = await trimmedPast(47);
    const events: LiveEvent[] = [];
    const definition = { collection: 'cars', filter: undefined, order: [], first: undefined };
    b.replica.live(definition, (event) => events.push(event));
    using view = b.replica.read();
    await a.upsert('cars', { _id: 'vw', doors: 3 });
    await world.until(a.send(removing('cars', 'bmw')));
    await a.upsert('cars', { _id: 'kia', doors: 4 });
    await writeMeanwhile();

    b.mend();
    await settle();

    expect(world.server.redis.trimmedUpTo).toBeGreaterThan(3);
    expect(events.map(({ change }) => Array.from(change.after, ({ id }) => id).toSorted())).toEqual([
      ['kia', 'opel', 'vw'],
    ]);
    expect(events[0]?.change).toMatchObject({
      removed: [{ id: 'bmw', reason: 'REMOVED' }],
      updated: [{}],
      inserted: [{}],
    });
    expect(Array.from(view.all('cars'), ({ id }) => id).toSorted()).toEqual(['bmw', 'opel', 'vw']);
    expect(view.count('cars')).toBe(3);
    expect([b.read('cars', 'vw'), b.read('cars', 'bmw')]).toEqual([{ doors: 3 }, undefined]);
  });

  it('appends its journaled transactions, and others reach its token', async () => {
    const { a, b, settle, writeMeanwhile } = await trimmedPast(48);
    const token = await b.upsert('cars', { _id: 'vw', colour: 'red' });
    await a.upsert('cars', { _id: 'vw', doors: 3 });
    await writeMeanwhile();

    b.mend();
    await settle();
    await a.waitFor(token);

    expect(a.read('cars', 'vw')).toEqual({ doors: 3, colour: 'red' });
    expect(b.read('cars', 'vw')).toEqual({ doors: 3, colour: 'red' });
    expect(b.replica.status).toMatchObject({ unsent: 0, problem: undefined, connected: true });
  });

  it('P41: does not treat writes as too late that a copy of its disk appended meanwhile, and always shows them', async () => {
    const { a, b, world, settle, pass } = await simulate({ seed: 900_158, snapshots: often });
    await a.cutOff();
    await a.upsert('cars', { _id: 'vw', doors: 4 });
    const copy = new SimulatedReplica(world, world.addMachine({ disk: true }));
    copy.machine.useDisk(there(a.machine.disk, 'disk').contents);
    copy.start();
    await world.run(() => b.read('cars', 'vw') !== undefined, 10_000);
    await writeOver(world, b, 4);
    const events: LiveEvent[] = [];
    a.replica.live({ collection: 'cars', filter: undefined, order: [], first: undefined }, (event) =>
      events.push(event),
    );

    a.mend();
    await pass(2_000);
    await settle();

    expect(world.server.redis.trimmedUpTo).toBeGreaterThan(2);
    expect(a.replica.counters.transactionsLate).toBe(0);
    expect(a.machine.disk?.contents.tooLate).toEqual([]);
    expect(events.flatMap(({ change }) => change.removed)).toEqual([]);
    expect(a.read('cars', 'vw')).toEqual({ doors: 4 });
  });
});

describe('the log', () => {
  it('stays bounded under any number of writes, and so do the snapshots', async () => {
    const { a, world, settle } = await simulate({ seed: 49, snapshots: { ...often, snapshotMinimumBytes: 5_000 } });

    let most = 0;
    for (let number = 0; number < 400; number += 1) {
      await a.upsert('numbers', { _id: `${number % 5}`, number });
      await world.run(() => false, 20);
      most = Math.max(most, logBytes(world));
    }
    await settle();

    expect(world.server.redis.trimmedUpTo).toBeGreaterThan(200);
    // Writes within one heartbeat and one lease come on top of the limit.
    expect(most).toBeLessThan(80_000);
    expect(generations(world)).toHaveLength(2);
    expect(await problemOfStored(world.server.redis, world.oracle)).toBeUndefined();
  });

  it('is kept for a while if it began on an empty Redis', async () => {
    const { a, world } = await simulate({ seed: 50, snapshots: { ...often, newLogKeepMilliseconds: 20_000 } });
    await writeOver(world, a, 4);
    expect(world.scheduler.now).toBeLessThan(20_000);
    expect(world.server.redis.trimmedUpTo).toBe(0);

    await world.run(() => world.scheduler.now > 21_000, 30_000);
    await writeOver(world, a, 2);
    await world.run(() => world.server.redis.trimmedUpTo > 0, 10_000);

    expect(world.server.redis.trimmedUpTo).toBeGreaterThan(0);
  });
});

describe('a writer that dies', () => {
  it('leaves nothing behind after a death at any step, and another one takes over', async () => {
    for (let calls = 1; calls <= 12; calls += 1) {
      const { a, b, world, settle } = await simulate({
        seed: 60 + calls,
        snapshots: { ...often, chunkKeepMilliseconds: 1_000 },
      });
      for (let number = 0; number < 5; number += 1) await a.upsert('numbers', { _id: `${number}`, number });
      a.machine.running?.process.dieAtCall(calls, calls % 2 === 0);
      await world.run(() => a.machine.running === undefined, 5_000);

      await writeOver(world, b, 3);
      await settle();

      const named = [manifestOf(world)?.generation.name, manifestOf(world)?.before?.name];
      expect(generations(world).toSorted()).toEqual(named.toSorted());
      const chunks = [...world.server.redis.snapshots.contents.chunks].filter(
        ([, { until }]) => until > world.scheduler.now,
      );
      expect(new Set(chunks.map(([key]) => key.split(' ')[0]))).toEqual(new Set(named));
      expect(await problemOfStored(world.server.redis, world.oracle)).toBeUndefined();
    }
  });

  it('does no harm if it was only paused, and resumes after another one has finished', async () => {
    for (let wait = 0; wait < 8; wait += 1) {
      const { a, b, world, settle, pass } = await simulate({ seed: 80 + wait, snapshots: often });
      for (let number = 0; number < 5; number += 1) await a.upsert('numbers', { _id: `${number}`, number });
      // Pauses the writer after it took the lease, and a little later in each round of this loop.
      await world.run(() => world.server.redis.snapshots.contents.leases.size > 0, 5_000);
      const [paused, other] = a.machine.running?.process ? [a, b] : [b, a];
      await pass(wait);
      paused.machine.running?.process.freeze();
      await writeOver(world, other, 3);
      paused.machine.running?.process.resume();
      await settle();

      expect(await problemOfStored(world.server.redis, world.oracle)).toBeUndefined();
      expect(generations(world)).toHaveLength(2);
      expect((await joined(world)).replica.status.documentCount).toBe(other.replica.status.documentCount);
    }
  });
});
