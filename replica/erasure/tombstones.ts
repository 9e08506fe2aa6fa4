/** What a site keeps of an erased document, so that no late write brings it back. */
import type { Delta, DocumentName } from '../crdt/delta.ts';
import { documentExists, documentValue, listAt, valueAt } from '../crdt/document.ts';
import type { DocumentState } from '../crdt/document-node.ts';
import { nodeAt } from '../crdt/node.ts';
import { isRemnant } from '../crdt/unsettled.ts';
import type { Dot, Time, Writer } from '../crdt/version.ts';
import type { Steps } from '../environment/turns.ts';
import { sha1 } from '../log/sealed.ts';
import type { DocumentReader } from '../query/indexes/document-reader.ts';
import type { StoredDocument } from '../query/stored-document.ts';
import { hubCollection, isSystemCollection } from '../values/collections.ts';

export const erasuresCollection = '__erasures';
export const tombstonesCollection = '__erased';
/**
 * A spoke's copies of the hub's tombstones (X9). They identify documents only by hashes, as most are outside its scope.
 */
export const hubTombstonesCollection = '__erasedAtHub';
/** A spoke's reduced copies of the hub's records of erasures (X9). */
export const hubErasuresCollection = '__erasuresAtHub';
/** The attachments of erased documents, until the job has looked for other uses. */
export const erasedFilesCollection = '__erasedFiles';
/**
 * The erased documents to which, or to whose dependents, a client's write was dropped without a refusal (X5). `tideline
 * doctor` reports them.
 */
export const droppedWritesCollection = '__erasureDrops';
/** What was erased after the backup of a restored site, until the job has erased it again. */
export const carriedCollection = '__erasuresCarried';

export const isErasureCollection = (name: string): boolean => name.startsWith('__eras');

const markCollections = [erasuresCollection, tombstonesCollection, hubErasuresCollection, hubTombstonesCollection];

/** Whether a transaction writes the record of an erasure or a tombstone, or a spoke's shadow of one. */
export const marksErasure = (operations: Delta['operations']): boolean =>
  operations.some(({ collection }) => markCollections.includes(collection));

/** The documents whose removal removes this document. */
export type OwnersOf = (document: StoredDocument) => readonly DocumentName[];

/** What the erasure job needs from a replica. */
export interface ErasureSupport {
  /** By erasure, the attachments of the late writes that this replica has applied. The caller deletes entries. */
  readonly lateWrites: Map<string, readonly string[]>;
  /** Stores `lateWrites` with the next checkpoint. */
  save(): void;
  /** Adds the late writes that the start has replayed from the log. */
  recover(): Steps<void>;
  /** Is called after each late write, and must not throw or write. */
  onLateWrite: (() => void) | undefined;
  /** No query at this replica finds these documents. */
  evicted(): Iterable<StoredDocument>;
}

export interface Tombstone {
  /** The id of the erasure's record. */
  readonly erasure: string;
  readonly time: Time;
  /** Of the transaction that erased the document. */
  readonly dot: Dot;
  /** Where this site's log got the tombstone. */
  readonly arrival: Dot;
}

interface States {
  state(collection: string, id: string): DocumentState | undefined;
}

export const statesOf = (reader: Pick<DocumentReader, 'get'>): States => ({
  state: (collection, id) => reader.get(collection, id)?.state,
});

/** Names the tombstone of a document, and the erasure that begins with it. */
export const tombstoneId = ({ collection, id }: DocumentName): string => sha1(`${collection}\0${id}`);

export function tombstoneOf(states: States, name: DocumentName, place = tombstonesCollection): Tombstone | undefined {
  const state = states.state(place, tombstoneId(name));
  if (state === undefined) return undefined;
  const { erasure, time, origin, number } = documentValue(state);
  const arrival = state.lastStamp;
  const dot = typeof origin === 'string' ? { origin, number: Number(number), log: undefined, position: 0 } : arrival;
  return { erasure: String(erasure), time: Number(time), dot, arrival };
}

function isShared(states: States, { collection }: DocumentName): boolean {
  const link = states.state(hubCollection, 'link');
  return link !== undefined && listAt(link, ['shared'])?.includes(collection) === true;
}

/** At a spoke, the hub's tombstone comes first. In a local collection, the same id names another document. */
export function anyTombstoneOf(states: States, name: DocumentName): Tombstone | undefined {
  const ofHub = isShared(states, name) ? tombstoneOf(states, name, hubTombstonesCollection) : undefined;
  return ofHub ?? tombstoneOf(states, name);
}

/** A tombstone, or the request that precedes it. */
export type ErasureMark = Omit<Tombstone, 'dot'>;

/** Like `tombstoneAt`, but a request counts until the job has written its tombstone. */
export function erasureAt(states: States, name: DocumentName, time: Time): ErasureMark | undefined {
  const erasure = tombstoneId(name);
  const isOfHub = isShared(states, name);
  const record = states.state(isOfHub ? hubErasuresCollection : erasuresCollection, erasure);
  const path = [isOfHub ? 'requestedAt' : 'time'];
  const arrival = nodeAt(record?.root, path)?.registers[0]?.stamp;
  const request = record && arrival && { erasure, time: Number(valueAt(record, path)), arrival };
  if (request && request.time > (anyTombstoneOf(states, name)?.time ?? 0)) return request;
  return tombstoneAt(states, name, time);
}

/** Whether the document's erasure was requested, and the job has yet to write its tombstone. */
export function awaitsErasure(states: States, name: DocumentName): boolean {
  const record = states.state(erasuresCollection, tombstoneId(name));
  return record !== undefined && Number(valueAt(record, ['time'])) > (tombstoneOf(states, name)?.time ?? 0);
}

/** Why a restored site serves nothing yet; undefined if no erasure waits. */
export function awaitedErasures(reader: Pick<DocumentReader, 'count'>): string | undefined {
  if (reader.count(carriedCollection) === 0) return undefined;
  return 'this restored site is repeating the erasures that came after its backup';
}

export const isWhole = (state: DocumentState | undefined): boolean => documentExists(state) && !isRemnant(state);

/** The tombstone for a write of this time; undefined if the write is about a new document with the same id. */
export function tombstoneAt(states: States, name: DocumentName, time: Time): Tombstone | undefined {
  const tombstone = anyTombstoneOf(states, name);
  return tombstone && (time <= tombstone.time || !isWhole(states.state(name.collection, name.id)))
    ? tombstone
    : undefined;
}

/** X3. Whether the writer had not seen the erasure of a document. */
export function isLateWrite(states: States, name: DocumentName, writer: Writer): boolean {
  const dot = isSystemCollection(name.collection) ? undefined : tombstoneOf(states, name)?.dot;
  if (dot === undefined) return false;
  // During a load, the tombstone's chunk may be newer than the transaction (P29). That write is not late.
  const isAhead = writer.log !== undefined && dot.log === writer.log && dot.position > writer.position;
  return !isAhead && !writer.covers(dot);
}

const isTombstone = ({ collection }: DocumentName): boolean => collection === tombstonesCollection;

/** A transaction erases the documents whose tombstones it writes. @returns undefined if it erases nothing */
export function erasedBy(operations: Delta['operations']): ((name: DocumentName) => boolean) | undefined {
  if (!operations.some(isTombstone)) return undefined;
  const ids = new Set(operations.filter(isTombstone).map(({ id }) => id));
  return (name) => !isSystemCollection(name.collection) && ids.has(tombstoneId(name));
}

export function withoutErased(operations: Delta['operations']): Delta['operations'] {
  const isErased = erasedBy(operations);
  return isErased ? operations.filter((touched) => !isErased(touched)) : operations;
}
