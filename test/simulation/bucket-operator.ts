/**
 * The buckets of a schedule, their faults, and the operator who moves the site's snapshots from one place to another.
 * They have random numbers of their own.
 */
import type { ReplicaOptions } from '../../replica/options.ts';
import { goodBucket, SimulatedBucket } from './bucket.ts';
import { BucketChecks } from './bucket-checks.ts';
import type { Machine } from './machine.ts';
import { recoverIfAsked } from './operator.ts';
import type { Process } from './process.ts';
import { Random } from './random.ts';
import type { World } from './world.ts';

/** `SNAPSHOT_STORE` and `FORMER_SNAPSHOT_STORE`. Undefined is Redis. */
interface Setting {
  readonly store: SimulatedBucket | undefined;
  readonly former: SimulatedBucket | undefined;
}

const faultNames = ['slow', 'away', 'unsure', 'unsure', 'harm', 'move'] as const;

export class BucketOperator {
  readonly buckets: readonly SimulatedBucket[];
  readonly checks: BucketChecks;
  readonly #world: World;
  readonly #random: Random;
  /** The setting with which each process started. */
  readonly #started = new WeakMap<Process, Setting>();
  #setting: Setting;
  /** The setting after the next move; undefined in a schedule without moves. */
  #next: Setting | undefined;
  #isOver = false;

  /** @param canRollBack whether Redis may come back with the manifest of some seconds ago */
  constructor(world: World, seed: number, canRollBack: boolean) {
    const { scheduler } = world;
    const random = new Random(seed + 2 ** 40);
    this.#world = world;
    this.#random = random;
    this.checks = new BucketChecks(world);
    this.buckets = ['s3://one/site', 's3://two/site'].map((address) => {
      const bucket: SimulatedBucket = new SimulatedBucket(address, {
        ...{ scheduler, random },
        changed: (change, keys) => this.checks.changed(bucket, change, keys),
      });
      return bucket;
    });
    const [one, two] = this.buckets;
    const { from, to } = random.pick([
      { from: one, to: one },
      { from: one, to: one },
      { from: undefined, to: one },
      { from: one, to: undefined },
      { from: one, to: two },
    ]);
    this.#setting = { store: from, former: undefined };
    this.#next = from === to ? undefined : { store: to, former: from };
    world.snapshotTiming = {
      ...world.snapshotTiming,
      snapshotMinimumBytes: random.pick([1, 1, 2_000]),
      bucketLogBytes: random.pick([1, 2_000, 20_000]),
      bucketIntervalMilliseconds: random.pick([1_000, 3_000]),
      bucketGraceMilliseconds: canRollBack ? 20_000 : random.pick([500, 3_000]),
    };
  }

  /** Where the operator wants the snapshots; undefined for Redis. */
  get store(): SimulatedBucket | undefined {
    return this.#setting.store;
  }

  /** The options of a process that starts now. */
  optionsOf(process: Process): Pick<ReplicaOptions, 'snapshotBucket' | 'formerSnapshotBucket'> {
    const { store, former } = this.#setting;
    this.#started.set(process, this.#setting);
    return { snapshotBucket: store?.over(process), formerSnapshotBucket: former?.over(process) };
  }

  /** Starts one fault after the other from now on. */
  begin(): void {
    this.#after(this.#random.within([200, 2_000]), () => {
      this.#strike(this.#random.pick(faultNames));
      this.begin();
    });
  }

  /** Ends all faults for good, and completes a change of the setting. */
  async heal(): Promise<void> {
    const world = this.#world;
    this.#isOver = true;
    for (const { conditions } of this.buckets) Object.assign(conditions, goodBucket());
    for (const machine of world.machines.filter((one) => this.#isOutdated(one))) {
      await world.run(() => !machine.running?.isStopping, 10_000);
      await world.until(world.stop(machine));
      if (!machine.running) world.start(machine);
    }
    // Only a replica that has the state can replace a chunk that both generations name.
    world.scheduler.after(30_000, () => {
      if (world.machines.some(({ serving }) => serving?.replica.status.connected)) return;
      world.trace.add('bucket', () => 'gets its lost objects back');
      for (const bucket of this.buckets) bucket.repair();
      recoverIfAsked(world, this.buckets);
    });
  }

  #strike(name: (typeof faultNames)[number]): void {
    const random = this.#random;
    const { store, former } = this.#setting;
    const bucket = random.chance(0.7) ? (store ?? former) : (former ?? store);
    if (name === 'move') this.#move();
    else if (name === 'harm') this.#harm();
    else if (bucket) {
      const { conditions } = bucket;
      if (name === 'slow') conditions.latency = [5, random.pick([100, 1_500])];
      if (name === 'away') conditions.away = random.pick(['refuses', 'silent'] as const);
      if (name === 'unsure') {
        conditions.lostAnswers = random.pick([0.02, 0.3]);
        conditions.lateRequests = random.pick([0, 0.02, 0.3]);
      }
      this.#world.trace.add('bucket', () => `${bucket.address} is ${name}: ${JSON.stringify(conditions)}`);
      this.#after(random.within([300, 4_000]), () => Object.assign(conditions, goodBucket()));
    }
  }

  /** Loses or damages an object of the newest generation. Others may name it, too. */
  #harm(): void {
    const { bucket, keys } = this.checks.newest ?? {};
    if (!bucket || !keys) return;
    const key = this.#random.pick(keys);
    const isLost = this.#random.chance(0.5);
    this.#world.trace.add('bucket', () => `${isLost ? 'loses' : 'damages'} ${key}`);
    if (isLost) bucket.lose(key);
    else bucket.damage(key);
  }

  /** Changes the setting, perhaps before the last move is complete, and restarts the replicas one by one. */
  #move(): void {
    const world = this.#world;
    const next = this.#next;
    if (!next) return;
    this.#setting = next;
    this.#next = { store: next.former, former: next.store };
    world.trace.add('operator', () => `moves the snapshots to ${next.store?.address ?? 'Redis'}`);
    for (const [index, machine] of world.machines.entries())
      this.#after(400 * index, () => {
        if (!this.#isOutdated(machine) || machine.running?.isStopping) return;
        void world.stop(machine).then(() => machine.running ?? world.start(machine));
      });
  }

  #isOutdated({ running }: Machine): boolean {
    return running !== undefined && this.#started.get(running.process) !== this.#setting;
  }

  #after(milliseconds: number, call: () => void): void {
    this.#world.scheduler.after(milliseconds, () => {
      if (!this.#isOver) call();
    });
  }
}
