/** Keeps on the device what the app's queries read. docs/internals/auto-sync.md */
import { autoSyncLimits } from '../../../common/limits/devices.ts';
import type { IdRead } from '../../../device/reads.ts';
import { atOnce, type Steps } from '../../../replica/environment/turns.ts';
import { RequestError } from '../../connection/request-error.ts';
import { guarded } from '../../connection/store.ts';
import { type DeviceStorage, storageErrorOf } from '../../storage/storage.ts';
import { inSlices } from '../../sync/slices.ts';
import type { ClientRequest } from '../requests.ts';
import type { ScopeName } from '../scopes.ts';
import type { Session } from '../session.ts';
import { evictRow, narrow } from './eviction.ts';
import { KeptQueries, type KeptQuery, keyOfQuery } from './kept-queries.ts';
import type { Budget } from './options.ts';
import { Planner } from './planner.ts';
import { Surveys } from './surveys.ts';

/** An error if the scopes of a query are refused, or do not fit the budget. */
export type Verdict = 'loading' | 'synced' | RequestError;

/** A new screen gets its scopes before all the other queries are surveyed again. */
const surveysPerRound = 50;

/** After a change of rows, a round waits so many times as long as the last round took, and at most so long. */
const rest = { factor: 10, milliseconds: 500 };

/** Hardly a stored row has fewer. */
const leastRowBytes = 50;

export class AutoSync {
  readonly keyOf = keyOfQuery;
  /** A load that announces more rows for one scope ends at once. */
  readonly mostRows: number;
  /** What others store for a kept query. It counts against the budget. */
  bytesOf: (key: string) => number = () => 0;
  readonly #session: Session;
  readonly #budget: Budget;
  readonly #kept: KeptQueries;
  readonly #surveys: Surveys;
  readonly #planner: Planner;
  readonly #dropListeners: ((keys: readonly string[]) => void)[] = [];
  readonly #works: ((key?: string) => Promise<void>)[] = [];
  #isLoaded = false;
  #needsPlan = true;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #round: Promise<void> = Promise.resolve();
  #restMilliseconds = 0;

  constructor(session: Session, storage: DeviceStorage, device: string, budget: Budget) {
    const { signal, shown } = session;
    const changed = () => this.#changed();
    const dropped = (keys: readonly string[]) => {
      this.#surveys.drop(keys);
      for (const listener of this.#dropListeners) guarded(() => listener(keys));
    };
    const bytesOf = (key: string) => this.bytesOf(key);
    this.#session = session;
    this.#budget = budget;
    this.mostRows = Math.min(budget.bytes / leastRowBytes, autoSyncLimits.scopeRows);
    this.#kept = new KeptQueries({ storage, device, signal, changed, dropped });
    this.#surveys = new Surveys(shown, changed);
    this.#planner = new Planner({ session, kept: this.#kept, surveys: this.#surveys, budget, bytesOf });
    signal.addEventListener('abort', () => clearTimeout(this.#timer));
  }

  /** By key. */
  get queries(): ReadonlyMap<string, KeptQuery> {
    return this.#kept.all;
  }

  /** The derived scopes that the sync should follow. */
  get names(): readonly ScopeName[] {
    return this.#planner.names;
  }

  async open(): Promise<void> {
    await this.#kept.load();
  }

  async saved(): Promise<void> {
    await this.#kept.saved();
  }

  /** Keeps a query. @returns the end of its use, after which the budget may drop the query */
  use(request: ClientRequest): () => void {
    const key = keyOfQuery(request);
    const isSurplus = !this.queries.has(key) && this.queries.size >= this.#budget.queries + autoSyncLimits.queries;
    const release = this.#kept.use(request);
    return () => {
      release();
      // Nothing expires offline, so there the newest query has to go.
      if (isSurplus && !this.#kept.isInUse(key)) this.#kept.drop([key]);
    };
  }

  /** Also syncs these documents for a query, in the place of those of the last call. */
  follow(key: string, documents: readonly IdRead[]): void {
    this.#kept.follow(key, documents);
  }

  /** @param listener hears of each kept query whose result may have changed */
  onChange(listener: (key: string) => void): void {
    this.#surveys.onRepeat = listener;
  }

  onDrop(listener: (keys: readonly string[]) => void): void {
    this.#dropListeners.push(listener);
  }

  /** @param work what `preload` of a key, or `synced` without a key, must also await */
  addWork(work: (key?: string) => Promise<void>): void {
    this.#works.push(work);
  }

  /** Whether derived scopes are still to come for a query. */
  verdictOn(request: ClientRequest): Verdict {
    const key = keyOfQuery(request);
    const query = this.queries.get(key);
    if (query === undefined) return 'synced';
    this.#surveys.notice();
    const survey = atOnce(this.#surveys.of(key, query));
    const errors = this.#kept.failures[key] ?? survey?.errors;
    if (errors !== undefined) return new RequestError(errors);
    return survey?.isMet ? 'synced' : (this.#session.reader?.error ?? 'loading');
  }

  /** Resolves once the device can answer a query offline, or the session ends. @throws {RequestError} */
  async preload(request: ClientRequest): Promise<void> {
    const release = this.use(request);
    try {
      await this.#settled(keyOfQuery(request), () => this.verdictOn(request) !== 'loading');
      const verdict = this.verdictOn(request);
      if (verdict instanceof RequestError) throw verdict;
    } finally {
      release();
    }
    const failure = await this.#kept.saved();
    if (failure !== undefined) throw storageErrorOf(failure);
  }

  /** Resolves once no kept query lacks a scope. */
  async settled(): Promise<void> {
    const session = this.#session;
    const hasAll = () => [...this.queries.values()].every(({ request }) => this.verdictOn(request) !== 'loading');
    await this.#settled(undefined, () => {
      const { reader } = session;
      if (reader === undefined) return hasAll();
      this.#surveys.notice();
      const isPlanned = !this.#needsPlan && this.#planner.isSettled && this.#outdated().length === 0;
      return reader.error !== undefined || (isPlanned && reader.hasAllScopes);
    });
    await session.store.settled();
    await this.saved();
  }

  /** @returns false if something needs the row */
  async evict(row: IdRead): Promise<boolean> {
    const session = this.#session;
    await session.lead();
    await this.#kept.load();
    const isEvicted = await session.store.reshape(() => evictRow(session, this.#kept, this.#surveys, row));
    await this.saved();
    return isEvicted === true;
  }

  /** This tab begins to sync, from the stored scopes. Another process may have kept further queries. */
  lead(): void {
    this.#planner.begin();
    this.#isLoaded = false;
    this.#changed();
  }

  refuse(name: ScopeName, error: RequestError): void {
    this.#planner.refuse(name, error);
    this.#changed();
  }

  interrupted(): void {
    this.#planner.forgetRefusals();
    this.#needsPlan = true;
  }

  /** The rows, the scopes or the sync may have changed. */
  wake(): void {
    const { signal, reader } = this.#session;
    if (signal.aborted || !reader?.isLive) return;
    const isUrgent = this.#needsPlan || !this.#planner.isSettled;
    this.#timer ??= setTimeout(() => void this.#nextRound(), isUrgent ? 0 : this.#restMilliseconds);
  }

  #changed(): void {
    if (!this.#needsPlan) {
      clearTimeout(this.#timer);
      this.#timer = undefined;
    }
    this.#needsPlan = true;
    this.wake();
    // The caller may be one of the waiters.
    queueMicrotask(() => this.#session.checkWaiters());
  }

  async #settled(key: string | undefined, holds: () => boolean): Promise<void> {
    const session = this.#session;
    // Only the plan after a load tells whether the rows fit the budget.
    const isPlanned = () => holds() && !(this.#needsPlan && session.reader?.isLive);
    do {
      if (!(await session.until(isPlanned))) return;
      await Promise.all(this.#works.map((work) => work(key)));
    } while (!isPlanned());
  }

  #nextRound(): void {
    this.#timer = undefined;
    this.#round = this.#round.then(() => this.#runRound()).catch((error: unknown) => console.error('autoSync:', error));
  }

  /** V68. Offline there is no round, so nothing expires. */
  async #runRound(): Promise<void> {
    const session = this.#session;
    const { reader } = session;
    if (!this.#isLoaded) this.#isLoaded = (await this.#kept.load()) && reader === session.reader;
    const begun = performance.now();
    await inSlices(this.#surveySome());
    if (!reader?.isLive || reader !== session.reader) return;
    const former = this.names;
    const isDue = this.#needsPlan || !this.#planner.isSettled || this.#planner.exceedsBudget();
    this.#needsPlan = false;
    const oversized = isDue ? this.#planner.plan(this.#isLoaded) : [];
    this.#restMilliseconds = Math.min(rest.factor * (performance.now() - begun), rest.milliseconds);
    const { names } = this;
    const hasChanged = names.length !== former.length || names.some((name, place) => name !== former[place]);
    const remainders = new Map(oversized.map(({ key, used }) => [key, used]));
    if (remainders.size > 0) await session.store.reshape(() => narrow(session, remainders));
    else if (hasChanged) await session.followScopes();
    if (this.#outdated().length > 0 && session.shown.engine) this.#changed();
    session.checkWaiters();
  }

  *#surveySome(): Steps<void> {
    this.#surveys.notice();
    const outdated = this.#outdated().sort(([, a], [, b]) => b.usedAt - a.usedAt);
    for (const [key, query] of outdated.slice(0, surveysPerRound)) {
      if (this.queries.has(key)) yield* this.#surveys.of(key, query);
      yield;
    }
    this.#surveys.notice();
  }

  #outdated(): (readonly [string, KeptQuery])[] {
    return [...this.queries].filter(([key, query]) => !this.#surveys.isCurrent(key, query));
  }
}
