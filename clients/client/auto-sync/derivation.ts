/**
 * Derives the scopes of the kept queries, in rounds. A round surveys which rows each query needs, and then plans the
 * scopes. This code is in the second chunk.
 */
import { atOnce, type Steps } from '../../../replica/environment/turns.ts';
import { Lock } from '../../connection/lock.ts';
import { RequestError } from '../../connection/request-error.ts';
import { type Status, uncounted } from '../../connection/status.ts';
import type { IdRead } from '../../device/reads.ts';
import { storageErrorOf } from '../../storage/storage.ts';
import { inSlices } from '../../sync/slices.ts';
import type { ClientRequest } from '../api/requests.ts';
import type { ScopeName } from '../rows/scopes.ts';
import { type UsedScope, unionOf } from './arrangement.ts';
import type { AutoSync, DerivedScopes, Verdict } from './auto-sync.ts';
import { notStored } from './errors.ts';
import { evictRow, narrow } from './eviction.ts';
import { freeSpace } from './free-space.ts';
import { areRowsStored, type SyncHost } from './host.ts';
import { type KeptQueries, type KeptQuery, keyOfQuery } from './kept-queries.ts';
import { Planner, type PlannerOptions } from './planner.ts';
import { Preloads } from './preloads.ts';
import { Surveys } from './surveys.ts';

/** A new screen gets its scopes before all the other queries are surveyed again. */
const surveysPerRound = 50;

/** After a change of rows, a round waits so many times as long as the last round took, and at most so long. */
const rest = { factor: 10, milliseconds: 500 };

export class Derivation implements DerivedScopes {
  readonly #host: SyncHost;
  readonly #autoSync: AutoSync;
  readonly #kept: KeptQueries;
  readonly #preloads: Preloads;
  readonly #surveys: Surveys;
  readonly #parts: PlannerOptions;
  readonly #planner: Planner;
  readonly #status: Status;
  readonly #rounds = new Lock();
  /** Whether this tab has read the kept queries since it became the leader. */
  #isLoaded = false;
  #needsPlan = true;
  #isCheckQueued = false;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #restMilliseconds = 0;
  /** The number of preloads that wait for rows. */
  #loadingCount = 0;
  #freeing: Promise<boolean> | undefined;

  constructor(host: SyncHost, autoSync: AutoSync) {
    const { kept, budget, mostRows, signal, storage, device } = autoSync;
    const changed = () => this.changed();
    const status = host.status.part();
    const preloads = new Preloads({ storage, device, signal, kept, status, changed });
    const surveys = new Surveys({
      shown: host.shown,
      changed,
      valuesOf: (key) => autoSync.valuesOf(key),
      surveyed: (key) => autoSync.changeListener(key),
    });
    this.#host = host;
    this.#autoSync = autoSync;
    this.#kept = kept;
    this.#preloads = preloads;
    this.#surveys = surveys;
    this.#status = status;
    this.#parts = { host, kept, preloads, surveys, budget, mostRows, changed, bytesOf: (key) => autoSync.bytesOf(key) };
    this.#planner = new Planner(this.#parts);
    autoSync.derived = this;
    host.store.error.subscribe(changed);
    signal.addEventListener('abort', () => clearTimeout(this.#timer));
  }

  /** The derived scopes that the sync should follow. */
  get names(): readonly ScopeName[] {
    return this.#planner.names;
  }

  verdictOn(request: ClientRequest): Verdict {
    const key = keyOfQuery(request);
    const query = this.#kept.all.get(key);
    if (query === undefined) return 'synced';
    this.#surveys.invalidate();
    const survey = atOnce(this.#surveys.of(key, query));
    const errors = this.#kept.failures[key] ?? survey?.errors;
    if (errors !== undefined) return new RequestError(errors);
    return survey?.isMet ? 'synced' : (this.#host.reader?.error ?? 'loading');
  }

  /**
   * Resolves once the storage has all that the query needs offline, or the device closes.
   * @throws {RequestError}
   */
  async preload(request: ClientRequest): Promise<void> {
    const preloads = this.#preloads;
    const key = keyOfQuery(request);
    const release = this.#autoSync.use(request);
    await preloads.loaded;
    const former = preloads.get(key);
    const noticed = preloads.dropped;
    try {
      if (former?.state !== 'kept') preloads.set(key, { state: 'pending', at: Date.now() });
      if (!(await this.#store(key, request))) return;
      preloads.set(key, { state: 'kept', at: Date.now() });
      await preloads.save().catch((error: unknown) => Promise.reject(storageErrorOf(error)));
      // The app has had its notice of earlier drops, and has preloaded what it needs now.
      preloads.release(noticed.filter((other) => preloads.get(other)?.state === 'dropped'));
    } catch (error) {
      if (former?.state !== 'kept') preloads.set(key, former);
      throw error;
    } finally {
      release();
    }
  }

  /** Resolves once no kept query lacks a scope. */
  async settled(): Promise<void> {
    const host = this.#host;
    const hasAll = () => [...this.#kept.all.values()].every(({ request }) => this.verdictOn(request) !== 'loading');
    await this.#complete(undefined, () => {
      const { reader } = host;
      if (reader === undefined) return hasAll();
      this.#surveys.invalidate();
      const isPlanned = !this.#needsPlan && this.#planner.isSettled && this.#outdated().length === 0;
      return reader.error !== undefined || (isPlanned && reader.hasAllScopes);
    });
    await host.store.settled();
    await this.#kept.saved();
  }

  /** @returns false if something needs the row */
  async evict(row: IdRead): Promise<boolean> {
    const host = this.#host;
    const drop = (keys: readonly string[]) => {
      this.#preloads.release(keys);
      this.#kept.drop(keys);
    };
    await host.lead();
    await Promise.all([this.#kept.load(), this.#preloads.loaded]);
    const isEvicted = await host.store.reshape(() => evictRow(host, this.#parts, row, drop));
    await Promise.allSettled([this.#kept.saved(), this.#preloads.save()]);
    return isEvicted === true;
  }

  /** Callers that meet the same full storage share one run, so that it does not drop twice as much. */
  freeSpace(): Promise<boolean> {
    this.#freeing ??= this.#preloads.loaded
      .then(() => freeSpace(this.#parts, this.#planner))
      .finally(() => {
        this.#freeing = undefined;
      });
    return this.#freeing;
  }

  /** This tab begins to sync, from the scopes of its store. Another process may have kept further queries. */
  lead(): void {
    this.#planner.begin();
    this.#isLoaded = false;
    this.changed();
  }

  refuse(name: ScopeName, error: RequestError): void {
    this.#planner.refuse(name, error);
    this.changed();
  }

  interrupted(): void {
    this.#planner.forgetRefusals();
    this.#needsPlan = true;
  }

  /** The rows, the scopes or the sync may have changed. */
  wake(): void {
    const { signal, reader } = this.#host;
    if (signal.aborted || !reader?.isLive) return;
    const isUrgent = this.#needsPlan || !this.#planner.isSettled;
    this.#timer ??= setTimeout(() => this.#nextRound(), isUrgent ? 0 : this.#restMilliseconds);
  }

  drop(keys: readonly string[]): void {
    this.#preloads.noteDropped(keys);
    this.#surveys.drop(keys);
  }

  changed(): void {
    if (!this.#needsPlan) {
      clearTimeout(this.#timer);
      this.#timer = undefined;
    }
    this.#needsPlan = true;
    this.wake();
    if (this.#isCheckQueued) return;
    this.#isCheckQueued = true;
    // The check is deferred, because the caller may be one of the waiters.
    queueMicrotask(() => {
      this.#isCheckQueued = false;
      this.#host.checkWaiters();
    });
  }

  /** Waits until rows, values and query are committed. @returns false if the device closes @throws {RequestError} */
  async #store(key: string, request: ClientRequest): Promise<boolean> {
    const isLoading = () => this.verdictOn(request) === 'loading';
    const isDecided = () => !isLoading() && !this.#awaitsLeader(key, request);
    const showsProgress = isLoading();
    this.#countLoading(showsProgress ? 1 : 0);
    try {
      for (let verdict: Verdict = 'loading'; verdict === 'loading';) {
        if (!(await this.#complete(key, isDecided))) return false;
        await this.#freeing;
        const areStored = await areRowsStored(this.#host);
        if (this.#host.signal.aborted) return false;
        verdict = this.verdictOn(request);
        if (verdict instanceof RequestError) throw verdict;
        if (!areStored) throw new RequestError(notStored);
      }
    } finally {
      this.#countLoading(showsProgress ? -1 : 0);
    }
    this.#kept.setSynced(key, true);
    const failure = await this.#kept.saved();
    if (failure !== undefined) throw storageErrorOf(failure);
    return true;
  }

  /**
   * The rows of a preload show before the leader has found out whether they fit the budget. Offline nothing is dropped.
   */
  #awaitsLeader(key: string, request: ClientRequest): boolean {
    const { reader, connection } = this.#host;
    if (this.#preloads.get(key)?.state !== 'pending' || this.verdictOn(request) !== 'synced') return false;
    if (reader) return reader.isLive && !this.#planner.ready.has(key);
    return this.#kept.hasOtherTab && connection.status.get().isConnected;
  }

  #countLoading(change: number): void {
    this.#loadingCount += change;
    this.#status.set({ loading: this.#loadingCount > 0 ? uncounted : undefined });
  }

  /** Waits for a condition, and for the further work of `AutoSync.addWork`. @returns false if the device closes */
  async #complete(key: string | undefined, holds: () => boolean): Promise<boolean> {
    const host = this.#host;
    // Only the plan after a load tells whether the rows fit the budget.
    const isPlanned = () => holds() && !(this.#needsPlan && host.reader?.isLive);
    while (await host.until(isPlanned)) {
      const areDone = await Promise.all(this.#autoSync.works.map((work) => work(key)));
      if (areDone.every(Boolean) && isPlanned()) return true;
    }
    return false;
  }

  #nextRound(): void {
    this.#timer = undefined;
    this.#rounds.run(() => this.#runRound()).catch((error: unknown) => console.error('autoSync:', error));
  }

  /**
   * Runs one round of planning. It needs a connected sync, so the budget drops no query while the device is offline.
   */
  async #runRound(): Promise<void> {
    const host = this.#host;
    const { reader } = host;
    await this.#preloads.loaded;
    if (!this.#isLoaded) this.#isLoaded = (await this.#load()) && reader === host.reader;
    const begun = performance.now();
    await inSlices(this.#surveySome());
    if (!reader?.isLive || reader !== host.reader) return;
    const former = this.names;
    const isDue = this.#needsPlan || !this.#planner.isSettled || this.#planner.exceedsBudget();
    this.#needsPlan = false;
    const oversized = isDue ? this.#planner.plan(this.#isLoaded) : [];
    this.#restMilliseconds = Math.min(rest.factor * (performance.now() - begun), rest.milliseconds);
    this.#confirmReady();
    await this.#applyPlan(former, oversized);
    if (this.#outdated().length > 0 && host.shown.engine) this.changed();
    host.checkWaiters();
  }

  /** Without their records, preloads would rank as visits. @returns false if the storage fails */
  async #load(): Promise<boolean> {
    return (await this.#preloads.load()) && (await this.#kept.load());
  }

  /** A query counts as synced only once its rows are committed, or a restart would show its lists as empty. */
  #confirmReady(): void {
    if (!this.#host.store.copy.isSaved) return;
    const ready = [...this.#planner.ready].filter((key) => !this.#planner.isExcluded(key));
    for (const key of ready) this.#kept.setSynced(key, true);
    this.#preloads.confirm(ready);
  }

  async #applyPlan(former: readonly ScopeName[], oversized: readonly UsedScope[]): Promise<void> {
    const host = this.#host;
    const { names } = this;
    const remainders = new Map(oversized.map(({ key, used }) => [key, unionOf(used)]));
    const shrink = () => narrow(host, ({ key }, family, member) => remainders.get(key)?.has(family, member) ?? true);
    const hasChanged = names.length !== former.length || names.some((name, place) => name !== former[place]);
    if (remainders.size > 0) await host.store.reshape(shrink);
    else if (hasChanged) await host.followScopes();
  }

  *#surveySome(): Steps<void> {
    this.#surveys.invalidate();
    const outdated = this.#outdated().sort(([, a], [, b]) => b.usedAt - a.usedAt);
    for (const [key, query] of outdated.slice(0, surveysPerRound)) {
      if (this.#kept.all.has(key)) yield* this.#surveys.of(key, query);
      yield;
    }
    this.#surveys.invalidate();
  }

  #outdated(): (readonly [string, KeptQuery])[] {
    return [...this.#kept.all].filter(([key, query]) => !this.#surveys.isCurrent(key, query));
  }
}
