/** The simulated disk passes the contract suite of tables, as LMDB does. Replicas start from their checkpoints. */
import { describe, expect, it } from 'vitest';
import { snapshotLimits } from '../../common/limits/snapshots.ts';
import { turnLimits } from '../../common/limits/turns.ts';
import { describeLastingTables, type TablesUnderTest } from '../../replica/contracts/table.ts';
import type { DocumentTable } from '../../replica/table/table.ts';
import { Disk, emptyDisk, SimulatedJournal } from './disk.ts';
import { Process } from './process.ts';
import { Random } from './random.ts';
import { Scheduler } from './scheduler.ts';
import { emptyServer } from './server.ts';
import { evicting, simulate, upserting } from './site.ts';

describeLastingTables('tables on the simulated disk', async () => underTest(new Disk()));

function underTest(disk: Disk): TablesUnderTest {
  const scheduler = new Scheduler(() => {});
  const process = new Process('m1', scheduler, { now: () => 0, rate: 1 }, () => {});
  const { tables } = new SimulatedJournal(disk, process, scheduler, new Random(1), () => {});
  const soon = async <Result>(promise: Promise<Result>): Promise<Result> => {
    await scheduler.run(() => false, 1_000);
    return await promise;
  };
  const atOnce = (table: DocumentTable): DocumentTable => ({
    removals: table.removals,
    get: (collection, id) => table.get(collection, id),
    ids: (collection, after, limit) => table.ids(collection, after, limit),
    states: (collection, after, bytes) => table.states(collection, after, bytes),
    collections: () => table.collections(),
    indexRecord: (number) => table.indexRecord(number),
    indexRecords: (from, limit) => table.indexRecords(from, limit),
    write: (change) => soon(table.write(change)),
  });
  return {
    tables: {
      ...tables,
      load: async () => {
        const loaded = await soon(tables.load());
        return loaded && { ...loaded, table: atOnce(loaded.table) };
      },
      begin: () => atOnce(tables.begin()),
    },
    reopen: async () => underTest(disk),
    [Symbol.asyncDispose]: async () => {},
  };
}

/** Checkpoints are never due. */
const never = { keepMilliseconds: 1e9 };

/** Completes the checkpoint of replica a, and restarts a so that it writes no later one. */
async function keepNoMore({ a, world, settle, pass }: Awaited<ReturnType<typeof simulate>>): Promise<void> {
  await settle();
  await pass(2_000);
  world.snapshotTiming = never;
  a.crash();
  a.start();
  await world.run(() => a.machine.serving !== undefined, 30_000);
}

describe('P33: a replica with a disk', () => {
  it('starts from its checkpoint, and reads only the tail of the log', async () => {
    const { a, b, settle, pass } = await simulate({ seed: 31 });
    for (let number = 0; number < 20; number += 1) await a.upsert('cars', { _id: `${number}`, number });
    await settle();
    await pass(2_000);
    a.crash();
    for (let number = 20; number < 25; number += 1) await b.upsert('cars', { _id: `${number}`, number });
    expect(a.machine.disk?.contents.kept.whole?.head.position).toBe(20);

    a.start();
    await settle();

    expect(a.replica.status.documentCount).toBe(25);
    // The start itself read the five missing transactions; none was applied after it.
    expect(a.replica.counters.transactionsApplied).toBe(0);
    expect(a.machine.disk?.contents.kept.documents.size).toBeGreaterThanOrEqual(20);
  });

  it('starts without its site, serves its checkpoint, takes writes, and says that it is not connected', async () => {
    const { a, b, world, settle, pass } = await simulate({ seed: 32 });
    await a.upsert('cars', { _id: 'vw', doors: 4 });
    await settle();
    await pass(2_000);
    a.crash();
    world.cut(a.machine);
    await b.upsert('cars', { _id: 'vw', make: 'VW' });

    a.start();
    await world.run(() => a.machine.serving !== undefined, 30_000);
    expect(a.replica.status).toMatchObject({ ready: true, connected: false });
    expect(a.read('cars', 'vw')).toEqual({ doors: 4 });
    await a.upsert('cars', { _id: 'vw', doors: 5 });
    expect(a.replica.status.unsent).toBe(1);

    a.mend();
    await settle();

    expect(a.replica.status).toMatchObject({ ready: true, connected: true, unsent: 0, problem: undefined });
    for (const replica of [a, b]) expect(replica.read('cars', 'vw')).toEqual({ doors: 5, make: 'VW' });
  });

  it('also shows its journaled transactions when it starts without its site', async () => {
    const { a, world, settle } = await simulate({ seed: 33 });
    await a.upsert('cars', { _id: 'vw', doors: 4 });
    await settle();
    await a.cutOff();
    await a.upsert('cars', { _id: 'vw', doors: 5 });
    a.crash();

    a.start();
    await world.run(() => a.machine.serving !== undefined, 30_000);

    expect(a.read('cars', 'vw')).toEqual({ doors: 5 });
    expect(a.replica.status).toMatchObject({ connected: false, unsent: 1 });
  });

  it('stores the state that a write saw before the write is journaled, so that a start without the site shows both', async () => {
    const { a, world, settle, pass } = await simulate({ seed: 36 });
    await settle();
    await pass(2_000);
    a.crash();
    world.snapshotTiming = never;
    a.start();
    await world.run(() => a.machine.serving?.replica.status.connected === true, 30_000);
    await a.upsert('cars', { _id: 'vw', doors: 4 });
    expect(a.machine.disk?.contents.kept.whole?.head.position ?? 0).toBe(0);
    await a.cutOff();
    await a.upsert('cars', { _id: 'vw', make: 'VW' });
    expect(a.machine.disk?.contents.kept.whole?.head.position).toBe(1);
    a.crash();

    a.start();
    await world.run(() => a.machine.serving !== undefined, 30_000);

    expect(a.read('cars', 'vw')).toEqual({ doors: 4, make: 'VW' });
  });

  it('P48: appends transactions that it had applied before a crash, if the log was rolled back and was healed meanwhile', async () => {
    const { a, b, world, settle, pass } = await simulate({ seed: 38 });
    await b.waitFor(await a.upsert('cars', { _id: 'vw', doors: 4 }));
    const saved = world.server.save();
    await a.cutOff();
    await b.upsert('cars', { _id: 'vw', make: 'VW' });
    await b.upsert('cars', { _id: 'bmw' });
    await pass(2_000);
    b.crash();
    world.rollBack(saved);
    a.mend();
    await a.upsert('cars', { _id: 'vw', doors: 5 });
    // Replica a has the log as it was before the writes of b, and begins another log with that.
    world.rollBack(emptyServer);
    await world.run(() => a.replica.status.version[0]?.log.endsWith('-grown') === true, 20_000);

    b.start();
    await settle();

    for (const one of [a, b]) {
      expect(one.replica.status).toMatchObject({ connected: true, problem: undefined });
      expect(['vw', 'bmw'].map((id) => one.read('cars', id))).toEqual([{ doors: 5, make: 'VW' }, {}]);
    }
  });

  it('writes a checkpoint soon after every large number of changes', async () => {
    const { a, world, settle } = await simulate({ seed: 37 });
    a.crash();
    world.snapshotTiming = never;
    a.start();
    await settle();
    // One more document has the marks (P100).
    const kept = () => (a.machine.disk?.contents.kept.documents.size ?? 0) - 1;

    for (let time = 1; time <= 3; time += 1) {
      const ids = Array.from({ length: snapshotLimits.checkpointDocuments }, (_, index) => `${time} ${index}`);
      await world.until(a.send(...ids.map((_id) => upserting('cars', { _id }))));
      await world.run(() => kept() === time * snapshotLimits.checkpointDocuments, 10_000);
      expect(kept()).toBe(time * snapshotLimits.checkpointDocuments);
    }
  });

  it('writes the first checkpoint in parts, and starts from it', async () => {
    const { a, b, world, settle } = await simulate({ seed: 39 });
    const text = 'x'.repeat(turnLimits.entryBytesPerTurn / 4);
    for (let number = 0; number < 12; number += 1) await b.upsert('cars', { _id: `${number}`, text });
    await settle();
    a.crash();
    world.replaceDisk(a.machine, emptyDisk);
    const { kept: nothing } = emptyDisk;
    const kept = () => a.machine.disk?.contents.kept ?? nothing;
    const anew = () => a.machine.disk?.contents.keptAnew ?? nothing;

    a.start();
    await world.run(() => anew().runs.length > 0, 30_000);
    expect([kept(), anew().whole]).toEqual([nothing, undefined]);
    expect(anew().runs.length).toBeLessThan(3);
    await world.run(() => kept().whole !== undefined, 30_000);
    expect(kept().runs.map(({ last }) => last)).toEqual([4, 8, 12]);

    a.crash();
    a.start();
    await settle();
    expect(a.replica.status.documentCount).toBe(12);
    expect(a.replica.counters.transactionsApplied).toBe(0);
  });

  it('keeps its former checkpoint until the next one is complete, whatever happens to Redis', async () => {
    const { a, b, world, settle, pass } = await simulate({ seed: 40 });
    // More than are written at once.
    const ids = Array.from({ length: snapshotLimits.chunkDocuments + 1 }, (_, index) => `${index}`);
    await world.until(a.send(...ids.map((_id) => upserting('cars', { _id }))));
    await settle();
    await pass(2_000);
    world.rollBack(emptyServer);
    const isWritingAnew = () => a.machine.disk?.contents.keptAnew !== undefined;
    await world.run(isWritingAnew, 30_000);
    expect(isWritingAnew()).toBe(true);

    for (const replica of [a, b]) replica.crash();
    world.replaceDisk(b.machine, emptyDisk);
    world.rollBack(emptyServer);
    for (const replica of [a, b]) replica.start();
    await settle();

    for (const { replica } of [a, b])
      expect(replica.status).toMatchObject({ documentCount: ids.length, problem: undefined });
  });

  it('hides an evicted document once the last write before the eviction comes from the log', async () => {
    const site = await simulate({ seed: 34 });
    const { a, world, settle } = site;
    await a.upsert('cars', { _id: 'vw', doors: 4 });
    await keepNoMore(site);
    await a.upsert('cars', { _id: 'vw', doors: 5 });
    await world.until(a.send(evicting('cars', 'vw')));
    a.crash();
    world.cut(a.machine);

    a.start();
    await world.run(() => a.machine.serving !== undefined, 30_000);
    expect(a.read('cars', 'vw')).toEqual({ doors: 4 });
    a.mend();
    await settle();

    expect(a.read('cars', 'vw')).toBeUndefined();
  });

  it('keeps an evicted document hidden until the later write that shows it again comes from the log', async () => {
    const site = await simulate({ seed: 41 });
    const { a, b, world, settle } = site;
    await a.upsert('cars', { _id: 'vw', doors: 4 });
    await world.until(a.send(evicting('cars', 'vw')));
    await keepNoMore(site);
    await b.upsert('cars', { _id: 'vw', doors: 5 });
    await settle();
    expect(a.read('cars', 'vw')).toEqual({ doors: 5 });
    a.crash();
    world.cut(a.machine);

    a.start();
    await world.run(() => a.machine.serving !== undefined, 30_000);
    expect(a.read('cars', 'vw')).toBeUndefined();
    a.mend();
    await settle();

    expect(a.read('cars', 'vw')).toEqual({ doors: 5 });
  });

  it('keeps a document hidden that was evicted twice, when the last write before the first eviction comes from the log', async () => {
    const site = await simulate({ seed: 2_005_944 });
    const { a, world, settle } = site;
    await a.upsert('cars', { _id: 'vw', doors: 4 });
    await keepNoMore(site);
    await a.upsert('cars', { _id: 'vw', doors: 5 });
    await world.until(a.send(evicting('cars', 'vw')));
    a.crash();
    world.cut(a.machine);
    a.start();
    await world.run(() => a.machine.serving !== undefined, 30_000);
    await a.upsert('cars', { _id: 'vw', doors: 6 });
    await world.until(a.send(evicting('cars', 'vw')));

    a.mend();
    await settle();

    expect(a.read('cars', 'vw')).toBeUndefined();
  });

  it('loads the snapshot if the log was trimmed past its checkpoint', async () => {
    const snapshots = { snapshotMinimumBytes: 1, newLogKeepMilliseconds: 0, leaseMilliseconds: 500 };
    const { a, b, world, settle, pass } = await simulate({ seed: 35, snapshots });
    await a.upsert('cars', { _id: 'vw', doors: 4 });
    await pass(2_000);
    a.crash();
    for (let number = 0; number < 100; number += 1) {
      await b.upsert('numbers', { _id: `${number % 20}`, number });
      await pass(100);
    }

    a.start();
    await settle();
    await pass(2_000);

    expect(world.server.redis.trimmedUpTo).toBeGreaterThan(50);
    expect(a.replica.status.documentCount).toBe(21);
    expect(a.machine.disk?.contents.kept.whole?.head.position).toBe(101);
  });
});
