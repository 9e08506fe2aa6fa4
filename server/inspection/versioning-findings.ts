/** What `doctor` says about buckets that keep the versions of deleted objects. */
import { attachmentLimits } from '../../common/limits/attachments.ts';
import type { Finding } from '../../resolvers/inspection.ts';
import { type BucketAddress, formatBucketAddress } from '../../uploads/blobs/bucket-address.ts';
import { openVersions } from '../../uploads/blobs/open-bucket.ts';
import { advice } from './findings.ts';

/** @param setting names the bucket */
export async function diagnoseVersioning(
  setting: string,
  address: BucketAddress | undefined,
): Promise<readonly Finding[]> {
  if (address === undefined) return [];
  using versions = await openVersions(address, AbortSignal.timeout(attachmentLimits.bucketConnectMilliseconds));
  if (!(await versions.isVersioned())) return [];
  const hasExpiry = await versions.hasExpiry();
  if (hasExpiry) return [];
  const problem =
    hasExpiry === undefined
      ? 'does not tell whether old versions expire: allow s3:GetLifecycleConfiguration, or check its lifecycle rules'
      : 'keeps old versions for ever, also of removed data: add a lifecycle rule with NoncurrentVersionExpiration';
  return [advice(`${formatBucketAddress(address)} in ${setting} has versioning, and ${problem}`)];
}
