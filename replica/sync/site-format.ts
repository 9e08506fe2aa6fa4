/**
 * Decides in which format this replica writes, and raises the site to it. A site gets `baseFormat` at the replica's
 * start, and the newest format once all its replicas read that. The format never falls, unless Redis loses it.
 */
import { ConfigurationError, LogUnavailableError } from '../../common/errors.ts';
import { logLimits } from '../../common/limits/log.ts';
import type { Logger } from '../../common/logger.ts';
import type { LogId } from '../crdt/version.ts';
import { baseFormat, type FormatRange, firstFormat } from '../log/formats.ts';
import type { KeptFormat } from '../log/journal.ts';
import type { Log } from '../log/log.ts';
import { nameOf, type Peers } from './peers.ts';

export interface SiteFormatOptions {
  readonly log: Pick<Log, 'format' | 'storage' | 'raiseFormat' | 'head'>;
  readonly journal: Partial<KeptFormat> | undefined;
  readonly logger: Logger;
  readonly peers: Pick<Peers, 'hasListened' | 'notReading'>;
  readonly reads: FormatRange;
}

export class SiteFormat {
  readonly #options: SiteFormatOptions;
  /** The highest format in which this process has seen its site. */
  #seen = firstFormat;
  #upkeep: Promise<void> | undefined;
  /** Whether a write waits for the newest format. */
  #isWanted = false;

  constructor(options: SiteFormatOptions) {
    this.#options = options;
  }

  /** The format of this replica's batches. The log refuses them as long as the site has another one. */
  get written(): number {
    const { log, journal, reads } = this.#options;
    this.#seen = Math.max(this.#seen, log.format);
    return Math.min(reads[1], Math.max(baseFormat, this.#seen, journal?.siteFormat ?? firstFormat));
  }

  /** Whether the replica must hear the others before it can tell if the site may get the written format. */
  get isListening(): boolean {
    return this.#dependsOnPeers && !this.#options.peers.hasListened(logLimits.listeningHeartbeats);
  }

  /**
   * Asks for a format that a write needs. The site then rises as soon as this replica has heard the running ones,
   * instead of waiting a minute for one that may come back.
   * @returns `blocked` while a running replica does not read the format
   */
  ask(format: number): 'written' | 'coming' | 'blocked' {
    const { peers, reads } = this.#options;
    if (this.written >= format) return 'written';
    if (reads[1] < format || peers.notReading(format).length > 0) return 'blocked';
    this.#isWanted = true;
    return 'coming';
  }

  /**
   * Call it at the start. If the site or the disk takes no write now, the next heartbeat or append tries again.
   * @param log undefined if the site cannot be reached
   * @throws {ConfigurationError} a running replica cannot read the written format
   */
  async adopt(log: LogId | undefined): Promise<void> {
    const problem = this.#olderReplicasProblem();
    if (problem !== undefined) throw new ConfigurationError([problem]);
    await this.#keepUp(log);
  }

  /**
   * Call it before each append.
   * @returns undefined if the site has the written format; otherwise settles once the site was raised to it
   * @throws {LogUnavailableError} as a rejection
   */
  ensure(log: LogId): Promise<void> | undefined {
    if (this.#options.log.format >= this.written) return undefined;
    const problem = this.isListening
      ? `this replica listens for the others before it raises the site to format ${this.written}`
      : this.#olderReplicasProblem();
    if (problem !== undefined) return Promise.reject(new LogUnavailableError(problem, true));
    return this.#raise(log, this.written);
  }

  /** Call it at each heartbeat. @param log undefined while the replica is cut off */
  consider(log: LogId | undefined): void {
    this.#upkeep ??= this.#keepUp(log).finally(() => {
      this.#upkeep = undefined;
    });
  }

  /** False if the site has had the written format: then Redis has only lost the number, and the data still needs it. */
  get #dependsOnPeers(): boolean {
    return this.written > this.#seen && this.#options.log.storage === 'REDIS';
  }

  #olderReplicasProblem(): string | undefined {
    const older = this.#dependsOnPeers ? this.#options.peers.notReading(this.written) : [];
    if (older.length === 0) return undefined;
    return `these running replicas cannot read site format ${this.written}: ${older.map(nameOf).join(', ')}. Only the previous release can run beside this one: stop all replicas, and then start them with this release (docs/guide/older-releases.md)`;
  }

  /** The highest format that the site may get now. */
  #next(): number {
    const { log, peers, reads } = this.#options;
    const [, newest] = reads;
    if (log.storage === 'EMBEDDED') return newest;
    const heartbeats = this.#isWanted ? logLimits.listeningHeartbeats : logLimits.formatHeartbeats;
    if (peers.hasListened(heartbeats) && peers.notReading(newest).length === 0) return newest;
    return this.isListening || this.#olderReplicasProblem() !== undefined ? log.format : this.written;
  }

  async #keepUp(id: LogId | undefined): Promise<void> {
    const { log, journal, logger } = this.#options;
    try {
      const next = this.#next();
      if (id !== undefined && next > log.format) await this.#raise(id, next);
      // A version that does not read this format must refuse the data folder, whose journal may have writes in it.
      await journal?.keepSiteFormat?.(this.written);
    } catch (error) {
      logger.warn({ err: error }, 'the format of the site could not be raised, or noted in the data folder');
    }
  }

  async #raise(id: LogId, format: number): Promise<void> {
    const { log, logger } = this.#options;
    await log.raiseFormat(id, format);
    await log.head();
    if (log.format === format) logger.info({ format }, 'the site is written in a higher format');
  }
}
