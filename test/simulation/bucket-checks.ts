/** What must hold of a site's buckets: at each change, and once all faults are over. */

import { bucketLimits } from '../../common/limits/snapshots.ts';
import { copiesFolder } from '../../replica/log/bucket.ts';
import { chunkKey, generationFolder } from '../../replica/log/bucket-keys.ts';
import type { Generation, Manifest } from '../../replica/log/snapshots.ts';
import { listCopies, readCopy } from '../../replica/sync/snapshots/copies.ts';
import { loadCopy } from '../../replica/sync/snapshots/load-copy.ts';
import type { SimulatedBucket } from './bucket.ts';
import { loadingAtOnce, problemOfPrefix } from './stored.ts';
import { write } from './workload.ts';
import type { World } from './world.ts';

/** A generation, and the objects that a replica reads to load it. */
interface Loaded {
  readonly bucket: SimulatedBucket;
  readonly keys: readonly string[];
}

/** More than the time for which garbage stays, and for which a move waits for replicas that fell silent. */
const settleMilliseconds = 90_000;

export class BucketChecks {
  readonly #world: World;
  readonly #loadedByGeneration = new Map<string, Loaded>();
  readonly #generationsByCopy = new Map<string, string>();
  /** When the bucket took the first object in the folder of a generation. */
  readonly #begunByFolder = new Map<string, number>();
  /** N7. Copies that came after their objects could be deleted. They count only if Redis names their generation. */
  readonly #lateCopiesByGeneration = new Map<string, string>();

  constructor(world: World) {
    this.#world = world;
  }

  /** The newest generation of the manifest in Redis, if it is in a bucket. */
  get newest(): Loaded | undefined {
    return this.#loadedByGeneration.get(this.#manifest?.generation.name ?? '');
  }

  get #manifest(): Manifest | undefined {
    return this.#world.server.redis.snapshots.manifest();
  }

  changed(bucket: SimulatedBucket, change: 'put' | 'delete', keys: readonly string[]): void {
    const [key] = keys;
    if (change === 'delete') {
      this.#world.trace.add('bucket', () => `deletes ${keys.length} objects, from ${key}`);
      this.#checkWhole(bucket);
    } else if (key?.startsWith(copiesFolder)) this.#pursue(this.#checkCopy(bucket, key));
    else if (key) {
      const folder = key.slice(0, key.lastIndexOf('/') + 1);
      if (!this.#begunByFolder.has(folder)) this.#begunByFolder.set(folder, this.#world.scheduler.now);
    }
  }

  /** Called in the step in which Redis takes a manifest. */
  named(manifest: Manifest): void {
    const { name } = manifest.generation;
    const bucket = this.#bucketOf(manifest.generation);
    this.#world.trace.add('redis', () => `names ${name} in ${bucket?.address ?? 'Redis'}`);
    const copy = this.#lateCopiesByGeneration.get(name);
    if (copy) this.#generationsByCopy.set(copy, name);
    if (bucket) this.#pursue(this.#load(bucket, manifest));
  }

  /** The chunks of a generation that names none of an earlier one; undefined if it is in Redis. */
  chunksOf(generation: Generation): readonly (Uint8Array | undefined)[] | undefined {
    const { name, begin, chunks } = generation;
    const bucket = this.#bucketOf(generation);
    return (
      bucket &&
      Array.from({ length: chunks }, (_, index) => bucket.original(chunkKey(begin.log, { generation: name, index })))
    );
  }

  #bucketOf({ bucket }: Generation): SimulatedBucket | undefined {
    return this.#world.bucketOperator?.buckets.find(({ address }) => address === bucket?.address);
  }

  /** Writes until the snapshots are where they belong, the log is trimmed, and all garbage is gone. */
  async settle(store: SimulatedBucket | undefined): Promise<void> {
    const world = this.#world;
    const from = world.oracle.position;
    const garbage = new Set(store?.keys);
    const until = world.scheduler.now + settleMilliseconds;
    for (let problem = this.#unsettled(store, from, garbage); problem;) {
      if (world.scheduler.now > until) return world.violation('bucket', `healed, and ${problem}`);
      const machine = world.machines.find(({ serving }) => serving?.replica.status.connected);
      if (machine?.serving) await world.until(write(world, machine, machine.serving, 'plain'));
      await world.run(() => false, store ? 1_000 : 200);
      problem = this.#unsettled(store, from, garbage);
    }
  }

  #unsettled(store: SimulatedBucket | undefined, from: number, old: ReadonlySet<string>) {
    const { redis } = this.#world.server;
    const { generation, before } = this.#manifest ?? {};
    if ([generation, before].some((one) => one && one.bucket?.address !== store?.address))
      return `the snapshots have not moved to ${store?.address ?? 'Redis'}`;
    if (!store) return undefined;
    const isKept = redis.snapshots.contents.logKeptUntil > this.#world.scheduler.now;
    if (!isKept && (redis.stream[0]?.last ?? from + 1) <= from) return `the log is not trimmed up to ${from}`;
    if (!generation || !this.#copiesIn(store).includes(generation.name)) return 'the manifest has no copy';
    if ([...redis.snapshots.contents.chunks.values()].some(({ until }) => until === Number.POSITIVE_INFINITY))
      return 'Redis still has chunks';
    const needed = new Set(this.#copiesIn(store).flatMap((name) => this.#loadedByGeneration.get(name)?.keys ?? []));
    // The objects of other logs stay for much longer.
    const isOwn = (key: string) => !this.#world.wasRolledBack || key.includes(generation.begin.log);
    const orphan = store.keys.find(
      (key) =>
        old.has(key) && isOwn(key) && !store.isLost(key) && !needed.has(key) && !this.#generationsByCopy.has(key),
    );
    return orphan && `${orphan} stays, and no manifest names it`;
  }

  #copiesIn(bucket: SimulatedBucket): readonly string[] {
    return bucket.keys.flatMap((key) => this.#generationsByCopy.get(key) ?? []);
  }

  /** N3. */
  async #checkCopy(bucket: SimulatedBucket, key: string): Promise<void> {
    const copy = (await listCopies(bucket.unharmed())).find((one) => one.key === key);
    const manifest = copy && (await readCopy(bucket.unharmed(), copy));
    if (!manifest) return this.#world.violation('bucket', `${key} is no copy of a manifest`);
    const { name } = manifest.generation;
    if (this.#mayBeSwept(manifest.generation)) this.#lateCopiesByGeneration.set(name, key);
    else {
      this.#generationsByCopy.set(key, name);
      await this.#load(bucket, manifest);
    }
  }

  /** N7. Whether Redis does not name a generation, and its objects are old enough to be deleted. */
  #mayBeSwept({ name, begin }: Generation): boolean {
    const { scheduler, snapshotTiming } = this.#world;
    const { generation, before } = this.#manifest ?? {};
    const age = scheduler.now - (this.#begunByFolder.get(generationFolder(begin.log, name)) ?? scheduler.now);
    const isOld = age >= (snapshotTiming.bucketGraceMilliseconds ?? bucketLimits.graceMilliseconds);
    return isOld && name !== generation?.name && name !== before?.name;
  }

  /** The bucket alone must yield a state that the log once had. */
  async #load(bucket: SimulatedBucket, manifest: Manifest): Promise<void> {
    const { name } = manifest.generation;
    if (this.#loadedByGeneration.has(name)) return this.#checkWhole(bucket);
    const keys: string[] = [];
    const prefix = await loadCopy(
      loadingAtOnce,
      bucket.unharmed((key) => keys.push(key)),
      manifest,
    );
    this.#loadedByGeneration.set(name, { bucket, keys });
    const { log, position, mark } = prefix.head;
    const oracles = [...this.#world.servers].map(({ oracle }) => oracle);
    const oracle = oracles.find((one) => one.log === log && one.markAt(position) === mark);
    if (!oracle && this.#world.wasRolledBack) return;
    const problem = oracle ? problemOfPrefix(prefix, oracle) : 'no log had its position';
    if (problem !== undefined) this.#world.violation('bucket', `generation ${name}: ${problem}`);
  }

  /** No replica deletes what a manifest names. A Redis that was rolled back may name anything. */
  #checkWhole(bucket: SimulatedBucket): void {
    const { generation, before } = (!this.#world.wasRolledBack && this.#manifest) || {};
    for (const name of [generation?.name, before?.name, ...this.#copiesIn(bucket)]) {
      const loaded = this.#loadedByGeneration.get(name ?? '');
      const gone = loaded?.bucket === bucket ? loaded.keys.find((key) => !bucket.original(key)) : undefined;
      if (gone !== undefined) this.#world.violation('bucket', `a manifest names ${name}, and ${gone} was deleted`);
    }
  }

  #pursue(check: Promise<void>): void {
    check.catch((error: unknown) => this.#world.violation('bucket', `a manifest does not load: ${String(error)}`));
  }
}
