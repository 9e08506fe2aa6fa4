/**
 * The state of a replica in memory, in three layers: the prefix of its log, journaled transactions, and pending ones.
 * Readers see the first two, which are durable; staging sees all three. Each change happens here in one turn, and
 * watchers get the changes of the durable state.
 */

import type { Delta } from '../crdt/delta.ts';
import { documentExists, showsSame } from '../crdt/document.ts';
import type { Head, Mark, Origin, Position } from '../crdt/version.ts';
import { atOnce, type Steps } from '../environment/turns.ts';
import type { StagedTransaction } from '../history/staged.ts';
import type { Eviction, KnownHistory } from '../log/journal.ts';
import type { DocumentKey } from '../log/log.ts';
import { OverlaidIndexes } from '../query/indexes/overlaid-indexes.ts';
import type { DocumentChange } from '../query/live/result-change.ts';
import { type StoredDocument, storedDocument } from '../query/stored-document.ts';
import { type CopyProgress, encodeToken, tokenMarkDigits } from '../token.ts';
import { changesOverLog, changesSince } from './changes-since.ts';
import { DocumentCounts } from './document-counts.ts';
import { Evictions } from './evictions.ts';
import { JournaledNumbers, noNumbers } from './journaled-numbers.ts';
import { shownChanges } from './prefix/changes-ahead.ts';
import { Overlay } from './prefix/overlay.ts';
import type { Missing, Prefix, PreparedTransaction } from './prefix/prefix.ts';
import { RecentWrites } from './recent-writes.ts';
import type { LogPlace, NextState, Shown, StateWatcher } from './roles.ts';
import { ShownIndexes } from './shown-indexes.ts';
import { keysOf, StagedKeys, touchedBy } from './staged-keys.ts';
import { CurrentReader, type Hides, Views } from './views.ts';

export interface StateOptions {
  readonly prefix: Prefix;
  readonly now: () => number;
  readonly viewMilliseconds: number;
}

export class ReplicaState implements LogPlace, Shown {
  readonly durable: CurrentReader;
  readonly staging: CurrentReader;
  readonly durableViews: Views;
  readonly stagingViews: Views;
  #prefix: Prefix;
  readonly #journaled: Overlay;
  readonly #pending: Overlay;
  /** The keys of journaled and pending transactions. */
  readonly stagedKeys = new StagedKeys();
  readonly writes = new RecentWrites();
  readonly #evictions: Evictions;
  readonly #watchers: StateWatcher[] = [];
  /** The position up to which readers see the log. It may lie within an entry. */
  #shownAt: Head;
  #token: string | undefined;
  /** The numbers of transactions that are visible here and not in the log yet. */
  readonly #journaledNumbers = new JournaledNumbers();
  #counts: DocumentCounts;
  readonly #indexes: ShownIndexes;
  readonly #stagingIndexes: OverlaidIndexes;
  /** The number of queries so far, by how they found their documents. */
  readonly queries = { index: 0, scan: 0 };
  /** Rises whenever staging changes. */
  stagingVersion = 0;

  constructor(options: StateOptions) {
    this.#prefix = options.prefix;
    this.#shownAt = options.prefix.head;
    const isVoid = (delta: Delta) =>
      delta.idempotency !== undefined &&
      (this.prefix.idempotencyKeys.has(delta.idempotency) || !this.stagedKeys.isFirst(delta));
    this.#journaled = new Overlay(this.#prefix, this.#prefix.ancestry, isVoid);
    this.#pending = new Overlay(this.#journaled, this.#prefix.ancestry, isVoid);
    this.#evictions = new Evictions(() => [this.#prefix, this.#journaled, this.#pending], this.#journaledNumbers);
    const hides: Hides = (collection, id, state) => this.#evictions.hides(collection, id, state);
    const noteQuery = (how: 'index' | 'scan') => {
      this.queries[how] += 1;
    };
    const documentsWith = (attachment: string) => this.#indexes.documentsWith(attachment);
    this.durable = new CurrentReader(this.#journaled, hides, {
      count: (collection) => this.#counts.of(collection),
      index: (collection, path) => this.#indexes.get(collection, path),
      documentsWith,
      noteQuery,
    });
    this.staging = new CurrentReader(this.#pending, hides, {
      count: (collection) => this.#stagingIndexes.count(collection),
      index: (collection, path) => this.#stagingIndexes.index(collection, path),
      documentsWith,
      noteQuery,
    });
    this.#stagingIndexes = new OverlaidIndexes(this.durable, this.staging, (name) => this.#pending.touched(name));
    this.durableViews = new Views(this.durable, options.now, options.viewMilliseconds);
    this.stagingViews = new Views(this.staging, options.now, options.viewMilliseconds);
    this.#indexes = new ShownIndexes(this);
    this.#counts = new DocumentCounts(this.durable, this.#journaled.collections());
  }

  watch(watcher: StateWatcher): void {
    this.#watchers.push(watcher);
  }

  get prefix(): Prefix {
    return this.#prefix;
  }

  get head(): Head {
    return this.#prefix.head;
  }

  markAt(position: Position): Mark | undefined {
    return this.#prefix.marks.at(position);
  }

  knownSince(since: Head | undefined): KnownHistory {
    return this.#prefix.marks.known(since, this.#prefix.head.position);
  }

  get counts(): ReadonlyMap<string, number> {
    return this.#counts.byCollection;
  }

  /** Whether a journaled transaction is visible here and in no log yet. */
  holdsJournaled(origin: Origin, number: number): boolean {
    return this.#journaledNumbers.has(origin, number);
  }

  get shownAt(): Head {
    return this.#shownAt;
  }

  /** Computed on the first read after a change. */
  get token(): string {
    this.#token ??= this.tokenOf(undefined);
    return this.#token;
  }

  /** The token for a client of `changes`, with its progress. */
  tokenOf(progress: CopyProgress | undefined, { log, position, mark }: Head = this.#shownAt): string {
    return encodeToken({
      log,
      position,
      mark: mark.slice(0, tokenMarkDigits),
      // A page that is not the last one shows only states from the log.
      journaled: progress?.place ? noNumbers : this.#journaledNumbers.highest,
      evicted: this.#evictions.size > 0,
      progress,
    });
  }

  /** A document in the log's state, without journaled transactions. */
  logged(collection: string, id: string): StoredDocument | undefined {
    const state = this.prefix.state(collection, id);
    return documentExists(state) && !this.#evictions.hides(collection, id, state)
      ? { collection, id, state }
      : undefined;
  }

  /** The ids of documents that journaled transactions touch. */
  journaledIds(collection: string): Iterable<string> {
    return this.#journaled.touched(collection);
  }

  /** A document in the log's state, with the journaled transactions up to these numbers. */
  journaledUpTo(numbers: ReadonlyMap<Origin, number>, collection: string, id: string): StoredDocument | undefined {
    return storedDocument(collection, id, this.#journaled.stateUpTo(numbers, collection, id));
  }

  get evictions(): Pick<Evictions, 'size' | 'version' | 'has' | 'addedSince' | 'hasEndedSince'> {
    return this.#evictions;
  }

  /**
   * The changes from the log's state at a position to the state that readers see now; undefined if they are not known
   * any more.
   * @param position not after the head
   */
  changesSince(collection: string, position: Position): readonly DocumentChange[] | undefined {
    const besides = { journaled: this.#journaled, evictions: this.#evictions };
    return changesSince({ prefix: this.prefix, durable: this.durable, ...besides }, collection, position);
  }

  reasonToBeMissing(collection: string, id: string) {
    const state = this.#journaled.state(collection, id);
    if (!documentExists(state)) return 'REMOVED';
    return this.#evictions.hides(collection, id, state) ? 'EVICTED' : 'LEFT_RESULT';
  }

  stage(transaction: StagedTransaction): void {
    this.stagingViews.keep(transaction.delta.operations);
    this.stagedKeys.add(transaction);
    this.#pending.add(transaction);
    this.#stagingIndexes.clear();
    this.stagingVersion += 1;
  }

  /** Removes a refused transaction, which readers never saw. */
  unstage(transaction: StagedTransaction): void {
    this.stagingViews.keep(transaction.delta.operations);
    this.stagedKeys.delete(transaction);
    this.#pending.remove(transaction);
    this.#stagingIndexes.clear();
    this.stagingVersion += 1;
  }

  /** Removes a transaction that came too late for the log, whether it is durable or pending. */
  drop(transaction: StagedTransaction): void {
    if (!this.holdsJournaled(transaction.origin, transaction.number)) {
      this.unstage(transaction);
      return;
    }
    const { operations } = transaction.delta;
    this.stagingViews.keep(operations);
    this.#change(operations, this.prefix.head, () => {
      this.#journaledNumbers.delete(transaction.origin, transaction.number);
      this.stagedKeys.delete(transaction);
      this.#journaled.remove(transaction);
      for (const { collection, id } of operations) this.#pending.invalidate(collection, id);
    });
    this.stagingVersion += 1;
  }

  /** Shows a transaction that the journal holds. @param isStaged whether it was pending */
  journal(transaction: StagedTransaction, isStaged: boolean): void {
    this.writes.add(transaction.delta);
    this.#change(transaction.delta.operations, this.prefix.head, () => {
      if (isStaged) this.#pending.remove(transaction);
      else this.stagedKeys.add(transaction);
      this.#journaled.add(transaction);
      for (const { collection, id } of transaction.delta.operations) this.#pending.invalidate(collection, id);
      this.#journaledNumbers.add(transaction.origin, transaction.number);
    });
    if (!isStaged) this.stagingVersion += 1;
  }

  /**
   * Applies a transaction of the log.
   * @param own the same transaction, if it was pending or journaled here
   * @returns the numbers that the log skipped, as Prefix.put does
   */
  apply(transaction: PreparedTransaction, at: Head, own: StagedTransaction | undefined): Missing {
    const twins = this.stagedKeys.besides(transaction.delta);
    if (!own || !this.holdsJournaled(own.origin, own.number)) this.writes.add(transaction.delta);
    const isAsStaged = own !== undefined && !transaction.isVoid && twins.length === 0;
    const missing =
      isAsStaged && this.holdsJournaled(own.origin, own.number) && this.#journaled.isLowest(own)
        ? this.#sink(transaction, own, at)
        : this.#put(transaction, at, own, isAsStaged ? undefined : touchedBy(transaction, own, twins), twins);
    for (const watcher of this.#watchers) watcher.applied?.(transaction, at);
    return missing;
  }

  /**
   * @param unstaged the documents that may change in staging; undefined if staging already shows the transaction
   * @param twins M26. Staged transactions with the same key, which are void from now on
   */
  #put(
    transaction: PreparedTransaction,
    at: Head,
    own: StagedTransaction | undefined,
    unstaged: readonly DocumentKey[] | undefined,
    twins: readonly StagedTransaction[],
  ): Missing {
    let missing: Missing = [];
    const touched = unstaged ?? transaction.after;
    if (unstaged) this.stagingViews.keep(unstaged);
    const showsLog = this.#journaled.isEmpty && !this.#evictions.concerns(touched);
    if (touched === transaction.after && showsLog) missing = this.#putShown(transaction, at, own);
    else
      this.#change(touched, at, () => {
        missing = this.prefix.put(transaction);
        if (own) this.#comeBack(own);
        for (const overlay of [this.#journaled, this.#pending]) {
          for (const { collection, id } of touched) overlay.invalidate(collection, id);
          for (const twin of twins) overlay.judge(twin);
        }
      });
    if (unstaged) this.stagingVersion += 1;
    return missing;
  }

  /** Like `#change`, while readers see the log's states: what changes is known already. */
  #putShown(transaction: PreparedTransaction, at: Head, own: StagedTransaction | undefined): Missing {
    const { after, ahead } = transaction;
    this.durableViews.keep(after);
    const missing = this.prefix.put(transaction);
    if (own) this.#comeBack(own);
    for (const { collection, id } of after) this.#pending.invalidate(collection, id);
    const changes = ahead?.changes ?? shownChanges(after);
    for (const { collection, before, after } of changes) this.#counts.change(collection, before, after);
    this.#notify(changes, at);
    return missing;
  }

  /** P31. Replaces the prefix, and the transactions over it. @param changed at least all documents that differ between the two prefixes */
  swap(next: NextState, changed: Iterable<readonly [collection: string, id: string]>): void {
    const keys = keysOf([changed, this.#journaled.keys(), this.#pending.keys()], next.journaled);
    this.stagingViews.keep(keys);
    this.#change(keys, next.prefix.head, () => this.#rebase(next));
    this.stagingVersion += 1;
  }

  /** P95. Like `swap`, if too many documents differ to list them. */
  replace(next: NextState): void {
    for (const views of [this.durableViews, this.stagingViews]) views.abandonAll();
    const { prefix } = next;
    const { durable } = this;
    // These are all documents that readers may see otherwise than the prefix has them.
    const keys = keysOf([this.#evictions.keys(), this.#journaled.keys(), this.#pending.keys()], next.journaled);
    this.#changesBy(keys, () => this.#rebase(next));
    this.#counts = new DocumentCounts(durable, this.#journaled.collections());
    [this.#shownAt, this.#token] = [prefix.head, undefined];
    const changes = changesOverLog({ prefix, durable, journaled: this.#journaled }, keys);
    for (const watcher of this.#watchers) watcher.replaced?.(changes);
    this.#notify([], prefix.head);
    this.stagingVersion += 1;
  }

  #rebase({ prefix, journaled, pending }: NextState): void {
    this.#prefix = prefix;
    this.stagedKeys.clear();
    for (const transaction of [...journaled, ...pending]) this.stagedKeys.add(transaction);
    this.#journaled.rebase(prefix, prefix.ancestry, journaled);
    this.#pending.rebase(this.#journaled, prefix.ancestry, pending);
    this.#journaledNumbers.clear();
    for (const transaction of journaled) this.#journaledNumbers.add(transaction.origin, transaction.number);
  }

  /** Like `evict`, but waits for the write that the mark names, if it is not here yet. */
  expectEviction(mark: Eviction): void {
    if (this.#evictions.isCurrent(mark)) atOnce(this.evict([mark], 1));
    else this.#evictions.expect(mark);
  }

  /** Hides documents in one change, each as long as its marked write is its last one. Later steps only spare queries work. */
  *evict(marks: readonly Eviction[], documentsAtOnce: number): Steps<void> {
    const valid = marks.filter((mark) => this.#evictions.isCurrent(mark));
    if (valid.length === 0) return;
    this.stagingViews.keep(valid);
    this.#change(valid, this.prefix.head, () => this.#evictions.add(valid), true);
    this.stagingVersion += 1;
    yield* this.#indexes.refresh(valid, documentsAtOnce);
  }

  /** A journaled transaction came back: it moves from the overlay into the prefix, and readers see no change. */
  #sink(transaction: PreparedTransaction, own: StagedTransaction, at: Head): Missing {
    const missing = this.prefix.put(transaction);
    this.#journaledNumbers.delete(own.origin, own.number);
    this.stagedKeys.delete(own);
    this.#journaled.sink(own);
    for (const { collection, id } of transaction.after) {
      this.#pending.markStale(collection, id);
      this.#indexes.settle(collection, id, this.durable.get(collection, id));
      this.#endEviction(collection, id);
    }
    this.#notify([], at);
    return missing;
  }

  #comeBack(own: StagedTransaction): void {
    this.stagedKeys.delete(own);
    if (this.#journaledNumbers.delete(own.origin, own.number)) this.#journaled.remove(own);
    else this.#pending.remove(own);
  }

  #change(keys: readonly DocumentKey[], at: Head, make: () => void, evicted = false): void {
    this.#notify(this.#changesBy(keys, make, evicted), at);
  }

  #changesBy(keys: readonly DocumentKey[], make: () => void, evicted = false): readonly DocumentChange[] {
    this.durableViews.keep(keys);
    const before = keys.map(({ collection, id }) => this.durable.get(collection, id));
    make();
    const changes: DocumentChange[] = [];
    keys.forEach(({ collection, id }, index) => {
      const former = before[index];
      const arrived = this.#evictions.addIfArrived(collection, id);
      const after = this.durable.get(collection, id);
      this.#counts.change(collection, former, after);
      if (evicted && after === undefined) this.#indexes.hide(collection, id);
      else this.#indexes.settle(collection, id, after);
      if (!evicted) this.#endEviction(collection, id);
      if (former === undefined && after === undefined) return;
      if (former && after && showsSame(former.state, after.state)) return;
      changes.push({ collection, id, before: former, after, evicted: evicted || arrived });
    });
    return changes;
  }

  #notify(changes: readonly DocumentChange[], at: Head): void {
    this.#shownAt = at;
    this.#token = undefined;
    this.#stagingIndexes.clear();
    for (const watcher of this.#watchers) watcher.changed?.(changes);
  }

  #endEviction(collection: string, id: string): void {
    const mark = this.#evictions.removeIfEnded(collection, id);
    if (mark) for (const watcher of this.#watchers) watcher.shownAgain?.(mark);
  }
}
