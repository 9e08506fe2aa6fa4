/** Gathers the status of a running replica from its parts. */
import { type HybridClock, millisecondsOf } from '../crdt/clock.ts';
import type { RunningOptions } from '../options.ts';
import type { ReplicaStatus } from '../status.ts';
import type { Link } from '../sync/link.ts';
import type { TableWriter } from '../sync/table-writer.ts';
import { isSystemCollection } from '../values/collections.ts';
import type { Participation } from './participation.ts';
import type { Parts } from './wiring.ts';

interface StatusSources {
  readonly options: RunningOptions;
  /** Undefined until the replica has a prefix. */
  readonly parts: Parts | undefined;
  readonly link: Link;
  readonly participation: Participation;
  readonly tableWriter: TableWriter;
  readonly clock: HybridClock;
  readonly startedAtMilliseconds: number;
}

export function statusOf(sources: StatusSources): ReplicaStatus {
  const { options, parts, link, participation, tableWriter, clock, startedAtMilliseconds } = sources;
  const { timers, log } = options;
  const head = parts?.state.head;
  const isEmbedded = log.storage === 'EMBEDDED';
  let documentCount = 0;
  for (const [collection, count] of parts?.state.counts ?? [])
    if (!isSystemCollection(collection)) documentCount += count;
  return {
    id: participation.origin,
    ready: parts !== undefined,
    connected: isEmbedded || link.kind === 'attached',
    problem: link.problem ?? parts?.outbox.problem ?? options.memoryProblem?.(),
    diskProblem: tableWriter.problem,
    storage: log.storage,
    format: log.format,
    startedAtMilliseconds,
    clockMilliseconds: Math.max(millisecondsOf(clock.last), timers.now()),
    version: head ? [{ log: head.log, position: head.position }] : [],
    waiting: parts?.follower.early ?? 0,
    unsent: isEmbedded ? 0 : participation.unsent,
    documentCount,
    evictedCount: parts?.state.evictions.size ?? 0,
    unindexedCount: parts?.state.prefix.documents.indexes.lacking(parts.state.counts) ?? 0,
    lastWriteAtMilliseconds: parts?.applier.lastWriteAtMilliseconds,
    peers: head ? participation.peers.status(head) : [],
    silentPeers: head ? participation.peers.silentStatus(head) : [],
    ...parts?.snapshotWriter?.status,
  };
}
