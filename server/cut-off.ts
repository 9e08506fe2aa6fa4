/**
 * MAX_CUT_OFF_SECONDS: counts the time that a server has been without Redis or its hub. Such a server cannot
 * learn that a user has lost rights, so past the limit it refuses everybody but the admin.
 */
import { cutOffLimits } from '../common/limits/access.ts';
import type { Logger } from '../common/logger.ts';
import type { Timers } from '../replica/environment/timers.ts';
import type { Replica } from '../replica/replica.ts';
import type { AttachmentParts } from './attachments.ts';
import { type CutOffCounts, CutOffFile, type CutOffFileContent } from './cut-off-file.ts';
import type { HubContact } from './inspection/site-links.ts';

interface CutOffOptions {
  readonly limitSeconds: number;
  readonly replica: Replica;
  readonly hasRedis: boolean;
  /** Undefined unless the server belongs to a spoke. */
  readonly hubContact: (() => HubContact) | undefined;
  /** Undefined without a data folder. */
  readonly file: CutOffFile | undefined;
  readonly timers: Timers;
  readonly elapsed: () => number;
  readonly logger: Logger;
}

/** One moment by the monotonic clock, and by the wall clock. */
interface Moment {
  readonly elapsed: number;
  readonly now: number;
}

/** @returns undefined if there is no limit, or nothing that the server can be cut off from */
export async function openCutOff(
  { configuration, store, system }: AttachmentParts,
  hubContact: CutOffOptions['hubContact'],
  closers: AsyncDisposableStack,
): Promise<CutOff | undefined> {
  const { maxCutOffSeconds: limitSeconds, dataFolder } = configuration;
  const { replica } = store;
  const hasRedis = replica.status.storage === 'REDIS';
  if (limitSeconds === undefined || (!hasRedis && hubContact === undefined)) return undefined;
  const { timers, elapsed, logger } = system;
  const file = dataFolder === undefined ? undefined : new CutOffFile(dataFolder);
  const options = { limitSeconds, replica, hasRedis, hubContact, file, timers, elapsed, logger };
  const cutOff = new CutOff(options, (await file?.read()) ?? { kind: 'missing' });
  closers.defer(() => cutOff.close());
  return cutOff;
}

export class CutOff {
  readonly #options: CutOffOptions;
  readonly #limitMilliseconds: number;
  readonly #stored: CutOffFileContent;
  readonly #counts: CutOffCounts = { redis: 0, hub: 0 };
  readonly #listeners: (() => void)[] = [];
  #state: 'starting' | 'counting' | 'closed' = 'starting';
  #problem: string | undefined;
  /** The last attempt to read the log to its end. A connection alone does not show that the replica has caught up. */
  #reading: 'running' | 'succeeded' | 'failed' = 'succeeded';
  #countedAt: Moment;
  #savedAt = Number.NEGATIVE_INFINITY;
  #saving: Promise<void> | undefined;
  #hasFailedToSave = false;
  #nextLook: Disposable | undefined;

  constructor(options: CutOffOptions, stored: CutOffFileContent) {
    this.#options = options;
    this.#limitMilliseconds = options.limitSeconds * 1_000;
    this.#stored = stored;
    this.#countedAt = this.#moment();
  }

  /** Why the server refuses users; undefined while it is within the limit. */
  get problem(): string | undefined {
    this.start();
    return this.#problem;
  }

  /** The longer of the times without Redis and without the hub. */
  get seconds(): number {
    return Math.max(this.#counts.redis, this.#counts.hub) / 1_000;
  }

  /** The listener is called each time that the server passes the limit. */
  onPassed(listener: () => void): void {
    this.#listeners.push(listener);
  }

  /** Begins to count if the replica is ready. A request may come before the server's start gets to call it. */
  start(): void {
    if (this.#state !== 'starting' || !this.#options.replica.status.ready) return;
    this.#state = 'counting';
    this.#restore();
    this.#look();
  }

  async close(): Promise<void> {
    const wasCounting = this.#state === 'counting';
    this.#state = 'closed';
    this.#nextLook?.[Symbol.dispose]();
    await this.#saving;
    if (wasCounting) await this.#write();
  }

  /** The time of the stop counts, because the server has missed the writes of that time too. */
  #restore(): void {
    const { hasRedis, hubContact, timers } = this.#options;
    const now = timers.now();
    const saved = this.#savedCounts();
    const stopped = saved ? Math.max(0, now - saved.savedAt) : 0;
    this.#countedAt = this.#moment();
    if (hasRedis) this.#counts.redis = (saved?.redis ?? 0) + stopped;
    const contact = hubContact?.();
    if (contact?.kind !== 'behind') return;
    // Other replicas may have kept the link while this one was stopped, or lost it before this one existed.
    const ofSite = contact.since === undefined ? undefined : Math.max(0, now - contact.since);
    this.#counts.hub = saved ? Math.max(saved.hub, Math.min(saved.hub + stopped, ofSite ?? Infinity)) : (ofSite ?? 0);
  }

  #savedCounts() {
    const { file, timers, logger } = this.#options;
    const stored = this.#stored;
    if (stored.kind === 'saved') return stored.counts;
    if (stored.kind === 'missing') return undefined;
    const problem = 'the time without Redis or the hub is unknown, so it counts as past the limit';
    logger.warn({ err: stored.cause, file: file?.path }, problem);
    return { redis: this.#limitMilliseconds, hub: this.#limitMilliseconds, savedAt: timers.now() };
  }

  #look(): void {
    const { replica, hasRedis, hubContact, timers } = this.#options;
    const step = this.#advance();
    const hasLog = this.#reading === 'succeeded' && replica.status.connected;
    const hasHub = hubContact === undefined || hubContact().kind === 'caughtUp';
    this.#counts.redis = hasLog ? 0 : this.#counts.redis + step;
    this.#counts.hub = hasHub ? 0 : this.#counts.hub + step;
    if (hasRedis && this.#reading !== 'running') void this.#readLog();
    this.#judge();
    this.#saveIfDue();
    const { lookMilliseconds, looksInLimit } = cutOffLimits;
    this.#nextLook = timers.after(Math.min(lookMilliseconds, this.#limitMilliseconds / looksInLimit), () =>
      this.#look(),
    );
  }

  /** The wall clock can be set back, and the monotonic one stops in a sleeping machine, so the longer time counts. */
  #advance(): number {
    const before = this.#countedAt;
    this.#countedAt = this.#moment();
    return Math.max(this.#countedAt.elapsed - before.elapsed, this.#countedAt.now - before.now);
  }

  #moment(): Moment {
    return { elapsed: this.#options.elapsed(), now: this.#options.timers.now() };
  }

  async #readLog(): Promise<void> {
    const { replica } = this.#options;
    const wasConnected = replica.status.connected;
    this.#reading = 'running';
    try {
      await replica.catchUp();
    } catch {
      // The replica logs why it cannot read the log.
      this.#reading = 'failed';
      return;
    }
    this.#reading = 'succeeded';
    if (!wasConnected || this.#state === 'closed') return;
    this.#counts.redis = 0;
    this.#judge();
  }

  #judge(): void {
    const { logger } = this.#options;
    const before = this.#problem;
    this.#problem = this.#presentProblem();
    if (this.#problem === before) return;
    this.#savedAt = Number.NEGATIVE_INFINITY;
    if (this.#problem === undefined) {
      logger.info({}, 'this server has caught up, and serves users again');
      return;
    }
    logger.error({}, this.#problem);
    if (before === undefined) for (const listener of this.#listeners) listener();
  }

  /** Visitors see this text, so it names no address. */
  #presentProblem(): string | undefined {
    const { redis, hub } = this.#counts;
    if (Math.max(redis, hub) < this.#limitMilliseconds) return undefined;
    const source = redis >= this.#limitMilliseconds ? 'Redis' : 'its hub';
    return `this server has been cut off from ${source} for over ${this.#options.limitSeconds} s (MAX_CUT_OFF_SECONDS), so it refuses users until it has caught up`;
  }

  #saveIfDue(): void {
    const { saveMilliseconds, savesInLimit } = cutOffLimits;
    const { elapsed } = this.#countedAt;
    const isDue = elapsed - this.#savedAt >= Math.min(saveMilliseconds, this.#limitMilliseconds / savesInLimit);
    if (!isDue || this.#saving !== undefined) return;
    this.#savedAt = elapsed;
    this.#saving = this.#write().finally(() => {
      this.#saving = undefined;
    });
  }

  async #write(): Promise<void> {
    const { file, logger } = this.#options;
    try {
      await file?.write({ ...this.#counts, savedAt: this.#countedAt.now });
      this.#hasFailedToSave = false;
    } catch (err) {
      const problem = 'the time without Redis or the hub could not be saved, so the next start may count too much';
      if (!this.#hasFailedToSave) logger.warn({ err, file: file?.path }, problem);
      this.#hasFailedToSave = true;
    }
  }
}
