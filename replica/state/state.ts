/**
 * The state of a replica in memory, in three layers: the prefix of its log, journaled transactions, and pending ones.
 * Readers see the first two, which are durable; staging sees all three. Each change happens here in one turn, and
 * watchers get the changes of the durable state.
 */

import type { Delta } from '../crdt/delta.ts';
import { documentExists, showsSame } from '../crdt/document.ts';
import type { Head, Mark, Origin, Position } from '../crdt/version.ts';
import { atOnce, type Steps } from '../environment/turns.ts';
import { isConditional, type StagedTransaction } from '../history/staged.ts';
import type { Eviction, KnownHistory } from '../log/journal.ts';
import type { DocumentKey } from '../log/log.ts';
import { type CopyProgress, encodeToken, tokenMarkDigits } from '../names/causality-token.ts';
import { type IndexBuilds, LateIndexes } from '../query/indexes/late-indexes.ts';
import { readObserver } from '../query/indexes/read-observer.ts';
import type { DocumentChange } from '../query/live/result-change.ts';
import type { StoredDocument } from '../query/stored-document.ts';
import { changesFrom, changesOverLog } from './changes-since.ts';
import { DocumentCounts } from './document-counts.ts';
import { Evictions } from './evictions.ts';
import { JournaledNumbers, noNumbers } from './journaled-numbers.ts';
import { shownChanges } from './prefix/changes-ahead.ts';
import { Overlay } from './prefix/overlay.ts';
import type { Missing, Prefix, PreparedTransaction } from './prefix/prefix.ts';
import type { Formers } from './prefix/recent-history.ts';
import { RecentWrites } from './recent-writes.ts';
import type { LogPlace, NextState, Shown, StateWatcher } from './roles.ts';
import { ShownIndexes } from './shown-indexes.ts';
import { SpokeState } from './spoke-state.ts';
import { keysOf, touchedBy } from './staged-keys.ts';
import { Staging } from './staging.ts';
import { Undecided } from './undecided.ts';
import { CurrentReader, type Hides, Views } from './views.ts';

export interface StateOptions {
  readonly prefix: Prefix;
  readonly now: () => number;
  readonly viewMilliseconds: number;
  /** Without it, readers never wait for an index. */
  readonly builds?: IndexBuilds;
}

export class ReplicaState implements LogPlace, Shown {
  readonly durable: CurrentReader;
  readonly durableViews: Views;
  readonly staging: Staging;
  readonly undecided = new Undecided();
  #prefix: Prefix;
  readonly #journaled: Overlay;
  readonly writes = new RecentWrites();
  readonly #evictions: Evictions;
  readonly #watchers: StateWatcher[] = [];
  /** The position up to which readers see the log. It may lie within an entry. */
  #shownAt: Head;
  #token: string | undefined;
  /** The numbers of transactions that are visible here and not in the log yet. */
  readonly #journaledNumbers = new JournaledNumbers();
  readonly spoke = new SpokeState(this.#journaledNumbers);
  #counts: DocumentCounts;
  readonly #indexes: ShownIndexes;
  /** The number of queries so far, by how they found their documents. */
  readonly queries = { index: 0, scan: 0 };

  constructor({ prefix, now, viewMilliseconds, builds }: StateOptions) {
    this.#prefix = prefix;
    this.#shownAt = prefix.head;
    const { ancestry } = prefix;
    // A conditional transaction lies on top of the prefix only if a lost log had it. It stays hidden until the next log
    // decides anew (C2).
    const isVoid = (delta: Delta) =>
      delta.conditions !== undefined ||
      delta.refresh !== undefined ||
      (delta.idempotency !== undefined &&
        (this.prefix.idempotencyKeys.has(delta.idempotency) || !this.staging.keys.isFirst(delta)));
    const journaled = new Overlay(prefix.documents, ancestry, isVoid);
    this.#journaled = journaled;
    this.#evictions = new Evictions(() => [this.#prefix, journaled, this.staging.pending], this.#journaledNumbers);
    const hides: Hides = (collection, id, states) => this.#evictions.hides(collection, id, states);
    this.durable = new CurrentReader(journaled, hides, {
      count: (collection) => this.#counts.of(collection),
      indexes: (collection) => this.#prefix.documents.indexes.shapesOf(collection),
      index: (collection, path) => this.#indexes.get(collection, path),
      lateIndexes: builds && new LateIndexes(builds),
      documentsWith: (attachment) => this.#indexes.documentsWith(attachment),
      noteQuery: (how, note) => {
        this.queries[how] += 1;
        if (note === undefined) return;
        this.#prefix.documents.indexes.countQuery(note);
        readObserver()?.query(how, note);
      },
    });
    this.durableViews = new Views(this.durable, now, viewMilliseconds);
    this.staging = new Staging({ journaled, durable: this.durable, ancestry, isVoid, hides, now, viewMilliseconds });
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
      spoke: this.spoke.tokenPart(this.#prefix.hub),
      progress,
    });
  }

  /** The ids of documents that journaled transactions touch. */
  journaledIds(collection: string): Iterable<string> {
    return this.#journaled.touched(collection);
  }

  /** A document in the log's state, with the journaled transactions up to these numbers. */
  journaledUpTo(numbers: ReadonlyMap<Origin, number>, collection: string, id: string): StoredDocument | undefined {
    return this.durable.implied.document(collection, id, this.#journaled.stateUpTo(numbers, collection, id));
  }

  get evictions(): Pick<Evictions, 'size' | 'keys' | 'version' | 'has' | 'addedSince' | 'hasEndedSince'> {
    return this.#evictions;
  }

  /**
   * The changes from the log's state at a position to the state that readers see now; undefined if they are not known
   * any more.
   * @param position not after the head
   */
  changesSince(collection: string, position: Position): readonly DocumentChange[] | undefined {
    const formers = this.prefix.recent.since(collection, position);
    return formers && this.changesBy(collection, formers);
  }

  /** The changes from these former states, and from the log's state of the other documents. */
  changesBy(collection: string, formers: Formers): readonly DocumentChange[] {
    const besides = { journaled: this.#journaled, evictions: this.#evictions, spoke: this.spoke };
    return changesFrom({ prefix: this.prefix, durable: this.durable, ...besides }, collection, formers);
  }

  reasonToBeMissing(collection: string, id: string) {
    const state = this.#journaled.state(collection, id);
    if (!documentExists(state)) return this.spoke.hasLeft(collection, id) ? 'EVICTED' : 'REMOVED';
    return this.#evictions.hides(collection, id, this.#journaled) ? 'EVICTED' : 'LEFT_RESULT';
  }

  unstage(transaction: StagedTransaction): void {
    if (!this.undecided.delete(transaction)) this.staging.remove(transaction);
  }

  /** Removes a transaction that came too late for the log, whether it is durable or pending. */
  drop(transaction: StagedTransaction): void {
    if (!this.holdsJournaled(transaction.origin, transaction.number)) {
      this.unstage(transaction);
      return;
    }
    const { operations } = transaction.delta;
    this.staging.willChange(operations);
    this.#change(operations, this.prefix.head, () => this.#forget(transaction));
  }

  /** Shows a transaction that the journal holds. @param isStaged whether it was pending */
  journal(transaction: StagedTransaction, isStaged: boolean): void {
    const { operations } = transaction.delta;
    this.writes.add(transaction.delta);
    if (!isStaged) this.staging.willChange(operations);
    this.#change(operations, this.prefix.head, () => {
      if (isStaged) this.staging.pending.remove(transaction);
      else this.staging.keys.add(transaction);
      this.#journaled.add(transaction);
      this.#numberJournaled(transaction);
    });
    for (const watcher of this.#watchers) watcher.journaled?.(transaction.delta);
  }

  #numberJournaled({ origin, number, delta }: StagedTransaction): void {
    this.#journaledNumbers.add(origin, number);
    this.spoke.journaled(this.#prefix.hub, delta);
  }

  /**
   * Applies a transaction of the log.
   * @param sent the same transaction, if it was undecided, pending or journaled here
   * @returns the numbers that the log skipped, as Prefix.put does
   */
  apply(transaction: PreparedTransaction, at: Head, sent: StagedTransaction | undefined): Missing {
    const own = sent && isConditional(sent) && this.undecided.delete(sent) ? undefined : sent;
    const twins = this.staging.keys.besides(transaction.delta);
    const wasJournaled = own !== undefined && this.holdsJournaled(own.origin, own.number);
    if (!wasJournaled) this.writes.add(transaction.delta);
    const isAsMade = !transaction.isVoid && transaction.spoke?.replacing === undefined;
    const isAsStaged = own !== undefined && isAsMade && twins.length === 0 && !isConditional(own);
    const touched = isAsStaged ? transaction.after : touchedBy(transaction, own, twins);
    if (!isAsStaged) this.staging.willChange(touched);
    this.spoke.applying(transaction);
    let missing: Missing;
    if (isAsStaged && wasJournaled && this.#journaled.isLowest(own)) missing = this.#sink(transaction, at, own);
    else if (touched === transaction.after && this.#journaled.isEmpty && !this.#evictions.concerns(touched))
      missing = this.#putShown(transaction, at, own);
    else missing = this.#put(transaction, at, own, touched, twins);
    for (const watcher of this.#watchers) watcher.applied?.(transaction, at);
    return missing;
  }

  /** @param twins M26. Staged transactions with the same key, which are void from now on */
  #put(
    transaction: PreparedTransaction,
    at: Head,
    own: StagedTransaction | undefined,
    touched: readonly DocumentKey[],
    twins: readonly StagedTransaction[],
  ): Missing {
    let missing: Missing = [];
    this.#change(touched, at, () => {
      missing = this.prefix.put(transaction);
      if (own) this.#forget(own);
      for (const { collection, id } of touched) this.#journaled.invalidate(collection, id);
      for (const twin of twins) {
        this.#journaled.judge(twin);
        this.staging.pending.judge(twin);
      }
    });
    return missing;
  }

  /** Like `#put`, while readers see the log's states: what changes is known already. */
  #putShown(transaction: PreparedTransaction, at: Head, own: StagedTransaction | undefined): Missing {
    const { after, ahead } = transaction;
    this.durableViews.keep(after);
    const missing = this.prefix.put(transaction);
    if (own) this.#forget(own);
    this.staging.beneathChanged(after);
    const changes = ahead?.changes ?? shownChanges(after, this.durable.implied);
    for (const { collection, before, after } of changes) this.#counts.change(collection, before, after);
    this.#notify(changes, at);
    return missing;
  }

  /** Like `#put`, for a journaled transaction that moves into the prefix as it is: readers see no change. */
  #sink(transaction: PreparedTransaction, at: Head, own: StagedTransaction): Missing {
    const missing = this.prefix.put(transaction);
    this.#journaledNumbers.delete(own.origin, own.number);
    this.staging.keys.delete(own);
    this.#journaled.sink(own);
    this.staging.beneathSank(transaction.after);
    for (const { collection, id } of transaction.after) {
      this.#indexes.settle(collection, id, this.durable.get(collection, id));
      this.#endEviction(collection, id);
    }
    this.#notify([], at);
    return missing;
  }

  /** Takes a transaction of this replica out of the layer that holds it. */
  #forget(own: StagedTransaction): void {
    this.staging.keys.delete(own);
    if (this.#journaledNumbers.delete(own.origin, own.number)) this.#journaled.remove(own);
    else this.staging.pending.remove(own);
  }

  /**
   * Replaces the prefix, and the transactions over it.
   * @param changed at least all documents that differ between the two prefixes
   */
  swap(next: NextState, changed: Iterable<readonly [collection: string, id: string]>): void {
    const keys = keysOf([changed, this.#journaled.keys(), this.staging.pending.keys()], next.journaled);
    this.staging.willChange(keys);
    this.#change(keys, next.prefix.head, () => this.#rebase(next));
  }

  /** Like `swap`, if too many documents differ to list them. */
  replace(next: NextState): void {
    this.durableViews.abandonAll();
    this.staging.views.abandonAll();
    const { prefix } = next;
    const { durable } = this;
    // These are all documents that readers may see otherwise than the prefix has them.
    const keys = keysOf([this.#evictions.keys(), this.#journaled.keys(), this.staging.pending.keys()], next.journaled);
    this.staging.willChange(keys);
    this.#changesBy(keys, () => this.#rebase(next));
    this.#counts = new DocumentCounts(durable, this.#journaled.collections());
    [this.#shownAt, this.#token] = [prefix.head, undefined];
    const changes = changesOverLog({ prefix, durable, journaled: this.#journaled }, keys);
    for (const watcher of this.#watchers) watcher.replaced?.(changes);
    this.#notify([], prefix.head);
  }

  #rebase(next: NextState): void {
    const { prefix, journaled } = next;
    this.#prefix = prefix;
    this.undecided.keepOnly(next.pending);
    this.staging.rebase({ ...next, pending: next.pending.filter((one) => !isConditional(one)) });
    this.#journaled.rebase(prefix.documents, prefix.ancestry, journaled);
    this.#journaledNumbers.clear();
    for (const transaction of journaled) this.#numberJournaled(transaction);
    for (const watcher of this.#watchers) watcher.rebased?.();
  }

  /** Like `evict`, but waits for the write that the mark names, if it is not here yet. */
  expectEviction(mark: Eviction): void {
    if (this.#evictions.isCurrent(mark)) atOnce(this.evict([mark]));
    else this.#evictions.expect(mark);
  }

  /**
   * Hides documents in one change, each as long as its marked write is its last one. Later steps only spare queries
   * work.
   */
  *evict(marks: readonly Eviction[]): Steps<void> {
    const valid = marks.filter((mark) => this.#evictions.isCurrent(mark));
    if (valid.length === 0) return;
    this.staging.willChange(valid);
    this.#change(valid, this.prefix.head, () => this.#evictions.add(valid), true);
    yield* this.#indexes.refresh();
  }

  #change(keys: readonly DocumentKey[], at: Head, make: () => void, evicted = false): void {
    this.#notify(this.#changesBy(keys, make, evicted), at);
  }

  #changesBy(keys: readonly DocumentKey[], make: () => void, evicted = false): readonly DocumentChange[] {
    this.durableViews.keep(keys);
    const before = keys.map(({ collection, id }) => this.durable.get(collection, id));
    make();
    this.staging.beneathChanged(keys);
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
      const hasLeft = after === undefined && this.spoke.hasLeft(collection, id);
      changes.push({ collection, id, before: former, after, evicted: evicted || arrived || hasLeft });
    });
    return changes;
  }

  #notify(changes: readonly DocumentChange[], at: Head): void {
    this.#shownAt = at;
    this.#token = undefined;
    for (const watcher of this.#watchers) watcher.changed?.(changes);
  }

  #endEviction(collection: string, id: string): void {
    const mark = this.#evictions.removeIfEnded(collection, id);
    if (mark) for (const watcher of this.#watchers) watcher.shownAgain?.(mark);
  }
}
