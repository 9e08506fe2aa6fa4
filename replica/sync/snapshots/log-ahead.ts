/**
 * Reads the log while a generation is loaded, so that the site may trim it meanwhile. The pages wait in the new
 * table, and leave it before it becomes whole.
 */
import { isUndecodable, LogUnavailableError, StoreUnavailableError } from '../../../common/errors.ts';
import { invariant } from '../../../common/invariant.ts';
import { logLimits } from '../../../common/limits/log.ts';
import type { Head, LogId, Position } from '../../crdt/version.ts';
import type { Timers } from '../../environment/timers.ts';
import type { Log, LogEntry } from '../../log/log.ts';
import { decodeRun, encodeRun } from '../../log/run.ts';
import type { PrefixDocuments } from '../../state/prefix/prefix-documents.ts';
import { logAheadCollection as collection } from '../../values/collections.ts';

export interface LogAheadParts {
  readonly log: Pick<Log, 'read' | 'head'>;
  readonly documents: PrefixDocuments;
  readonly timers: Timers;
  /** The pause at the log's end, and before the first page: a short load stores none. */
  readonly heartbeatMilliseconds: number;
  readonly mostBytes: number;
}

export class LogAhead implements AsyncDisposable {
  readonly #parts: LogAheadParts;
  readonly #log: LogId;
  /** The end of the last stored page. */
  #position: Position;
  #storedPages = 0;
  #takenPages = 0;
  #bytes = 0;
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
    return this.#takenPages < this.#storedPages;
  }

  /** @throws {LogReplacedError} the log does not continue after the stored pages, so the load is in vain */
  check(): void {
    if (this.#failure) throw this.#failure;
  }

  /** Gives each stored page once, in their order, and then reads the log itself. */
  async read(log: LogId, after: Position, count: number): Promise<readonly LogEntry[]> {
    if (!this.hasPages) await this.#stop();
    if (!this.hasPages) return this.#parts.log.read(log, after, count);
    const bytes = this.#parts.documents.table.get(collection, `${this.#takenPages}`);
    invariant(bytes !== undefined, 'a table shows each write that has settled');
    // Entries are views of their bytes, which the table reuses.
    const page = decodeRun(Buffer.from(bytes));
    this.#dropPage();
    return page;
  }

  head(): Promise<Head | undefined> {
    return this.#parts.log.head();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#stop();
    while (this.hasPages) this.#dropPage();
  }

  #dropPage(): void {
    this.#parts.documents.set(collection, `${this.#takenPages++}`, undefined);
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
    const { log, documents, mostBytes } = this.#parts;
    const end = (await log.head())?.position ?? 0;
    while (!this.#isStopped && this.#bytes < mostBytes) {
      const [first, ...others] = await log.read(this.#log, this.#position, logLimits.readEntries);
      if (!first) return;
      const state = encodeRun([first, ...others]);
      const record = { collection, id: `${this.#storedPages}`, state, removed: undefined };
      await documents.table.write({ documents: [record], origins: new Map(), runs: [], whole: undefined });
      this.#storedPages += 1;
      this.#bytes += state.length;
      this.#position = (others.at(-1) ?? first).last;
      if (this.#position >= end) return;
    }
  }
}
