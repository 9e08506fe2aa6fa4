/** Fetches the files of the scopes with `files: true`, one after the other, as far as the cache has room. */

import { finalErrors, RequestError } from '../connection/request-error.ts';
import { Retry } from '../connection/retry.ts';
import { Backoff } from './backoff.ts';
import type { FileCache } from './file-cache.ts';
import { storedBytes } from './file-entries.ts';
import { type FileRoute, isRefusal } from './file-route.ts';
import { isWhole } from './file-states.ts';
import type { FileStore } from './file-store.ts';
import type { FileTransfer } from './file-types.ts';
import { Obstacles } from './obstacles.ts';
import { PausedError } from './transfer-gate.ts';

export interface PrefetcherOptions {
  readonly store: FileStore;
  readonly cache: FileCache;
  readonly route: FileRoute;
  readonly signal: AbortSignal;
  isLeader(): boolean;
  fetch(id: string): Promise<unknown>;
  changed(id: string): void;
}

/** After the server has had no bytes for a file. A replica or a linked site may bring them. */
const retryMilliseconds = 60_000;

const isAboutFile = (error: unknown): error is RequestError =>
  error instanceof RequestError && /^(ATTACHMENT_|INTERNAL_SERVER_ERROR|STORAGE_FAILED)/.test(error.code);

export class Prefetcher {
  readonly backoff: Backoff;
  /** The wanted files that the device lacks, and that have not failed. */
  readonly due = new Set<string>();
  error: RequestError | undefined;
  readonly #options: PrefetcherOptions;
  readonly #obstacles: Obstacles;
  readonly #wanted = new Set<string>();
  readonly #failed = new Set<string>();
  readonly #retry: Retry;
  #isRunning = false;

  constructor(options: PrefetcherOptions) {
    this.#options = options;
    this.#obstacles = new Obstacles(options.route, options.signal);
    this.backoff = new Backoff(options.signal);
    this.#retry = new Retry(() => this.retry(), { firstMilliseconds: retryMilliseconds, signal: options.signal });
  }

  /** A wanted file that the app evicts is not fetched again. @param isAll whether no other file is wanted */
  want(ids: ReadonlySet<string>, isAll: boolean): void {
    if (isAll) for (const id of this.#wanted) if (!ids.has(id)) this.forget(id);
    for (const id of ids) {
      if (this.#wanted.has(id)) continue;
      this.#wanted.add(id);
      this.#setDue(id, !isWhole(this.#options.store.entries.get(id)));
    }
    this.wake();
  }

  forget(id: string): void {
    this.#wanted.delete(id);
    this.#end(id);
  }

  changed(id: string): void {
    if (isWhole(this.#options.store.entries.get(id))) this.#end(id);
  }

  transferOf(id: string): FileTransfer {
    const { store, cache } = this.#options;
    return { id, size: cache.inRows.get(id)?.size ?? 0, loaded: storedBytes(store.entries.get(id)) };
  }

  retry(): void {
    for (const id of this.#failed) this.#setDue(id, true);
    this.#failed.clear();
    this.error = undefined;
    this.wake();
  }

  wake(): void {
    if (!this.#isRunning) void this.#run();
  }

  #end(id: string): void {
    this.#obstacles.forget(id);
    if ((this.#failed.delete(id) || this.due.has(id)) && this.#failed.size === 0) this.error = undefined;
    this.#setDue(id, false);
  }

  #setDue(id: string, isDue: boolean): void {
    if (isDue === this.due.has(id)) return;
    if (isDue) this.due.add(id);
    else this.due.delete(id);
    this.#options.changed(id);
  }

  async #run(): Promise<void> {
    const { signal, isLeader, route } = this.#options;
    const mayRun = () => isLeader() && !signal.aborted && !route.gate.isPaused;
    this.#isRunning = true;
    for (let [id] = this.due; id !== undefined && mayRun(); [id] = this.due) {
      try {
        this.#obstacles.sending(id);
        await this.#step(id);
        this.backoff.succeeded();
      } catch (error) {
        if (error instanceof PausedError) this.#obstacles.forget(id);
        else if (isAboutFile(error)) this.#putOff([id], error);
        else await this.#interrupted(id, error);
      }
    }
    this.#isRunning = false;
  }

  async #interrupted(id: string, error: unknown): Promise<void> {
    if (!this.due.has(id)) return;
    const verdict = this.#obstacles.judge(this.transferOf(id), error);
    if (verdict) {
      this.error = verdict;
      // The other files go first.
      this.due.delete(id);
      this.#setDue(id, true);
    }
    if (isRefusal(verdict)) this.#putOff([id], verdict);
    else await this.backoff.failed(error);
  }

  async #step(id: string): Promise<void> {
    const { store, cache, fetch } = this.#options;
    const size = cache.inRows.get(id)?.size ?? 0;
    // To drop one wanted file for another would never end.
    if (store.entries.has(id) || (await cache.makeRoom(size, (key) => this.#wanted.has(key)))) {
      await fetch(id);
      if (isWhole(store.entries.get(id)) || !this.#wanted.has(id)) return this.#setDue(id, false);
    }
    const problem = `the files of the scopes do not fit into the cache of ${cache.mostBytes} bytes, or the device is full: narrow the scopes with \`files\`, or raise fileCacheBytes`;
    const room = cache.mostBytes - store.bytes;
    const tooLarge = [...this.due].filter((other) => (cache.inRows.get(other)?.size ?? 0) >= Math.max(size, room));
    this.#putOff([id, ...tooLarge], new RequestError(finalErrors('STORAGE_FAILED', problem)));
  }

  #putOff(ids: readonly string[], error: RequestError): void {
    this.error = error;
    for (const id of ids) {
      if (this.#wanted.has(id)) this.#failed.add(id);
      this.#setDue(id, false);
    }
    // The delay starts again, so that these files get all of it.
    this.#retry.cancel();
    this.#retry.schedule();
  }
}
