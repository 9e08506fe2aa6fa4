/** Writes as the replication endpoint takes them: two states of each document, whose difference the server merges. */
import { type Collection, deepEquals, type PendingMutation } from '@tanstack/db';
import { documentJson } from '../connection/json.ts';
import type { Made } from '../connection/lane.ts';
import type { User } from '../connection/users.ts';

export interface Identified {
  readonly _id: string;
}

interface Removed extends Identified {
  readonly _deleted: true;
}

export interface ChangedRow<Row> {
  /** Undefined for a new document. */
  readonly assumedMasterState?: Row;
  readonly newDocumentState: Row | Removed;
}

/** What one transaction of an app writes into a collection. */
export interface Write<Row> {
  /** The `Idempotency-Key` with which it is sent, however often. */
  readonly key: string;
  readonly rows: readonly ChangedRow<Row>[];
  /** Who made it. Null if the collection had no user yet. Missing in the first format of stored writes. */
  readonly user?: User | null;
  /** Missing in the first format, too. */
  readonly made?: Made;
}

export function changedRow<Row extends Identified>({
  type,
  original,
  modified,
}: PendingMutation<Row>): ChangedRow<Row> {
  if (!('_id' in original)) return { newDocumentState: modified };
  const newDocumentState = type === 'delete' ? { _id: original._id, _deleted: true as const } : modified;
  return { assumedMasterState: original, newDocumentState };
}

/** The row as the server will get it. @throws {RequestError} JSON cannot hold one of its new values */
export function sendableRow<Row extends Identified>(row: ChangedRow<Row>): ChangedRow<Row> {
  const { assumedMasterState: before, newDocumentState: after } = row;
  const jsonOf = (fields: object) => documentJson(after._id, fields);
  const isSendable = ([name, value]: readonly [string, unknown]) => {
    try {
      return Boolean(jsonOf({ [name]: value }));
    } catch {
      return false;
    }
  };
  // A page shows a refused value for a moment. A write that builds on it is not to blame.
  const faulty = new Map(Object.entries(before ?? {}).filter((field) => !isSendable(field)));
  const stateOf = (state: object) => {
    const isKept = ([name, value]: readonly [string, unknown]) =>
      !(faulty.has(name) && deepEquals(faulty.get(name), value));
    return jsonOf(Object.fromEntries(Object.entries(state).filter(isKept)));
  };
  return JSON.parse(
    JSON.stringify({ assumedMasterState: before && stateOf(before), newDocumentState: stateOf(after) }),
  );
}

/** The rows of several writes as those of one. The server does not remove and write a document in one transaction. */
export function joined<Row extends Identified>(rows: readonly ChangedRow<Row>[]): readonly ChangedRow<Row>[] {
  const byId = new Map<string, readonly ChangedRow<Row>[]>();
  for (const row of rows) {
    const { newDocumentState } = row;
    const former = byId.get(newDocumentState._id) ?? [];
    const [first] = former;
    const isAnew = first !== undefined && ('_deleted' in newDocumentState || '_deleted' in first.newDocumentState);
    byId.set(newDocumentState._id, isAnew ? [{ ...first, newDocumentState }] : [...former, row]);
  }
  return [...byId.values()].flat();
}

/**
 * Makes the changes of a write in a collection again.
 * @param metadata of the mutations, by which their handlers know them
 */
export function repeat<Row extends Identified>(
  collection: Collection<Row, string>,
  { rows }: Write<Row>,
  metadata: Record<string, unknown>,
): void {
  const removed: string[] = [];
  const inserted: Row[] = [];
  const updated: ChangedRow<Row>[] = [];
  for (const row of rows) {
    const { assumedMasterState: before, newDocumentState: after } = row;
    const isThere = collection.has(after._id);
    if ('_deleted' in after) {
      if (isThere) removed.push(after._id);
    } else if (isThere) updated.push(row);
    // Somebody has removed the document of an update. The server will say so.
    else if (before === undefined) inserted.push(after);
  }
  if (removed.length > 0) collection.delete(removed, { metadata });
  if (inserted.length > 0) collection.insert(inserted, { metadata });
  if (updated.length === 0) return;
  const ids = updated.map(({ newDocumentState }) => newDocumentState._id);
  collection.update(ids, { metadata }, (drafts) => {
    for (const [index, row] of updated.entries()) change(Object(drafts[index]), row);
  });
}

function change(draft: object, { assumedMasterState: before, newDocumentState: after }: ChangedRow<Identified>): void {
  for (const name of Object.keys({ ...before, ...after })) {
    const [was, is, shown]: unknown[] = [before, after, draft].map((row) => row && Reflect.get(row, name));
    if (deepEquals(was, is)) continue;
    if (is === undefined) Reflect.deleteProperty(draft, name);
    // It may be a counter, to which others have added.
    else if (typeof is === 'number' && typeof was === 'number' && typeof shown === 'number') {
      Reflect.set(draft, name, shown + is - was);
    } else Reflect.set(draft, name, is);
  }
}
