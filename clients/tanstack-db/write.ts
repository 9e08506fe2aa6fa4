/** Writes as the replication endpoint takes them: two states of each document, whose difference the server merges. */
import { deepEquals, type PendingMutation } from '@tanstack/db';
import { documentJson } from '../connection/json.ts';
import type { Made } from '../connection/lane.ts';
import { nothingSeen } from '../connection/pushes.ts';
import type { RefusedRow } from '../connection/status.ts';
import type { User } from '../connection/users.ts';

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

/** W13. A token that the app has kept, and that may be of any age. */
export const pinned = (token: string): Basis => (token === nothingSeen ? noBasis : { token, seenAt: 0 });

export const isPinned = ({ seenAt }: Basis): boolean => seenAt === 0;

export const oldestOf = ([first = noBasis, ...others]: readonly Basis[]): Basis =>
  others.reduce((oldest, basis) => (basis.seenAt < oldest.seenAt ? basis : oldest), first);

/** What one transaction of an app writes into a collection. */
export interface Write<Row> {
  /** The `Idempotency-Key` with which it is sent, however often. */
  readonly key: string;
  readonly rows: readonly ChangedRow<Row>[];
  /** Who made it. Null if the collection had no user yet. Missing in the first format of stored writes. */
  readonly user?: User | null;
  /** Missing in the first format, too. */
  readonly made?: Made;
  /** W8. Missing in writes of the second format, whose time says what they replace. */
  readonly basis?: Basis;
  /** The key of the last write that its page had made or found. Missing in both former formats. */
  readonly follows?: string | null;
  /** It gets one at its first turn. */
  readonly client?: string;
  /** Its idempotency stamp. It gets one just before it is first sent. */
  readonly since?: string;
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
    JSON.stringify({ ...row, assumedMasterState: before && stateOf(before), newDocumentState: stateOf(after) }),
  );
}

/**
 * A write that contains earlier ones. The server does not remove and write a document in one transaction. None of them
 * may replace more than its user had seen.
 */
export function joined<Row extends Identified>(formers: readonly Write<Row>[], write: Write<Row>): Write<Row> {
  const writes = [...formers, write];
  const byId = new Map<string, readonly ChangedRow<Row>[]>();
  for (const row of writes.flatMap(({ rows }) => rows)) {
    const { newDocumentState } = row;
    const former = byId.get(newDocumentState._id) ?? [];
    const [first] = former;
    const isAnew = first !== undefined && ('_deleted' in newDocumentState || '_deleted' in first.newDocumentState);
    const anew = { assumedMasterState: first?.assumedMasterState, newDocumentState };
    byId.set(newDocumentState._id, isAnew ? [anew] : [...former, row]);
  }
  const basis = oldestOf(writes.map((each) => each.basis ?? noBasis));
  return { ...write, rows: [...byId.values()].flat(), basis };
}

export const idsOf = ({ rows }: Write<Identified>): readonly string[] =>
  rows.map(({ newDocumentState }) => newDocumentState._id);

export const refusedRows = <Row extends Identified>(rows: readonly ChangedRow<Row>[]): readonly RefusedRow<Row>[] =>
  rows.map(({ assumedMasterState: before, newDocumentState: after }) => ({
    _id: after._id,
    before,
    after: '_deleted' in after ? undefined : after,
  }));
