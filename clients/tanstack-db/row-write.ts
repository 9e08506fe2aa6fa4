/** The writes of TanStack DB as the outbox stores them. */
import type { EditMoment } from '../connection/moments.ts';
import { RequestError } from '../connection/request-error.ts';
import { type OutboxWrite, pushRequest, type WriteRequest } from '../outbox/outbox-write.ts';
import { type Basis, type ChangedRow, type Identified, type IsSame, noBasis, oldestOf, sendableRow } from './write.ts';

interface Body<Row> {
  readonly rows: readonly ChangedRow<Row>[];
  readonly counters: readonly string[] | undefined;
}

export interface RowWrite<Row> extends OutboxWrite {
  readonly request: WriteRequest<Body<Row>>;
  /** Missing in writes of preview 2, whose time says what they replace. */
  readonly basis?: Basis | undefined;
  /** The `where` of its collection, as JSON. */
  readonly where?: string | undefined;
  /** The keys of the writes that were joined into it. */
  readonly contains?: readonly string[];
  /** Whether `onRefused` has had it, in any tab. */
  readonly isReported?: boolean;
}

export interface Draft<Row> extends Omit<RowWrite<Row>, 'request' | 'ids'>, Body<Row> {
  readonly writtenAt: number;
  readonly moment?: EditMoment | undefined;
  readonly client?: string | undefined;
}

const idsIn = (rows: readonly ChangedRow<Identified>[]) => rows.map(({ newDocumentState }) => newDocumentState._id);

/** A write whose values JSON cannot hold is refused at once. */
export function rowWriteOf<Row extends Identified>(draft: Draft<Row>, isSame: IsSame = Object.is): RowWrite<Row> {
  const { rows, counters, writtenAt, moment, client, ...write } = draft;
  const causality = { basedOn: write.basis?.token, writtenAt, moment, client };
  const having = (kept: readonly ChangedRow<Row>[]) => ({
    ...write,
    ids: idsIn(kept),
    request: pushRequest(write.collection, { rows: kept, counters }, causality),
  });
  try {
    return having(rows.map((row) => sendableRow(row, isSame)));
  } catch (error) {
    if (!(error instanceof RequestError)) throw error;
    const kept = rows.map(({ assumedMasterState: before, newDocumentState: after }) => ({
      assumedMasterState: before && storable(before),
      newDocumentState: storable(after),
    }));
    return { ...having(kept), state: 'refused', errors: error.errors };
  }
}

/** A field that IndexedDB refuses, such as a function, would keep other writes from being stored. */
function storable<State extends object>(state: State): State {
  const copy = { ...state };
  for (const [name, value] of Object.entries(state)) {
    try {
      globalThis.structuredClone?.(value);
    } catch {
      Reflect.deleteProperty(copy, name);
    }
  }
  return copy;
}

/**
 * One transaction with the edits of both. The server does not remove and write a document in one transaction. Neither
 * may replace more than its user had seen.
 */
export function joined<Row extends Identified>(earlier: RowWrite<Row>, later: RowWrite<Row>): RowWrite<Row> {
  const byId = new Map<string, readonly ChangedRow<Row>[]>();
  for (const row of [...earlier.request.body.rows, ...later.request.body.rows]) {
    const { newDocumentState } = row;
    const former = byId.get(newDocumentState._id) ?? [];
    const [first] = former;
    const isAnew = first !== undefined && ('_deleted' in newDocumentState || '_deleted' in first.newDocumentState);
    const anew = { assumedMasterState: first?.assumedMasterState, newDocumentState };
    byId.set(newDocumentState._id, isAnew ? [anew] : [...former, row]);
  }
  const { body, causality } = later.request;
  return rowWriteOf({
    ...later,
    ...{ counters: body.counters, writtenAt: causality?.writtenAt ?? 0, client: causality?.client },
    moment: causality?.moment,
    claims: earlier.claims,
    rows: [...byId.values()].flat(),
    basis: oldestOf([earlier.basis ?? noBasis, later.basis ?? noBasis]),
    made: { first: Math.min(earlier.made.first, later.made.first), last: later.made.last },
    contains: [...(earlier.contains ?? []), earlier.key, ...(later.contains ?? [])],
    deferral: 'fault',
  });
}
