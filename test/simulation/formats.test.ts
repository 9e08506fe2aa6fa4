/** Two versions in one site: the old one reads only the first format of a site, and the new one also the second. */
import { describe, expect, it } from 'vitest';
import { decodeEntry } from '../../replica/log/entry.ts';
import { batchFormatIn, formerReads, newReads } from '../replica/former-version.ts';
import { emptyServer } from './server.ts';
import { fresh, type SimulatedReplica, simulate } from './site.ts';
import type { World } from './world.ts';

/** Any write makes a snapshot due at the next heartbeat. */
const often = { snapshotMinimumBytes: 1, newLogKeepMilliseconds: 0, chunkDocuments: 1 };

/** The distinct formats of the batches in the log. */
const written = (world: World): readonly number[] => [
  ...new Set(world.server.redis.stream.map(({ bytes }) => batchFormatIn(decodeEntry(bytes)))),
];

function processOf({ machine }: SimulatedReplica) {
  if (machine.running === undefined) throw new Error(`${machine.name} does not run`);
  return machine.running.process;
}

/** Stops the process cleanly, and starts one of another version in its place. */
async function become(world: World, { machine }: SimulatedReplica, reads: typeof newReads): Promise<void> {
  await world.until(world.stop(machine));
  machine.reads = reads;
  world.start(machine);
  await world.run(() => machine.serving?.replica.status.connected === true, 20_000);
}

describe('a site whose replicas are upgraded to a version with another format', () => {
  it('P83: is written in the new format once all replicas read it, and not before', async () => {
    const { world, a, b, pass, settle } = await simulate({ seed: 1, reads: formerReads });
    await a.upsert('cars', { _id: 'vw', n: 1 });
    await become(world, a, newReads);
    await pass(70_000);
    await a.upsert('cars', { _id: 'vw', n: 2 });
    await b.upsert('cars', { _id: 'bmw', n: 2 });
    expect([written(world), world.server.redis.format]).toEqual([[2], 1]);

    await become(world, b, newReads);
    await pass(70_000);
    expect(world.server.redis.format).toBe(2);
    await a.upsert('cars', { _id: 'vw', n: 3 });
    await b.upsert('cars', { _id: 'bmw', n: 3 });
    await settle();
    expect(written(world)).toEqual([2, 3]);
    expect([a, b].map((one) => [one.read('cars', 'vw'), one.read('cars', 'bmw')])).toEqual([
      [{ n: 3 }, { n: 3 }],
      [{ n: 3 }, { n: 3 }],
    ]);
  });

  it('P83: keeps its format if the newer replica was paused, and so heard nobody for longer', async () => {
    const { world, a, pass } = await simulate({ seed: 8, reads: formerReads });
    await become(world, a, newReads);
    await pass(70_000);
    const paused = processOf(a);
    // Each pause begins at another time between two heartbeats.
    for (const offset of [100, 300, 300, 300]) {
      await pass(offset);
      paused.freeze();
      await pass(70_000);
      paused.resume();
      await pass(5_000);
      expect(world.server.redis.format).toBe(1);
    }
  });

  it('P83: keeps its format if Redis was away for longer, and the newer replica is back first', async () => {
    const { world, a, b, pass } = await simulate({ seed: 9, reads: formerReads });
    await become(world, a, newReads);
    await pass(70_000);
    await b.cutOff();
    await a.cutOff();
    await pass(70_000);
    a.mend();
    await pass(5_000);
    b.mend();
    await pass(5_000);
    expect(world.server.redis.format).toBe(1);
  });

  it('P83: allows a return to the former version before that', async () => {
    const { world, a, b, pass, settle } = await simulate({ seed: 2, reads: formerReads });
    await become(world, a, newReads);
    await pass(70_000);
    await a.upsert('cars', { _id: 'vw', n: 1 });
    await become(world, a, formerReads);
    await become(world, b, newReads);
    await pass(70_000);
    await b.upsert('cars', { _id: 'vw', n: 2 });
    await settle();
    expect([written(world), world.server.redis.format, a.read('cars', 'vw')]).toEqual([[2], 1, { n: 2 }]);
  });

  it('P84: does not start the former version after that, gives the reason, and continues with the others', async () => {
    const { world, a, b, pass } = await simulate({ seed: 3, reads: formerReads });
    for (const one of [a, b]) await become(world, one, newReads);
    await pass(70_000);
    await a.upsert('cars', { _id: 'vw', n: 1 });
    expect(written(world)).toEqual([3]);
    await world.until(world.stop(b.machine));
    b.machine.reads = formerReads;
    world.start(b.machine);
    await pass(20_000);
    expect(b.machine.serving).toBeUndefined();
    expect(b.machine.refusal).toMatch(/the site is of format 2, which this version of Tideline does not know/);
    await a.upsert('cars', { _id: 'vw', n: 2 });

    world.crash(b.machine);
    b.machine.reads = newReads;
    world.start(b.machine);
    await world.run(() => b.machine.serving?.replica.status.connected === true, 20_000);
    expect(b.read('cars', 'vw')).toEqual({ n: 2 });
  });

  it('P84: takes no writes from a former version that was cut off and unheard, until that is upgraded', async () => {
    const { world, a, b, pass, settle } = await simulate({ seed: 4, reads: formerReads });
    await b.waitFor(await a.upsert('cars', { _id: 'vw', n: 1 }));
    await b.cutOff();
    await become(world, a, newReads);
    await pass(140_000);
    await a.upsert('cars', { _id: 'vw', n: 2 });
    expect(written(world)).toEqual([2, 3]);

    const entries = world.server.redis.stream.length;
    b.mend();
    await pass(20_000);
    await b.upsert('cars', { _id: 'bmw', n: 7 });
    await pass(5_000);
    expect(b.replica.status.problem).toMatch(/the site is of format 2/);
    expect([b.read('cars', 'bmw'), b.read('cars', 'vw'), b.replica.status.unsent]).toEqual([{ n: 7 }, { n: 1 }, 1]);
    expect(world.server.redis.stream.length).toBe(entries);

    world.crash(b.machine);
    b.machine.reads = newReads;
    world.start(b.machine);
    await world.run(() => b.machine.serving?.replica.status.connected === true, 30_000);
    await settle();
    expect([a.read('cars', 'bmw'), b.read('cars', 'vw')]).toEqual([{ n: 7 }, { n: 2 }]);
    const another = await fresh(world, newReads);
    expect([another.read('cars', 'bmw'), another.read('cars', 'vw')]).toEqual([{ n: 7 }, { n: 2 }]);
  });

  it('P90: has no snapshot that the former version cannot load while a replica has that version', async () => {
    const { world, a, b, pass } = await simulate({ seed: 6, reads: formerReads, snapshots: often });
    await become(world, a, newReads);
    const named = () => world.server.redis.snapshots.named;
    const before = named();
    await a.upsert('cars', { _id: 'vw', n: 1 });
    await pass(70_000);
    const former = await fresh(world, formerReads);
    expect([former.read('cars', 'vw'), named()]).toEqual([{ n: 1 }, before]);

    for (const one of [b, former]) await world.until(world.stop(one.machine));
    await pass(70_000);
    expect([world.server.redis.format, named()]).toEqual([2, before + 1]);
    expect((await fresh(world)).read('cars', 'vw')).toEqual({ n: 1 });
  });

  it('P90: can be healed by the new version so that the former one can load it', async () => {
    const { world, a, b } = await simulate({ seed: 7, reads: formerReads, snapshots: often });
    await become(world, a, newReads);
    for (const number of [1, 2, 3]) await a.upsert('cars', { _id: `${number}`, number });
    await world.until(world.stop(b.machine));
    world.rollBack(emptyServer);
    await world.run(() => world.server.redis.head() !== undefined && a.replica.status.connected, 60_000);
    await a.upsert('cars', { _id: '3', number: 4 });
    const former = await fresh(world, formerReads);
    expect(world.server.redis.format).toBe(1);
    expect(['1', '2', '3'].map((id) => former.read('cars', id))).toEqual([1, 2, 4].map((number) => ({ number })));
  });

  it('P83: reaches the new format again after Redis was lost', async () => {
    const { world, a, b, pass, settle } = await simulate({ seed: 5, reads: formerReads });
    for (const one of [a, b]) await become(world, one, newReads);
    await pass(70_000);
    await a.upsert('cars', { _id: 'vw', n: 1 });
    world.rollBack(emptyServer);
    await pass(70_000);
    await settle();
    expect(world.server.redis.format).toBe(2);
    await b.upsert('cars', { _id: 'vw', n: 2 });
    await settle();
    expect(a.read('cars', 'vw')).toEqual({ n: 2 });
  });
});
