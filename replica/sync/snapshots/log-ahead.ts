/** Reads the log while a state is loaded or prepared for a swap, so that the site may trim the log meanwhile. */
import { isUndecodable, LogUnavailableError, StoreUnavailableError } from '../../../common/errors.ts';
import { logLimits } from '../../../common/limits/log.ts';
import type { Head, LogId, Position } from '../../crdt/version.ts';
import type { Timers } from '../../environment/timers.ts';
import type { Log, LogEntry } from '../../log/log.ts';
import type { SavedPages } from './saved-pages.ts';

export interface LogAheadParts {
  readonly log: Pick<Log, 'read' | 'head'>;
  readonly pages: SavedPages;
  readonly timers: Timers;
  /** The pause at the log's end, and before the first page: a short load stores none. */
  readonly heartbeatMilliseconds: number;
}

export class LogAhead implements AsyncDisposable {
  readonly #parts: LogAheadParts;
  readonly #log: LogId;
  /** The end of the last stored page. */
  #position: Position;
  #timer: Disposable | undefined;
  #reading: Promise<void> | undefined;
  #isStopped = false;
  #failure: unknown;

  constructor(parts: LogAheadParts, begin: Head) {
    this.#parts = parts;
    this.#log = begin.log;
    this.#position = begin.position;
    this.#readLater();
  }

  get hasPages(): boolean {
    return !this.#parts.pages.isEmpty;
  }

  /** @throws {LogReplacedError} the log does not continue after the stored pages, so the load is in vain */
  check(): void {
    if (this.#failure) throw this.#failure;
  }

  /** Gives each stored page once, in their order, and then reads the log itself. */
  async read(log: LogId, after: Position, count: number): Promise<readonly LogEntry[]> {
    if (!this.hasPages) await this.#stop();
    return this.hasPages ? this.#parts.pages.shift() : this.#parts.log.read(log, after, count);
  }

  /** Stops reading, and gives all stored entries, in their order. */
  async takeAll(): Promise<readonly LogEntry[]> {
    await this.#stop();
    const pages: (readonly LogEntry[])[] = [];
    while (this.hasPages) pages.push(this.#parts.pages.shift());
    return pages.flat();
  }

  head(): Promise<Head | undefined> {
    return this.#parts.log.head();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#stop();
    this.#parts.pages.clear();
  }

  async #stop(): Promise<void> {
    this.#isStopped = true;
    this.#timer?.[Symbol.dispose]();
    await this.#reading;
  }

  #readLater(): void {
    if (this.#isStopped || this.#failure) return;
    this.#timer = this.#parts.timers.after(this.#parts.heartbeatMilliseconds, () => {
      this.#reading = this.#readToEnd()
        .catch((error: unknown) => this.#failed(error))
        .then(() => this.#readLater());
    });
  }

  #failed(error: unknown): void {
    // The loader finds such an entry again, and the follower reports it.
    if (isUndecodable(error)) this.#isStopped = true;
    else if (!(error instanceof LogUnavailableError || error instanceof StoreUnavailableError)) this.#failure = error;
  }

  /** Stops where the log ended at the call: following each new entry would cost a write of the disk for each. */
  async #readToEnd(): Promise<void> {
    const { log, pages } = this.#parts;
    const end = (await log.head())?.position ?? 0;
    while (!this.#isStopped && !pages.isFull) {
      const [first, ...others] = await log.read(this.#log, this.#position, logLimits.readEntries);
      if (!first) return;
      await pages.push([first, ...others]);
      this.#position = (others.at(-1) ?? first).last;
      if (this.#position >= end) return;
    }
  }
}
