/** V91. Asks the server again for the values of kept queries, one query at a time, in the tab that syncs. */
import { RequestError } from '../../connection/request-error.ts';
import { timeoutSignal } from '../../connection/signals.ts';
import type { AutoSync } from '../auto-sync/auto-sync.ts';
import { type ClientRequest, identifying } from '../requests.ts';
import { askServer } from '../server-operations.ts';
import type { Session } from '../session.ts';
import type { Result } from '../types.ts';

/** Mounted queries get their values first, and the devices that return after an outage do not all ask at once. */
const delayMilliseconds = 1_000;

/** Between two requests. */
const pauseMilliseconds = 200;

const retryMilliseconds = 5_000;

type Take = (request: ClientRequest, result: Result) => void;

export class ValueRefresh {
  /** The keys of queries, in the order in which they are due. */
  readonly outdated = new Set<string>();
  readonly #session: Session;
  readonly #autoSync: AutoSync;
  readonly #take: Take;
  #running: Promise<void> | undefined;
  #isAwaited = false;

  constructor(session: Session, autoSync: AutoSync, take: Take) {
    this.#session = session;
    this.#autoSync = autoSync;
    this.#take = take;
  }

  outdateAll(): void {
    const latestFirst = [...this.#autoSync.queries].sort(([, a], [, b]) => b.usedAt - a.usedAt);
    for (const [key] of latestFirst) this.outdated.add(key);
    this.wake();
  }

  wake(): void {
    if (this.outdated.size === 0 || !this.#session.reader?.isLive) return;
    this.#running ??= this.#run().finally(() => {
      this.#running = undefined;
      this.#isAwaited = false;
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
    const session = this.#session;
    while (await session.until(() => session.connection.status.get().isConnected)) {
      const result = await askServer(session, identifying(request).body);
      if (result && !result.data) throw new RequestError(result.errors ?? []);
      if (result) return this.#take(request, result);
      await this.#pause(retryMilliseconds, false);
    }
  }

  async #run(): Promise<void> {
    const session = this.#session;
    await this.#pause(delayMilliseconds * (1 + Math.random()));
    for (const key of this.outdated) {
      const request = this.#autoSync.queries.get(key)?.request;
      if (request)
        await session.until(() => !session.reader?.isLive || this.#autoSync.verdictOn(request) !== 'loading');
      if (!session.reader?.isLive) return;
      if (!this.outdated.delete(key) || request?.kind !== 'query') continue;
      const needsValues =
        this.#autoSync.verdictOn(request) === 'synced' && (await session.shown.query(request)).kind === 'uncovered';
      if (needsValues) await this.#refresh(key, request);
      await this.#pause(needsValues ? pauseMilliseconds : 1);
    }
  }

  async #refresh(key: string, request: ClientRequest): Promise<void> {
    const result = await askServer(this.#session, identifying(request).body);
    // If the user has lost rights meanwhile, the query is outdated again.
    if (result && !this.outdated.has(key)) this.#take(request, result);
  }

  async #pause(milliseconds: number, mayHurry = true): Promise<void> {
    await this.#session.until(() => mayHurry && this.#isAwaited, timeoutSignal(milliseconds));
  }
}
