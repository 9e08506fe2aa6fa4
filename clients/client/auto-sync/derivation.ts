/** Derives the scopes of the kept queries, in rounds. It comes with the second chunk (V98). */

import { atOnce, type Steps } from '../../../replica/environment/turns.ts';
import { RequestError } from '../../connection/request-error.ts';
import { uncounted } from '../../connection/status.ts';
import type { IdRead } from '../../device/reads.ts';
import { storageErrorOf } from '../../storage/storage.ts';
import { inSlices } from '../../sync/slices.ts';
import type { ClientRequest } from '../api/requests.ts';
import type { ScopeName } from '../rows/scopes.ts';
import type { Session } from '../session/session.ts';
import type { AutoSync, DerivedScopes, Verdict } from './auto-sync.ts';
import { evictRow, narrow } from './eviction.ts';
import { freeSpace } from './free-space.ts';
import { type KeptQueries, type KeptQuery, keyOfQuery } from './kept-queries.ts';
import { Planner } from './planner.ts';
import { Surveys } from './surveys.ts';

/** A new screen gets its scopes before all the other queries are surveyed again. */
const surveysPerRound = 50;

/** After a change of rows, a round waits so many times as long as the last round took, and at most so long. */
const rest = { factor: 10, milliseconds: 500 };

export class Derivation implements DerivedScopes {
  readonly #session: Session;
  readonly #autoSync: AutoSync;
  readonly #kept: KeptQueries;
  readonly #surveys: Surveys;
  readonly #planner: Planner;
  #isLoaded = false;
  #needsPlan = true;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #round: Promise<void> = Promise.resolve();
  #restMilliseconds = 0;

  constructor(session: Session, autoSync: AutoSync) {
    const { kept, budget, signal } = autoSync;
    const bytesOf = (key: string) => autoSync.bytesOf(key);
    this.#session = session;
    this.#autoSync = autoSync;
    this.#kept = kept;
    this.#surveys = new Surveys(session.shown, () => this.changed());
    this.#surveys.onSurvey = (key) => autoSync.changeListener(key);
    this.#planner = new Planner({ session, kept, surveys: this.#surveys, budget, bytesOf });
    autoSync.derived = this;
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
    this.#surveys.notice();
    const survey = atOnce(this.#surveys.of(key, query));
    const errors = this.#kept.failures[key] ?? survey?.errors;
    if (errors !== undefined) return new RequestError(errors);
    return survey?.isMet ? 'synced' : (this.#session.reader?.error ?? 'loading');
  }

  /** Resolves once the device can answer a query offline, or the session ends. @throws {RequestError} */
  async preload(request: ClientRequest): Promise<void> {
    const release = this.#autoSync.use(request);
    const status = this.#session.status.part();
    try {
      if (this.verdictOn(request) === 'loading') status.set({ loading: uncounted });
      await this.#settled(keyOfQuery(request), () => this.verdictOn(request) !== 'loading');
      const verdict = this.verdictOn(request);
      if (verdict instanceof RequestError) throw verdict;
    } finally {
      release();
      status.close();
    }
    const failure = await this.#kept.saved();
    if (failure !== undefined) throw storageErrorOf(failure);
  }

  /** Resolves once no kept query lacks a scope. */
  async settled(): Promise<void> {
    const session = this.#session;
    const hasAll = () => [...this.#kept.all.values()].every(({ request }) => this.verdictOn(request) !== 'loading');
    await this.#settled(undefined, () => {
      const { reader } = session;
      if (reader === undefined) return hasAll();
      this.#surveys.notice();
      const isPlanned = !this.#needsPlan && this.#planner.isSettled && this.#outdated().length === 0;
      return reader.error !== undefined || (isPlanned && reader.hasAllScopes);
    });
    await session.store.settled();
    await this.#kept.saved();
  }

  /** @returns false if something needs the row */
  async evict(row: IdRead): Promise<boolean> {
    const session = this.#session;
    await session.lead();
    await this.#kept.load();
    const isEvicted = await session.store.reshape(() => evictRow(session, this.#kept, this.#surveys, row));
    await this.#kept.saved();
    return isEvicted === true;
  }

  freeSpace(): Promise<boolean> {
    return freeSpace(this.#session, this.#kept, this.#surveys);
  }

  /** This tab begins to sync, from the stored scopes. Another process may have kept further queries. */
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
    const { signal, reader } = this.#session;
    if (signal.aborted || !reader?.isLive) return;
    const isUrgent = this.#needsPlan || !this.#planner.isSettled;
    this.#timer ??= setTimeout(() => void this.#nextRound(), isUrgent ? 0 : this.#restMilliseconds);
  }

  drop(keys: readonly string[]): void {
    this.#surveys.drop(keys);
  }

  changed(): void {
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
      await Promise.all(this.#autoSync.works.map((work) => work(key)));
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
    for (const [key, { isMet }] of this.#surveys.known) if (isMet) this.#kept.markSynced(key);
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
    if (this.#outdated().length > 0 && session.shown.engine) this.changed();
    session.checkWaiters();
  }

  *#surveySome(): Steps<void> {
    this.#surveys.notice();
    const outdated = this.#outdated().sort(([, a], [, b]) => b.usedAt - a.usedAt);
    for (const [key, query] of outdated.slice(0, surveysPerRound)) {
      if (this.#kept.all.has(key)) yield* this.#surveys.of(key, query);
      yield;
    }
    this.#surveys.notice();
  }

  #outdated(): (readonly [string, KeptQuery])[] {
    return [...this.#kept.all].filter(([key, query]) => !this.#surveys.isCurrent(key, query));
  }
}
