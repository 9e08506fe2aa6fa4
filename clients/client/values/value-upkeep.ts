/**
 * Keeps the values of the kept queries in step with the server. All of that needs the socket or the sync, so
 * it comes with the second chunk.
 */
import { ignore } from '../../../common/ignore.ts';
import { serverValueLimits } from '../../../common/limits/server-values.ts';
import { probes } from '../../connection/documents.ts';
import { Lock } from '../../connection/lock.ts';
import { finalErrors, RequestError } from '../../connection/request-error.ts';
import type { ServerAnswer } from '../../device/values/server-answer.ts';
import { isData, type ServerValues } from '../../device/values/server-values.ts';
import { storageErrorOf } from '../../storage/storage.ts';
import { type ClientRequest, requestOf } from '../api/requests.ts';
import type { Result } from '../api/types.ts';
import type { AutoSync } from '../auto-sync/auto-sync.ts';
import { ServerWatch } from '../link/server-watch.ts';
import type { ValuesHost } from './host.ts';
import type { KeptValues, Upkeep } from './kept-values.ts';
import { ValueRefresh } from './value-refresh.ts';
import { ValueStoring } from './value-storing.ts';
import { ValueWatches } from './value-watches.ts';

const unstorable = finalErrors(
  'STORAGE_FAILED',
  "preload: the device cannot store the server's values for this query: " +
    'return only documents that the user may read, select less, or update the server',
);

/** A document may be removed between an answer and the load of its row. A second answer no longer has it. */
const preloadAttempts = 2;

export class ValueUpkeep implements Upkeep {
  readonly storing: ValueStoring;
  readonly #host: ValuesHost;
  readonly #autoSync: AutoSync;
  readonly #kept: KeptValues;
  readonly #refresh: ValueRefresh;
  readonly #watches: ValueWatches;
  /** Preloads store their answers one by one, because a tab holds only a few that are not stored yet. */
  readonly #preloading = new Lock();
  #grantsWatch: ServerWatch | undefined;
  #grants: readonly string[] = [];

  constructor(host: ValuesHost, autoSync: AutoSync, kept: KeptValues) {
    const take = (request: ClientRequest, answer: ServerAnswer) => kept.take(request, answer);
    this.#host = host;
    this.#autoSync = autoSync;
    this.#kept = kept;
    this.storing = new ValueStoring(host, autoSync, kept);
    this.#refresh = new ValueRefresh(host, autoSync, kept.queue, {
      lacksValues: (request) => this.#lacksValues(request, kept.own(request)),
      unwatched: () => this.#watches.unwatched,
      take,
      dropStored: (key) => this.#dropStored(key),
    });
    this.#watches = new ValueWatches(host, autoSync, {
      unmounted: () => this.#unmounted(),
      take,
      failed: (key) => kept.queue.outdate([key]),
    });
    autoSync.addWork((key) => (key === undefined ? this.#storeAll() : this.#storePreloaded(key)));
    autoSync.signal.addEventListener('abort', () => this.#grantsWatch?.stop());
    kept.upkeep = this;
  }

  /** The values, the mounted queries or the lead may have changed. */
  wake(): void {
    const { stored, answers, due } = this.#kept;
    this.wakeRefresh();
    this.wakeWatches();
    if (stored.all.size > 0 || answers.size > due.size) this.#grantsWatch ??= this.#watchGrants();
  }

  wakeRefresh(): void {
    this.#refresh.wake();
  }

  wakeWatches(): void {
    this.#watches.wake();
  }

  /**
   * For `synced`: fetches again the stored values that this tab does not show. They may quote a document that is
   * gone or hidden, and only the server knows that.
   * @returns whether there were any
   */
  async refreshUnmounted(): Promise<boolean> {
    const keys = this.#unmounted();
    for (const key of keys) {
      await this.#refresh.replace(key);
      // A tab holds only so many answers that are not stored yet.
      if (this.#kept.due.size >= serverValueLimits.answers) await this.#kept.save().catch(ignore);
    }
    return keys.length > 0;
  }

  /** Whether a query has all its scopes, and yet would have errors offline. */
  async #lacksValues(request: ClientRequest, values: ServerValues | undefined): Promise<boolean> {
    if (request.kind !== 'query' || this.#autoSync.verdictOn(request) !== 'synced') return false;
    const local = await this.#host.shown.query({ ...request, values });
    return local.kind === 'uncovered' && local.merged?.unfilled.length !== 0;
  }

  /** For `synced`, which does not fail with the storage. */
  async #storeAll(): Promise<boolean> {
    await this.#kept.save().catch(ignore);
    await this.#refresh.hurry();
    await this.#kept.save().catch(ignore);
    return true;
  }

  /**
   * Commits the values that a preloaded query needs offline. An answer in memory does not count, as a restart loses it.
   * @returns false if further rows must load first @throws {RequestError}
   */
  async #storePreloaded(key: string): Promise<boolean> {
    const kept = this.#kept;
    const request = this.#autoSync.queries.get(key)?.request;
    if (request === undefined) return true;
    const save = () => kept.save().catch((error: unknown) => Promise.reject(storageErrorOf(error)));
    const isLoading = () => this.#autoSync.verdictOn(request) === 'loading';
    const lacksStored = () => this.#lacksValues(request, kept.stored.all.get(key));
    await save();
    for (let attempt = 0; !isLoading(); attempt += 1) {
      if (!(await lacksStored())) return true;
      if (attempt === preloadAttempts) throw new RequestError(unstorable);
      const answer = await this.#refresh.fetch(request);
      if (answer === undefined) return true;
      await this.#preloading.run(() => {
        kept.take(request, answer);
        return save();
      });
      // What a stored answer still lacks, the server has not given: it has an error there, or lacks an unsent write.
      if (!kept.answers.has(key) || this.#host.shown.operationCount > 0) return !isLoading();
    }
    return false;
  }

  /** The keys of the queries with stored values that this tab does not show. */
  #unmounted(): readonly string[] {
    const { reads, stored } = this.#kept;
    const mounted = new Set(Array.from(reads.mounted, (request) => this.#autoSync.keyOf(request)));
    return [...stored.all.keys()].filter((key) => !mounted.has(key));
  }

  #dropStored(key: string): void {
    this.#kept.stored.set(key, []);
    this.#kept.wake();
  }

  #watchGrants(): ServerWatch {
    const next = (result: Result) => void this.#takeGrants(result);
    return new ServerWatch(this.#host.link, requestOf(probes.grants, {}), { next, offline: ignore, ended: ignore });
  }

  async #takeGrants({ data }: Result): Promise<void> {
    const kept = this.#kept;
    const listed = isData(data?.viewer) && data.viewer.grants;
    if (!Array.isArray(listed)) return;
    const grants = new Set(listed);
    const isLoss = this.#grants.some((grant) => !grants.has(grant));
    this.#grants = listed;
    if (isLoss) kept.dropAll();
    // The storage also knows the grants from before this tab's start.
    if ((await kept.stored.replaceGrants(grants).catch(ignore)) || isLoss) kept.queue.outdateAll();
    kept.wake();
  }
}
