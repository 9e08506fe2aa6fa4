/** Writes as the replication endpoint takes them: two states of each document, whose difference the server merges. */
import type { PendingMutation } from '@tanstack/db';
import { documentJson } from '../connection/json.ts';
import { nothingSeen } from '../outbox/outbox-write.ts';

export interface Identified {
  readonly _id: string;
}

interface Removed extends Identified {
  readonly _deleted: true;
}

export interface ChangedRow<Row> {
  /** Undefined for a new document. */
  readonly assumedMasterState?: Row | undefined;
  readonly newDocumentState: Row | Removed;
  /** Keypaths that are written even if they are unchanged. */
  readonly settles?: readonly string[];
}

/** A state that the user has seen. */
export interface Basis {
  readonly token: string;
  /** When it arrived, by the device's clock. Tokens do not say which is older. */
  readonly seenAt: number;
}

export const noBasis: Basis = { token: nothingSeen, seenAt: -1 };

/** The basis for a token that the app has kept, such as from when a form opened. It may be of any age. */
export const pinned = (token: string): Basis => (token === nothingSeen ? noBasis : { token, seenAt: 0 });

export const isPinned = ({ seenAt }: Basis): boolean => seenAt === 0;

export const oldestOf = ([first = noBasis, ...others]: readonly Basis[]): Basis =>
  others.reduce((oldest, basis) => (basis.seenAt < oldest.seenAt ? basis : oldest), first);

/** What one transaction of an app writes into a collection. */
export interface Write<Row> {
  /** The `Idempotency-Key` with which it is sent, however often. */
  readonly key: string;
  readonly rows: readonly ChangedRow<Row>[];
  readonly basis?: Basis | undefined;
}

const virtualFields = ['$collectionId', '$hasPendingWrites', '$key', '$origin', '$synced'];

/** TanStack DB adds these to each row that it shows, so the copy of a row has them too. */
export function withoutVirtualFields<Row extends object>(shown: Row): Row {
  const row = { ...shown };
  for (const name of virtualFields) Reflect.deleteProperty(row, name);
  return row;
}

export function changedRow<Row extends Identified>({
  type,
  original,
  modified,
}: PendingMutation<Row>): ChangedRow<Row> {
  if (!('_id' in original)) return { newDocumentState: withoutVirtualFields(modified) };
  const removed = { _id: original._id, _deleted: true as const };
  const newDocumentState = type === 'delete' ? removed : withoutVirtualFields(modified);
  return { assumedMasterState: withoutVirtualFields(original), newDocumentState };
}

/** Compares values that JSON cannot hold. It is an argument, as the device client runs this without TanStack DB. */
export type IsSame = (one: unknown, other: unknown) => boolean;

/** The row as the server will get it. @throws {RequestError} JSON cannot hold one of its new values */
export function sendableRow<Row extends Identified>(row: ChangedRow<Row>, isSame: IsSame): ChangedRow<Row> {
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
      !(faulty.has(name) && isSame(faulty.get(name), value));
    return jsonOf(Object.fromEntries(Object.entries(state).filter(isKept)));
  };
  return JSON.parse(
    JSON.stringify({ ...row, assumedMasterState: before && stateOf(before), newDocumentState: stateOf(after) }),
  );
}
