/**
 * Stores the earlier values of the fields that access rules read, so that the replica can tell who could see a document
 * at an old token. Few writes change such fields, so this reaches further back than recent history, and survives a
 * restart.
 *
 * The history of a collection is an index. An entry stands for a write that created or removed a document, or changed
 * one of the fields. Its key has the position, and these fields as they were. The history has each such write after the
 * position of its first entry.
 */

import { isUndecodable } from '../../../common/errors.ts';
import { liveLimits } from '../../../common/limits/live-queries.ts';
import { decodeDocument, encodeDocument } from '../../codec/document-codec.ts';
import { documentExists, valueAt } from '../../crdt/document.ts';
import type { DocumentState } from '../../crdt/document-node.ts';
import { isUnsettled } from '../../crdt/unsettled.ts';
import type { Position } from '../../crdt/version.ts';
import { withoutFields } from '../../crdt/without-fields.ts';
import type { Steps } from '../../environment/turns.ts';
import type { IsErased } from '../../log/journal.ts';
import type { DocumentRecord } from '../../log/log.ts';
import type { Key } from '../../query/filters/key-set.ts';
import { type IndexShape, shapeOfPath } from '../../query/indexes/index-shape.ts';
import { compareToEntry, type IndexEntry } from '../../query/indexes/sorted-index.ts';
import type { Path } from '../../values/keypath.ts';
import { equalValues, sortStrings } from '../../values/value.ts';
import type { IndexDraft } from './index-draft.ts';
import type { IndexStore } from './index-store.ts';
import type { StoredIndex } from './stored-index.ts';

/** No field has this name. The names of the fields follow it. */
const nameOfHistory = '\u0000history';

/** Undefined unless the path names a history. Only its name counts: the entries come from writes. */
export const historyShape = (path: Path): IndexShape | undefined =>
  path[0] === nameOfHistory ? shapeOfPath(path) : undefined;

const fieldsOf = ({ shape }: StoredIndex): readonly string[] => shape.path.slice(1);

/** The fields of a document before a write; undefined if it did not exist. */
export interface FormerFields {
  readonly position: Position;
  readonly id: string;
  readonly state: DocumentState | undefined;
}

export type FormersById = (id: string) => DocumentState | undefined;

/** What is decoded in one step: a millisecond or two. */
const entriesAtOnce = 256;
const bytesAtOnce = 32 * 1024;

export class FieldHistories {
  readonly #store: IndexStore;
  readonly #byCollection = new Map<string, StoredIndex>();
  /** Once for each transaction is enough. */
  readonly #trimmedAt = new WeakMap<StoredIndex, Position>();
  /** Counts the entries that `forget` has moved: a reader loses its place by them. */
  #forgotten = 0;

  constructor(store: IndexStore) {
    this.#store = store;
  }

  /** Takes an index that the table has. */
  load(index: StoredIndex): void {
    this.#drop(index.collection);
    this.#byCollection.set(index.collection, index);
  }

  /** Records the changes of these fields, too. If one of them is new, the history begins again at the head. */
  keep(collection: string, fields: readonly string[], head: Position): void {
    const known = this.#byCollection.get(collection);
    const kept = known ? fieldsOf(known) : [];
    if (known?.isDamaged === false && fields.every((field) => kept.includes(field))) return;
    const shape = shapeOfPath([nameOfHistory, ...sortStrings([...new Set([...kept, ...fields])])]);
    const index = this.#store.begin({ collection, shape, progress: undefined });
    this.#store.change(index, ({ entries }) => entries.add({ key: [head], id: '' }));
    this.load(index);
  }

  /** The position after which the history has each write. */
  startOf(collection: string): Position {
    const index = this.#byCollection.get(collection);
    return index ? positionIn(index.entries.keyAt(0)) : Number.POSITIVE_INFINITY;
  }

  /** @param draft takes the change in place of the index */
  change(record: DocumentRecord, before: DocumentState | undefined, position: Position, draft?: IndexDraft): void {
    const index = this.#byCollection.get(record.collection);
    if (index === undefined || !differ(before, record.state, fieldsOf(index))) return;
    const add = ({ entries }: StoredIndex): void => {
      if (this.#trimmedAt.get(index) !== position) trim(entries);
      this.#trimmedAt.set(index, position);
      entries.add({ key: keyOf(position, before, fieldsOf(index)), id: record.id });
    };
    this.#store.change(index, add, draft);
    // The table must not keep a history that lacks a write.
    if (index.isDamaged) this.#drop(record.collection);
  }

  /**
   * The writes between two positions, oldest first; undefined if they are not known, or too large. Call `keep` first.
   * @param upTo not after the head
   */
  *between(collection: string, since: Position, upTo: Position): Steps<readonly FormerFields[] | undefined> {
    const index = this.#byCollection.get(collection);
    if (index === undefined) return undefined;
    try {
      return yield* this.#read(index, since, upTo);
    } catch (error) {
      if (!isUndecodable(error)) throw error;
      index.isDamaged = true;
      return undefined;
    }
  }

  *#read(index: StoredIndex, since: Position, upTo: Position): Steps<readonly FormerFields[] | undefined> {
    const { entries } = index;
    const formers: FormerFields[] = [];
    const forgotten = this.#forgotten;
    let bytes = 0;
    // Old entries may go between two steps, so each step finds its place anew.
    while (this.#byCollection.get(index.collection) === index && !index.isDamaged) {
      const begin = entries.countWhile((key) => positionIn(key) <= since);
      if (begin === 0 || forgotten !== this.#forgotten) return undefined;
      const end = entries.countWhile((key) => positionIn(key) <= upTo);
      let place = begin + formers.length;
      const enough = bytes + bytesAtOnce;
      for (const id of entries.ids(place, Math.min(end, place + entriesAtOnce))) {
        const key = entries.keyAt(place++);
        const [, encoded] = Array.isArray(key) ? key : [];
        const fields = typeof encoded === 'string' ? Buffer.from(encoded, 'base64') : undefined;
        bytes += fields?.length ?? 0;
        if (encoded === undefined || bytes > liveLimits.fieldHistory.readBytes) return undefined;
        formers.push({ position: positionIn(key), id, state: fields && decodeDocument(fields) });
        if (bytes >= enough) break;
      }
      if (place >= end) return formers;
      yield;
    }
    return undefined;
  }

  /**
   * The documents that the transaction at a position has changed or removed, with their fields as they were before it.
   * The states are decoded on demand, as a transaction may have thousands of documents.
   * @param fields those that the caller needs. No document is known unless the history keeps them all.
   */
  formersAt(collection: string, position: Position, fields: readonly string[]): FormersById {
    const index = this.#byCollection.get(collection);
    if (index === undefined || index.isDamaged) return () => undefined;
    if (!fields.every((field) => fieldsOf(index).includes(field))) return () => undefined;
    const encodings = unlessDamaged(index, () => encodingsAt(index, position));
    return (id) => {
      const encoded = encodings?.get(id);
      return encoded ? unlessDamaged(index, () => decodeDocument(Buffer.from(encoded, 'base64'))) : undefined;
    };
  }

  /**
   * Replaces the previous fields of erased documents by the marker for unknown, which fields that were too large have
   * too.
   */
  *forget(isErased: IsErased): Steps<void> {
    for (const [collection, index] of [...this.#byCollection]) {
      let last: IndexEntry | undefined;
      const forgetSome = ({ entries }: StoredIndex): void => {
        const from = entries.countWhile((key, id) => last !== undefined && compareToEntry(key, id, last) <= 0);
        const ids = [...entries.ids(from, from + entriesAtOnce)];
        const some = ids.map((id, at) => ({ key: entries.keyAt(from + at), id }));
        last = some.at(-1);
        for (const { key, id } of some) {
          if (!Array.isArray(key) || typeof key[1] !== 'string' || !isErased(collection, id)) continue;
          entries.delete({ key, id });
          entries.add({ key: [positionIn(key)], id });
          this.#forgotten += 1;
        }
      };
      while (this.#byCollection.get(collection) === index && !index.isDamaged) {
        this.#store.change(index, forgetSome);
        if (last === undefined) break;
        yield;
      }
    }
  }

  #drop(collection: string): void {
    const index = this.#byCollection.get(collection);
    if (index !== undefined) this.#store.drop(index);
    this.#byCollection.delete(collection);
  }
}

/** By id. A document that did not exist, or whose fields were not kept, has no entry. */
function encodingsAt({ entries }: StoredIndex, position: Position): ReadonlyMap<string, string> {
  const begin = entries.countWhile((key) => positionIn(key) < position);
  const end = entries.countWhile((key) => positionIn(key) <= position);
  const encodings = new Map<string, string>();
  for (const [offset, id] of [...entries.ids(begin, end)].entries()) {
    const key = entries.keyAt(begin + offset);
    const [, encoded] = Array.isArray(key) ? key : [];
    if (typeof encoded === 'string') encodings.set(id, encoded);
  }
  return encodings;
}

/** A damaged history knows nothing, and the next sync begins it again. */
function unlessDamaged<Result>(index: StoredIndex, read: () => Result): Result | undefined {
  try {
    return read();
  } catch (error) {
    if (!isUndecodable(error)) throw error;
    index.isDamaged = true;
    return undefined;
  }
}

function trim(entries: StoredIndex['entries']): void {
  const ids = [...entries.ids(0, entries.length - liveLimits.fieldHistory.records)];
  for (const entry of ids.map((id, place) => ({ key: entries.keyAt(place), id }))) entries.delete(entry);
}

const positionIn = (key: Key): Position => (Array.isArray(key) ? Number(key[0]) : 0);

/** Whether a write may change what a rule says. For an unsettled document, any write may (R1, R2). */
function differ(before: DocumentState | undefined, after: DocumentState | undefined, fields: readonly string[]) {
  if (!documentExists(before) || !documentExists(after)) return documentExists(before) !== documentExists(after);
  if (isUnsettled(before) || isUnsettled(after)) return true;
  return fields.some((field) => !equalValues(valueAt(before, [field]), valueAt(after, [field])));
}

/** The position alone stands for fields that are too large to keep, and null for a document that did not exist. */
function keyOf(position: Position, before: DocumentState | undefined, fields: readonly string[]): Key {
  if (!documentExists(before)) return [position, null];
  const others = [...(before.root.map ?? [])].flatMap(([field]) => (fields.includes(field) ? [] : [[field]]));
  const bytes = encodeDocument(isUnsettled(before) ? before : withoutFields(before, others));
  return bytes.length > liveLimits.fieldHistory.bytes ? [position] : [position, Buffer.from(bytes).toString('base64')];
}
