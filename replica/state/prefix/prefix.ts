/** The state of a log up to a position. It is the same at every replica that has read the log up to there. */

import { logLimits } from '../../../common/limits/log.ts';
import type { Delta, WireOperation } from '../../crdt/delta.ts';
import { applyOperations, applyVoid, documentExists, touchPosition } from '../../crdt/document.ts';
import type { DocumentState } from '../../crdt/document-node.ts';
import type { Ancestry, Head, Origin, Position, Writer } from '../../crdt/version.ts';
import { DeltaWriter } from '../../crdt/writers.ts';
import type { Steps } from '../../environment/turns.ts';
import { erasedBy } from '../../erasure/tombstones.ts';
import { StoredEvents } from '../../events/stored-events.ts';
import { ancestryOf, LogHistory } from '../../history/closed-logs.ts';
import { type AppliedHistory, type EarlierEntries, KeptEntries } from '../../history/kept-entries.ts';
import { KnownMarks } from '../../history/known-marks.ts';
import { deltasOf, type EntryPlace } from '../../log/entry.ts';
import type { DocumentKey, DocumentRecord, LogEntry, RemovedDocument } from '../../log/log.ts';
import type { ClosedLog, SkippedNumbers } from '../../log/snapshots.ts';
import type { DocumentChange } from '../../query/live/result-change.ts';
import type { SpokeEffect } from '../../sites/effects.ts';
import { HubRecords } from '../../sites/records.ts';
import { isSecondRun } from '../../sites/requests/runs-at-hub.ts';
import { UnsettledWrites } from '../../sites/unsettled.ts';
import type { IndexDraft } from '../indexes/index-draft.ts';
import { splitAhead } from '../indexes/long-texts.ts';
import type { SomeTouches, Touched } from '../indexes/touch-indexes.ts';
import { type ChangedRecord, type ChangesAhead, shownChanges } from './changes-ahead.ts';
import { IdempotencyKeys } from './idempotency-keys.ts';
import { type Contained, EarlierInEntry } from './judging.ts';
import type { PrefixDocuments } from './prefix-documents.ts';
import type { PrefixWatcher } from './prefix-watcher.ts';
import { RecentHistory } from './recent-history.ts';
import { RemovalNotes } from './removal-notes.ts';
import { RemovedDocuments } from './removed-documents.ts';
import { retainedBytes } from './retained-bytes.ts';
import { rulingKey, withVoid } from './rulings.ts';
import { spokeEffect } from './spoke-effect.ts';
import { StoredMarks } from './stored-marks.ts';

/** The effect of one transaction of an entry on the prefix, computed but not yet applied. */
export interface PreparedTransaction {
  readonly delta: Delta;
  readonly position: number;
  /** One record for each document; of a void transaction, only for those that it changed, and its ruling. */
  readonly after: readonly ChangedRecord[];
  /** M26, C1. Whether another transaction with its key came first, or a condition of it fails. */
  readonly isVoid: boolean;
  /** Undefined if that is worked out when it is applied. */
  readonly ahead: ChangesAhead | undefined;
  /** Undefined unless this site is a spoke. */
  readonly spoke: SpokeEffect | undefined;
}

/** A transaction that is being prepared, one document after the other. */
interface BegunTransaction extends PreparedTransaction {
  readonly after: ChangedRecord[];
  readonly writer: Writer;
  readonly erases: ((name: DocumentKey) => boolean) | undefined;
}

export interface PreparedEntry {
  readonly entry: LogEntry;
  readonly transactions: readonly PreparedTransaction[];
}

/**
 * Numbers by origin that a transaction names and the log lacks. From now on the log counts as having everything up to
 * them.
 */
export type Missing = readonly (readonly [Origin, number])[];

const nothingMissing: Missing = [];

interface PrepareOptions {
  /** The documents that it covers are left alone. */
  readonly contained?: Contained | undefined;
  /** Also prepares the changes of indexes and what readers see, so that a large entry is applied in little time. */
  readonly isAhead?: boolean;
}

export class Prefix implements Touched {
  readonly documents: PrefixDocuments;
  /** Logs that were closed before its own began, oldest first. */
  readonly closedLogs: readonly ClosedLog[];
  readonly ancestry: Ancestry;
  readonly history: LogHistory;
  /** The newest entries. This replica appends them again if the log is rolled back. */
  readonly kept: KeptEntries;
  readonly marks: KnownMarks;
  readonly storedMarks: StoredMarks;
  /** The documents that changed lately, with their former states. */
  readonly recent: RecentHistory;
  readonly removed: RemovedDocuments;
  readonly idempotencyKeys = new IdempotencyKeys();
  readonly events: StoredEvents;
  readonly removalNotes: RemovalNotes;
  readonly hub = new HubRecords(this);
  readonly unsettled = new UnsettledWrites();
  /** Kept entries refer to it and may outlive the prefix, so it must not refer to documents. */
  readonly #applied: AppliedHistory;
  readonly #watchers = new Set<PrefixWatcher>();
  /** Last number in the log, by origin. */
  readonly origins: Map<Origin, number>;
  #skipped: readonly SkippedNumbers[];
  #head: Head;

  constructor(
    head: Head,
    closedLogs: readonly ClosedLog[],
    documents: PrefixDocuments,
    origins: ReadonlyMap<Origin, number>,
    skipped: readonly SkippedNumbers[] = [],
    earlier: EarlierEntries = { head, origins, entries: [] },
  ) {
    this.documents = documents;
    this.removed = new RemovedDocuments(documents);
    this.events = new StoredEvents(documents, (record) => {
      for (const watcher of this.#watchers) watcher.put(record, false);
    });
    this.#skipped = skipped;
    this.#head = head;
    this.recent = new RecentHistory(head.position, logLimits.recentHistory);
    this.closedLogs = closedLogs;
    this.ancestry = ancestryOf(head.log, closedLogs);
    this.storedMarks = new StoredMarks(head, this.ancestry, documents, this.#putDerived.bind(this));
    this.removalNotes = new RemovalNotes(documents, this.ancestry);
    this.origins = new Map(origins);
    const marks = new KnownMarks(logLimits.knownMarks, earlier.head, earlier.origins);
    const history = new LogHistory(head.log, (position) => marks.at(position), closedLogs);
    this.marks = marks;
    this.history = history;
    const next = (log: string, position: number): Head | undefined =>
      log === head.log
        ? { log, position: marks.base.position, mark: marks.base.mark }
        : history.closedFrom(log, position);
    this.#applied = { head: (log, position) => history.head(log, position) ?? next(log, position), marks };
    this.kept = new KeptEntries(logLimits.keptEntryBytes, earlier.head, earlier.origins);
    for (const entry of earlier.entries) {
      marks.add(entry);
      this.kept.add(entry, this.#applied);
    }
  }

  get head(): Head {
    return this.#head;
  }

  /** Whether this replica applied the entry at a place, as far as it still knows. */
  knows(place: EntryPlace): boolean {
    return place.log === this.#head.log && this.marks.has(place);
  }

  state(collection: string, id: string): DocumentState | undefined {
    return this.documents.state(collection, id);
  }

  /**
   * The keys of all documents, and of some of which nothing is left. An iteration over several turns may miss documents
   * that are added meanwhile.
   */
  *keys(): Generator<readonly [collection: string, id: string]> {
    for (const collection of this.documents.collections())
      for (const id of this.documents.ids(collection)) yield [collection, id];
  }

  watch(watcher: PrefixWatcher): Disposable {
    this.#watchers.add(watcher);
    return { [Symbol.dispose]: () => this.#watchers.delete(watcher) };
  }

  /** Takes a document from a snapshot or a checkpoint. */
  take({ collection, id, state }: DocumentRecord): void {
    if (!state) return;
    this.documents.put(collection, id, state);
    this.removed.advanceTo(state.lastStamp.time);
  }

  /** Takes the removal of a document. Call it after `take` got all documents. */
  takeRemoved(removed: RemovedDocument): void {
    this.removed.advanceTo(removed.time);
    const { collection, id } = removed;
    const state = this.state(collection, id);
    if (documentExists(state)) return;
    this.documents.set(collection, id, state, removed);
  }

  touchesAfter(collection: string, after: string): SomeTouches {
    const { ids, last } = this.documents.touchedIdsAfter(collection, after);
    const places = ids.flatMap((id) => {
      const position = this.touchOf(collection, id);
      return position === undefined ? [] : [{ position, id }];
    });
    return { places, last };
  }

  /** The log position of a document's last write, or of its removal if no state is left. */
  touchOf(collection: string, id: string): Position | undefined {
    const state = this.documents.peek(collection, id);
    return state ? touchPosition(state, this.#head.log) : this.documents.removal(collection, id)?.position;
  }

  /** @param earlier what a transaction that is prepared, but not applied, makes of the document */
  #changeIndexes(record: ChangedRecord, position: Position, earlier?: ChangedRecord, draft?: IndexDraft): void {
    const { indexes } = this.documents;
    const { collection, id, before } = record;
    indexes.change(record, before, draft);
    indexes.histories.change(record, before, position, draft);
    if (!indexes.touches.has(collection)) return;
    const positionOf = ({ state, removedAt }: ChangedRecord) =>
      state ? touchPosition(state, this.#head.log) : removedAt;
    const from = () => (earlier ? positionOf(earlier) : this.touchOf(collection, id));
    indexes.touches.change({ collection, id, from, to: positionOf(record) }, draft);
  }

  /**
   * Yields between documents. The steps, and the prepared entry, are good until the head moves.
   * @param entry continues the log at the head
   * @param deltas the decoded body, if the caller has it
   * @throws {MalformedBytesError} @throws {UnknownFormatError} a delta in it does not decode
   */
  *prepare(entry: LogEntry, deltas = deltasOf(entry), options?: PrepareOptions): Steps<PreparedEntry> {
    const { indexes } = this.documents;
    const earlier = new EarlierInEntry(this);
    const transactions: PreparedTransaction[] = [];
    // A draft begins from settled pages.
    if (options?.isAhead) yield* indexes.store.settle();
    for (const delta of deltas) {
      const changes: DocumentChange[] = [];
      const draft = options?.isAhead ? indexes.store.draft(transactions.at(-1)?.ahead?.indexes) : undefined;
      const position = entry.first + transactions.length;
      const place = { log: entry.log, position };
      const writer = new DeltaWriter(delta, this.ancestry, place);
      const fails = delta.conditions && (yield* earlier.fails(delta, writer, place, options?.contained));
      const loses = fails || isSecondRun(this, delta, place) || this.#isKeyTaken(delta, earlier.keys);
      const spoke =
        (delta.observed ?? delta.refresh) && (yield* spokeEffect(this, earlier.states, delta, writer, loses));
      const isVoid = loses || (delta.refresh !== undefined && spoke === undefined);
      const ahead = draft && { indexes: draft, changes };
      const erases = isVoid ? undefined : erasedBy(delta.operations);
      if (erases) earlier.hasErasures = true;
      const transaction = { delta, position, after: [], isVoid, ahead, spoke, writer, erases };
      transactions.push(transaction);
      const ruling = isVoid && delta.conditions && { ...rulingKey(entry.log, position), operations: undefined };
      const more = ruling || (spoke?.backlog && { ...spoke.backlog, operations: undefined });
      let index = -1;
      for (const touched of more ? [...delta.operations, more] : delta.operations) {
        index += 1;
        if (touched !== deltas[0]?.operations[0]) yield;
        if (touched !== ruling && options?.contained?.covers(touched.collection, touched.id, position)) continue;
        const former = draft && earlier.states.get(touched.collection, touched.id);
        const record = this.#prepareDocument(transaction, touched, index, earlier);
        if (!draft || !record) continue;
        yield* splitAhead(indexes.shapesOf(record.collection), [record.before, record.state]);
        this.#changeIndexes(record, transaction.position, former, draft);
        changes.push(...shownChanges([record], this.documents.implied));
      }
      if (draft) yield* draft.settle();
    }
    return { entry, transactions };
  }

  /**
   * @param touched has no operations if it is the document for the transaction's ruling, or its record in the backlog
   * @returns undefined if a void transaction leaves the document as it is
   */
  #prepareDocument(
    transaction: BegunTransaction,
    touched: DocumentKey & { readonly operations: readonly WireOperation[] | undefined },
    index: number,
    inEntry: EarlierInEntry,
  ): ChangedRecord | undefined {
    const { isVoid, writer, after, position, spoke, delta } = transaction;
    const { collection, id, operations } = touched;
    const earlier = inEntry.states.get(collection, id);
    const before = earlier ? earlier.state : this.state(collection, id);
    const isErased = transaction.erases?.(touched) ?? false;
    const isLate = inEntry.isLate(touched, writer);
    let state: DocumentState | undefined;
    if (!operations) state = spoke?.backlog?.state ?? withVoid(before, this.#head.log, position, writer);
    // At a spoke, an erasure leaves shared documents to the hub's refreshes (X9).
    else if (isErased) state = new HubRecords(inEntry).settings.shared.includes(collection) ? before : undefined;
    else if (spoke?.replacing?.has(collection)) state = spoke.replacing.stateOf(index, before);
    else if (isLate) state = before;
    else state = (isVoid ? applyVoid : applyOperations)(before, operations, writer);
    if (isVoid && state === before) return undefined;
    const removedAt = documentExists(state) ? undefined : this.#removedAt(transaction, touched, before, earlier);
    const hasLeft = delta.refresh?.listed[index] === 'LEFT';
    const bytes = retainedBytes(before, state);
    const record = { collection, id, before, state, removedAt, bytes, hasLeft, isErased, isLate };
    inEntry.states.set(collection, id, record);
    after.push(record);
    return record;
  }

  /**
   * Applies one transaction to its documents.
   * @returns the numbers that the log skipped
   */
  put(transaction: PreparedTransaction): Missing {
    const { delta, position, after, isVoid, ahead } = transaction;
    const missing = this.#raise(delta);
    this.removed.advanceTo(delta.time);
    if (delta.idempotency && !isVoid)
      this.idempotencyKeys.add({ ...delta.idempotency, origin: delta.origin, number: delta.number }, delta.time);
    const { indexes } = this.documents;
    const areChanged = ahead !== undefined && indexes.take(ahead.indexes);
    for (const record of after) {
      const { collection, id, before, state, removedAt, bytes } = record;
      if (!areChanged) this.#changeIndexes(record, position);
      const removed =
        removedAt === undefined ? undefined : { collection, id, position: removedAt, time: this.removed.newest };
      this.documents.set(collection, id, state, removed);
      if (!isVoid) this.recent.record(position, collection, id, before, bytes, delta.earlier?.client);
      for (const watcher of this.#watchers) watcher.put(record, before === undefined);
    }
    if (transaction.spoke) for (const record of transaction.spoke.records) this.#putDerived(record);
    if (!isVoid) this.events.apply(transaction);
    if (!isVoid) this.removalNotes.apply(delta, after);
    this.#setNumber(delta.origin, delta.number);
    return missing;
  }

  #putDerived(record: DocumentRecord): void {
    this.documents.set(record.collection, record.id, record.state);
    for (const watcher of this.#watchers) watcher.put(record, false);
  }

  /** Each write to a removed document counts as its removal, because nothing else has its time. */
  #removedAt(
    { isVoid, position, erases }: BegunTransaction,
    { collection, id }: DocumentKey,
    before: DocumentState | undefined,
    earlier: ChangedRecord | undefined,
  ): Position | undefined {
    if (!isVoid && before !== undefined) return position;
    const former = earlier ? earlier.removedAt : this.documents.removal(collection, id)?.position;
    // An erasure keeps the position of an earlier removal, as a device's token may include only that (X5).
    return isVoid || erases || former === undefined ? former : position;
  }

  /**
   * Whether an earlier transaction has the same idempotency key (M26).
   * @param earlier the keys of the preceding transactions in the entry; this one's key is added
   */
  #isKeyTaken({ idempotency }: Delta, earlier: Set<string>): boolean {
    if (idempotency === undefined) return false;
    if (earlier.has(idempotency.key) || this.idempotencyKeys.has(idempotency)) return true;
    earlier.add(idempotency.key);
    return false;
  }

  /** P41. The newest numbers that the log skipped, oldest first. */
  get skipped(): readonly SkippedNumbers[] {
    return this.#skipped;
  }

  /** P41. Whether the log skipped a transaction. */
  wentOnWithout(origin: Origin, number: number): boolean {
    return this.#skipped.some((one) => one.origin === origin && number > one.after && number <= one.upTo);
  }

  /** Skips the numbers that an overdue transaction's context names and the log lacks (P41). */
  #raise({ origin: own, context: { numberBefore, others } }: Delta): Missing {
    if (others.size === 0 && numberBefore <= (this.origins.get(own) ?? 0)) return nothingMissing;
    let missing: [Origin, number][] | undefined;
    for (const [origin, number] of [[own, numberBefore] as const, ...others]) {
      if (number <= (this.origins.get(origin) ?? 0)) continue;
      missing ??= [];
      missing.push([origin, number]);
      const after = this.origins.get(origin) ?? 0;
      this.#skipped = [...this.#skipped, { origin, after, upTo: number }].slice(-logLimits.skippedNumbers);
      this.#setNumber(origin, number);
    }
    return missing ?? nothingMissing;
  }

  #setNumber(origin: Origin, number: number): void {
    this.origins.set(origin, number);
    for (const watcher of this.#watchers) watcher.raised?.(origin, number);
  }

  /** Moves the head, once all transactions of an entry are applied. */
  advance(entry: LogEntry): void {
    this.#head = { log: entry.log, position: entry.last, mark: entry.mark };
    this.marks.add(entry);
    this.storedMarks.add(entry);
    this.kept.add(entry, this.#applied);
  }
}
