/**
 * Where a site's snapshots are, and where the next one goes. They move only once all running replicas are configured
 * with the same other place. An undefined address stands for Redis.
 */
import { logLimits } from '../../../common/limits/log.ts';
import type { Bucket } from '../../log/bucket.ts';
import type { Generation } from '../../log/snapshots.ts';
import type { Peers } from '../peers.ts';

export interface Buckets {
  readonly snapshotBucket?: Bucket | undefined;
  readonly formerSnapshotBucket?: Bucket | undefined;
}

export interface PlaceParts extends Buckets {
  readonly peers: Pick<Peers, 'hasListened' | 'allStoreIn'>;
}

export const bucketAt = ({ snapshotBucket, formerSnapshotBucket }: Buckets, address: string): Bucket | undefined =>
  [snapshotBucket, formerSnapshotBucket].find((bucket) => bucket?.address === address);

export const unknownBucketProblem = (address: string): string =>
  `the site's snapshots are in ${address}: set SNAPSHOT_STORE=${address}, or FORMER_SNAPSHOT_STORE=${address} to move them out of it`;

/** @returns undefined if this replica must not write the next generation now */
export function nextPlace(parts: PlaceParts, newest: Generation | undefined): Bucket | 'REDIS' | undefined {
  const { snapshotBucket: wanted, peers } = parts;
  const present = newest?.bucket ? bucketAt(parts, newest.bucket.address) : 'REDIS';
  if (present === undefined || present === (wanted ?? 'REDIS')) return present;
  if (!peers.hasListened(logLimits.listeningHeartbeats)) return undefined;
  return peers.allStoreIn(wanted?.address) ? (wanted ?? 'REDIS') : present;
}

/** Why the generations do not go where this replica's settings say; undefined if they do, or soon will. */
export function placeProblem(parts: PlaceParts, newest: Generation | undefined): string | undefined {
  const [present, wanted] = [newest?.bucket?.address, parts.snapshotBucket?.address];
  if (present !== undefined && !bucketAt(parts, present)) return unknownBucketProblem(present);
  if (present === wanted || parts.peers.allStoreIn(wanted)) return undefined;
  return `the snapshots stay in ${present ?? 'Redis'} until all running replicas have the same SNAPSHOT_STORE`;
}
