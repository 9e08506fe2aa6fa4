/** Runs the requests that the state of the sync asks for, and hands their events over only as whole versions (V1). */
import { ignore } from '../../common/ignore.ts';
import { syncLimits } from '../../common/limits/devices.ts';
import { amendmentDocument } from '../../common/sync-documents.ts';
import { nameOf, type ScopeName, tooManyScopes, type WindowSizes } from '../client/rows/scopes.ts';
import type { Connection } from '../connection/connection.ts';
import { Lock } from '../connection/lock.ts';
import { newKey } from '../connection/random.ts';
import { loadErrorOf, type RequestError } from '../connection/request-error.ts';
import { sleep } from '../connection/retry-after.ts';
import { throwIfAborted } from '../connection/signals.ts';
import type { Status, SyncStatus } from '../connection/status.ts';
import type { User } from '../connection/users.ts';
import type { HashedManifest, SyncBatch } from './batch.ts';
import { HeldRows, type HeldRowsOptions, type ShownCopy } from './held-rows.ts';
import { excessOf, faultyKeyIn, scopeRefusal } from './scope-refusals.ts';
import {
  hasAllScopes,
  isOpen,
  isVersionLost,
  loadingOf,
  lossMarksOf,
  needsSocket,
  runsOf,
  type SyncEvent,
  type SyncState,
  tracksOf,
} from './state.ts';
import type { StoredLoad } from './stored-load.ts';
import { withRemovedIds } from './summaries.ts';
import { type Attempt, inputOf, variablesOf, type Way } from './sync-request.ts';
import { type AskedSync, runSync } from './sync-run.ts';
import { changesIn } from './track.ts';
import * as transitions from './transitions.ts';

/** The sync's interface to the record of which queued operations the rows include. @see Inclusions */
export interface IncludedOperations {
  /** Resolves once `ask` may be called. */
  readonly loaded: Promise<void> | undefined;
  ask(): object;
  opened(event: SyncEvent): boolean;
  startedOver(version: string): void;
  lost(): void;
  take(event: SyncEvent): Pick<SyncBatch, 'included' | 'awaited'>;
  close(): void;
}

export interface SyncReaderOptions extends HeldRowsOptions {
  readonly connection: Connection;
  readonly user: User;
  readonly status: Status;
  readonly inclusions: IncludedOperations;
  readonly storedLoad: StoredLoad;
  readonly mutations: readonly string[];
  /** @see excessOf */
  readonly mostDerivedRows?: number | undefined;
  /** What the device has. */
  readonly copy: ShownCopy & {
    readonly token: string | undefined;
    readonly manifest: HashedManifest | undefined;
    sizeOf(key: string): number;
  };
  /** Each attempt waits for it. */
  readonly prepare?: ((signal: AbortSignal) => Promise<void>) | undefined;
  /** Resolves once the batch is stored and shown. */
  next(batch: SyncBatch): Promise<void>;
  /** The first event has come, or the attempt has failed. */
  answered(manifest?: HashedManifest): void;
  /** The caller goes on without the scope. */
  refused(name: ScopeName, error: RequestError): void;
  /** The subscription is lost, so the next may meet another deploy. */
  interrupted(): void;
  /** The state has changed. */
  changed(): void;
}

type Transition = (state: SyncState) => SyncState;

/** After a final error. A deploy may mend its cause. */
const retryMilliseconds = 30_000;

export class SyncReader {
  readonly status: Status;
  /** How often the main subscription has been asked for. */
  attempts = 0;
  readonly #options: SyncReaderOptions;
  readonly #held: HeldRows;
  readonly #runs = new Map<number, { readonly ended: AbortController; readonly status: Status }>();
  readonly #closed = new AbortController();
  #state: SyncState;
  /** The calls that wait until the stored load is read; undefined afterwards. */
  #early: Transition[] | undefined = [];
  /** The latest attempt of the main subscription, unless an amendment of it is under way. */
  #amendable: Attempt | undefined;
  /** Batches and pieces are stored in the order of their arrival. */
  readonly #storing = new Lock();
  /** A load lasts until its rows show. */
  #showing: SyncStatus['loading'];
  #hurry = new AbortController();

  constructor(options: SyncReaderOptions) {
    const { scopes, token, manifest } = options.copy;
    this.#options = options;
    this.#held = new HeldRows(options);
    this.#state = transitions.initialState({ scopes, token }, manifest);
    this.status = options.status.part();
    this.status.set({ loading: loadingOf(this.#state) });
    void options.storedLoad.read(token).then((tracks) => {
      const early = this.#early ?? [];
      this.#early = undefined;
      this.#change((state) => early.reduce((next, change) => change(next), transitions.restored(state, tracks)));
    });
  }

  /** Whether all that has arrived on an open subscription is handed over. Added scopes may still be loading. */
  get isLive(): boolean {
    return this.#state.phase.kind === 'live';
  }

  /** Another object for each whole version. */
  get whole(): SyncState['whole'] {
    return this.#state.whole;
  }

  get hasAllScopes(): boolean {
    return hasAllScopes(this.#state);
  }

  /** Why the server refuses the whole sync. */
  get error(): RequestError | undefined {
    const { phase } = this.#state;
    return phase.kind === 'refused' ? phase.error : undefined;
  }

  /** From now on, syncs just these scopes. */
  follow(names: readonly ScopeName[], windows: WindowSizes): void {
    const sizes = new Map(windows);
    const keyed = (name: ScopeName) => ({ key: newKey().slice(0, 8), ...JSON.parse(name), size: sizes.get(name) });
    this.#change((state) => transitions.wanted(state, names.slice(0, syncLimits.scopes).map(keyed)));
    for (const name of names.slice(syncLimits.scopes)) this.#options.refused(name, scopeRefusal(name, tooManyScopes()));
  }

  /** No later batch has the scope. Call it after `follow` without the scope, and before the copy drops its rows. */
  evict(name: ScopeName): void {
    for (const scope of this.#options.copy.scopes) if (nameOf(scope) === name) this.#held.keepEvicted(scope);
    this.#change((state) => transitions.evicted(state, name));
  }

  /** Stores that the rows were up to date at a time, although no version has come. */
  confirm(syncedAt: number): void {
    const { scopes, token, version } = this.#state.whole;
    if (!this.isLive || token === undefined || version === undefined) return;
    void this.#options.next({ scopes, changes: [], token, version, manifest: undefined, included: [], syncedAt });
  }

  restart(): void {
    // The caller may be a listener within a transition.
    if (this.#early === undefined) queueMicrotask(() => this.#change(transitions.reopened));
  }

  /** Ends the pause before the next attempt. */
  hurry(): void {
    this.#hurry.abort();
    this.#hurry = new AbortController();
  }

  /** Resolves once the storage has the pieces so far, and no others. */
  async settled(): Promise<void> {
    await this.#storing.settled();
  }

  close(): void {
    this.#closed.abort();
    this.#runJust([]);
    this.#options.inclusions.close();
    this.status.close();
  }

  #change(transition: Transition): void {
    if (this.#closed.signal.aborted || this.#early?.push(transition)) return;
    const { storedLoad, inclusions } = this.#options;
    const former = this.#state;
    this.#state = transition(former);
    if (this.#state.run !== former.run) inclusions.lost();
    const state = this.#state;
    const isLatest = () => state === this.#state && !this.#closed.signal.aborted;
    void this.#storing.run(() => (isLatest() ? storedLoad.write(state) : undefined));
    this.#runJust(runsOf(state));
    void this.#amend();
    this.#report();
  }

  #runJust(runs: readonly number[]): void {
    for (const [run, { ended, status }] of this.#runs) {
      if (runs.includes(run)) continue;
      this.#runs.delete(run);
      ended.abort();
      status.close();
    }
    for (const run of runs) {
      if (this.#runs.has(run)) continue;
      const ended = new AbortController();
      const status = this.status.part();
      this.#runs.set(run, { ended, status });
      void this.#run(run, ended.signal, status);
    }
  }

  async #run(run: number, signal: AbortSignal, status: Status): Promise<void> {
    const { connection, user } = this.#options;
    if (this.error) {
      // Unlike a `Retry`, this wait keeps Node running, as the subscription did.
      await sleep(performance.now() + retryMilliseconds, signal);
      if (!signal.aborted) this.restart();
      return;
    }
    try {
      await runSync({
        connection,
        user,
        signal,
        needsSocket: () => needsSocket(this.#state, run),
        ask: (way) => this.#ask(run, way, signal, status),
        lost: (refusal) => signal.aborted || this.#lost(run, refusal),
        waiting: (error) => status.set({ error }),
        hurry: () => this.#hurry.signal,
      });
    } catch (error) {
      if (!signal.aborted) this.#failed(loadErrorOf(error));
    }
  }

  async #ask(run: number, way: Way, signal: AbortSignal, status: Status): Promise<AskedSync> {
    const { inclusions, mutations, prepare } = this.#options;
    if (prepare) await prepare(signal);
    if (inclusions.loaded) await inclusions.loaded;
    const summaries = await this.#summariesOf(run, signal);
    throwIfAborted(signal);
    const attempt: Attempt = { run, way, name: newKey(), summaries };
    const isMain = run === this.#state.run;
    if (isMain) {
      this.attempts += 1;
      this.#amendable = attempt;
      this.#change(transitions.asking);
    }
    let isFirst = true;
    const take = async (event: SyncEvent) => {
      // The last event may be stored while this event is taken, but no earlier event.
      const stored = this.#storing.settled();
      status.set({ error: undefined });
      try {
        if (!signal.aborted) this.#take(attempt, event, isMain && isFirst);
      } catch (error) {
        this.#failed(loadErrorOf(error));
      }
      isFirst = false;
      await stored;
    };
    return {
      variables: variablesOf(this.#state, attempt, isMain ? { mutations, ...inclusions.ask() } : undefined),
      take,
    };
  }

  async #summariesOf(run: number, signal: AbortSignal): Promise<Attempt['summaries']> {
    for (const { scope, resume } of tracksOf(this.#state, run)) {
      if (resume.kind !== 'unseeded') continue;
      const seeds = await this.#held.seedsOf(scope);
      throwIfAborted(signal);
      this.#change((state) => transitions.seeded(state, scope.key, seeds));
    }
    return await this.#held.summariesOf(tracksOf(this.#state, run));
  }

  /** @param opens whether it is the first event of the main subscription @throws {RequestError} */
  #take({ run, summaries }: Attempt, event: SyncEvent, opens: boolean): void {
    const { inclusions, copy, answered } = this.#options;
    if (opens && !inclusions.opened(event)) {
      this.#change(transitions.reopened);
      return;
    }
    if (opens && isVersionLost(this.#state)) inclusions.startedOver(event.version);
    const changes = event.changes.map((change) => withRemovedIds(change, summaries.get(change.scope)));
    const state = transitions.received(this.#state, run, { ...event, changes });
    const excess = excessOf(state.tracks, (key) => copy.sizeOf(key), this.#options.mostDerivedRows);
    if (excess) throw excess;
    if (run === state.run && !event.hasMore) this.#handOver(state, event);
    else this.#change(() => transitions.advanced(state, run, event));
    if (opens) answered(state.manifest);
  }

  #handOver(state: SyncState, event: SyncEvent): void {
    const { inclusions, next } = this.#options;
    const { token, version } = event;
    const tracks = tracksOf(state, state.run);
    const changes = tracks.flatMap(({ pieces }) => changesIn(pieces)).concat(lossMarksOf(state));
    const scopes = tracks.map(({ scope }) => scope);
    const advanced = transitions.advanced(state, state.run, event);
    const operations = inclusions.take(event);
    const shown = next({
      scopes,
      changes,
      token,
      version,
      manifest: state.manifest,
      ...operations,
      syncedAt: Date.now(),
    });
    // The stored pieces stay until the rows are stored.
    void this.#storing.run(() => shown);
    if (this.status.get().loading && !loadingOf(advanced)) void this.#loadsUntil(shown, loadingOf(state));
    this.#change(() => advanced);
  }

  async #loadsUntil(shown: Promise<void>, loading: SyncStatus['loading']): Promise<void> {
    const showing = { loaded: 0, ...loading };
    this.#showing = showing;
    await shown;
    if (this.#showing === showing) this.#showing = undefined;
    this.#report();
  }

  #report(): void {
    this.status.set({ error: this.error, loading: loadingOf(this.#state) ?? this.#showing });
    this.#options.changed();
  }

  /** Tells the open subscription of the scopes that have loaded or left. If that fails, it opens again. */
  async #amend(): Promise<void> {
    const { connection, mutations } = this.#options;
    const attempt = this.#amendable;
    const { tracks, left, manifest } = this.#state;
    const scopes = tracks.flatMap((track) => (track.lane === 'loaded' ? inputOf(track) : []));
    const running = attempt && this.#runs.get(attempt.run);
    if (!running || !isOpen(this.#state) || scopes.length + left.length === 0) return;
    this.#amendable = undefined;
    this.#state = transitions.amending(this.#state);
    const variables = { amends: attempt.name, scopes, without: left, manifest: manifest?.hash, mutations };
    const answer = await connection.send(amendmentDocument, variables, running.ended.signal).catch(ignore);
    // A later attempt has asked for all scopes.
    if (this.#amendable !== undefined || !isOpen(this.#state) || running.ended.signal.aborted) return;
    this.#amendable = attempt;
    if (answer === undefined) this.#change(transitions.reopened);
    else await this.#amend();
  }

  #lost(run: number, refusal: RequestError | undefined): void {
    const { inclusions, answered, interrupted } = this.#options;
    const isMain = run === this.#state.run;
    this.#change((state) => transitions.lost(state, run, refusal));
    if (!isMain) return;
    inclusions.lost();
    answered();
    interrupted();
  }

  #failed(error: RequestError): void {
    const { refused, answered } = this.#options;
    const key = faultyKeyIn(error);
    const faulty = this.#state.tracks.find(({ scope }) => scope.key === key);
    if (faulty) refused(nameOf(faulty.scope), scopeRefusal(nameOf(faulty.scope), error));
    this.#change((state) => (key === undefined ? transitions.refused(state, error) : transitions.without(state, key)));
    if (this.error) answered();
  }
}
