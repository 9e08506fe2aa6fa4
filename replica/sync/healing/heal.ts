/**
 * Healing. If the site's log was lost or rolled back, a replica begins a new log with its own state, and appends what
 * only the current log has. The healer may die, pause or lose its lease at any step: nobody reads what it wrote before
 * the last step, and that step does nothing if the stored data changed meanwhile (P47).
 */
import { BucketUnavailableError, LogReplacedError, LogUnavailableError } from '../../../common/errors.ts';
import { logLimits } from '../../../common/limits/log.ts';
import { snapshotLimits } from '../../../common/limits/snapshots.ts';
import type { Logger } from '../../../common/logger.ts';
import type { Delta } from '../../crdt/delta.ts';
import type { Context, Head, Mark, Origin, Position } from '../../crdt/version.ts';
import type { Random } from '../../environment/random.ts';
import { ageOf, type Timers } from '../../environment/timers.ts';
import { atOnce } from '../../environment/turns.ts';
import { closeLogs, LogHistory } from '../../history/closed-logs.ts';
import { type CutContext, SeenHistories } from '../../history/contexts.ts';
import { admit } from '../../log/admission.ts';
import { batchOf } from '../../log/batch.ts';
import type { Bucket } from '../../log/bucket.ts';
import { generationFolder } from '../../log/bucket-keys.ts';
import { deltasOf, entriesAfter, markAtStart } from '../../log/entry.ts';
import { isGrown, newGrownLogId, newSecret } from '../../log/ids.ts';
import type { Log, LogEntry } from '../../log/log.ts';
import type { ClosedLog, Generation, Manifest, Snapshots } from '../../log/snapshots.ts';
import type { Prefix } from '../../state/prefix/prefix.ts';
import { MovingEnd } from '../moving-end.ts';
import { listCopies, nextOrder, putCopy } from '../snapshots/copies.ts';
import { whileRenewing } from '../snapshots/renewing.ts';
import { writeChunks } from '../snapshots/write-chunks.ts';
import { writeToBucket } from '../snapshots/write-to-bucket.ts';
import type { Beginning, Found } from './rejoin-decision.ts';

export interface HealParts {
  readonly log: Log;
  readonly snapshots: Snapshots;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
  readonly leaseMilliseconds: number;
  readonly chunkKeepMilliseconds: number;
  /** The bucket for the new log's first snapshot, if the site has one. */
  readonly bucket?: Bucket | undefined;
  /** While the bucket is away, Redis takes a generation of up to this size. Without it, the healer throws. */
  readonly redisBytes?: number;
}

/**
 * Other replicas write to the current log until it is closed, so the healer takes their new entries along this many
 * times, but for no longer than a lease lasts: meanwhile the site is split, and a slow healer rarely wins.
 */
const tries = 10;

/**
 * `not now`: another replica has a lease, or took the generation away. `outrun`: the log kept changing. `too large`:
 * the bucket is away, and the state does not fit into Redis.
 */
export type HealOutcome = 'healed' | 'not now' | 'outrun' | 'too large';

class TooLarge extends Error {}

export async function heal(parts: HealParts, prefix: Prefix, found: Found | undefined): Promise<HealOutcome> {
  const { snapshots, random, leaseMilliseconds } = parts;
  const lease = newSecret(random);
  if (!(await snapshots.takeLease('heal', lease, leaseMilliseconds))) return 'not now';
  try {
    // Without this lease, the next snapshot writer would delete the generation that is being written here.
    if (!(await snapshots.takeLease('snapshot', lease, leaseMilliseconds))) return 'not now';
    return await new Healing(parts, prefix, found, lease).run();
  } catch (error) {
    if (error instanceof TooLarge) return 'too large';
    throw error;
  } finally {
    for (const kind of ['snapshot', 'heal'] as const)
      await snapshots.releaseLease(kind, lease).catch((error: unknown) => {
        if (!(error instanceof LogUnavailableError)) throw error;
      });
  }
}

class Healing {
  readonly #parts: HealParts;
  readonly #prefix: Prefix;
  readonly #lease: string;
  readonly #begin: Head;
  readonly #closedLogs: readonly ClosedLog[];
  readonly #there: LogThere | undefined;
  /** The last number by origin in the new log. */
  readonly #origins: Map<Origin, number>;
  /** The end of the new log. */
  #head: Head;
  #renewedAt: number;

  constructor(parts: HealParts, prefix: Prefix, found: Found | undefined, lease: string) {
    this.#parts = parts;
    this.#prefix = prefix;
    this.#lease = lease;
    const log = newGrownLogId(parts.random);
    this.#begin = { log, position: 0, mark: markAtStart(log) };
    this.#head = this.#begin;
    const there = found && { log: found.head.log, closedLogs: found.manifest?.closedLogs ?? [] };
    this.#closedLogs = closeLogs(prefix.closedLogs, prefix.head, prefix.marks.all(), there);
    const next = new LogHistory(log, () => undefined, this.#closedLogs);
    this.#there = found?.shared && new LogThere(parts.log, found.shared, next, prefix, there?.closedLogs ?? []);
    this.#origins = new Map(prefix.origins);
    this.#renewedAt = parts.timers.now();
  }

  async run(): Promise<HealOutcome> {
    const { snapshots, logger, timers, leaseMilliseconds } = this.#parts;
    await this.#takeAlong();
    const generation = await this.#writeGeneration();
    if (!generation) return 'not now';
    const manifest = { generation, before: undefined, closedLogs: this.#closedLogs };
    const lastTryAt = timers.now() + leaseMilliseconds;
    for (let left = tries; left > 0 && timers.now() <= lastTryAt; left -= 1) {
      await this.#takeAlong();
      await this.#renew();
      const over = this.#there?.head;
      const beginning = { manifest, head: this.#head, origins: this.#origins, over };
      if (await snapshots.beginLog(beginning, this.#lease)) {
        const { log, position } = this.#head;
        logger.warn(
          { closed: this.#prefix.head.log, over: over?.log, log, position },
          'the shared log lacked writes that this replica has, so it began a new log with its own data. ' +
            'This is expected after a move to Redis. Otherwise Redis has lost data: see docs/guide/recovery.md',
        );
        await this.#leaveBucket(manifest, true);
        return 'healed';
      }
    }
    await this.#leaveBucket(manifest, false);
    return 'outrun';
  }

  /** Copies the manifest of a log that began, or deletes the generation. Later writers make up for a failure. */
  async #leaveBucket(manifest: Manifest, hasBegun: boolean): Promise<void> {
    const { bucket, timers, logger } = this.#parts;
    const { name, begin } = manifest.generation;
    if (!bucket || !manifest.generation.bucket) return;
    try {
      if (hasBegun) return await putCopy(bucket, manifest, nextOrder(await listCopies(bucket), timers.now()));
      const keys: string[] = [];
      for await (const { key } of bucket.list(generationFolder(begin.log, name))) keys.push(key);
      await bucket.delete(keys);
    } catch (error) {
      if (!(error instanceof BucketUnavailableError)) throw error;
      logger.warn({ err: error }, 'the bucket went away while the log was healed');
    }
  }

  /** Appends the current log's new entries to the new log. */
  async #takeAlong(): Promise<void> {
    const { log, snapshots, chunkKeepMilliseconds } = this.#parts;
    const end = new MovingEnd(log);
    while (this.#there) {
      const read = await this.#there.read();
      if (!read) return;
      await this.#renew();
      const lacking = read.filter(({ origin, number }) => number > (this.#origins.get(origin) ?? 0));
      if (lacking.length > 0) await snapshots.prepareLog(this.#append(lacking), chunkKeepMilliseconds);
      if (await end.isReachedAt(this.#there.head)) return;
    }
  }

  #append(deltas: readonly Delta[]): readonly LogEntry[] {
    const { log } = this.#begin;
    // A dependency that the current log lacks was overdue there, too: admit without it.
    const offers = deltas.map((delta) => ({ delta, isOverdue: true }));
    const batch = atOnce(batchOf(log, offers));
    const { groups, numbers } = admit(batch.transactions, (origin) => this.#origins.get(origin) ?? 0);
    for (const [origin, number] of numbers) this.#origins.set(origin, number);
    const { entries, head } = entriesAfter(this.#head, batch.shared, groups);
    this.#head = head;
    return entries;
  }

  async #writeGeneration(): Promise<Generation | undefined> {
    const { bucket, redisBytes, random, logger } = this.#parts;
    const name = newSecret(random);
    if (!bucket) return this.#writeToRedis(name, Number.POSITIVE_INFINITY);
    const writing = { ...this.#parts, bucket, name, prefix: this.#prefix, label: this.#begin, logBytes: 0 };
    try {
      return await whileRenewing(
        this.#parts,
        () => this.#renew(),
        (step) => writeToBucket({ ...writing, chunkDocuments: snapshotLimits.chunkDocuments, step }),
      );
    } catch (error) {
      if (!(error instanceof BucketUnavailableError) || redisBytes === undefined) throw error;
      logger.warn({ err: error }, 'the bucket is away: only a site that fits into Redis can heal its log now');
      if (redisBytes === 0) throw new TooLarge();
      return this.#writeToRedis(name, redisBytes);
    }
  }

  async #writeToRedis(name: string, mostBytes: number): Promise<Generation | undefined> {
    const { snapshots, chunkKeepMilliseconds } = this.#parts;
    const prefix = this.#prefix;
    let put = 0;
    const renew = async (bytes: number) => {
      if (bytes > mostBytes) {
        await snapshots.delete({ name, chunks: put });
        throw new TooLarge();
      }
      put += 1;
      await this.#renew();
    };
    const written = await writeChunks({
      ...{ snapshots, prefix, generation: name, lease: this.#lease, chunkKeepMilliseconds },
      chunkDocuments: snapshotLimits.chunkDocuments,
      keys: prefix.idempotencyKeys.blocksFrom(0),
      hub: prefix.hub.all(),
      label: this.#begin,
      renew,
    });
    if (!written) return undefined;
    const { chunks, bytes } = written;
    if (!(await snapshots.makePermanent({ name, chunks }))) return undefined;
    return { name, begin: this.#begin, chunks, bytes, origins: new Map(prefix.origins), skipped: prefix.skipped };
  }

  async #renew(): Promise<void> {
    const { snapshots, timers, leaseMilliseconds } = this.#parts;
    if (ageOf(this.#renewedAt, timers) < leaseMilliseconds / 3) return;
    this.#renewedAt = timers.now();
    for (const kind of ['heal', 'snapshot'] as const) await snapshots.renewLease(kind, this.#lease, leaseMilliseconds);
  }
}

/** Reads the current log once, from a beginning that the healer has all of, and cuts its contexts for the new log. */
class LogThere {
  readonly #log: Log;
  readonly #seen = new SeenHistories();
  readonly #cut: CutContext;
  readonly #marks = new Map<Position, Mark>();
  readonly #begin: Beginning;
  readonly #next: LogHistory;
  readonly #closedLogs: readonly ClosedLog[];
  /** Whether the healer's history contains the beginning: then both histories are equal up to there. */
  readonly #isShared: boolean;
  head: Head;

  /**
   * @param next the new history @param own the healer's prefix @param closedLogs logs that were closed before the
   * current one
   */
  constructor(log: Log, begin: Beginning, next: LogHistory, own: Prefix, closedLogs: readonly ClosedLog[]) {
    this.#log = log;
    this.#begin = begin;
    this.#next = next;
    this.#closedLogs = closedLogs;
    const { head, origins } = begin;
    this.#isShared = own.history.has(head.log, head.position, head.mark);
    this.head = head;
    this.#marks.set(head.position, head.mark);
    for (const { marks } of own.kept.histories()) this.#seen.addPrefix(marks);
    this.#seen.addPrefix(own.marks);
    this.#seen.addBase(head.mark, origins);
    this.#cut = this.#seen.cutterFor(next);
  }

  /**
   * @returns undefined at the end of the log
   * @throws {LogReplacedError} the log was replaced meanwhile
   * @throws {MalformedBytesError} @throws {UnknownFormatError} an entry does not decode
   */
  async read(): Promise<readonly Delta[] | undefined> {
    const { log, position } = this.head;
    const entries = await this.#log.read(log, position, logLimits.readEntries);
    const deltas: Delta[] = [];
    for (const entry of entries) {
      if (entry.before !== this.head.mark)
        throw new LogReplacedError(`position ${position} has another chain hash now`);
      this.head = { log, position: entry.last, mark: entry.mark };
      this.#marks.set(entry.last, entry.mark);
      this.#seen.addEntries([entry]);
      for (const delta of deltasOf(entry)) deltas.push({ ...delta, context: this.#cutContext(delta) });
    }
    return entries.length > 0 ? deltas : undefined;
  }

  #cutContext(delta: Delta): Context {
    const { log, position } = delta.context;
    const mark = log === this.head.log ? this.#marks.get(position) : undefined;
    if (mark !== undefined) return this.#cut(delta, { log, position, mark });
    // The context is from before the beginning.
    if (this.#isShared) return delta.context;
    const closed = this.#closedLogs.find((one) => one.log === log)?.marks ?? [];
    // At position 0, a log that grew from another contains its ancestor's history; any other log is empty.
    const hasBeginning = isGrown(log) && (log === this.head.log || closed.length > 0);
    if (position === 0 && !hasBeginning) return delta.context;
    const [at] = closed.filter((one) => one.position >= position).slice(-1);
    if (at && this.#next.has(log, at.position, at.mark)) return delta.context;
    if (at?.position === position && this.#seen.knows(at.mark)) return this.#cut(delta, { log, ...at });
    // The writer saw an unknown part of the history that the current log began with.
    return named(delta, this.#begin.origins);
  }
}

/** A context without a position that names all transactions of a history by origin. */
function named({ origin: own, context }: Delta, origins: ReadonlyMap<Origin, number>): Context {
  const others = new Map(context.others);
  for (const [origin, number] of origins)
    if (origin !== own) others.set(origin, Math.max(number, others.get(origin) ?? 0));
  return { ...context, position: 0, others };
}
