/**
 * S37. The part of a hub's history that came before a cursor which the hub lacks. A spoke has no dot of an entry that
 * came and went while it was away, so only the hub can tell it that such an entry is old.
 */
import type { Numbers } from '../../crdt/delta.ts';
import { stampsInNode } from '../../crdt/document.ts';
import type { Head, LogId, Origin, Position } from '../../crdt/version.ts';
import { isAncestor } from '../../history/closed-logs.ts';
import type { Prefix } from '../../state/prefix/prefix.ts';
import type { ListedDocument } from '../messages.ts';

/** By log, its last position in that part. */
export type SharedPast = ReadonlyMap<LogId, Position>;

/** Nothing marks where a restored log branched off. The position at which a replica first met it is a bound. */
export class LogVisits {
  readonly #firstPositions = new Map<LogId, Position>();

  connected(head: Head): void {
    if (!this.#firstPositions.has(head.log)) this.#firstPositions.set(head.log, head.position);
  }

  /** After a restart the result may reach too far, and pause a link in vain. */
  pastBefore(cursor: Head, { head, closedLogs }: Pick<Prefix, 'head' | 'closedLogs'>): SharedPast | undefined {
    const met = { log: head.log, position: this.#startIn(head.log) ?? head.position };
    const closed = closedLogs.find(({ log }) => log === cursor.log);
    // Healing has closed that log, and brings its writes back.
    if (closed && (!isAncestor(closed) || closed.position >= cursor.position)) return undefined;
    // A healer that took transactions along has merged two branches, and the ancestor may not be the spoke's.
    const isMerged = closed !== undefined && this.#firstPositions.get(head.log) !== 0;
    const beforeFork = isMerged ? this.#startIn(cursor.log) : undefined;
    const past = new Map<LogId, Position>();
    for (const { log, position } of [...closedLogs.filter(isAncestor), met]) {
      if (log === cursor.log) return past.set(log, Math.min(beforeFork ?? position, position, cursor.position));
      past.set(log, position);
    }
    return past;
  }

  /** A restore starts the replica anew. A log that it has joined since may have forked before it came. */
  #startIn(log: LogId): Position | undefined {
    const [first] = this.#firstPositions.keys();
    const position = this.#firstPositions.get(log);
    return position === undefined || log === first ? position : 0;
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
