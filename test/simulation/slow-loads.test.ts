/** A replica loads from a slow bucket, while the site changes all chunks, trims its log and deletes old generations. */
import { describe, expect, it } from 'vitest';
import { BucketUnavailableError } from '../../common/errors.ts';
import { pause } from '../../replica/environment/timers.ts';
import type { Bucket } from '../../replica/log/bucket.ts';
import { there } from '../servers/there.ts';
import { BucketOperator } from './bucket-operator.ts';
import type { Process } from './process.ts';
import { SimulatedReplica, simulate, upserting } from './site.ts';

const ids = Array.from({ length: 10 }, (_, index) => `${index}`);

/** All replicas have one bucket, from which a chunk takes three seconds to arrive, one after the other. */
class SlowLine extends BucketOperator {
  /** The keys of the chunks that have arrived. */
  readonly arrived: string[] = [];
  isAway = false;
  #busy = Promise.resolve();

  override optionsOf(process: Process) {
    const bucket = there(this.buckets[0], 'bucket').over(process);
    const get: Bucket['get'] = async (key) => {
      if (!/\/\d+$/.test(key)) return bucket.get(key);
      this.#busy = this.#busy.then(() => pause(process.timers, 3_000));
      await this.#busy;
      if (this.isAway) throw new BucketUnavailableError('the line is down');
      this.arrived.push(key);
      return bucket.get(key);
    };
    return { snapshotBucket: { ...bucket, get } };
  }
}

async function busySite() {
  const site = await simulate({ seed: 1 });
  const { world, a, b, pass, settle } = site;
  const line = new SlowLine(world, 1, false);
  world.bucketOperator = line;
  const timing = { bucketLogBytes: 1, bucketGraceMilliseconds: 500, leaseMilliseconds: 1_000, chunkDocuments: 1 };
  world.snapshotTiming = timing;
  const restart = async (replica: SimulatedReplica) => {
    await world.until(world.stop(replica.machine));
    replica.start();
    await settle();
  };
  for (const replica of [a, b]) await restart(replica);
  let round = 0;
  const writeUntil = async (isDone: () => boolean) => {
    while (!isDone()) {
      round += 1;
      if (round > 200) throw new Error('the writes would go on for ever');
      await world.until(a.send(...ids.map((_id) => upserting('cars', { _id, round }))));
      await pass(500);
    }
  };
  await writeUntil(() => world.server.redis.trimmedUpTo > 0);
  return { ...site, line, restart, writeUntil };
}

const carsAt = (replica: SimulatedReplica) => ids.map((id) => replica.read('cars', id));

/** The keys of one generation's chunks, each once. */
function expectOneLoad(keys: readonly string[]): void {
  expect(keys.length).toBeGreaterThanOrEqual(ids.length);
  expect(new Set(keys.map((key) => key.split('/').at(-1))).size).toBe(keys.length);
}

describe('a slow load from the bucket', () => {
  it.each([true, false])('gets each chunk once, and ends while the writes go on (disk: %s)', async (disk) => {
    const { a, world, line, writeUntil, settle } = await busySite();
    const c = new SimulatedReplica(world, world.addMachine({ disk }));
    const begun = world.oracle.position;

    c.start();
    await writeUntil(() => c.replica.status.ready);
    await settle();

    expect(world.server.redis.trimmedUpTo).toBeGreaterThan(begun + 20);
    expectOneLoad(line.arrived);
    expect(carsAt(c)).toEqual(carsAt(a));
  });

  it('keeps its chunks while the bucket is away, and leaves nothing in the bucket or on its disk', async () => {
    const { a, world, line, writeUntil, settle, restart } = await busySite();
    const c = new SimulatedReplica(world, world.addMachine({ disk: true }));
    c.start();
    await writeUntil(() => line.arrived.length > 3);

    line.isAway = true;
    await writeUntil(() => c.replica.status.problem?.includes('the line is down') === true);
    line.isAway = false;
    await writeUntil(() => c.replica.status.ready);
    await writeUntil(() => !line.arrived.some((key) => line.buckets[0]?.original(key)));
    await settle();
    // A page of the log in the table would count as damage, and cause a second load.
    await restart(c);

    expectOneLoad(line.arrived);
    expect(carsAt(c)).toEqual(carsAt(a));
  });

  it('also ends at a running replica that the log was trimmed past', async () => {
    const { a, b, world, line, writeUntil, settle } = await busySite();
    await b.cutOff();
    await b.upsert('notes', { _id: 'journaled' });
    const left = world.oracle.position;
    await writeUntil(() => world.server.redis.trimmedUpTo > left);

    b.mend();
    await writeUntil(() => line.arrived.length > 0 && b.replica.status.connected);
    await settle();

    expectOneLoad(line.arrived);
    expect([carsAt(b), a.read('notes', 'journaled')]).toEqual([carsAt(a), {}]);
  });
});
