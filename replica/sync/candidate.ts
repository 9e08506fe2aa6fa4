/** Decides which replica heals a log. */
import type { Origin, Position } from '../crdt/version.ts';

/** A replica that may heal, as its heartbeat says. */
export interface Candidate {
  readonly origin: Origin;
  readonly position: Position;
  /** The candidate keeps the entries after this position, and can append them to another log. */
  readonly keptFrom: Position;
  /** The number of logs that were closed before the candidate's own. */
  readonly closedLogs: number;
}

/**
 * Whether no other candidate comes first. The order is by more closed logs, then by fewer kept entries, then by
 * position, then by origin, so all replicas that see the same candidates agree. The healer's history becomes the new
 * log, so only the others need to keep entries: they append those that the new log lacks.
 */
export function isFurthest(own: Candidate, others: Iterable<Candidate>): boolean {
  for (const other of others) if (compare(other, own) > 0) return false;
  return true;
}

function compare(a: Candidate, b: Candidate): number {
  if (a.closedLogs !== b.closedLogs) return a.closedLogs - b.closedLogs;
  if (a.keptFrom !== b.keptFrom) return a.keptFrom - b.keptFrom;
  if (a.position !== b.position) return a.position - b.position;
  if (a.origin === b.origin) return 0;
  return a.origin > b.origin ? 1 : -1;
}
