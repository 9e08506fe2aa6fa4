/** A document on a device. It has only values: its state is one register, which the server's readers can read. */
import { invariant } from '../../common/invariant.ts';
import type { DocumentState } from '../../replica/crdt/document-node.ts';
import { Edit } from '../../replica/crdt/map.ts';
import { RegisterNode } from '../../replica/crdt/tree.ts';
import { DraftWriter } from '../../replica/crdt/writers.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import { type Json, valueFromJson } from '../../replica/values/json.ts';
import { emptyObject, equalValues, type Value, type ValueObject } from '../../replica/values/value.ts';
import type { ConflictShape } from '../../resolvers/document.ts';
import type { SyncRow } from '../../resolvers/sync/rows.ts';
import { sameJson } from './results.ts';

/** Writes on a device follow one another, so they need no names. */
export const localWriter = new DraftWriter('', 1, 1);

const stamp = new Edit(localWriter).stamp(false);

export abstract class Row implements StoredDocument {
  readonly collection: string;
  readonly id: string;
  readonly conflicts: readonly ConflictShape[] | undefined;
  #state: DocumentState | undefined;

  constructor(collection: string, id: string, conflicts: readonly ConflictShape[] | undefined) {
    this.collection = collection;
    this.id = id;
    this.conflicts = conflicts?.length ? conflicts : undefined;
  }

  /** Without `_id`. */
  abstract readonly fields: ValueObject;

  get state(): DocumentState {
    this.#state ??= { lastWriter: localWriter, lastStamp: stamp, root: new RegisterNode(stamp, this.fields) };
    return this.#state;
  }
}

/** Its JSON is read when a query needs it, so a start costs little for each row. */
export class ConfirmedRow extends Row {
  readonly #json: SyncRow['value'];
  #fields: ValueObject | undefined;

  constructor(collection: string, id: string, { value, conflicts }: SyncRow) {
    super(collection, id, conflicts);
    this.#json = value;
  }

  isOf({ value, conflicts = [] }: SyncRow): boolean {
    return sameJson(this.#json, value) && sameJson(this.conflicts ?? [], conflicts);
  }

  get fields(): ValueObject {
    this.#fields ??= objectOf(this.#json, '_id');
    return this.#fields;
  }
}

export class WrittenRow extends Row {
  readonly fields: ValueObject;
  /** Whether a queued operation has made up the id, so that no document elsewhere refers to it. */
  readonly isGenerated: boolean;
  /** Whether an optimistic function has created the row. The server may give it another id, or never create it. */
  readonly isProvisional: boolean;

  constructor(written: Omit<WrittenRow, 'state'>) {
    super(written.collection, written.id, written.conflicts);
    this.fields = written.fields;
    this.isGenerated = written.isGenerated;
    this.isProvisional = written.isProvisional;
  }
}

/** Null: a queued operation has removed the document. Undefined: the device has no such row. */
export type Slot = Row | null | undefined;

/** What one document was, and what it is now. */
export interface Change {
  readonly before: Slot;
  readonly after: Slot;
}

/** An index or a view: it is made by a scan, and then kept up to date by each change. */
export interface Follower {
  add(row: Row): void;
  remove(row: Row): void;
  /** A quicker way to remove a row and add its next version. @returns false, and does nothing, if it has none */
  replace?(before: Row, after: Row): boolean;
}

export const isGenerated = (slot: Slot): boolean => slot instanceof WrittenRow && slot.isGenerated;

export const isProvisional = (slot: Slot): boolean => slot instanceof WrittenRow && slot.isProvisional;

/** Whether an unconfirmed operation has written the row. */
export const isPending = (slot: Slot): boolean => slot instanceof WrittenRow;

export const showSame = (a: Slot, b: Slot): boolean =>
  a === b || (!!a && !!b && equalValues(a.fields, b.fields) && sameJson(a.conflicts, b.conflicts));

export function rowOf(document: StoredDocument): Row {
  invariant(document instanceof Row, 'resolvers pass on the documents that they read');
  return document;
}

function objectOf(json: SyncRow['value'], skipped?: string): ValueObject {
  const object = emptyObject();
  for (const key in json) if (key !== skipped) object[key] = storedValue(json[key] ?? null);
  return object;
}

const isList = (json: Json): json is readonly Json[] => Array.isArray(json);

/** Unlike `valueFromJson` it refuses nothing: merges can leave what no write may give. */
export function storedValue(json: Json): Value {
  if (typeof json !== 'object' || json === null) return json;
  if (isList(json)) return json.map(storedValue);
  try {
    if (json.$int64 ?? json.$uint64 ?? json.$attachment) return valueFromJson(json, '');
  } catch {
    // A map has such a key.
  }
  return objectOf(json);
}
