/**
 * The requests to forget, and each replica's progress (X28). They are documents, so they reach a replica that was down,
 * and survive the loss of Redis.
 */
import { documentValue, touchPosition } from '../crdt/document.ts';
import type { Position } from '../crdt/version.ts';
import type { Prefix } from '../state/prefix/prefix.ts';

export const forgettingCollection = '__forgetting';

/** `requests` counts them. The other records have the newest request that is done. */
export type RecordId = 'requests' | 'site' | `${'replica' | 'away'} ${string}`;

export function recordIn(prefix: Prefix, id: RecordId) {
  const state = prefix.state(forgettingCollection, id);
  const { request = 0, log = '', since = 0, left = '' } = state ? documentValue(state) : {};
  return { request: Number(request), log: String(log), since: Number(since), left: String(left) };
}

export const requestsIn = (prefix: Prefix): number => recordIn(prefix, 'requests').request;

/** Of the newest request; 0 if an earlier log had it. */
export function positionOfRequest(prefix: Prefix): Position {
  const state = prefix.state(forgettingCollection, 'requests');
  return state ? touchPosition(state, prefix.head.log) : 0;
}
