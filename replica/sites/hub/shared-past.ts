/**
 * S37. The part of a hub's history that came before a cursor which the hub lacks. A spoke has no dot of an entry that
 * came and went while it was away, so only the hub can tell it that such an entry is old.
 */
import type { Numbers } from '../../crdt/delta.ts';
import { stampsInNode } from '../../crdt/document.ts';
import type { Head, LogId, Origin, Position } from '../../crdt/version.ts';
import { isAncestor } from '../../history/closed-logs.ts';
import type { ClosedLog } from '../../log/snapshots.ts';
import type { ListedDocument } from '../messages.ts';

/** By log, its last position in that part. */
export type SharedPast = ReadonlyMap<LogId, Position>;

/**
 * A restored log may keep its id, and nothing marks where it branched off. That was at `attachedAt` or earlier, so the
 * result may reach too far, and pause a link in vain.
 * @param attachedAt the head when this replica last connected to its log
 */
export function pastBefore(cursor: Head, closedLogs: readonly ClosedLog[], attachedAt: Head): SharedPast | undefined {
  const closed = closedLogs.find(({ log }) => log === cursor.log);
  // Healing has closed that log, and brings its writes back.
  if (closed && (!isAncestor(closed) || closed.position >= cursor.position)) return undefined;
  const past = new Map<LogId, Position>();
  for (const { log, position } of [...closedLogs.filter(isAncestor), attachedAt]) {
    if (log === cursor.log) return past.set(log, Math.min(position, cursor.position));
    past.set(log, position);
  }
  return past;
}

/** By origin, the highest number of that past in the documents. */
export function numbersOfPast(past: SharedPast, documents: readonly ListedDocument[]): Numbers {
  const numbers = new Map<Origin, number>();
  for (const { listed } of documents) {
    if (typeof listed === 'string') continue;
    for (const { log, position, origin, number } of [listed.lastStamp, ...stampsInNode(listed.root)]) {
      const isOld = log !== undefined && position <= (past.get(log) ?? -1);
      if (isOld && number > (numbers.get(origin) ?? 0)) numbers.set(origin, number);
    }
  }
  return numbers;
}
