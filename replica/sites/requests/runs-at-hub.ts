/**
 * A request may run at a spoke just while a refresh brings its first run from the hub. The spoke would show both
 * until the hub has voided the second, and could sell a delivery twice. So its log voids the second run by itself.
 */
import type { Delta } from '../../crdt/delta.ts';
import { touchPosition } from '../../crdt/document.ts';
import type { DocumentState } from '../../crdt/document-node.ts';
import type { Place } from '../../crdt/restamp.ts';
import type { HubRecords, StateReader } from '../records.ts';
import { hubRequestsCollection, recordedRequest } from './request-records.ts';

/** Whether an earlier refresh has brought another run of a transaction that enters the spoke's log at this place. */
export function isSecondRun(prefix: StateReader & { readonly hub: HubRecords }, write: Delta, place: Place): boolean {
  if (write.observed === undefined || write.idempotency === undefined) return false;
  if (!prefix.hub.settings.voidsSecondRuns) return false;
  return hasRunElsewhere(write, (key) => recordBefore(prefix, key, place));
}

/** @returns the same test for the writes of the backlog that a refresh replays, which counts its own records too */
export function secondRunsAt(states: StateReader, hub: HubRecords, delta: Delta, place: Place) {
  const { operations, refresh } = delta;
  if (!(refresh?.settings.voidsSecondRuns ?? hub.settings.voidsSecondRuns)) return () => false;
  const brought = new Map<string, DocumentState>();
  for (const [index, { collection, id }] of operations.entries()) {
    const listed = refresh?.listed[index];
    if (collection === hubRequestsCollection && typeof listed === 'object') brought.set(id, listed);
  }
  return (write: Delta) => hasRunElsewhere(write, (key) => brought.get(key) ?? recordBefore(states, key, place));
}

function hasRunElsewhere(write: Delta, recordOf: (key: string) => DocumentState | undefined): boolean {
  const state = (collection: string, key: string) => (collection === hubRequestsCollection ? recordOf(key) : undefined);
  const counted = write.idempotency && recordedRequest({ state }, write.idempotency.key);
  return counted !== undefined && (counted.origin !== write.origin || counted.number !== write.number);
}

/** While a snapshot is loaded, the state may have records that came later in the log. */
function recordBefore(states: StateReader, key: string, { log, position }: Place): DocumentState | undefined {
  const record = states.state(hubRequestsCollection, key);
  return record && log !== undefined && touchPosition(record, log) < position ? record : undefined;
}
