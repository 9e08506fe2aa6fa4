/** The status of a replica and of its peers, and its counters. */
import type { Position } from './crdt/version.ts';
import type { FormatRange } from './log/formats.ts';
import type { IndexDefinition } from './query/indexes/index-shape.ts';

export interface VersionEntry {
  readonly log: string;
  readonly position: Position;
}

export interface PeerStatus {
  readonly id: string;
  readonly lastSeenAtMilliseconds: number;
  readonly version: readonly VersionEntry[];
  readonly behindBy: number;
  /** The same when its heartbeat arrived, so without what was written since. */
  readonly behindWhenSeen: number;
  readonly unsent: number;
  /** Undefined if its heartbeats name none. */
  readonly release: string | undefined;
  readonly reads: FormatRange;
}

export interface IndexStatus extends IndexDefinition {
  /** Undefined as long as it is not whole. */
  readonly entries: number | undefined;
  /** From 0 to 1. */
  readonly progress: number;
  /** The queries that have read it, since this process loaded or began it. */
  readonly queries: number;
}

/** Notified of changes that the status shows. */
export interface StatusChanges {
  now(): void;
}

/** The newest generation that a replica knows of. */
export interface SnapshotStatus {
  /** The address of its bucket; undefined if it is in Redis. */
  readonly store: string | undefined;
  /**
   * The snapshot has all transactions up to here. In a bucket, that includes those that came while it was written (N3).
   */
  readonly position: Position;
  readonly bytes: number;
  readonly writtenBytes: number;
  readonly reusedBytes: number;
  /** Known of one in a bucket. */
  readonly writtenAtMilliseconds?: number | undefined;
}

export interface ReplicaStatus {
  readonly id: string;
  readonly ready: boolean;
  readonly connected: boolean;
  /** The problem and its remedy, in one line, if the replica is not ready or has stopped taking part in its site. */
  readonly problem: string | undefined;
  /** Why the data folder takes no state. A replica on Redis serves and runs jobs all the same. */
  readonly diskProblem?: string | undefined;
  readonly storage: 'EMBEDDED' | 'REDIS';
  /** The format in which the site is written. */
  readonly format: number;
  readonly startedAtMilliseconds: number;
  readonly clockMilliseconds: number;
  readonly version: readonly VersionEntry[];
  readonly waiting: number;
  readonly unsent: number;
  readonly documentCount: number;
  /** Documents that were evicted here, and not written to since. */
  readonly evictedCount: number;
  /** Documents that an index lacks which is being built. */
  readonly unindexedCount: number;
  readonly lastWriteAtMilliseconds: number | undefined;
  readonly peers: readonly PeerStatus[];
  /** Replicas whose heartbeats have stopped lately, although they did not leave. */
  readonly silentPeers: readonly PeerStatus[];
  readonly snapshot?: SnapshotStatus | undefined;
  /** Why this replica's last generation did not reach the bucket, or why it cannot write one there. */
  readonly snapshotProblem?: string | undefined;
}

/** Counts since the start, for metrics. */
export interface ReplicaCounters {
  readonly transactionsCommitted: number;
  readonly transactionsApplied: number;
  readonly transactionsRefused: number;
  /** Transactions that came too late: the log had passed over them. */
  readonly transactionsLate: number;
  readonly appends: number;
  readonly malformedMessages: number;
  readonly gapsRepaired: number;
  readonly clocksAhead: number;
  /** Snapshots written by this process. */
  readonly snapshotsWritten: number;
  /** The size of the newest known snapshot, and about that of the log since then. */
  readonly snapshotBytes: number;
  readonly logBytes: number;
  /** Queries that used an index, and queries that scanned their collection. */
  readonly queriesByIndex: number;
  readonly queriesByScan: number;
  /** Indexes in the table that were damaged, and built again. */
  readonly damagedIndexes: number;
  readonly liveQueries: number;
  readonly liveReaders: number;
}
