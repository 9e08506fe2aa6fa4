/**
 * Writes snapshots, trims the log, and deletes generations that no manifest names. Any replica may do it; a lease
 * decides which one does. The writer may die, pause or lose the lease at any step: its chunks expire or the next writer
 * deletes them, and the site refuses its later steps.
 */

import { BucketUnavailableError, LogReplacedError, LogUnavailableError } from '../../../common/errors.ts';
import { bucketLimits } from '../../../common/limits/snapshots.ts';
import type { Logger } from '../../../common/logger.ts';
import type { Random } from '../../environment/random.ts';
import { ageOf, type Timers } from '../../environment/timers.ts';
import type { Turns } from '../../environment/turns.ts';
import type { Bucket } from '../../log/bucket.ts';
import { baseFormat } from '../../log/formats.ts';
import { newSecret, noGeneration } from '../../log/ids.ts';
import type { Log } from '../../log/log.ts';
import type { Generation, GenerationName, ListedGeneration, Manifest, Snapshots } from '../../log/snapshots.ts';
import type { Prefix } from '../../state/prefix/prefix.ts';
import { rulingReach } from '../../state/prefix/rulings.ts';
import type { ReplicaStatus } from '../../status.ts';
import type { Peers } from '../peers.ts';
import { nextOrder, putCopy } from './copies.ts';
import { type DueOptions, isDue } from './due.ts';
import { readManifest, trimmedUpTo } from './load.ts';
import { nextPlace, type PlaceParts, placeProblem } from './places.ts';
import { GivenUp, whileRenewing } from './renewing.ts';
import { listReplaced, type Replacement } from './replacement.ts';
import { listBucket, sweep } from './sweep.ts';
import { writeChunks } from './write-chunks.ts';
import { writeToBucket } from './write-to-bucket.ts';

export interface SnapshotWriterOptions extends PlaceParts, DueOptions {
  readonly log: Pick<Log, 'format' | 'read'>;
  readonly peers: PlaceParts['peers'] & Pick<Peers, 'loadingGenerations'>;
  readonly snapshots: Snapshots;
  readonly timers: Timers;
  readonly turns: Turns;
  readonly random: Random;
  readonly logger: Logger;
  /** Its prefix is replaced when the replica loads its state again. */
  readonly state: { readonly prefix: Prefix };
  /** Erased values are scrubbed first, so that no snapshot brings back what the site has forgotten. */
  readonly scrubbing?: { isDue(prefix: Prefix): boolean; scrub(prefix: Prefix): Promise<void> };
  readonly bucketGraceMilliseconds: number;
  readonly leaseMilliseconds: number;
  readonly chunkKeepMilliseconds: number;
  /** The most documents of a chunk. */
  readonly chunkDocuments: number;
}

/** A generation under way. */
interface Writing {
  readonly prefix: Prefix;
  readonly name: GenerationName;
  readonly lease: string;
  /** The generation that stays beside it. */
  readonly before: Generation | undefined;
  readonly renew: () => Promise<void>;
  readonly replacement: Replacement | undefined;
}

/** A writer takes one more step in a turn whenever the log has grown by this share of its bound. */
const growthPerStep = 1 / 64;

export class SnapshotWriter {
  readonly #options: SnapshotWriterOptions;
  #known: Manifest | undefined;
  /** When this replica first read that manifest, and when it last asked for one. */
  #knownSince = 0;
  #askedAt = 0;
  /** The bucket's last error, until there is another generation. */
  #bucketProblem: string | undefined;
  /** A generation that some replica cannot load. */
  #requested: GenerationName | undefined;
  /** A manifest up to whose generations the log still has to be trimmed. */
  #untrimmed: Manifest | undefined;
  #working: Promise<void> | undefined;
  /** Runs for a while after each try, so that a writer that fails or loses the lease does not try all the time. */
  #rest: Disposable | undefined;
  #stopped = false;
  /** Snapshots written by this process. */
  written = 0;

  constructor(options: SnapshotWriterOptions) {
    this.#options = options;
  }

  /** The newest generation that this replica knows of. */
  get generation(): Generation | undefined {
    return this.#known?.generation;
  }

  /** The approximate number of bytes in the log since the newest generation. */
  get logBytes(): number {
    const { head, marks } = this.#options.state.prefix;
    const begin = this.#known?.generation.begin;
    return marks.bytesAfter(begin?.log === head.log ? begin.position : 0);
  }

  get status(): Pick<ReplicaStatus, 'snapshot' | 'snapshotProblem'> {
    const { generation } = this;
    const snapshotProblem = placeProblem(this.#options, generation) ?? this.#bucketProblem;
    if (!generation) return { snapshotProblem };
    const { bucket, bytes, begin } = generation;
    const { address: store, end = begin, writtenBytes = bytes, reusedBytes = 0, writtenAtMilliseconds } = bucket ?? {};
    const snapshot = { store, position: end.position, bytes, writtenBytes, reusedBytes, writtenAtMilliseconds };
    return { snapshot, snapshotProblem };
  }

  /** The bucket for the first generation of a new log; undefined for Redis. */
  get bucketToHeal(): Bucket | undefined {
    const place = nextPlace(this.#options, this.generation) ?? this.#options.snapshotBucket;
    return place === 'REDIS' ? undefined : place;
  }

  /** Takes a manifest that was read. */
  learn(manifest: Manifest | undefined): void {
    if (nameOf(manifest) !== nameOf(this.#known)) {
      this.#knownSince = this.#options.timers.now();
      this.#bucketProblem = undefined;
    }
    this.#known = manifest;
    // The newest snapshot may have reused the damaged chunk of the previous one.
    const isInherited = this.#requested === manifest?.before?.name && Boolean(manifest?.generation.bucket?.reusedBytes);
    if (this.#requested !== nameOf(manifest) && !isInherited) this.#requested = undefined;
  }

  /** Asks for another snapshot, because some replica cannot load this generation. */
  request(missing: GenerationName): void {
    this.#requested = missing;
    this.consider();
  }

  /** Begins to write a snapshot if one is due and none is under way. Call it now and then. */
  consider(): void {
    if (this.#stopped || this.#working) return;
    const { timers, leaseMilliseconds, snapshotBucket } = this.#options;
    const isStale = ageOf(this.#askedAt, timers) >= leaseMilliseconds;
    if (!this.#rest && (this.#isDue() || this.#untrimmed)) {
      this.#rest = timers.after(leaseMilliseconds, () => {
        this.#rest = undefined;
      });
      this.#run(this.#work());
    } else if (isStale && (snapshotBucket || this.generation?.bucket)) {
      // Another replica may have written or moved a generation. If Redis was wiped, a healer needs the last place.
      this.#askedAt = timers.now();
      this.#run(readManifest(this.#options).then((manifest) => manifest && this.learn(manifest)));
    }
  }

  /** X28. Does nothing while another generation is being written. @throws why it failed */
  async replaceAll(replacement: Replacement): Promise<void> {
    while (this.#working) await this.#working;
    if (this.#stopped) return;
    const work = this.#writeUnderLease(replacement);
    this.#run(work.catch(() => undefined));
    await work;
  }

  #run(work: Promise<void>): void {
    this.#working = work
      .catch((error: unknown) => this.#failed(error))
      .finally(() => {
        this.#working = undefined;
      });
  }

  /** Abandons the snapshot under way; settles once the writer has stopped. */
  async stop(): Promise<void> {
    this.#stopped = true;
    this.#rest?.[Symbol.dispose]();
    await this.#working;
  }

  #isDue(): boolean {
    const { state, timers } = this.#options;
    const place = nextPlace(this.#options, this.generation);
    if (place === undefined) return false;
    if (this.#requested !== undefined) return true;
    return isDue(this.#options, {
      ...{ manifest: this.#known, knownSince: this.#knownSince, now: timers.now() },
      ...{ head: state.prefix.head, logBytes: this.logBytes },
      address: place === 'REDIS' ? undefined : place.address,
    });
  }

  async #work(): Promise<void> {
    if (this.#untrimmed) await this.#trim(this.#untrimmed);
    if (this.#isDue()) await this.#writeUnderLease();
  }

  async #writeUnderLease(replacement?: Replacement): Promise<void> {
    const { log, snapshots, random, leaseMilliseconds } = this.#options;
    const lease = newSecret(random);
    // A site with a lower format may have replicas that could not load this snapshot.
    if (log.format < baseFormat || !(await snapshots.takeLease('snapshot', lease, leaseMilliseconds))) {
      this.learn(await readManifest(this.#options));
      return;
    }
    try {
      await this.#write(lease, replacement);
    } finally {
      await snapshots.releaseLease('snapshot', lease);
    }
  }

  #failed(error: unknown): void {
    const { logger } = this.#options;
    if (error instanceof BucketUnavailableError) this.#bucketProblem = error.message;
    if (error instanceof GivenUp) logger.warn({ problem: error.message }, 'a snapshot was given up');
    else if ([LogReplacedError, LogUnavailableError, BucketUnavailableError].some((kind) => error instanceof kind))
      logger.warn({ err: error }, 'a snapshot could not be written');
    else logger.error({ err: error }, 'writing a snapshot failed');
  }

  async #write(lease: string, replacement: Replacement | undefined): Promise<void> {
    const { state, random, scrubbing } = this.#options;
    const manifest = await readManifest(this.#options);
    this.learn(manifest);
    const { prefix } = state;
    const newest = manifest?.generation;
    const reached = newest?.bucket?.end ?? newest?.begin;
    const place = nextPlace(this.#options, newest);
    // Another replica has written a snapshot meanwhile.
    if (reached?.log === prefix.head.log && reached.position > prefix.head.position) return;
    if (place === undefined || !(replacement?.isDue() ?? this.#isDue())) return;

    const isMissing = this.#requested !== undefined && this.#requested === newest?.name;
    const kept = isMissing ? manifest?.before : newest;
    const before = !replacement && kept?.begin.log === prefix.head.log ? kept : undefined;
    const renew = this.#renewal(prefix, lease);
    const writing = { prefix, name: newSecret(random), lease, before, renew, replacement };
    if (scrubbing?.isDue(prefix)) await whileRenewing(this.#options, renew, () => scrubbing.scrub(prefix));
    const list = replacement && (() => listReplaced(this.#options, prefix, replacement));
    const deleteReplaced = list && (await whileRenewing(this.#options, renew, list));
    this.#checkPrefix(prefix);
    await (place === 'REDIS' ? this.#writeToRedis(writing) : this.#writeToBucket(writing, place));
    if (!replacement || !deleteReplaced) return;
    await replacement.done(await whileRenewing(this.#options, renew, deleteReplaced));
  }

  /** Writes a snapshot whose chunks are in Redis, and publishes it. */
  async #writeToRedis(writing: Writing): Promise<void> {
    const { snapshots } = this.#options;
    const { prefix, name } = writing;
    const { head: begin, skipped } = prefix;
    const origins = new Map(prefix.origins);
    const keys = prefix.idempotencyKeys.blocksFrom(0);
    const written = await writeChunks({ ...this.#options, ...writing, generation: name, keys, hub: prefix.hub.all() });
    if (!written) throw new GivenUp('the lease is over');
    const { chunks, bytes, listedBefore } = written;
    const next = this.#manifestOf(writing, { name, begin, chunks, bytes, origins, skipped });
    if (!(await snapshots.makePermanent({ name, chunks }))) throw new GivenUp('a chunk of it is gone');
    await this.#name(writing, next, listedBefore);
  }

  /** Uploads a snapshot, publishes it once the bucket has all of it (N3), and then deletes unused objects (N7). */
  async #writeToBucket(writing: Writing, bucket: Bucket): Promise<void> {
    const { snapshots, timers, bucketGraceMilliseconds: graceMilliseconds } = this.#options;
    const { prefix, name, lease, before, renew } = writing;
    const newest = this.generation;
    // A report of a broken snapshot does not say which chunk is damaged, so none is reused.
    const base = this.#requested === undefined && before?.bucket?.address === bucket.address ? before : undefined;
    const { manifest, listing } = await whileRenewing(this.#options, renew, async (step) => {
      const listing = await listBucket(bucket);
      const order = nextOrder(listing.copies, timers.now());
      await step();
      const logBytes = (newest?.bucket?.logBytes ?? 0) + this.logBytes;
      const generation = await writeToBucket({
        ...{ ...this.#options, bucket, prefix, name, logBytes, step },
        base: base && { generation: base, objects: listing.objects },
      });
      const manifest = this.#manifestOf(writing, generation);
      await step();
      await putCopy(bucket, manifest, order);
      return { manifest, listing };
    });
    // The list has the snapshots whose chunks are still in Redis, which must be deleted.
    const listed = await snapshots.list({ name, chunks: 1 }, lease);
    if (!listed) throw new GivenUp('the lease is over');
    await this.#name(writing, manifest, listed);
    const loading = this.#options.peers.loadingGenerations;
    await whileRenewing(this.#options, renew, (step) =>
      sweep({ bucket, listing, manifest, loading, graceMilliseconds, step }),
    );
  }

  #manifestOf({ prefix, before }: Writing, generation: Generation): Manifest {
    if (prefix.head.position - generation.begin.position > rulingReach)
      throw new GivenUp('the log has grown by more transactions than there are rulings');
    return { generation, before, closedLogs: prefix.closedLogs };
  }

  /** Publishes a snapshot by storing its manifest, and then trims the log and deletes older snapshots. */
  async #name(writing: Writing, next: Manifest, listedBefore: readonly ListedGeneration[]): Promise<void> {
    const { snapshots, logger } = this.#options;
    const { prefix, lease, renew, replacement } = writing;
    const { name, begin, chunks, bytes, bucket } = next.generation;
    this.#checkPrefix(prefix);
    if (!(await snapshots.name(next, prefix.head, lease))) throw new GivenUp('the lease is over');
    this.learn(next);
    this.written += 1;
    const place = bucket && { store: bucket.address, writtenBytes: bucket.writtenBytes };
    logger.info(
      { generation: name, log: begin.log, position: begin.position, chunks, bytes, ...place },
      'a snapshot was written',
    );
    if (replacement) {
      await whileRenewing(this.#options, renew, () => replacement.beforeTrim(begin.position));
      this.#untrimmed = undefined;
      if (!(await snapshots.trim(begin.position, name, prefix.head, true))) throw new GivenUp('the lease is over');
    } else await this.#trim(next);
    await this.#deleteAll(listedBefore, next);
  }

  /** @returns what runs before each step of the writing: it gives way to other work, and keeps the lease */
  #renewal(prefix: Prefix, lease: string): () => Promise<void> {
    const { snapshots, timers, turns, leaseMilliseconds, bucketLogBytes } = this.#options;
    let renewedAt = timers.now();
    const begun = prefix.head.position;
    let stepsLeft = 0;
    return async () => {
      if (stepsLeft === 0) {
        await turns.pause('background');
        // At one chunk in a turn, the writer would never catch up with an import.
        const grown = prefix.marks.bytesAfter(begun) / bucketLogBytes;
        stepsLeft = Math.min(bucketLimits.chunksPerTurn, 1 + Math.floor(grown / growthPerStep));
      }
      stepsLeft -= 1;
      this.#checkPrefix(prefix);
      if (ageOf(renewedAt, timers) < leaseMilliseconds / 3) return;
      renewedAt = timers.now();
      if (!(await snapshots.renewLease('snapshot', lease, leaseMilliseconds))) throw new GivenUp('the lease is over');
      this.#checkPrefix(prefix);
    };
  }

  #checkPrefix(prefix: Prefix): void {
    if (this.#stopped) throw new GivenUp('the replica stops');
    if (this.#options.state.prefix !== prefix) throw new GivenUp('the state was loaded anew');
  }

  /** Trims the log. */
  async #trim(manifest: Manifest): Promise<void> {
    const { snapshots, state, logger } = this.#options;
    const { name, begin, bucket } = manifest.generation;
    const { head } = state.prefix;
    this.#untrimmed = undefined;
    if (head.log !== begin.log || this.#known?.generation.name !== name) return;
    const upTo = trimmedUpTo(manifest);
    // Even a new log is trimmed if it would exceed its bound before the next snapshot.
    const isTooLong = (bucket?.logBytes ?? 0) > this.#options.bucketLogBytes / 2;
    if (!(await snapshots.trim(upTo, name, head, isTooLong))) this.#untrimmed = manifest;
    else logger.info({ log: begin.log, position: upTo }, 'the log was trimmed');
  }

  /** Deletes the generations that were listed before this one, except for the last one before it. */
  async #deleteAll(listed: readonly ListedGeneration[], { generation, before }: Manifest): Promise<void> {
    for (const one of listed)
      if (one.name !== generation.name && one.name !== before?.name) await this.#options.snapshots.delete(one);
  }
}

const nameOf = (manifest: Manifest | undefined): GenerationName => manifest?.generation.name ?? noGeneration;
