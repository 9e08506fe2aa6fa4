/** V91. Asks the server again for the values of kept queries, one query at a time, in the tab that syncs. */

import { RequestError } from '../../connection/request-error.ts';
import { timeoutSignal } from '../../connection/signals.ts';
import { ServerAnswer } from '../../device/values/server-answer.ts';
import { type ClientRequest, identifying } from '../api/requests.ts';
import type { Result } from '../api/types.ts';
import type { AutoSync } from '../auto-sync/auto-sync.ts';
import { askServer } from '../link/server-operations.ts';
import type { Session } from '../session/session.ts';
import type { RefreshQueue } from './refresh-queue.ts';

/** Mounted queries get their values first, and the devices that return after an outage do not all ask at once. */
const delayMilliseconds = 1_000;

/** Between two requests. */
const pauseMilliseconds = 200;

const retryMilliseconds = 5_000;

/** A busy list that nobody looks at must not cost its whole result for each new row. */
const restMilliseconds = 10_000;

interface Keeper {
  lacksValues(request: ClientRequest): Promise<boolean>;
  /** The keys of the queries with stored values that nothing keeps live. */
  unwatched(): readonly string[];
  take(request: ClientRequest, answer: ServerAnswer): void;
  /** Nothing would keep the stored values of this query up to date. */
  dropStored(key: string): void;
}

/** With an expired token, the device goes on with what it has. */
function isRefusal({ data, errors }: Result): boolean {
  if (data !== undefined || errors === undefined) return false;
  const { isTemporary, code } = new RequestError(errors);
  return !isTemporary && code !== 'UNAUTHENTICATED';
}

export class ValueRefresh {
  readonly #queue: RefreshQueue;
  readonly #session: Session;
  readonly #autoSync: AutoSync;
  readonly #keeper: Keeper;
  #running: Promise<void> | undefined;
  #isAwaited = false;
  #restsUntil = 0;

  constructor(session: Session, autoSync: AutoSync, queue: RefreshQueue, keeper: Keeper) {
    this.#session = session;
    this.#autoSync = autoSync;
    this.#keeper = keeper;
    this.#queue = queue;
  }

  wake(): void {
    if (this.#queue.outdated.size + this.#queue.changed.size === 0) return;
    if (this.#session.signal.aborted || !this.#session.reader?.isLive) return;
    this.#running ??= this.#run().finally(() => {
      this.#running = undefined;
      this.#isAwaited = false;
      this.wake();
    });
  }

  /** Does what is due without pauses. */
  async hurry(): Promise<void> {
    this.wake();
    this.#isAwaited = this.#running !== undefined;
    this.#session.checkWaiters();
    await this.#running;
  }

  /** Waits for the server, however long that takes. @throws {RequestError} the server refuses the query */
  async fetch(request: ClientRequest): Promise<void> {
    const result = await this.#awaitAnswer(request);
    if (result && !result.data) throw new RequestError(result.errors ?? []);
    if (result) this.#keeper.take(request, new ServerAnswer(result, request));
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

  /** @returns undefined once the session has ended */
  async #awaitAnswer(request: ClientRequest): Promise<Result | undefined> {
    const session = this.#session;
    while (await session.until(() => session.connection.status.get().isConnected)) {
      const result = await askServer(session.link, identifying(request).body);
      if (result) return result;
      await this.#pause(retryMilliseconds, false);
    }
    return undefined;
  }

  async #run(): Promise<void> {
    const session = this.#session;
    await this.#pause(delayMilliseconds * (1 + Math.random()));
    if (this.#isAwaited || performance.now() >= this.#restsUntil) await this.#judgeChanged();
    for (const key of this.#queue.outdated) {
      const request = this.#autoSync.queries.get(key)?.request;
      if (request)
        await session.until(() => !session.reader?.isLive || this.#autoSync.verdictOn(request) !== 'loading');
      if (!session.reader?.isLive) return;
      if (!this.#queue.outdated.delete(key) || request?.kind !== 'query') continue;
      const needsValues =
        this.#autoSync.verdictOn(request) === 'synced' && (await session.shown.query(request)).kind === 'uncovered';
      if (needsValues) await this.#refresh(key, request);
      else this.#keeper.dropStored(key);
      await this.#pause(needsValues ? pauseMilliseconds : 1);
    }
  }

  async #judgeChanged(): Promise<void> {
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
    const result = await askServer(this.#session.link, identifying(request).body);
    if (result === undefined) return this.#queue.check([key]);
    // If the user has lost rights meanwhile, the query is outdated again.
    if (this.#queue.outdated.has(key)) return;
    if (isRefusal(result)) this.#keeper.dropStored(key);
    else this.#keeper.take(request, new ServerAnswer(result, request));
  }

  async #pause(milliseconds: number, mayHurry = true): Promise<void> {
    await this.#session.until(() => mayHurry && this.#isAwaited, timeoutSignal(milliseconds));
  }
}
