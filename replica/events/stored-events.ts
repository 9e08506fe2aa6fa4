/**
 * The sinks of a prefix, and their events: a transactional outbox that every replica derives from the log (O3). The log
 * itself cannot serve, because it is trimmed, and has operations instead of values.
 *
 * A sink stores events from the transaction on that declares it. Each transaction that takes effect makes one event for
 * each sink that selects one of its documents.
 */
import { isUndecodable } from '../../common/errors.ts';
import { eventLimits } from '../../common/limits/sinks.ts';
import type { ChunkRecord } from '../codec/chunk-codec.ts';
import { millisecondsOf } from '../crdt/clock.ts';
import type { Delta, DocumentName, WireOperation } from '../crdt/delta.ts';
import { existingState } from '../crdt/document.ts';
import type { DocumentState } from '../crdt/document-node.ts';
import type { Position } from '../crdt/version.ts';
import { writesBetween } from '../crdt/written-paths.ts';
import type { Steps } from '../environment/turns.ts';
import type { DocumentRecord } from '../log/log.ts';
import { nameOf } from '../names/event-id.ts';
import type { ImpliedValues } from '../query/implied-values.ts';
import type { StoredDocument } from '../query/stored-document.ts';
import { isSecretCollection, isSystemCollection } from '../values/collections.ts';
import { emptyUndoKey } from '../versions.ts';
import { commandsIn } from './commands.ts';
import { type AppliedChange, encodeEvent, eventOf, isIdle } from './event-codec.ts';
import { bytesOf, type EventRecord, EventRecords, type RecordDocuments } from './event-records.ts';
import { type Place, placeAfter } from './place.ts';
import { Scrubber } from './scrubber.ts';
import {
  declared,
  greatest,
  hasLapsed,
  isHistory,
  isPulled,
  newSink,
  type SinkCommand,
  type SinkState,
  selects,
  storedCount,
  wantsBefore,
} from './sink-state.ts';
import { encodeVersions } from './version-codec.ts';

/** A transaction of the log that counts. */
interface Applied {
  readonly delta: Delta;
  readonly position: Position;
  /** One for each document of the delta, in its order. */
  readonly after: readonly {
    readonly before: DocumentState | undefined;
    readonly state: DocumentState | undefined;
    readonly isErased?: boolean;
    readonly isLate?: boolean;
  }[];
}

export class StoredEvents {
  readonly implied: ImpliedValues;
  readonly #documents: RecordDocuments;
  readonly #records: EventRecords;
  #sinks: Map<string, SinkState>;
  /** The loaded snapshot already has the events of the log up to this position (O3). */
  #loadedUpTo: Position = 0;

  /** @param changed learns each record that is written @throws {MalformedBytesError} @throws {UnknownFormatError} */
  constructor(documents: RecordDocuments, changed: (record: DocumentRecord) => void) {
    this.implied = documents.implied;
    this.#documents = documents;
    this.#records = new EventRecords(documents, changed);
    this.#sinks = this.#records.sinks();
  }

  get sinks(): ReadonlyMap<string, SinkState> {
    return this.#sinks;
  }

  /** @param count that of the place after it @throws {MalformedBytesError} it is damaged */
  event(sink: SinkState, count: number): EventRecord {
    return this.#records.event(sink, count);
  }

  /** A document as the newest event left it, so without the writes that are only in the journal. */
  document({ collection, id }: DocumentName): StoredDocument | undefined {
    return this.implied.document(collection, id, this.#documents.peek(collection, id));
  }

  /** Whether a place is one of a sink's history. That is taken for granted where its events are dropped. */
  has(sink: SinkState, { count, chain }: Place): boolean {
    if (count <= sink.oldest.count) return count < sink.oldest.count || chain === sink.oldest.chain;
    return count <= sink.newest.count && this.#undamaged(sink, count)?.chain === chain;
  }

  /** Whether the command `tidy` would drop something. */
  isUntidy(sink: SinkState, now: number): boolean {
    return sink.declarations.some((one) => hasLapsed(one, now)) || this.#isOldestOver(sink, now);
  }

  chunks(chunkDocuments: number, stored?: ReadonlyMap<string, number>): Iterable<readonly ChunkRecord[]> {
    return this.#records.chunks(this.#sinks, chunkDocuments, stored);
  }

  /**
   * Call it once the documents have all chunks of a snapshot (O3).
   * @param label that of its last chunk
   */
  *loaded(label: Position): Steps<void> {
    this.#loadedUpTo = label;
    this.#sinks = this.#records.sinks();
    // The earlier chunks may have events that were dropped before the last one was made.
    yield* this.#records.keepOnly([...this.#sinks.values()]);
  }

  apply(transaction: Applied): void {
    const { delta, position } = transaction;
    if (position <= this.#loadedUpTo) return;
    for (const command of commandsIn(delta)) this.#set(command.sink, this.#obeyed(command, delta), delta);
    if (this.#sinks.size === 0) return;
    const all = changesOf(transaction);
    for (const [name, sink] of this.#sinks) {
      // The history needs every change, as each version is completed by the next. A sink needs every erasure, as it may
      // have selected the collection earlier.
      const isSelected = (one: AppliedChange) => one.isErased || (!isIdle(one) && selects(sink, one.collection));
      const changes = isHistory(sink) ? all : all.filter(isSelected);
      if (changes.length === 0) continue;
      const grown = isHistory(sink) ? this.#withVersions(sink, delta, changes) : this.#appended(sink, delta, changes);
      this.#set(name, grown, delta);
    }
  }

  /** Rewrites the records that have values of erased documents. Changes no sink, and may be done again. */
  *scrub(): Steps<void> {
    for (const [name, sink] of [...this.#sinks]) {
      const scrubber = new Scrubber();
      for (let count = sink.newest.count; count > (this.#sinks.get(name)?.oldest.count ?? count); count -= 1) {
        const record = this.#undamaged(sink, count);
        const scrubbed = record && scrubber.scrubbed(record);
        if (scrubbed) this.#records.setEvent(sink, count, scrubbed);
        yield;
      }
    }
  }

  #set(name: string, changed: SinkState | undefined, { time }: Delta): void {
    if (changed === undefined) return;
    const isGone = changed.declarations.length === 0 && storedCount(changed) === 0;
    const sink = isGone ? undefined : { ...changed, clock: Math.max(changed.clock, millisecondsOf(time)) };
    if (sink) this.#sinks.set(name, sink);
    else this.#sinks.delete(name);
    this.#records.setSink(name, sink);
  }

  /** @returns undefined if the command does not count */
  #obeyed(command: SinkCommand, delta: Delta): SinkState | undefined {
    const now = millisecondsOf(delta.time);
    const sink = this.#sinks.get(command.sink);
    if (command.kind === 'declare')
      return declared(sink ?? newSink(command.sink, nameOf(delta), now), command.selection, now);
    if (sink === undefined) return undefined;
    if (command.kind === 'tidy') return this.#tidied(sink, now);
    // A cursor of another history would skip the events that come before it in this one.
    if (!this.has(sink, command.to)) return undefined;
    if (command.kind === 'replay') return { ...sink, cursor: command.to, epoch: nameOf(delta) };
    const goesOn = command.epoch === sink.epoch && command.to.count > sink.cursor.count;
    return goesOn ? { ...sink, cursor: command.to } : undefined;
  }

  #appended(former: SinkState, delta: Delta, changes: readonly AppliedChange[]): SinkState {
    const newest = placeAfter(former.newest, nameOf(delta));
    const storedAt = Math.max(former.clock, millisecondsOf(delta.time));
    const event = { chain: newest.chain, storedAt, text: encodeEvent(eventOf(delta, changes, wantsBefore(former))) };
    this.#records.setEvent(former, newest.count, event);
    const cursor = isPulled(former) ? newest : former.cursor;
    let sink = { ...former, newest, cursor, bytes: former.bytes + bytesOf(event) };
    // The oldest events are dropped even if they are undelivered, so that a sink never stops writes.
    while (sink.bytes > greatest(sink, 'keptBytes') && storedCount(sink) > 1) sink = this.#withoutOldest(sink);
    return sink;
  }

  /** Stores a version for each change. Nobody acknowledges versions, so they need no chain hash. */
  #withVersions(former: SinkState, delta: Delta, changes: readonly AppliedChange[]): SinkState {
    const storedAt = Math.max(former.clock, millisecondsOf(delta.time));
    let [count, bytes] = [former.newest.count, former.bytes];
    for (const { text, keys } of encodeVersions(delta, changes)) {
      const record = { chain: '', storedAt, text, keys };
      count += 1;
      bytes += bytesOf(record);
      this.#records.setEvent(former, count, record);
    }
    const newest = { count, chain: '' };
    let sink = { ...former, newest, cursor: newest, bytes };
    // `tidy` brings the history down to a lowered bound, which would take too long in one turn.
    const most = Math.max(greatest(sink, 'keptBytes'), former.bytes);
    while (sink.bytes > most && storedCount(sink) > 0) sink = this.#withoutOldest(sink);
    return sink;
  }

  /** Drops no more events than fit into a turn. */
  #tidied(former: SinkState, now: number): SinkState {
    let sink: SinkState = { ...former, declarations: former.declarations.filter((one) => !hasLapsed(one, now)) };
    const isEnough = () =>
      storedCount(former) - storedCount(sink) >= eventLimits.droppedAtOnce ||
      former.bytes - sink.bytes >= eventLimits.valueBytes;
    while (!isEnough() && this.#isOldestOver(sink, now)) sink = this.#withoutOldest(sink);
    return sink;
  }

  #isOldestOver(sink: SinkState, now: number): boolean {
    if (storedCount(sink) === 0) return false;
    if (sink.declarations.length === 0) return true;
    if (isHistory(sink) && sink.bytes > greatest(sink, 'keptBytes')) return true;
    if (sink.cursor.count <= sink.oldest.count) return false;
    return now - (this.#undamaged(sink, sink.oldest.count + 1)?.storedAt ?? 0) > greatest(sink, 'keptMilliseconds');
  }

  #withoutOldest(sink: SinkState): SinkState {
    const count = sink.oldest.count + 1;
    const event = this.#undamaged(sink, count);
    this.#records.setEvent(sink, count, undefined);
    const bytes = event ? bytesOf(event) : Math.floor(sink.bytes / storedCount(sink));
    const { chain = sink.oldest.chain, storedAt = sink.droppedUpTo } = event ?? {};
    return { ...sink, oldest: { count, chain }, bytes: Math.max(0, sink.bytes - bytes), droppedUpTo: storedAt };
  }

  /** A damaged event is an error for its readers, but must not keep the replica from applying the log. */
  #undamaged(sink: SinkState, count: number): EventRecord | undefined {
    try {
      return this.event(sink, count);
    } catch (error) {
      if (isUndecodable(error)) return undefined;
      throw error;
    }
  }
}

function changesOf({ delta, after: records }: Applied): readonly AppliedChange[] {
  const changes: AppliedChange[] = [];
  delta.operations.forEach(({ collection, id, operations }, index) => {
    if (isSystemCollection(collection) || isSecretCollection(collection)) return;
    const record = records[index];
    const isErased = record?.isErased ?? false;
    // One refresh may bring both an erasure and a new document with the same id.
    const before = isErased ? undefined : existingState(record?.before);
    const after = existingState(record?.state);
    if (isErased) changes.push({ collection, id, operations: [], before: undefined, after: undefined, isErased });
    // The keypaths of a late write may hold erased values.
    if (before === after && (before || isErased || record?.isLate || delta.refresh || operations.length === 0)) return;
    const listed = delta.undoes && operations.every(isEmptyUndo) ? [] : operations;
    const writes = delta.refresh ? writesBetween(before, after) : listed;
    if (writes.length > 0 || !delta.refresh)
      changes.push({ collection, id, operations: writes, before, after, isErased: false });
  });
  return changes;
}

const isEmptyUndo = ({ kind, path, observed }: WireOperation): boolean =>
  kind === 'remove' && path[0] === emptyUndoKey && observed?.length === 0;
