/** Deletes what buckets with versioning keep of the objects that erasures have deleted. */
import { erasureLimits } from '../../common/limits/erasure.ts';
import { tombstonesCollection } from '../../replica/erasure/tombstones.ts';
import { logOfKey, logsFolder } from '../../replica/log/bucket-keys.ts';
import type { Replica } from '../../replica/replica.ts';
import type { KeptVersion } from '../../uploads/blobs/bucket-versions.ts';
import { openVersions } from '../../uploads/blobs/open-bucket.ts';
import { attachmentsWith } from '../../uploads/records/attachments.ts';
import type { Configuration } from '../config/configuration.ts';
import { documentsOf, type Erasure, fieldsOf, type KeptVersions } from './records.ts';

export interface OldVersionsOptions {
  readonly replica: Replica;
  readonly configuration: Pick<Configuration, 'bucket' | 'snapshotBucket' | 'formerSnapshotBucket' | 'namespace'>;
}

const uploadKey = /^uploads\/[0-9a-f]{64}\/[\w-]+$/;

/** A refusal holds no erasure up, as a provider may lock versions for years. */
export async function deleteOldVersions(
  options: OldVersionsOptions,
  erasures: readonly Erasure[],
  signal: AbortSignal,
): Promise<KeptVersions> {
  const addresses = new Set<string>();
  let unlisted = 0;
  let reason = '';
  for (const versions of [ofFiles(options, erasures, signal), ofSnapshots(options, signal)])
    for await (const kept of versions) {
      if (addresses.size < erasureLimits.listedKeys) addresses.add(kept.address);
      else unlisted += 1;
      reason ||= kept.reason;
    }
  return { addresses: [...addresses], unlisted, reason };
}

async function* ofFiles(
  { replica, configuration }: OldVersionsOptions,
  erasures: readonly Erasure[],
  signal: AbortSignal,
): AsyncGenerator<KeptVersion> {
  if (configuration.bucket === undefined) return;
  using versions = await openVersions(configuration.bucket, signal);
  if ((await versions.isVersioned()) === false) return;
  const keys = new Set(erasures.map(({ key }) => key));
  for await (const tombstone of documentsOf(replica, tombstonesCollection)) {
    const { sha256, erasure } = fieldsOf(tombstone);
    if (typeof sha256 !== 'string' || !keys.has(String(erasure))) continue;
    // Another attachment may have the same bytes.
    if (attachmentsWith(replica.watches.reader, sha256).next().done) yield* versions.deleteOldOfBlob(sha256);
  }
  // No record tells which file a deleted upload had, and no upload needs an old version.
  yield* versions.deleteOld('uploads/', (key) => uploadKey.test(key));
}

async function* ofSnapshots(
  { replica, configuration }: OldVersionsOptions,
  signal: AbortSignal,
): AsyncGenerator<KeptVersion> {
  const { snapshotBucket, formerSnapshotBucket, namespace } = configuration;
  const { leftSnapshots = '' } = replica.forgetting.status();
  const folder = `${namespace}/`;
  // A log that the site has left alone may belong to another site.
  const isOwn = (key: string) => {
    const log = logOfKey(key.slice(folder.length));
    return log !== undefined && !leftSnapshots.includes(`${logsFolder}${log}/`);
  };
  for (const address of [snapshotBucket, formerSnapshotBucket]) {
    if (address === undefined) continue;
    using versions = await openVersions(address, signal);
    if ((await versions.isVersioned()) !== false) yield* versions.deleteOld(folder + logsFolder, isOwn);
  }
}
