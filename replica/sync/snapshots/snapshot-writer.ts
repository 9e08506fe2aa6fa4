/**
 * Writes snapshots, trims the log, and deletes generations that no manifest names. Any replica may do it; a lease
 * decides which one does. The writer may die, pause or lose the lease at any step: its chunks expire or the next writer
 * deletes them, and the site takes none of its later steps. docs/internals/protocol.md, P19 to P28, P32 and P90.
 */
import { LogReplacedError, LogUnavailableError } from '../../../common/errors.ts';
import { limits } from '../../../common/limits.ts';
import type { Logger } from '../../../common/logger.ts';
import type { StoredKeyBlock } from '../../codec/idempotency-codec.ts';
import type { Random } from '../../environment/random.ts';
import type { Timers } from '../../environment/timers.ts';
import type { Turns } from '../../environment/turns.ts';
import { firstFormat, orderedFormat } from '../../log/formats.ts';
import { newSecret, noGeneration } from '../../log/ids.ts';
import type { Log } from '../../log/log.ts';
import type { Generation, GenerationName, ListedGeneration, Manifest, Snapshots } from '../../log/snapshots.ts';
import type { Prefix } from '../../state/prefix/prefix.ts';
import { rulingReach } from '../../state/prefix/rulings.ts';
import { readManifest, trimmedUpTo } from './load.ts';
import { type WrittenChunks, writeChunks } from './write-chunks.ts';

export interface SnapshotWriterOptions {
  readonly log: Pick<Log, 'format'>;
  readonly snapshots: Snapshots;
  readonly timers: Timers;
  readonly turns: Turns;
  readonly random: Random;
  readonly logger: Logger;
  /** Its prefix is replaced when the replica loads its state again. */
  readonly state: { readonly prefix: Prefix };
  readonly minimumBytes: number;
  readonly leaseMilliseconds: number;
  readonly chunkKeepMilliseconds: number;
  /** The most documents of a chunk. */
  readonly chunkDocuments: number;
}

/** The reason why the writer abandons a generation. */
class GivenUp extends Error {}

export class SnapshotWriter {
  readonly #options: SnapshotWriterOptions;
  #known: Manifest | undefined;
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

  /** Takes a manifest that was read. */
  learn(manifest: Manifest | undefined): void {
    this.#known = manifest;
    if (this.#requested !== undefined && this.#requested !== nameOf(manifest)) this.#requested = undefined;
  }

  /** Asks for another snapshot, because some replica cannot load this generation. */
  request(missing: GenerationName): void {
    this.#requested = missing;
    this.consider();
  }

  /** Begins to write a snapshot if one is due and none is under way. Call it now and then. */
  consider(): void {
    const isDue = this.#isDue() || this.#untrimmed !== undefined;
    if (this.#stopped || this.#working || this.#rest || !isDue) return;
    const { timers, leaseMilliseconds } = this.#options;
    this.#rest = timers.after(leaseMilliseconds, () => {
      this.#rest = undefined;
    });
    this.#working = this.#work()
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

  /** P32. Whether a snapshot is due. */
  #isDue(): boolean {
    if (this.#requested !== undefined) return true;
    const growth = limits.snapshotGrowth * (this.#known?.generation.bytes ?? 0);
    return this.logBytes > Math.max(this.#options.minimumBytes, growth);
  }

  async #work(): Promise<void> {
    const { log, snapshots, random, leaseMilliseconds } = this.#options;
    if (this.#untrimmed) await this.#trim(this.#untrimmed);
    if (!this.#isDue()) return;
    const lease = newSecret(random);
    // P90. Replicas of the former version cannot load ranges. They write the snapshots as long as there are any.
    if (log.format === firstFormat || !(await snapshots.takeLease('snapshot', lease, leaseMilliseconds))) {
      this.learn(await readManifest(this.#options));
      return;
    }
    try {
      await this.#write(lease);
    } finally {
      await snapshots.releaseLease('snapshot', lease);
    }
  }

  #failed(error: unknown): void {
    const { logger } = this.#options;
    if (error instanceof GivenUp) logger.warn({ problem: error.message }, 'a snapshot was given up');
    else if (error instanceof LogReplacedError || error instanceof LogUnavailableError)
      logger.warn({ err: error }, 'a snapshot could not be written');
    else logger.error({ err: error }, 'writing a snapshot failed');
  }

  async #write(token: string): Promise<void> {
    const { log, snapshots, logger } = this.#options;
    const manifest = await readManifest(this.#options);
    this.learn(manifest);
    const prefix = this.#options.state.prefix;
    const isBehind =
      manifest?.generation.begin.log === prefix.head.log && manifest.generation.begin.position > prefix.head.position;
    // Another replica has written a snapshot meanwhile.
    if (isBehind || !this.#isDue()) return;

    const isMissing = this.#requested !== undefined && this.#requested === manifest?.generation.name;
    const before = isMissing ? manifest.before : manifest?.generation;
    const name = newSecret(this.#options.random);
    const { head: begin, skipped } = prefix;
    const origins = new Map(prefix.origins);
    const keys = prefix.idempotencyKeys.blocksFrom(0);
    const { chunks, bytes, listedBefore } = await this.#putChunks(prefix, name, keys, token);
    if (log.format >= orderedFormat && prefix.head.position - begin.position > rulingReach)
      throw new GivenUp('the log has grown by more transactions than there are rulings');
    if (!(await snapshots.makePermanent({ name, chunks }))) throw new GivenUp('a chunk of it is gone');
    const next: Manifest = {
      generation: { name, begin, chunks, bytes, origins, skipped },
      before: before?.begin.log === begin.log ? before : undefined,
      closedLogs: prefix.closedLogs,
    };
    this.#checkPrefix(prefix);
    if (!(await snapshots.name(next, prefix.head, token))) throw new GivenUp('the lease is over');
    this.learn(next);
    this.written += 1;
    logger.info(
      { generation: name, log: begin.log, position: begin.position, chunks, bytes },
      'a snapshot was written',
    );
    await this.#trim(next);
    await this.#deleteAll(listedBefore, next);
  }

  /** P21, P22, P26. */
  async #putChunks(
    prefix: Prefix,
    generation: GenerationName,
    keys: readonly StoredKeyBlock[],
    lease: string,
  ): Promise<WrittenChunks> {
    const { snapshots, timers, turns, leaseMilliseconds, chunkKeepMilliseconds, chunkDocuments } = this.#options;
    let renewedAt = timers.now();
    const renew = async () => {
      await turns.pause('background');
      this.#checkPrefix(prefix);
      if (timers.now() - renewedAt < leaseMilliseconds / 3) return;
      renewedAt = timers.now();
      if (!(await snapshots.renewLease('snapshot', lease, leaseMilliseconds))) throw new GivenUp('the lease is over');
      this.#checkPrefix(prefix);
    };
    const written = await writeChunks({
      ...{ snapshots, prefix, generation, keys, lease, chunkKeepMilliseconds, chunkDocuments, renew },
    });
    if (!written) throw new GivenUp('the lease is over');
    return written;
  }

  #checkPrefix(prefix: Prefix): void {
    if (this.#stopped) throw new GivenUp('the replica stops');
    if (this.#options.state.prefix !== prefix) throw new GivenUp('the state was loaded anew');
  }

  /** P24. Trims the log. */
  async #trim(manifest: Manifest): Promise<void> {
    const { snapshots, state, logger } = this.#options;
    const { name, begin } = manifest.generation;
    const { head } = state.prefix;
    this.#untrimmed = undefined;
    if (head.log !== begin.log || this.#known?.generation.name !== name) return;
    const upTo = trimmedUpTo(manifest);
    if (!(await snapshots.trim(upTo, name, head))) this.#untrimmed = manifest;
    else logger.info({ log: begin.log, position: upTo }, 'the log was trimmed');
  }

  /** P21. Deletes the generations that were listed before this one, except for the last one before it. */
  async #deleteAll(listed: readonly ListedGeneration[], { generation, before }: Manifest): Promise<void> {
    for (const one of listed)
      if (one.name !== generation.name && one.name !== before?.name) await this.#options.snapshots.delete(one);
  }
}

const nameOf = (manifest: Manifest | undefined): GenerationName => manifest?.generation.name ?? noGeneration;
