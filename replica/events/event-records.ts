/**
 * Events and the states of sinks, as documents of a prefix. So they reach the table, backups and snapshots as all
 * documents do. See docs/internals/formats.md, "System collections".
 */
import { MalformedBytesError } from '../../common/errors.ts';
import { invariant } from '../../common/invariant.ts';
import { snapshotLimits } from '../../common/limits/snapshots.ts';
import type { ChunkRecord } from '../codec/chunk-codec.ts';
import type { WireOperation } from '../crdt/delta.ts';
import { applyOperations, valueAt } from '../crdt/document.ts';
import type { DocumentState } from '../crdt/document-node.ts';
import { DraftWriter } from '../crdt/writers.ts';
import type { DocumentRecord } from '../log/log.ts';
import type { ImpliedValues } from '../query/implied-values.ts';
import { eventsCollection, sinksCollection, versionsCollection } from '../values/collections.ts';
import type { Value } from '../values/value.ts';
import { decodeSinkState, encodeSinkState } from './sink-codec.ts';
import { isHistory, type SinkState } from './sink-state.ts';
import { recordPath as path } from './version-index.ts';

/** The documents of a prefix. */
export interface RecordDocuments {
  readonly implied: ImpliedValues;
  peek(collection: string, id: string): DocumentState | undefined;
  ids(collection: string): Iterable<string>;
  set(collection: string, id: string, state: DocumentState | undefined): void;
  /** Like `set`, and changes the indexes. */
  put(collection: string, id: string, state: DocumentState | undefined, isNew: boolean): void;
}

export interface EventRecord {
  /** Of the place after it. */
  readonly chain: string;
  /** The sink's clock when it was stored. Unlike the times of events, it never falls. */
  readonly storedAt: number;
  /** The encoded event. */
  readonly text: string;
  /** The keys of a version in the index of versions. */
  readonly keys?: readonly string[] | undefined;
  /** What the record took before it was scrubbed, so that all replicas keep dropping the same events. */
  readonly bytes?: number | undefined;
}

/** The records never merge, so one writer serves for all. */
const writer = new DraftWriter('events', 1, 1);
/** What a record takes beside its text. */
const recordBytes = 100;
const countDigits = 12;

export const bytesOf = ({ text, keys = [], bytes }: EventRecord): number =>
  bytes ?? keys.reduce((sum, key) => sum + key.length, text.length + recordBytes);

const collectionOf = (sink: SinkState): string => (isHistory(sink) ? versionsCollection : eventsCollection);

export const countOf = (id: string): number => Number.parseInt(id.slice(-countDigits), 16);

/** The ids of a sink's events sort as the events do. */
const idOf = ({ birth }: SinkState, count: number): string =>
  `${birth}${count.toString(16).padStart(countDigits, '0')}`;

/** The count of the last event by the birth of its sink; undefined for the last list of `chunks`. */
export function lastCountsIn(records: readonly ChunkRecord[]): ReadonlyMap<string, number> | undefined {
  if ((records.at(-1)?.collection ?? sinksCollection) === sinksCollection) return undefined;
  return new Map(records.map(({ id }) => [id.slice(0, -countDigits), countOf(id)]));
}

export class EventRecords {
  readonly #documents: RecordDocuments;
  readonly #changed: (record: DocumentRecord) => void;

  constructor(documents: RecordDocuments, changed: (record: DocumentRecord) => void) {
    this.#documents = documents;
    this.#changed = changed;
  }

  /** @throws {MalformedBytesError} @throws {UnknownFormatError} */
  sinks(): Map<string, SinkState> {
    const sinks = new Map<string, SinkState>();
    for (const name of this.#documents.ids(sinksCollection)) {
      const state = this.#documents.peek(sinksCollection, name);
      if (state) sinks.set(name, decodeSinkState(String(valueAt(state, path))));
    }
    return sinks;
  }

  setSink(name: string, sink: SinkState | undefined): void {
    this.#set(sinksCollection, name, sink && sinkDocument(sink));
  }

  /** @param count that of the place after it @throws {MalformedBytesError} it is damaged or missing */
  event(sink: SinkState, count: number): EventRecord {
    const state = this.#documents.peek(collectionOf(sink), idOf(sink, count));
    const value = state && valueAt(state, path);
    const [chain, storedAt, text, keys, bytes]: readonly Value[] = Array.isArray(value) ? value : [];
    if (typeof chain === 'string' && typeof storedAt === 'number' && typeof text === 'string')
      return {
        chain,
        storedAt,
        text,
        keys: Array.isArray(keys) ? keys.map(String) : undefined,
        bytes: typeof bytes === 'number' ? bytes : undefined,
      };
    throw new MalformedBytesError(`the event ${idOf(sink, count)} is damaged`);
  }

  setEvent(sink: SinkState, count: number, event: EventRecord | undefined): void {
    this.#set(collectionOf(sink), idOf(sink, count), event && eventDocument(event), count > sink.newest.count);
  }

  /**
   * The records for the last chunks of a snapshot (O3). Each list is made in the turn in which it is asked for. The
   * last one has the states of the sinks, and by then all their events are in a list.
   * @param sinks as they are at each moment
   * @param stored by a sink's `birth`, the count up to which reused chunks have its events
   */
  *chunks(
    sinks: ReadonlyMap<string, SinkState>,
    chunkDocuments: number,
    stored?: ReadonlyMap<string, number>,
  ): Generator<readonly ChunkRecord[]> {
    const countsByBirth = new Map(stored);
    for (let isFull = sinks.size > 0; isFull;) {
      const records: ChunkRecord[] = [];
      let bytes = 0;
      isFull = false;
      for (const sink of sinks.values()) {
        let count = Math.max(sink.oldest.count, countsByBirth.get(sink.birth) ?? 0);
        while (count < sink.newest.count && !isFull) {
          count += 1;
          const event = this.event(sink, count);
          records.push({ collection: collectionOf(sink), id: idOf(sink, count), state: eventDocument(event) });
          bytes += bytesOf(event);
          isFull = records.length >= chunkDocuments || bytes >= snapshotLimits.chunkBytes;
        }
        countsByBirth.set(sink.birth, count);
      }
      if (!isFull)
        for (const [id, sink] of sinks) records.push({ collection: sinksCollection, id, state: sinkDocument(sink) });
      yield records;
    }
  }

  /** Deletes the events that none of these sinks has. Yields after each one that it looks at. */
  *keepOnly(sinks: readonly SinkState[]): Generator<undefined> {
    const ranges = sinks.map((sink) => [idOf(sink, sink.oldest.count), idOf(sink, sink.newest.count)] as const);
    for (const collection of [eventsCollection, versionsCollection])
      for (const id of this.#documents.ids(collection)) {
        if (!ranges.some(([after, upTo]) => id > after && id <= upTo)) this.#set(collection, id, undefined);
        yield;
      }
  }

  #set(collection: string, id: string, state: DocumentState | undefined, isNew = false): void {
    if (collection === versionsCollection) this.#documents.put(collection, id, state, isNew);
    else this.#documents.set(collection, id, state);
    this.#changed({ collection, id, state });
  }
}

const sinkDocument = (sink: SinkState): DocumentState => documentOf(encodeSinkState(sink));

function eventDocument({ chain, storedAt, text, keys, bytes }: EventRecord): DocumentState {
  if (bytes !== undefined) return documentOf([chain, storedAt, text, keys ?? [], bytes]);
  return documentOf(keys ? [chain, storedAt, text, keys] : [chain, storedAt, text]);
}

function documentOf(value: Value): DocumentState {
  const operations: readonly WireOperation[] = [{ kind: 'assign', path, value, floors: [], isDefault: false }];
  const state = applyOperations(undefined, operations, writer);
  invariant(state !== undefined, 'an assignment leaves a document');
  return state;
}
