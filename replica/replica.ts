/** The interface of a replica of the document store, for the folders above. */

import type { ChangesPage, ChangesRequest } from './changes-page.ts';
import type { Idempotency, RecordedResult } from './crdt/delta.ts';
import type { Write } from './crdt/written-paths.ts';
import type { Steps, Turns } from './environment/turns.ts';
import type { ObservedWrite, StagingObserver } from './environment/write-observer.ts';
import type { ErasureSupport } from './erasure/tombstones.ts';
import type { Events } from './events.ts';
import type { Forgetting } from './forgetting.ts';
import type { Token } from './names/causality-token.ts';
import type { Predicate } from './query/filters/filter.ts';
import type { GroupsChange, LiveAggregateDefinition } from './query/live/live-aggregate.ts';
import type { DocumentChange, LiveQueryDefinition, ResultChange } from './query/live/result-change.ts';
import type { Watches } from './query/live/watches.ts';
import type { Past, Recollection } from './query/past/timeline.ts';
import type { StoredDocument } from './query/stored-document.ts';
import type { Hub, Spokes } from './sites.ts';
import type { IndexStatus, ReplicaCounters, ReplicaStatus } from './status.ts';
import type { CommitCheck, EarlierWrite, Transaction } from './transaction.ts';
import type { Versions } from './versions.ts';
import type { View } from './view.ts';
import type { WrittenDocuments } from './written-documents.ts';

/** Consecutive writes, by their number since this replica started. */
export interface WriteRange {
  readonly after: number;
  readonly upTo: number;
}

/** An open live query, or live aggregate. */
export interface OpenLiveQuery<Change = ResultChange> extends Disposable {
  /**
   * The first event for a reader that joins now: the change from a token's version to now (`initial` false) if the
   * recent history reaches back to it; otherwise the whole result, as a change from nothing. The reader gets all events
   * after it.
   * @param after a token
   */
  first(after?: string): LiveEvent<Change>;
  /**
   * One event in the place of an earlier one and all after it; undefined if they show the same.
   * @param isVisible stands in the place of the definition's `visible`, for the reasons why documents left
   */
  since(missed: LiveEvent<Change>, isVisible?: Predicate): LiveEvent<Change> | undefined;
  /** Call it before you open the query again with other lists of ids: the new one then begins with this result. */
  preferAsBase(): void;
}

/** One event of a live query: the change of one turn, and the token of the version that it shows. */
export interface LiveEvent<Change = ResultChange> {
  readonly initial: boolean;
  readonly change: Change;
  readonly token: string;
  /** The writes that its reader had not seen before, whether or not they changed the result. @see Replica.writesBy */
  readonly writes: WriteRange;
}

/** A transaction in the log, for `transactions` subscriptions. */
export interface LoggedTransaction {
  readonly replica: string;
  readonly log: string;
  readonly position: number;
  readonly committedAtMilliseconds: number;
  readonly changes: readonly LoggedChange[];
  readonly token: string;
  /** Set if the transaction requests an erasure or carries one out. No reader gets the values that it removes. */
  readonly isErasure?: true;
}

export interface TransactionListener {
  next(transaction: LoggedTransaction): void;
  /** With `after`: called once, in the turn in which all transactions since then have been delivered. */
  caughtUp?(): void;
  /** Called once with a HistoryUnavailableError if the stream cannot continue without a gap. */
  ended(error: Error): void;
}

export interface LoggedChange {
  readonly collection: string;
  readonly id: string;
  readonly kind: 'UPSERTED' | 'REMOVED';
  /** The written keypaths as text, without the root and without maps that were only created for a value below them. */
  readonly paths: readonly string[];
  readonly document: StoredDocument | undefined;
  /** What the transaction did to the document. */
  readonly operations: readonly Write[];
  /**
   * The document just before and just after the transaction, as the log has it.
   * @throws {HistoryUnavailableError} that is not known any more
   */
  around(): { readonly before: StoredDocument | undefined; readonly after: StoredDocument | undefined };
  /**
   * Set for a removal that was judged for a principal: the document as the principal saw it just before.
   * @throws as `around` does
   */
  readonly lastSeen?: () => StoredDocument | undefined;
}

/** A client's key for a request that counts once, however often it is sent. */
export interface IdempotencyKey {
  /** 32 hex digits: a hash of the client's key and of its principal. */
  readonly key: string;
  /** The same for another spelling of the client's key. A request that has used it counts as one with this key. */
  readonly otherKey?: string;
  /** 8 hex digits: a hash of the request. */
  readonly fingerprint: string;
  /** An `idempotencyStamp` from before the first attempt, which may have arrived. */
  readonly since?: number | undefined;
}

export interface Committed {
  /** The transaction's own position; the durable version if nothing was written. */
  readonly token: string;
  /**
   * Set if the run at commit gave other results or documents than the first run: execute the operation once more with
   * this transaction. Its requests return the recorded results, and its reader is the view at commit.
   */
  readonly again: Transaction | undefined;
  /** The transaction's name, `origin:number`; undefined if nothing was written. */
  readonly write: string | undefined;
  /** The transaction that counts, for `eventIdOf` and `isSkipped`. */
  readonly made?: (Omit<ObservedWrite, 'time'> & { readonly idempotency?: Idempotency | undefined }) | undefined;
  /** Set if another transaction with the same idempotency key counts instead: `write` is its name. */
  readonly replay: Replay | undefined;
}

/** What a transaction that counted before gave its client. */
export interface Replay {
  /** The results of its requests, in order; undefined if they were too large to be recorded. */
  readonly results: readonly RecordedResult[] | undefined;
  /** Has the documents as they are now. The caller must close it. */
  readonly view: View;
}

export interface KeyListener {
  /** Readers see a transaction with this key from this turn on. */
  counted(key: string, fingerprint: string): void;
  /** The state was replaced, and may have any other keys. */
  lostTrack(): void;
}

/** The idempotency keys of the transactions that readers see. */
export interface ShownKeys {
  /**
   * P34. Settles once the transactions that are shown now survive a crash of this replica and of Redis; undefined if
   * they do already. Await it before you tell a client that its write counts. @throws {StoreUnavailableError}
   */
  flushed(): Promise<void> | undefined;
  /** Undefined if no such transaction has the key. */
  fingerprintOf(key: string): string | undefined;
  /** Whether the key's transaction has the mark of a skip, so that no listener is told of it. */
  isSkipped(key: string): boolean;
  /** Whether the replica still knows every idempotency key that was used after this stamp was taken. */
  reachBackTo(stamp: number): boolean;
  /** @param client see `EarlierWrite.client` */
  watch(client: string, listener: KeyListener): Disposable;
}

export interface Replica {
  /** The replica's origin: name, a dot, eight random characters. */
  readonly id: string;
  readonly status: ReplicaStatus;
  /** `status.format`, without the cost of the whole status. */
  readonly siteFormat: number;
  readonly counters: ReplicaCounters;
  /** The indexes of a collection, whole or not. @throws {StoreUnavailableError} before it is ready */
  indexStatuses(collection: string): readonly IndexStatus[];
  /**
   * The earlier releases, such as `0.3.0`, whose indexes over defaults its table had when it was opened.
   * @throws {StoreUnavailableError}
   */
  readonly releasesWithDefaults: ReadonlySet<string>;
  /** Called at most once a second, and when a peer comes or goes or the connection changes. */
  watchStatus(changed: () => void): Disposable;
  /** Resolves when the replica is ready (has caught up), or is closed before that. */
  readonly ready: Promise<void>;
  /** Schedules the replica's long work. Do your own `Steps` with it, so that all share one time budget. */
  readonly turns: Turns;

  /** The token of the present durable version. @throws {StoreUnavailableError} before it is ready */
  readonly token: string;
  /** Like `token`, for a copy that shows this version: `changes` resumes from it as long as from its own tokens. */
  readonly copyToken: string;
  readonly keys: ShownKeys;
  /** Rises whenever a staged transaction is taken back. */
  readonly withdrawnCount: number;
  /** A stamp of this moment, for `IdempotencyKey.since`. @throws {StoreUnavailableError} before the replica is ready */
  readonly idempotencyStamp: number;
  /** Opens a read view of the present durable version. @throws {StoreUnavailableError} before it is ready */
  read(): View;
  /** @throws {StoreUnavailableError} before it is ready */
  begin(earlier?: EarlierWrite): Transaction;
  /**
   * Begins a transaction that counts once. If one with this key counts already, returns its results instead. If one
   * runs here, waits for it.
   * @throws {IdempotencyMismatchError} the key belongs to another request
   * @throws {IdempotencyExpiredError} the key is unknown, and keys were forgotten since its stamp
   * @throws {OutcomeUnknownError} one may have counted @throws {StoreUnavailableError}
   */
  beginOnce(key: IdempotencyKey, earlier?: EarlierWrite): Promise<Transaction | Committed>;
  /**
   * Resolves once the transaction is durable and visible here.
   * @throws {TransactionConflictError} the requests failed in the run at commit; nothing was written
   * @param author 16 hex digits: a hash of the principal; undefined if nobody is signed in
   * @param check judges each change, as the run at commit leaves it
   * @param subject of the principal, for events
   * @throws {PayloadTooLargeError} @throws {StoreUnavailableError} @throws {OutcomeUnknownError}
   */
  commit(
    transaction: Transaction,
    author?: string,
    check?: CommitCheck,
    subject?: string,
    observer?: StagingObserver,
  ): Promise<Committed>;
  /**
   * Judges a transaction as its commit would at this version, and stores nothing. The caller closes it.
   * @throws what `check` throws @throws {PayloadTooLargeError} @throws {StoreUnavailableError}
   */
  rehearse(transaction: Transaction, check?: CommitCheck): Steps<void>;
  /** Resolves once the conditional commits that are in the log's hands have ended, also those that must run again. */
  decided(): Promise<void>;
  /** The names of an author's newest writes, `origin:number`, as far as they are in the range. */
  writesBy(author: string | undefined, range: WriteRange): readonly string[];

  /** False while a spoke installs a large refresh in parts. `waitFor` then waits with any token. */
  readonly isWhole: boolean;

  /**
   * Waits until this replica has reached a token's version, which any linked site may have given (S19).
   * @throws {BadUserInputError} it is not a token
   * @throws {ReplicaBehindError}
   * @throws {TokenUnreachableError}
   */
  waitFor(token: string, maximumMilliseconds: number): Promise<void>;

  readonly otherSites: OtherSites;

  /** Applies all that the site's log has now. @throws {LogUnavailableError} @throws {StoreUnavailableError} */
  catchUp(): Promise<void>;

  /** Like `waitFor`, but a spoke takes a token of another site for unreachable unless its hub confirms it (V39). */
  verifyToken(token: string, maximumMilliseconds: number): Promise<void>;

  /**
   * Opens a live query. Calls `next` once for each transaction that changes it, in the turn of the change. `next` must
   * not throw; it may read in this turn, but not write.
   */
  live(definition: LiveQueryDefinition, next: (event: LiveEvent) => void): OpenLiveQuery;

  /**
   * Reads the result of a live query beforehand: `live` has it at once until the returned object is disposed of.
   * @throws {BadUserInputError} if `first` is below 0
   * @throws {PayloadTooLargeError} too many documents would be in memory
   * @throws {HistoryUnavailableError} it took too long
   */
  prepareLive(definition: LiveQueryDefinition): Steps<Disposable>;

  /** Tell of changes that may concern a filter, in the same turn as live queries. */
  readonly watches: Pick<Watches, 'add' | 'delete' | 'reader'>;
  /**
   * The document states whose visibility decides which reason a live query gives for a removal.
   * @param token the token of that event
   */
  statesBehindReasons(collection: string, ids: readonly string[], token: string): readonly StoredDocument[];

  /**
   * L36. The changes of a collection since the version of a token; undefined if the replica cannot tell.
   * @param most how many writes the caller will look at
   */
  changesSince(collection: string, token: string, most?: number): readonly DocumentChange[] | undefined;

  /** Like `live`, for groups of documents. No document stays in memory. */
  liveAggregate(
    definition: LiveAggregateDefinition,
    next: (event: LiveEvent<GroupsChange>) => void,
  ): OpenLiveQuery<GroupsChange>;

  /**
   * Does for `liveAggregate` what `prepareLive` does for `live`.
   * @throws {BadUserInputError} there are too many groups @throws {PayloadTooLargeError} they take too much memory
   * @throws {HistoryUnavailableError} it took too long
   */
  prepareLiveAggregate(definition: LiveAggregateDefinition): Steps<Disposable>;

  /** A page of the changes since a token. @throws {BadUserInputError} `after` is not a token */
  changes(request: ChangesRequest): Steps<ChangesPage>;

  /** Undefined if recent history does not reach back to the position. The caller must dispose of it. */
  past(collections: readonly string[], since: number): (Past & Disposable) | undefined;

  /** Get it anew for each request. @throws {StoreUnavailableError} before it is ready */
  readonly recollection: Recollection;

  /** Get it anew in each turn. @throws {StoreUnavailableError} before it is ready */
  readonly writtenDocuments: WrittenDocuments;

  /**
   * Delivers transactions of the log as they are applied here; with `after`, first those since that token, in order and
   * without a gap.
   */
  transactions(after: string | undefined, listener: TransactionListener): Disposable;

  /** The events that the site stores for its sinks. @throws {StoreUnavailableError} before it is ready */
  readonly events: Events;
  /** The history of documents. Get it anew for each request. @throws {StoreUnavailableError} before it is ready */
  readonly versions: Versions;

  /** @throws {StoreUnavailableError} before it is ready */
  readonly forgetting: Forgetting;

  /** The replica as a part of a hub, and as one of a spoke. @throws {StoreUnavailableError} before it is ready */
  readonly spokes: Spokes;
  readonly hub: Hub;

  /** @throws {StoreUnavailableError} before it is ready */
  readonly erasures: ErasureSupport;

  /** Leaves snapshots to the other replicas from now on, and gives up the one under way. Never rejects. */
  handOver(): Promise<void>;

  /** Stops accepting writes, finishes running work, and writes the clean mark. Idempotent. */
  close(): Promise<void>;
}

/** The tokens of linked sites, for a reader who can go on without their writes. */
export interface OtherSites {
  /** Whether a token is of a linked site. The other methods take only such tokens. */
  gave(token: Token): boolean;
  /** Whether this replica is known to show the token's writes now. */
  shows(token: Token): boolean;
  /** Whether this spoke is past the token's place in the hub's log, in whichever history. */
  hasPassed(token: Token): boolean;
  /**
   * Waits for as long as a working link needs.
   * @returns false if the writes have not come
   * @throws {TokenUnreachableError} @throws {ReplicaBehindError} this replica lacks writes of its own site
   */
  waitFor(token: Token): Promise<boolean>;
}
