/**
 * Decides whether a snapshot is due. Pure.
 *
 * In Redis, one is due when the log has outgrown the last, so snapshots cost in proportion to the writes. With a
 * bucket, one is due at a third of the log's bound: the log spans the previous snapshot, the newest, and the writing of
 * the next.
 */
import { bucketLimits, snapshotLimits } from '../../../common/limits/snapshots.ts';
import type { Head } from '../../crdt/version.ts';
import type { Manifest } from '../../log/snapshots.ts';

export interface DueOptions {
  readonly snapshotMinimumBytes: number;
  readonly bucketLogBytes: number;
  readonly bucketIntervalMilliseconds: number;
}

interface Standing {
  readonly manifest: Manifest | undefined;
  /** When the replica first read the manifest: its writer's clock may be ahead. */
  readonly knownSince: number;
  readonly now: number;
  readonly head: Head;
  /** The bytes of the log since the newest generation. */
  readonly logBytes: number;
  /** Of the bucket that the next generation goes to; undefined for Redis. */
  readonly address: string | undefined;
}

/** The log has one stretch for each of two generations, and a third that is written meanwhile. */
const stretches = 3;

export function isDue(options: DueOptions, { manifest, knownSince, now, head, logBytes, address }: Standing): boolean {
  const { generation, before } = manifest ?? {};
  // A move is over once both generations are in the new place.
  if ([generation, before].some((one) => one && one.bucket?.address !== address)) return true;
  if (address === undefined)
    return logBytes > Math.max(options.snapshotMinimumBytes, snapshotLimits.snapshotGrowth * (generation?.bytes ?? 0));
  if (!generation?.bucket) return head.position > 0;
  if (logBytes > options.bucketLogBytes / stretches) return true;
  const { end, writtenAtMilliseconds } = generation.bucket;
  // A healer uploads the copy of its manifest last, and may have crashed before.
  if (end.position === 0 && !before) return true;
  const age = Math.abs(now - Math.min(writtenAtMilliseconds, knownSince));
  return age >= (head.position > end.position ? options.bucketIntervalMilliseconds : bucketLimits.idleMilliseconds);
}
