/** A running replica: it starts, passes each call of the `Replica` interface to its parts, and closes. */
import { StoreUnavailableError } from '../../common/errors.ts';
import { liveLimits } from '../../common/limits/live-queries.ts';
import { logLimits } from '../../common/limits/log.ts';
import type { ChangesPage, ChangesRequest } from '../changes-page.ts';
import { HybridClock } from '../crdt/clock.ts';
import { type Steps, type Turns, turnsBy } from '../environment/turns.ts';
import type { StagingObserver } from '../environment/write-observer.ts';
import { StoredVersions } from '../events/stored-versions.ts';
import type { Events } from '../events.ts';
import { SeenHistories } from '../history/contexts.ts';
import { readableFormats } from '../log/formats.ts';
import { newOrigin } from '../log/ids.ts';
import { decodeToken } from '../names/causality-token.ts';
import { defaultTiming, type ReplicaOptions, type ReplicaTiming, type RunningOptions } from '../options.ts';
import type { GroupsChange, LiveAggregateDefinition } from '../query/live/live-aggregate.ts';
import type { LiveQueryDefinition } from '../query/live/result-change.ts';
import type { StoredDocument } from '../query/stored-document.ts';
import { changesSince, openedLiveAggregate, openedLiveQuery, statesSince } from '../readers/live.ts';
import { type LoggedPast, recentPast } from '../readers/logged-past.ts';
import { LoggedWrites } from '../readers/logged-writes.ts';
import { ReplicaRecollection } from '../readers/recollection.ts';
import { StatusWatch } from '../readers/status-watch.ts';
import { Waiters } from '../readers/waiters.ts';
import type {
  Committed,
  IdempotencyKey,
  LiveEvent,
  OpenLiveQuery,
  OtherSites,
  Replica,
  TransactionListener,
  WriteRange,
} from '../replica.ts';
import type { IndexStatus, ReplicaCounters, ReplicaStatus } from '../status.ts';
import { Durability } from '../sync/durability.ts';
import { Link } from '../sync/link.ts';
import { SiteFormat } from '../sync/site-format.ts';
import {
  adoptFormat,
  chooseOrigin,
  openPrefix,
  StartAborted,
  type StartOptions,
  unsentOf,
} from '../sync/start/start.ts';
import { TableWriter } from '../sync/table-writer.ts';
import type { CommitCheck, EarlierWrite, Transaction } from '../transaction.ts';
import type { View } from '../view.ts';
import { countersOf } from './counters.ts';
import { Participation } from './participation.ts';
import { statusOf } from './status-report.ts';
import { type Parts, putTogether } from './wiring.ts';

class RunningReplica implements Replica {
  readonly ready: Promise<void>;
  readonly turns: Turns;
  readonly #options: RunningOptions;
  readonly #timing: ReplicaTiming;
  readonly #clock: HybridClock;
  readonly #link: Link;
  readonly #participation: Participation;
  readonly #tableWriter: TableWriter;
  readonly #durability: Durability;
  readonly #statusWatch: StatusWatch;
  readonly #waiters: Waiters;
  readonly #startedAtMilliseconds: number;
  readonly #disposables: (Disposable | AsyncDisposable)[] = [];
  readonly #closes = new AbortController();
  /** Undefined until it has a prefix. */
  #parts: Parts | undefined;
  /** The secret by which the log recognises this process as the owner of its origin. */
  #secret: string | undefined;
  #closing: Promise<void> | undefined;

  constructor(options: RunningOptions) {
    this.#options = options;
    this.#timing = { ...defaultTiming, ...options.timing };
    const { timers, turns, tables, logger } = options;
    this.turns = turns;
    const { keepMilliseconds: intervalMilliseconds } = this.#timing;
    this.#clock = new HybridClock(() => timers.now(), logLimits.clockDriftMilliseconds);
    this.#startedAtMilliseconds = timers.now();
    this.#statusWatch = new StatusWatch(timers, liveLimits.statusMilliseconds);
    this.#waiters = new Waiters(timers);
    const indexed = () => this.#statusWatch.later();
    this.#tableWriter = new TableWriter({ tables, timers, turns, logger, intervalMilliseconds, indexed });
    const hasDisk = options.journal !== undefined;
    this.#durability = new Durability({ log: options.log, hasDisk, tableWriter: this.#tableWriter });
    this.#link = new Link(this.#statusWatch);
    this.#participation = new Participation({
      options,
      timing: this.#timing,
      link: this.#link,
      statusWatch: this.#statusWatch,
      tableWriter: this.#tableWriter,
      origin: newOrigin(options.name, options.random),
      signal: this.#closes.signal,
    });
    this.ready = this.#start();
    // Prevents an unhandled rejection: a caller that does not await `ready` reads `status.problem`.
    this.ready.catch(() => {});
  }

  get id(): string {
    return this.#participation.origin;
  }

  get status(): ReplicaStatus {
    return statusOf({
      options: this.#options,
      parts: this.#parts,
      link: this.#link,
      participation: this.#participation,
      tableWriter: this.#tableWriter,
      clock: this.#clock,
      startedAtMilliseconds: this.#startedAtMilliseconds,
    });
  }

  get siteFormat(): number {
    return this.#options.log.format;
  }

  get counters(): ReplicaCounters {
    return countersOf(this.#parts, this.#participation.malformedMessages, this.#tableWriter.indexBuilder.damaged);
  }

  indexStatuses(collection: string): readonly IndexStatus[] {
    const { prefix, durable } = this.#check().state;
    return prefix.documents.indexes.statusesOf(collection, durable.count(collection));
  }

  get releasesWithDefaults(): ReadonlySet<string> {
    return this.#check().state.prefix.documents.indexes.releasesWithDefaults;
  }

  watchStatus(changed: () => void): Disposable {
    return this.#statusWatch.watch(changed);
  }

  get token(): string {
    return this.#check().state.token;
  }

  get copyToken(): string {
    return this.#check().changes.copyToken;
  }

  get withdrawnCount(): number {
    return this.#check().outbox.withdrawnCount;
  }

  get keys(): Replica['keys'] {
    return this.#check().keys;
  }

  get idempotencyStamp(): number {
    return this.#check().state.prefix.idempotencyKeys.stampAt(this.#options.timers.now());
  }

  read(): View {
    const { state } = this.#check();
    return state.durableViews.open(state.token);
  }

  begin(earlier?: EarlierWrite): Transaction {
    return this.#checkWrite().transactions.begin(earlier);
  }

  async beginOnce(key: IdempotencyKey, earlier?: EarlierWrite): Promise<Transaction | Committed> {
    const { transactions, state } = this.#checkWrite();
    const begun = await transactions.beginOnce(key, earlier);
    return 'replay' in begun ? this.#durability.answer(begun, state) : begun;
  }

  commit(
    transaction: Transaction,
    author?: string,
    check?: CommitCheck,
    subject?: string,
    observer?: StagingObserver,
  ): Promise<Committed> {
    const { transactions, events, state } = this.#check('write');
    // A spoke always records the subject: its hub may have sinks, and names the writer of a write that it refuses.
    const hasSubject = subject !== undefined && (events.areStored || state.prefix.hub.settings.name !== '');
    const committed = transactions.commit(transaction, author, check, hasSubject ? subject : undefined, observer);
    if (this.#options.log.storage === 'EMBEDDED') return committed;
    return committed.then((answer) => this.#durability.answer(answer, state));
  }

  rehearse(transaction: Transaction, check?: CommitCheck): Steps<void> {
    return this.#check('write').transactions.rehearse(transaction, check);
  }

  decided(): Promise<void> {
    return this.#check('write').transactions.decided();
  }

  writesBy(author: string | undefined, range: WriteRange): readonly string[] {
    return this.#check('read').state.writes.by(author, range);
  }

  get isWhole(): boolean {
    return this.#parts?.waits.isWhole ?? true;
  }

  async waitFor(token: string, maximumMilliseconds: number): Promise<void> {
    await this.#check().waits.until(decodeToken(token, 'token'), maximumMilliseconds);
  }

  get otherSites(): OtherSites {
    return this.#check().waits.otherSites;
  }

  async catchUp(): Promise<void> {
    await this.#check().follower.catchUp();
  }

  async verifyToken(token: string, maximumMilliseconds: number): Promise<void> {
    await this.#check().waits.untilVerified(decodeToken(token, 'token'), maximumMilliseconds);
  }

  live(definition: LiveQueryDefinition, next: (event: LiveEvent) => void): OpenLiveQuery {
    const { state, standing, readers } = this.#check();
    return openedLiveQuery({ state, standing, live: readers.live }, definition, next);
  }

  prepareLive(definition: LiveQueryDefinition): Steps<Disposable> {
    const { readers, state } = this.#check();
    return readers.live.documents.prepare(definition, () => state.durableViews.open(state.token));
  }

  changesSince(collection: string, token: string, most?: number): ReturnType<Replica['changesSince']> {
    return changesSince(this.#check(), collection, token, most);
  }

  statesBehindReasons(collection: string, ids: readonly string[], token: string): readonly StoredDocument[] {
    const states = ids.flatMap(statesSince(this.#check().state, collection, token));
    return states.filter((state) => state !== undefined);
  }

  get watches(): Replica['watches'] {
    return this.#check().readers.live.watches;
  }

  liveAggregate(definition: LiveAggregateDefinition, next: (event: LiveEvent<GroupsChange>) => void) {
    const { state, standing, readers } = this.#check();
    return openedLiveAggregate({ state, standing, live: readers.live }, definition, next);
  }

  prepareLiveAggregate(definition: LiveAggregateDefinition): Steps<Disposable> {
    const { readers, state } = this.#check();
    return readers.live.aggregates.prepare(definition, () => state.durableViews.open(state.token));
  }

  changes(request: ChangesRequest): Steps<ChangesPage> {
    return this.#check().changes.read(request);
  }

  past(collections: readonly string[], since: number): LoggedPast | undefined {
    return recentPast(this.#check().state, collections, since);
  }

  transactions(after: string | undefined, listener: TransactionListener): Disposable {
    const { readers } = this.#check();
    return readers.feed.open(after === undefined ? undefined : decodeToken(after, 'after'), listener);
  }

  get events(): Events {
    return this.#check().events;
  }

  get versions(): Replica['versions'] {
    return new StoredVersions(this.#check().state);
  }

  get writtenDocuments(): Replica['writtenDocuments'] {
    return new LoggedWrites(this.#check());
  }

  get recollection(): Replica['recollection'] {
    return new ReplicaRecollection(this.#check().state);
  }

  get forgetting(): Replica['forgetting'] {
    return this.#check().forgetter;
  }

  get spokes(): Replica['spokes'] {
    return this.#check().spokes;
  }

  get hub(): Replica['hub'] {
    return this.#check().hub;
  }

  get erasures(): Replica['erasures'] {
    return this.#check().erasures;
  }

  async handOver(): Promise<void> {
    await this.#parts?.snapshotWriter?.stop();
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    this.#closes.abort();
    const parts = this.#parts;
    if (parts) {
      await parts.outbox.close();
      await Promise.all([this.handOver(), parts.forgetter.stopped()]);
      parts.readers.feed.end(new StoreUnavailableError('this replica is stopping'));
    }
    this.#link.dispatch({ kind: 'closed' });
    await this.#tableWriter.stop();
    this.#participation.peers.close();
    for (const disposable of this.#disposables.reverse()) {
      if (Symbol.asyncDispose in disposable) await disposable[Symbol.asyncDispose]();
      else disposable[Symbol.dispose]();
    }
    const { journal } = this.#options;
    const number = parts?.state.prefix.origins.get(this.id);
    if (parts?.unsent.isEmpty && number !== undefined && this.#secret !== undefined)
      await journal?.leaveCleanMark({ origin: this.id, number, secret: this.#secret });
  }

  async #start(): Promise<void> {
    try {
      await this.#load();
    } catch (error) {
      if (error instanceof StartAborted || this.#closes.signal.aborted) return;
      this.#participation.waitsFor(error instanceof Error ? error.message : String(error));
      throw error;
    }
  }

  async #load(): Promise<void> {
    const { gossip, journal } = this.#options;
    const participation = this.#participation;
    const start: StartOptions = {
      ...this.#options,
      ...this.#timing,
      tableWriter: this.#tableWriter,
      reads: this.#options.reads ?? readableFormats,
      peers: participation.peers,
      progress: participation.progress,
      bucketLoads: participation.bucketLoads,
      host: participation,
      signal: this.#closes.signal,
    };
    this.#disposables.push(
      await gossip.subscribe({
        isKnown: (place) => this.#parts?.state.prefix.knows(place) ?? false,
        received: (entry) => this.#parts?.follower.offer(entry),
        heartbeat: (bytes) => participation.peers.received(bytes),
        malformed: (problem) => participation.malformed(problem),
        interrupted: () => this.#parts?.follower.readInBackground(),
      }),
    );
    participation.peers.start();
    const journaled = (await journal?.load()) ?? [];
    participation.unsentAtStart = journaled.length;
    const loaded = await openPrefix(start, journaled);
    const format = new SiteFormat({ ...start, peers: participation.peers });
    await adoptFormat(start, format, loaded);
    const { prefix, manifest, missing, isReached } = loaded;
    const seen = new SeenHistories();
    const unsent = journal ? await unsentOf(journal, prefix, seen, this.#durability) : [];
    const evictions = (await journal?.loadEvictions()) ?? [];
    const fresh = participation.origin;
    const { origin, secret } = await chooseOrigin(start, fresh, isReached);
    if (this.#closes.signal.aborted) throw new StartAborted();
    // Peers know this process by its first name.
    if (origin !== fresh) participation.peers.leave();
    participation.origin = origin;
    this.#secret = secret;
    this.#parts = putTogether({
      ...{ options: this.#options, timing: this.#timing, clock: this.#clock, link: this.#link },
      ...{ waiters: this.#waiters, statusWatch: this.#statusWatch, tableWriter: this.#tableWriter },
      ...{ observer: participation, peers: participation.peers, format, prefix, seen, origin, secret },
      durability: this.#durability,
      replica: this,
      signal: this.#closes.signal,
      // A continued origin takes its next numbers from the clock: after a restore of both Redis and this folder, the
      // next number in line may be known to other replicas. The newest time in the log guards against a clock that was
      // set back.
      lastNumber: origin === fresh ? 0 : Math.max(this.#clock.tick(), prefix.removed.newest),
    });
    participation.open(this.#parts, manifest, isReached);
    for (const transaction of unsent) this.#parts.unsent.addHidden(transaction);
    this.#parts.applier.reveal();
    // Do this after `reveal`: a journaled transaction may be the write that an eviction mark names.
    for (const mark of evictions) this.#parts.state.expectEviction(mark);
    if (missing !== undefined) participation.missing(missing);
    this.#begin(this.#parts);
  }

  /** Follows the log and sends the journaled transactions. */
  #begin({ state, outbox, follower }: Parts): void {
    const { log, logger } = this.#options;
    this.#disposables.push(log.watchConnection((isConnected) => this.#participation.connectionChanged(isConnected)));
    outbox.work();
    follower.readInBackground();
    logger.info({ replica: this.id, log: state.head.log, position: state.head.position }, 'replica is ready');
    this.#statusWatch.now();
  }

  /** @throws {StoreUnavailableError} */
  #checkWrite(): Parts {
    const problem = this.#options.memoryProblem?.() ?? this.#durability.problem;
    if (problem !== undefined) throw new StoreUnavailableError(problem);
    return this.#check('write');
  }

  #check(asked: 'read' | 'write' = 'read'): Parts {
    if (this.#parts) return this.#parts;
    throw new StoreUnavailableError(`this replica is not ready (${this.#link.problem ?? 'starting'})`, {}, asked);
  }
}

/** Opens a replica at once; `ready` resolves when it has caught up. The replica does not close its adapters. */
export function openReplica(options: ReplicaOptions): Replica {
  return new RunningReplica({ ...options, turns: options.turns ?? turnsBy(options.timers) });
}
