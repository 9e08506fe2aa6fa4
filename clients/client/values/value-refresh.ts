/** Fetches the values of kept queries again, one query at a time, in the leader. */
import { RequestError } from '../../connection/request-error.ts';
import { timeoutSignal } from '../../connection/signals.ts';
import { ServerAnswer } from '../../device/values/server-answer.ts';
import { type ClientRequest, identifying } from '../api/requests.ts';
import type { Result } from '../api/types.ts';
import type { AutoSync } from '../auto-sync/auto-sync.ts';
import { askServer } from '../link/server-operations.ts';
import type { ValuesHost } from './host.ts';
import type { RefreshQueue } from './refresh-queue.ts';

/** With this delay, mounted queries get their values first, and devices do not all ask at once after an outage. */
const delayMilliseconds = 1_000;

/** The pause between two requests. */
const pauseMilliseconds = 200;

const retryMilliseconds = 5_000;

/** Changed queries are checked at most this often, or each new row of a busy list would cost its whole result. */
const restMilliseconds = 10_000;

interface Keeper {
  lacksValues(request: ClientRequest): Promise<boolean>;
  /** The keys of the queries with stored values that nothing keeps live. */
  unwatched(): readonly string[];
  take(request: ClientRequest, answer: ServerAnswer): void;
  /** Deletes the stored values of a query that nothing would keep up to date. */
  dropStored(key: string): void;
}

/** An expired token is no refusal, so that the device goes on with the values that it has. */
function isRefusal({ data, errors }: Result): boolean {
  if (data !== undefined || errors === undefined) return false;
  const { isTemporary, code } = new RequestError(errors);
  return !isTemporary && code !== 'UNAUTHENTICATED';
}

export class ValueRefresh {
  readonly #queue: RefreshQueue;
  readonly #host: ValuesHost;
  readonly #autoSync: AutoSync;
  readonly #keeper: Keeper;
  #running: Promise<void> | undefined;
  #isAwaited = false;
  #restsUntil = 0;

  constructor(host: ValuesHost, autoSync: AutoSync, queue: RefreshQueue, keeper: Keeper) {
    this.#host = host;
    this.#autoSync = autoSync;
    this.#keeper = keeper;
    this.#queue = queue;
  }

  wake(): void {
    if (this.#queue.outdated.size + this.#queue.changed.size === 0) return;
    if (this.#host.signal.aborted || !this.#host.reader?.isLive) return;
    this.#running ??= this.#run().finally(() => {
      this.#running = undefined;
      this.#isAwaited = false;
      this.wake();
    });
  }

  /** Does all due refreshes without pauses. */
  async hurry(): Promise<void> {
    this.wake();
    this.#isAwaited = this.#running !== undefined;
    this.#host.checkWaiters();
    await this.#running;
  }

  /**
   * Waits for the server, however long that takes.
   * @returns undefined once the device has closed @throws {RequestError} the server refuses the query
   */
  async fetch(request: ClientRequest): Promise<ServerAnswer | undefined> {
    const result = await this.#awaitAnswer(request);
    if (result && !result.data) throw new RequestError(result.errors ?? []);
    return result && new ServerAnswer(result, request);
  }

  /** Replaces the stored values of a query, or drops them if it is refused. It works in any tab, and waits offline. */
  async replace(key: string): Promise<void> {
    const request = this.#autoSync.queries.get(key)?.request;
    const result = request && (await this.#awaitAnswer(request));
    if (request === undefined || result === undefined) return;
    if (result.data !== undefined) this.#keeper.take(request, new ServerAnswer(result, request));
    else if (isRefusal(result)) this.#keeper.dropStored(key);
    // A busy server must not cost the values of a user who syncs in order to go offline.
    else this.#queue.outdate([key]);
  }

  /** @returns undefined once the device has closed */
  async #awaitAnswer(request: ClientRequest): Promise<Result | undefined> {
    const host = this.#host;
    while (await host.until(() => host.connection.status.get().isConnected)) {
      const result = await askServer(host.link, identifying(request).body);
      if (result) return result;
      await this.#pause(retryMilliseconds, false);
    }
    return undefined;
  }

  async #run(): Promise<void> {
    const host = this.#host;
    await this.#pause(delayMilliseconds * (1 + Math.random()));
    if (this.#isAwaited || performance.now() >= this.#restsUntil) await this.#checkChanged();
    for (const key of this.#queue.outdated) {
      const request = this.#autoSync.queries.get(key)?.request;
      if (request) await host.until(() => !host.reader?.isLive || this.#autoSync.verdictOn(request) !== 'loading');
      if (!host.reader?.isLive) return;
      if (this.#queue.outdated.delete(key) && request?.kind === 'query') await this.#update(key, request);
    }
  }

  /** Refreshes the values of a query, or deletes them if the query no longer has a use for them. */
  async #update(key: string, request: ClientRequest): Promise<void> {
    const isSynced = this.#autoSync.verdictOn(request) === 'synced';
    const needsValues = isSynced && (await this.#host.shown.query(request)).kind === 'uncovered';
    if (needsValues) await this.#refresh(key, request);
    else this.#keeper.dropStored(key);
    await this.#pause(needsValues ? pauseMilliseconds : 1);
  }

  async #checkChanged(): Promise<void> {
    const unwatched = new Set(this.#keeper.unwatched());
    for (const key of [...this.#queue.changed]) {
      this.#queue.changed.delete(key);
      const request = this.#autoSync.queries.get(key)?.request;
      if (request && (unwatched.has(key) || (await this.#keeper.lacksValues(request)))) {
        this.#queue.outdated.add(key);
        this.#restsUntil = performance.now() + restMilliseconds;
      }
      await this.#pause(1);
    }
  }

  async #refresh(key: string, request: ClientRequest): Promise<void> {
    const result = await askServer(this.#host.link, identifying(request).body);
    if (result === undefined) return this.#queue.check([key]);
    // The query is outdated again if the user has lost a grant meanwhile. This answer may then quote hidden documents.
    if (this.#queue.outdated.has(key)) return;
    if (isRefusal(result)) this.#keeper.dropStored(key);
    else this.#keeper.take(request, new ServerAnswer(result, request));
  }

  async #pause(milliseconds: number, mayHurry = true): Promise<void> {
    await this.#host.until(() => mayHurry && this.#isAwaited, timeoutSignal(milliseconds));
  }
}
