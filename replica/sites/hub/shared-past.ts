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

/** Nothing marks where a restored log branched off. The positions at which a replica connected to it give bounds. */
export class LogVisits {
  readonly #firstPositions = new Map<LogId, Position>();
  #last: Head | undefined;

  connected(head: Head): void {
    this.#last = head;
    if (!this.#firstPositions.has(head.log)) this.#firstPositions.set(head.log, head.position);
  }

  /** After a restart the result may reach too far, and pause a link in vain. */
  pastBefore(cursor: Head, closedLogs: readonly ClosedLog[]): SharedPast | undefined {
    const last = this.#last;
    const closed = closedLogs.find(({ log }) => log === cursor.log);
    // Healing has closed that log, and brings its writes back.
    if (!last || (closed && (!isAncestor(closed) || closed.position >= cursor.position))) return undefined;
    // A healer that took transactions along has merged two branches, and the ancestor may not be the spoke's.
    const isMerged = closed !== undefined && this.#firstPositions.get(last.log) !== 0;
    const beforeFork = isMerged ? this.#firstPositions.get(cursor.log) : undefined;
    const past = new Map<LogId, Position>();
    for (const { log, position } of [...closedLogs.filter(isAncestor), last]) {
      if (log === cursor.log) return past.set(log, Math.min(beforeFork ?? position, cursor.position));
      past.set(log, position);
    }
    return past;
  }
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
