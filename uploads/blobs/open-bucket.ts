/** Opens a bucket of small objects, or a bucket's versions, and loads the S3 client only then. */

import type { Bucket } from '../../replica/log/bucket.ts';
import type { BucketAddress } from './bucket-address.ts';
import type { BucketVersions } from './bucket-versions.ts';

/**
 * Asks the bucket nothing yet.
 * @param deadlineMilliseconds for one request; attachmentLimits.bucketSilenceMilliseconds by default
 */
export async function openBucket(address: BucketAddress, deadlineMilliseconds?: number): Promise<Bucket & Disposable> {
  const { BucketObjects } = await import('./bucket-objects.ts');
  return new BucketObjects(address, deadlineMilliseconds);
}

/** @param signal ends its requests */
export async function openVersions(address: BucketAddress, signal: AbortSignal): Promise<BucketVersions> {
  const { BucketVersions } = await import('./bucket-versions.ts');
  return new BucketVersions(address, signal);
}
