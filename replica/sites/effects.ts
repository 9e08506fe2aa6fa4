/**
 * What a transaction of a spoke's log does besides merging. It depends on the prefix alone, so all replicas agree.
 * - A write to shared collections adds a record to the backlog. If the hub has confirmed it already, as after healing,
 *   it changes no shared document, because a refresh has brought its effect.
 * - A refresh replaces documents, and replays the unconfirmed records on them (S12).
 */
import { siteLimits } from '../../common/limits/linked-sites.ts';
import type { ChunkRecord } from '../codec/chunk-codec.ts';
import { encodeDocument } from '../codec/document-codec.ts';
import type { Delta, Refresh } from '../crdt/delta.ts';
import { applyOperations, applyVoid, showsSame, stampsInNode } from '../crdt/document.ts';
import type { DocumentState } from '../crdt/document-node.ts';
import { type Place, restamp, withoutPlaces } from '../crdt/restamp.ts';
import type { Dot, Origin } from '../crdt/version.ts';
import { DeltaWriter } from '../crdt/writers.ts';
import type { Steps } from '../environment/turns.ts';
import { withoutErased } from '../erasure/tombstones.ts';
import { contextAfter, spokeOf } from '../names/spoke-names.ts';
import { hubCollection } from '../values/collections.ts';
import type { Value } from '../values/value.ts';
import {
  type BacklogRecord,
  backlogDocument,
  backlogKey,
  type HubRecords,
  type RecordName,
  withFields,
} from './records.ts';
import type { UnsettledWrites } from './unsettled.ts';

export interface SpokeEffect {
  /** The link's records that change. */
  readonly records: readonly ChunkRecord[];
  /** The record that the transaction adds to the backlog. */
  readonly backlog?: ChunkRecord;
  /** The documents of some collections get their states from here, by their index, and not from their operations. */
  readonly replacing?: {
    has(collection: string): boolean;
    stateOf(index: number, before: DocumentState | undefined): DocumentState | undefined;
  };
}

type Fields = Iterable<readonly [string, Value]>;

const changed = (records: HubRecords, id: RecordName, fields: Fields): ChunkRecord => ({
  collection: hubCollection,
  id,
  state: withFields(records.document(id), fields),
});

/** @returns undefined unless this site made the transaction as a spoke, and it writes to the scope */
export function effectOfWrite(records: HubRecords, delta: Delta, isVoid: boolean): SpokeEffect | undefined {
  const { origin, number, time, idempotency, author, subject, earlier, observed, undoes, asAdmin } = delta;
  const { name, shared } = records.settings;
  // Only the spoke's log judges conditions, so a write whose conditions failed never goes to the hub.
  if (spokeOf(origin) !== name || (isVoid && delta.conditions)) return undefined;
  const has = (collection: string) => shared.includes(collection);
  const operations = withoutErased(delta.operations).filter(({ collection }) => has(collection));
  if (operations.length === 0) return undefined;
  const context = contextAfter(records.number('previous', origin));
  const copy = { origin, number, context, time, operations, idempotency, author, subject, earlier, observed };
  const { state, bytes } = backlogDocument({ undoes, asAdmin, ...copy }, isVoid, records.bytes);
  const newest = records.newest + 1;
  const latest = [origin, ...records.latest.filter((other) => other !== origin)].slice(0, siteLimits.tokenOrigins);
  const counts = { newest, latest, bytes: records.bytes + bytes, unsettledBytes: records.unsettledBytes + bytes };
  const isKnown = number <= records.number('confirmed', origin);
  // No refresh may follow that would settle it.
  const settling = isKnown && records.settled === records.newest && { settled: newest, unsettledBytes: 0 };
  return {
    records: [
      changed(records, 'backlog', Object.entries({ ...counts, ...settling })),
      changed(records, 'previous', [[origin, number]]),
    ],
    backlog: { ...backlogKey(newest), state },
    ...(isKnown && { replacing: { has, stateOf: (_, before) => before } }),
  };
}

/**
 * Whether a refresh has the documents of all writes that it confirms. False if the backlog has such a write that was
 * unknown when the refresh was made.
 */
function listsAllOwed(records: HubRecords, { confirmed, checked }: Refresh): boolean {
  for (const [origin, number] of confirmed) {
    const former = records.number('confirmed', origin);
    const last = Math.min(Math.max(former, number), records.number('previous', origin));
    if (last > Math.min(former, number) && last > (checked.get(origin) ?? 0)) return false;
  }
  return true;
}

/**
 * What a refresh does to the spoke's documents and records (S12).
 * @param place that of the refresh
 * @param isSecondRun whether the request of a write in the backlog has taken effect at another site
 * @returns undefined if it is void
 */
export function* effectOfRefresh(
  records: HubRecords,
  unsettled: UnsettledWrites,
  { operations }: Delta,
  refresh: Refresh,
  place: Place,
  isSecondRun: (write: Delta) => boolean,
): Steps<SpokeEffect | undefined> {
  if (refresh.after !== records.revision || !listsAllOwed(records, refresh)) return undefined;
  const numberOf = (origin: Origin) => refresh.confirmed.get(origin) ?? records.number('confirmed', origin);
  const isOpen = ({ delta }: BacklogRecord) => delta.number > numberOf(delta.origin);
  let settled = records.goesBack(refresh.confirmed) ? records.settings.dropped : records.settled;
  let first: BacklogRecord | undefined;
  for (; settled < records.newest; settled += 1) {
    first = records.record(settled + 1);
    if (first && isOpen(first)) break;
    first = undefined;
    yield;
  }
  if (Number(refresh.settings.dropped ?? 0) > settled) return undefined;
  yield* unsettled.reach(records, settled);
  const { touches } = unsettled;
  const decoded = new Map<number, BacklogRecord | undefined>();
  const stateOf = (index: number, before: DocumentState | undefined) => {
    const [document, listed] = [operations[index], refresh.listed[index]];
    let state = typeof listed === 'object' ? listed : undefined;
    for (const [count, at] of document ? touches(document) : []) {
      if (count <= settled) continue;
      const record = decoded.getOrInsertComputed(count, () => records.record(count));
      if (record === undefined || !isOpen(record)) continue;
      state = replayed(state, isSecondRun(record.delta) ? { ...record, wasVoid: true } : record, at);
    }
    return state && placed(state, before, place);
  };
  const counts = { settled, unsettledBytes: first ? records.bytes - first.bytesBefore : 0 };
  return {
    records: [
      changed(records, 'link', Object.entries({ ...refresh.settings, revision: refresh.revision })),
      changed(records, 'backlog', Object.entries(counts)),
      ...(['confirmed', 'seen'] as const).flatMap((id) =>
        refresh[id].size > 0 ? [changed(records, id, refresh[id])] : [],
      ),
    ],
    replacing: { has: () => true, stateOf },
  };
}

const noAncestry = new Map<never, never>();

export function replayed(state: DocumentState | undefined, { delta, wasVoid }: BacklogRecord, index: number) {
  const operations = delta.operations[index]?.operations ?? [];
  return (wasVoid ? applyVoid : applyOperations)(state, operations, new DeltaWriter(delta, noAncestry, undefined));
}

/**
 * A dot that the document had keeps its place, so a client's older token still shows it (W1). When a write of the
 * spoke comes back, the document is not touched, even if the hub has noted more in its counters.
 */
function placed(state: DocumentState, before: DocumentState | undefined, place: Place): DocumentState {
  if (before === undefined) return restamp(state, () => place, place);
  const nameOf = ({ origin, number }: Dot) => `${origin} ${number}`;
  const isUntouched = nameOf(state.lastStamp) === nameOf(before.lastStamp) && showsSame(state, before);
  if (isUntouched && isSame(state, before)) return before;
  const known = new Map<string, Place>();
  for (const stamp of stampsInNode(before.root)) known.set(nameOf(stamp), stamp);
  return restamp(state, (dot) => known.get(nameOf(dot)) ?? place, isUntouched ? before.lastStamp : place);
}

const isSame = (a: DocumentState, b: DocumentState): boolean =>
  Buffer.compare(encodeDocument(withoutPlaces(a)), encodeDocument(withoutPlaces(b))) === 0;
