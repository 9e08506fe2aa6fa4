import type { ReplicaCounters } from '../status.ts';
import type { Parts } from './wiring.ts';

/** @param parts undefined until the replica is ready */
export function countersOf(
  parts: Parts | undefined,
  malformedMessages: number,
  damagedIndexes: number,
): ReplicaCounters {
  const { queries, readers } = parts?.readers.live.size ?? { queries: 0, readers: 0 };
  return {
    transactionsCommitted: parts?.transactions.committed ?? 0,
    transactionsApplied: parts?.applier.applied ?? 0,
    transactionsRefused: parts?.unsent.refusedCount ?? 0,
    transactionsLate: parts?.unsent.lateCount ?? 0,
    appends: parts?.outbox.appends ?? 0,
    malformedMessages,
    gapsRepaired: parts?.follower.gapsRepaired ?? 0,
    clocksAhead: parts?.applier.clocksAhead ?? 0,
    snapshotsWritten: parts?.snapshotWriter?.written ?? 0,
    snapshotBytes: parts?.snapshotWriter?.generation?.bytes ?? 0,
    logBytes: parts?.snapshotWriter?.logBytes ?? 0,
    queriesByIndex: parts?.state.queries.index ?? 0,
    queriesByScan: parts?.state.queries.scan ?? 0,
    damagedIndexes,
    liveQueries: queries,
    liveReaders: readers,
  };
}
