/** The log as Redis took it, with the state of every document at every position. No replica may differ from it. */

import { encodeDocument } from '../../replica/codec/document-codec.ts';
import type { StoredKeyBlock } from '../../replica/codec/idempotency-codec.ts';
import { documentExists } from '../../replica/crdt/document.ts';
import type { DocumentState } from '../../replica/crdt/document-node.ts';
import type { Head, LogId, Mark, Origin, Position } from '../../replica/crdt/version.ts';
import { atOnce } from '../../replica/environment/turns.ts';
import { decodeStoredChunk } from '../../replica/log/chunk.ts';
import { decodeEntry, markAtStart } from '../../replica/log/entry.ts';
import type { DocumentRecord, LogEntry } from '../../replica/log/log.ts';
import type { ClosedLog, Generation } from '../../replica/log/snapshots.ts';
import { DocumentMap } from '../../replica/state/prefix/document-map.ts';
import type { Missing, Prefix, PreparedTransaction } from '../../replica/state/prefix/prefix.ts';
import { isDerivedCollection, isSystemCollection } from '../../replica/values/collections.ts';
import { prefixAt } from '../replica/prefixes.ts';
import type { SimulatedRedis } from './redis.ts';

/** Each transaction writes a document of its own into this collection. */
export const eventCollection = 'events';

/** The state that a document has from a position on. */
interface Since {
  readonly position: Position;
  readonly state: DocumentState | undefined;
}

export interface LoggedName {
  readonly origin: Origin;
  readonly number: number;
  readonly mark: Mark;
  /** Whether feeds tell it: not if it is void (M26), or if it only touched system collections. */
  readonly isTold: boolean;
}

/** The state with which a log began. */
interface Base {
  readonly head: Head;
  readonly closedLogs: readonly ClosedLog[];
  readonly records: readonly DocumentRecord[];
  readonly origins: ReadonlyMap<Origin, number>;
  readonly keys: readonly StoredKeyBlock[];
}

/** Everything from which an oracle can be rebuilt. */
export interface History {
  readonly base: Base | undefined;
  readonly entries: readonly LogEntry[];
}

export const emptyHistory: History = { base: undefined, entries: [] };

/** The chunks of the generation with which a log begins; undefined if it is in Redis. */
export type ChunksInBucket = (generation: Generation) => readonly (Uint8Array | undefined)[] | undefined;

export interface OracleObserver {
  /**
   * Called when the log has taken a transaction.
   * @param isRepeated whether the log had its event already
   * @param missing by origin: up to which number the log went on without transactions that this one saw
   */
  logged(transaction: PreparedTransaction, isRepeated: boolean, missing: Missing): void;
}

export class Oracle {
  readonly #observer: OracleObserver;
  #base: Base | undefined;
  #entries: LogEntry[] = [];
  #prefix: Prefix | undefined;
  #documents = new DocumentMap<Since[]>();
  /** By position; the first element is for position 1. */
  #names: LoggedName[] = [];
  readonly #events = new Set<string>();

  constructor(observer: OracleObserver) {
    this.#observer = observer;
  }

  get log(): LogId | undefined {
    return this.#prefix?.head.log;
  }

  /** Its head moves only at the end of an entry. */
  get prefix(): Prefix | undefined {
    return this.#prefix;
  }

  get position(): Position {
    return this.#prefix?.head.position ?? 0;
  }

  /** P88. The idempotency keys at the end of the log. */
  get keys(): readonly StoredKeyBlock[] {
    return this.#prefix?.idempotencyKeys.blocksFrom(0) ?? [];
  }

  /** The last number of an origin in the log. */
  numberOf(origin: Origin): number {
    return this.#prefix?.origins.get(origin) ?? 0;
  }

  get origins(): ReadonlyMap<Origin, number> {
    return this.#prefix?.origins ?? new Map();
  }

  /** Whether an event is in the log, or in a log of its ancestry. */
  has(event: string): boolean {
    return this.#events.has(event);
  }

  get events(): ReadonlySet<string> {
    return this.#events;
  }

  at(position: Position): LoggedName | undefined {
    return this.#names[position - 1];
  }

  markAt(position: Position): Mark | undefined {
    return position === 0 && this.log !== undefined ? markAtStart(this.log) : this.at(position)?.mark;
  }

  appended(entry: LogEntry): void {
    if (this.log !== entry.log)
      this.#begin({
        head: { log: entry.log, position: 0, mark: markAtStart(entry.log) },
        closedLogs: [],
        records: [],
        origins: new Map(),
        keys: [],
      });
    this.#take(entry, true);
  }

  /** A log began in the place of a closed one, with the state of its snapshot. */
  begun({ snapshots, stream }: SimulatedRedis, chunksInBucket: ChunksInBucket): void {
    const manifest = snapshots.manifest();
    if (!manifest) throw new Error('a log that grew has a manifest');
    const { name, chunks, begin, origins } = manifest.generation;
    const all =
      chunksInBucket(manifest.generation) ??
      Array.from({ length: chunks }, (_, index) => snapshots.readChunk(name, index));
    const stored = all.flatMap((bytes) => (bytes ? [decodeStoredChunk(bytes)] : []));
    this.#begin({
      head: begin,
      closedLogs: manifest.closedLogs,
      records: stored.flatMap((chunk) => chunk.records),
      origins,
      keys: stored.flatMap((chunk) => chunk.keys),
    });
    for (const { bytes } of stream) this.#take(decodeEntry(bytes), true);
  }

  save(): History {
    return { base: this.#base, entries: [...this.#entries] };
  }

  setBack({ base, entries }: History): void {
    this.#prefix = undefined;
    this.#base = undefined;
    this.#entries = [];
    this.#names = [];
    this.#documents = new DocumentMap();
    this.#events.clear();
    if (!base) return;
    this.#begin(base);
    for (const entry of entries) this.#take(entry, false);
  }

  stateAt(collection: string, id: string, position: Position): DocumentState | undefined {
    return this.#documents.get(collection, id)?.findLast((since) => since.position <= position)?.state;
  }

  /** Whether a document ever existed in the log, up to a position. */
  everExisted(collection: string, id: string, upTo = this.position): boolean {
    return (
      this.#documents.get(collection, id)?.some(({ position, state }) => position <= upTo && documentExists(state)) ??
      false
    );
  }

  /**
   * The state of every document that ever existed, as of a position. The first snapshot of a healed log also has
   * records that replicas derive. These are no documents: they change without a transaction that names them.
   */
  *statesAt(position: Position): Iterable<readonly [collection: string, id: string, state: DocumentState | undefined]> {
    for (const [collection, id] of this.#documents)
      if (!isDerivedCollection(collection)) yield [collection, id, this.stateAt(collection, id, position)];
  }

  #begin(base: Base): void {
    const { head, closedLogs, records, origins, keys } = base;
    this.#base = base;
    this.#entries = [];
    this.#names = [];
    this.#documents = new DocumentMap();
    this.#events.clear();
    this.#prefix = prefixAt(head, { records, origins, closedLogs });
    for (const block of keys) this.#prefix.idempotencyKeys.load(block);
    for (const { collection, id, state } of records) {
      this.#documents.set(collection, id, [{ position: 0, state }]);
      if (collection === eventCollection && documentExists(state)) this.#events.add(id);
    }
  }

  #take(entry: LogEntry, isNew: boolean): void {
    const prefix = this.#prefix;
    if (!prefix) return;
    const { transactions } = atOnce(prefix.prepare(entry));
    for (const transaction of transactions) {
      const missing = prefix.put(transaction);
      const { origin, number, operations } = transaction.delta;
      const isTold = !transaction.isVoid && !operations.every(({ collection }) => isSystemCollection(collection));
      this.#names.push({ origin, number, mark: entry.mark, isTold });
      for (const { collection, id, state } of transaction.after) {
        const since = this.#documents.get(collection, id);
        if (since) since.push({ position: transaction.position, state });
        else this.#documents.set(collection, id, [{ position: transaction.position, state }]);
      }
      const event = operations.find(({ collection }) => collection === eventCollection)?.id;
      const isRepeated = event !== undefined && this.#events.has(event);
      if (event !== undefined) this.#events.add(event);
      if (isNew) this.#observer.logged(transaction, isRepeated, missing);
    }
    prefix.advance(entry);
    this.#entries.push(entry);
  }
}

const spelled = new WeakMap<DocumentState, string>();

/** Whether two states are equal, stamps included. */
export function sameState(a: DocumentState | undefined, b: DocumentState | undefined): boolean {
  return a === b || (a !== undefined && b !== undefined && spell(a) === spell(b));
}

function spell(state: DocumentState): string {
  let text = spelled.get(state);
  if (text === undefined) {
    text = Buffer.from(encodeDocument(state)).toString('latin1');
    spelled.set(state, text);
  }
  return text;
}
