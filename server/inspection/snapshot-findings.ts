/** What `doctor` says about a site's snapshots: whether Redis has room for them, or their bucket has a recent one. */
import { BucketUnavailableError } from '../../common/errors.ts';
import { attachmentLimits } from '../../common/limits/attachments.ts';
import { bucketOfNamespace, copiesFolder } from '../../replica/log/bucket.ts';
import { memoryNeededFor } from '../../replica/redis/memory.ts';
import type { Finding } from '../../resolvers/inspection.ts';
import type { BucketAddress } from '../../uploads/blobs/bucket-address.ts';
import { openBucket } from '../../uploads/blobs/open-bucket.ts';
import { advice, fault, good } from './findings.ts';

/** Many times the interval of snapshots. */
const oldMinutes = 60;

const inMegabytes = (bytes: number): string => `${Math.ceil(bytes / 1e6).toLocaleString('en')} MB`;

/** A site that grows may double from one snapshot to the next, so the advice comes at half of the limit. */
export function judgeRoom(snapshotBytes: number, limitBytes: number): readonly Finding[] {
  if (limitBytes === 0) return [];
  const needed = memoryNeededFor(snapshotBytes);
  const figures = `Snapshots and the log need up to ${inMegabytes(needed)} of the ${inMegabytes(limitBytes)} that Redis may use`;
  const remedy = 'give it more memory, or move the snapshots to a bucket with SNAPSHOT_STORE';
  if (needed > limitBytes) return [fault(`${figures}, so it will refuse writes: ${remedy}`)];
  return [2 * needed > limitBytes ? advice(`${figures}: before the site grows, ${remedy}`) : good(figures)];
}

/** Whether the log has grown since its newest snapshot, or Redis has none. */
export type LogState = 'UNCHANGED' | 'GROWN' | 'ABSENT';

/** @param now milliseconds since 1970 */
export async function diagnoseBucket(
  address: BucketAddress,
  namespace: string,
  log: LogState,
  now: number,
): Promise<Finding> {
  using bucket = await openBucket(address, attachmentLimits.bucketConnectMilliseconds);
  let newest = 0;
  try {
    for await (const copy of bucketOfNamespace(bucket, namespace).list(copiesFolder))
      newest = Math.max(newest, copy.modifiedAtMilliseconds);
  } catch (error) {
    if (!(error instanceof BucketUnavailableError)) throw error;
    return fault(`SNAPSHOT_STORE: ${error.message}. Until then, the log in Redis grows`);
  }
  if (newest === 0) return advice(`The bucket ${bucket.address} has no snapshot of this site yet to recover from`);
  const found = `The newest snapshot in ${bucket.address} is of ${new Date(newest).toISOString()}`;
  if (log === 'UNCHANGED') return good(found);
  if (log === 'ABSENT')
    return fault(
      `${found}, but Redis has lost the site: start a replica that has its disk, or run npx tideline recover`,
    );
  return now - newest > oldMinutes * 60_000
    ? fault(`${found}, and a recovery would lack all writes since: the log of the server says why none follows`)
    : good(`${found}; later writes reach the bucket with the next one`);
}
