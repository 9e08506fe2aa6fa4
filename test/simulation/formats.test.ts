/** Two versions in one site, which read different formats. */
import { describe, expect, it } from 'vitest';
import { baseFormat, type FormatRange, firstFormat } from '../../replica/log/formats.ts';
import { emptyServer } from './server.ts';
import { fresh, type SimulatedReplica, simulate } from './site.ts';
import type { World } from './world.ts';

const [olderFormat, nextFormat] = [baseFormat - 1, baseFormat + 1];
const olderReads: FormatRange = [firstFormat, olderFormat];
const presentReads: FormatRange = [firstFormat, baseFormat];
const nextReads: FormatRange = [firstFormat, nextFormat];

function processOf({ machine }: SimulatedReplica) {
  if (machine.running === undefined) throw new Error(`${machine.name} does not run`);
  return machine.running.process;
}

/** Stops the process cleanly, and starts one of another version in its place. */
async function become(world: World, { machine }: SimulatedReplica, reads: FormatRange): Promise<void> {
  await world.until(world.stop(machine));
  machine.reads = reads;
  world.start(machine);
  await world.run(() => machine.serving?.replica.status.connected === true, 20_000);
}

describe('a site with a format below the base format', () => {
  async function olderSite(seed: number) {
    const site = await simulate({ seed, reads: olderReads });
    await site.b.waitFor(await site.a.upsert('cars', { _id: 'vw', n: 1 }));
    expect(site.world.server.redis.format).toBe(olderFormat);
    return site;
  }

  it('has the base format before a new replica serves, and keeps its documents', async () => {
    const { world, a, b, settle } = await simulate({ seed: 10 });
    await b.waitFor(await a.upsert('cars', { _id: 'vw', n: 1 }));
    for (const { machine } of [a, b]) await world.until(world.stop(machine));
    world.server.redis.format = firstFormat;

    const c = await fresh(world);

    expect([world.server.redis.format, c.read('cars', 'vw')]).toEqual([baseFormat, { n: 1 }]);
    for (const one of [a, b]) one.start();
    await world.run(() => world.machines.every(({ serving }) => serving?.replica.status.connected), 20_000);
    await a.upsert('cars', { _id: 'vw', n: 2 });
    await settle();
    expect(c.read('cars', 'vw')).toEqual({ n: 2 });
  });

  it('starts no replica beside one that cannot read the base format, and says what to do', async () => {
    const { world, a, b, pass } = await olderSite(11);
    await world.until(world.stop(a.machine));
    a.machine.reads = presentReads;
    a.start();
    await pass(20_000);

    expect([a.machine.serving, world.server.redis.format]).toEqual([undefined, olderFormat]);
    expect(a.machine.refusal).toContain(`cannot read site format ${baseFormat}: ${b.machine.name}.`);
    expect(a.machine.refusal).toContain('stop all replicas');

    await b.upsert('cars', { _id: 'vw', n: 2 });
    await world.until(world.stop(b.machine));
    await world.run(() => a.machine.serving?.replica.status.connected === true, 20_000);
    expect([world.server.redis.format, a.read('cars', 'vw')]).toEqual([baseFormat, { n: 2 }]);
  });

  it('takes no write of a replica that has started without Redis, until the older one has left', async () => {
    const { world, a, b, pass } = await olderSite(12);
    await a.cutOff();
    await world.until(world.stop(a.machine));
    a.machine.reads = presentReads;
    a.start();
    await world.run(() => a.machine.serving !== undefined, 20_000);
    await a.upsert('cars', { _id: 'bmw', n: 7 });

    a.mend();
    await pass(20_000);
    await b.upsert('cars', { _id: 'vw', n: 2 });
    expect([world.server.redis.format, a.replica.status.unsent, b.replica.status.problem]).toEqual([
      olderFormat,
      1,
      undefined,
    ]);
    expect(a.replica.status.problem).toContain('stop all replicas');

    await become(world, b, presentReads);
    await pass(20_000);
    expect([world.server.redis.format, b.read('cars', 'bmw'), a.read('cars', 'vw')]).toEqual([
      baseFormat,
      { n: 7 },
      { n: 2 },
    ]);
  });
});

describe('a site whose replicas are upgraded to a version with another format', () => {
  it('P83: is written in the new format once all replicas read it, and not before', async () => {
    const { world, a, b, pass, settle } = await simulate({ seed: 1, reads: presentReads });
    await a.upsert('cars', { _id: 'vw', n: 1 });
    await become(world, a, nextReads);
    await pass(70_000);
    await a.upsert('cars', { _id: 'vw', n: 2 });
    await b.upsert('cars', { _id: 'bmw', n: 2 });
    expect(world.server.redis.format).toBe(baseFormat);

    await become(world, b, nextReads);
    await pass(70_000);
    expect(world.server.redis.format).toBe(nextFormat);
    await a.upsert('cars', { _id: 'vw', n: 3 });
    await b.upsert('cars', { _id: 'bmw', n: 3 });
    await settle();
    expect([a, b].map((one) => [one.read('cars', 'vw'), one.read('cars', 'bmw')])).toEqual([
      [{ n: 3 }, { n: 3 }],
      [{ n: 3 }, { n: 3 }],
    ]);
  });

  it('P83: keeps its format if the newer replica was paused, and so heard nobody for longer', async () => {
    const { world, a, pass } = await simulate({ seed: 8, reads: presentReads });
    await become(world, a, nextReads);
    await pass(70_000);
    const paused = processOf(a);
    // Each pause begins at another time between two heartbeats.
    for (const offset of [100, 300, 300, 300]) {
      await pass(offset);
      paused.freeze();
      await pass(70_000);
      paused.resume();
      await pass(5_000);
      expect(world.server.redis.format).toBe(baseFormat);
    }
  });

  it('P83: keeps its format if Redis was away for longer, and the newer replica is back first', async () => {
    const { world, a, b, pass } = await simulate({ seed: 9, reads: presentReads });
    await become(world, a, nextReads);
    await pass(70_000);
    await b.cutOff();
    await a.cutOff();
    await pass(70_000);
    a.mend();
    await pass(5_000);
    b.mend();
    await pass(5_000);
    expect(world.server.redis.format).toBe(baseFormat);
  });

  it('P83: allows a return to the former version before that', async () => {
    const { world, a, b, pass, settle } = await simulate({ seed: 2, reads: presentReads });
    await become(world, a, nextReads);
    await pass(70_000);
    await a.upsert('cars', { _id: 'vw', n: 1 });
    await become(world, a, presentReads);
    await become(world, b, nextReads);
    await pass(70_000);
    await b.upsert('cars', { _id: 'vw', n: 2 });
    await settle();
    expect([world.server.redis.format, a.read('cars', 'vw')]).toEqual([baseFormat, { n: 2 }]);
  });

  it('does not start the former version after that, gives the reason, and continues with the others', async () => {
    const { world, a, b, pass } = await simulate({ seed: 3, reads: presentReads });
    for (const one of [a, b]) await become(world, one, nextReads);
    await pass(70_000);
    await a.upsert('cars', { _id: 'vw', n: 1 });
    expect(world.server.redis.format).toBe(nextFormat);
    await world.until(world.stop(b.machine));
    b.machine.reads = presentReads;
    world.start(b.machine);
    await pass(20_000);
    expect(b.machine.serving).toBeUndefined();
    expect(b.machine.refusal).toContain(`the site is of format ${nextFormat}, which this version of Tideline does not`);
    await a.upsert('cars', { _id: 'vw', n: 2 });

    world.crash(b.machine);
    b.machine.reads = nextReads;
    world.start(b.machine);
    await world.run(() => b.machine.serving?.replica.status.connected === true, 20_000);
    expect(b.read('cars', 'vw')).toEqual({ n: 2 });
  });

  it('takes no writes from a former version that was cut off and unheard, until that is upgraded', async () => {
    const { world, a, b, pass, settle } = await simulate({ seed: 4, reads: presentReads });
    await b.waitFor(await a.upsert('cars', { _id: 'vw', n: 1 }));
    await b.cutOff();
    await become(world, a, nextReads);
    await pass(140_000);
    await a.upsert('cars', { _id: 'vw', n: 2 });
    expect(world.server.redis.format).toBe(nextFormat);

    const entries = world.server.redis.stream.length;
    b.mend();
    await pass(20_000);
    await b.upsert('cars', { _id: 'bmw', n: 7 });
    await pass(5_000);
    expect(b.replica.status.problem).toContain(`the site is of format ${nextFormat}`);
    expect([b.read('cars', 'bmw'), b.read('cars', 'vw'), b.replica.status.unsent]).toEqual([{ n: 7 }, { n: 1 }, 1]);
    expect(world.server.redis.stream.length).toBe(entries);

    world.crash(b.machine);
    b.machine.reads = nextReads;
    world.start(b.machine);
    await world.run(() => b.machine.serving?.replica.status.connected === true, 30_000);
    await settle();
    expect([a.read('cars', 'bmw'), b.read('cars', 'vw')]).toEqual([{ n: 7 }, { n: 2 }]);
    const another = await fresh(world, nextReads);
    expect([another.read('cars', 'bmw'), another.read('cars', 'vw')]).toEqual([{ n: 7 }, { n: 2 }]);
  });

  it('P83: reaches the new format again after Redis was lost', async () => {
    const { world, a, b, pass, settle } = await simulate({ seed: 5, reads: presentReads });
    for (const one of [a, b]) await become(world, one, nextReads);
    await pass(70_000);
    await a.upsert('cars', { _id: 'vw', n: 1 });
    world.rollBack(emptyServer);
    await pass(10_000);
    await settle();
    expect(world.server.redis.format).toBe(nextFormat);
    await b.upsert('cars', { _id: 'vw', n: 2 });
    await settle();
    expect(a.read('cars', 'vw')).toEqual({ n: 2 });
  });
});
