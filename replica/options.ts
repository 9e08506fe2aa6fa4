/** The options of a replica: its adapters, and its clock, randomness and logger. */

import { logLimits } from '../common/limits/log.ts';
import { operationLimits } from '../common/limits/operations.ts';
import { bucketLimits, snapshotLimits } from '../common/limits/snapshots.ts';
import { transactionLimits } from '../common/limits/transactions.ts';
import type { Logger } from '../common/logger.ts';
import type { CounterGuard } from './counter-guard.ts';
import type { Timers } from './environment/timers.ts';
import type { Turns } from './environment/turns.ts';
import type { WriteObserver } from './environment/write-observer.ts';
import type { OwnersOf } from './erasure/tombstones.ts';
import type { Gossip } from './gossip/gossip.ts';
import type { Bucket } from './log/bucket.ts';
import type { FormatRange } from './log/formats.ts';
import type { Journal } from './log/journal.ts';
import type { Log } from './log/log.ts';
import type { Snapshots } from './log/snapshots.ts';
import type { LateRemovals } from './migration/late-removals.ts';
import type { ImpliedValues } from './query/implied-values.ts';
import type { IndexOption } from './query/indexes/index-shape.ts';
import type { Seed } from './table/seed.ts';
import type { Tables } from './table/table.ts';

export interface ReplicaTiming {
  readonly heartbeatMilliseconds: number;
  readonly viewMilliseconds: number;
  readonly contextMilliseconds: number;
  /** The interval of attempts to reach a site that is cut off; it doubles from the first value up to the second. */
  readonly retryMilliseconds: readonly [number, number];
  /** How long a log that this replica creates on an empty site is not trimmed. */
  readonly newLogKeepMilliseconds: number;
  /** When a snapshot is due, and when its lease and chunks expire. */
  readonly snapshotMinimumBytes: number;
  readonly leaseMilliseconds: number;
  readonly chunkKeepMilliseconds: number;
  readonly chunkDocuments: number;
  /** The most documents of a transaction or an entry that is committed or applied without a pause. */
  readonly appliedDocuments: number;
  /** The most documents that a swap of the state lists as changes. */
  readonly swappedDocuments: number;
  /** The interval of writes of the table. */
  readonly keepMilliseconds: number;
  /** How long a replica with a checkpoint waits for its site before it serves. */
  readonly siteMilliseconds: number;
  /** With a bucket: the bound of the log, how long a change waits for a generation, and how long garbage stays. */
  readonly bucketLogBytes: number;
  readonly bucketIntervalMilliseconds: number;
  readonly bucketGraceMilliseconds: number;
}

export const defaultTiming: ReplicaTiming = {
  heartbeatMilliseconds: logLimits.heartbeatMilliseconds,
  viewMilliseconds: operationLimits.viewMilliseconds,
  contextMilliseconds: logLimits.contextMilliseconds,
  retryMilliseconds: [100, 2_000],
  newLogKeepMilliseconds: logLimits.newLogKeepMilliseconds,
  snapshotMinimumBytes: snapshotLimits.snapshotMinimumBytes,
  leaseMilliseconds: snapshotLimits.leaseMilliseconds,
  chunkKeepMilliseconds: snapshotLimits.chunkKeepMilliseconds,
  chunkDocuments: snapshotLimits.chunkDocuments,
  appliedDocuments: transactionLimits.appliedDocuments,
  swappedDocuments: transactionLimits.swappedDocuments,
  keepMilliseconds: snapshotLimits.keepMilliseconds,
  siteMilliseconds: snapshotLimits.siteMilliseconds,
  bucketLogBytes: bucketLimits.logBytes,
  bucketIntervalMilliseconds: bucketLimits.intervalMilliseconds,
  bucketGraceMilliseconds: bucketLimits.graceMilliseconds,
};

export interface ReplicaOptions {
  /** A readable name: 1 to 64 of [A-Za-z0-9._-]. */
  readonly name: string;
  readonly log: Log;
  /** Undefined if the log stores document states itself. */
  readonly snapshots: Snapshots | undefined;
  /** If set, the chunks of snapshots go to this bucket, and not to `snapshots`. */
  readonly snapshotBucket?: Bucket | undefined;
  /** The bucket that the snapshots move out of: into `snapshotBucket`, or without one into `snapshots`. */
  readonly formerSnapshotBucket?: Bucket | undefined;
  readonly gossip: Gossip;
  /** Undefined without a disk. */
  readonly journal: Journal | undefined;
  /** The documents at rest: on a disk, or in memory. */
  readonly tables: Tables;
  /** A copy of another replica's store, which a start without a usable checkpoint tries before the site's snapshot. */
  readonly seed?: Seed | undefined;
  /** What documents may take in memory that did not change since they were written to the table. */
  readonly recentDocumentBytes: number;
  /** The most entries of a page of an index. With few, tests have deep indexes of few documents. */
  readonly pageEntries?: number | undefined;
  readonly timers: Timers;
  /** Schedules all long work; by default, a scheduler of its own that goes by `timers`. */
  readonly turns?: Turns;
  /** Returns this many random bytes. */
  readonly random: (bytes: number) => Uint8Array;
  /** A line that says why there is no memory for writes; undefined while there is. */
  readonly memoryProblem?: () => string | undefined;
  readonly logger: Logger;
  /** Follows writes, for traces and metrics. */
  readonly writeObserver?: WriteObserver | undefined;
  /** D43. Gets the removals that may have missed a moved value. */
  readonly lateRemovals?: LateRemovals | undefined;
  /** Finds the documents with which a document is erased (X5). By default, no document depends on another. */
  readonly ownersOf?: OwnersOf;
  /** Makes the guard of counters' minimums for each commit. By default, no counter has a minimum. */
  readonly newCounterGuard?: (() => CounterGuard) | undefined;
  /** D14. What readers see in fields without a value; nothing by default. */
  readonly implied?: ImpliedValues;
  /** The indexes besides those on `_id`; none by default. */
  readonly indexes?: readonly IndexOption[];
  /**
   * The formats of a site that the replica reads; by default, those of this version. Tests open replicas of other
   * versions.
   */
  readonly reads?: FormatRange;
  /** The version of the package, which heartbeats tell the other replicas. */
  readonly release?: string;
  readonly timing?: Partial<ReplicaTiming>;
}

/** The options with which a replica runs. */
export type RunningOptions = ReplicaOptions & { readonly turns: Turns };
