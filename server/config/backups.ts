/** The settings of scheduled backups: their kinds of values, and the places in which a backup would not be safe. */
import { realpathSync } from 'node:fs';
import { basename, dirname, join, resolve, sep } from 'node:path';
import { parseCronPattern } from '../../definitions/check-schedules.ts';
import { type BucketAddress, formatBucketAddress, parseBucketAddress } from '../../uploads/blobs/bucket-address.ts';
import { parsedBy } from './kinds.ts';

export type PlaceAddress =
  { readonly kind: 'folder'; readonly path: string } | { readonly kind: 'bucket'; readonly bucket: BucketAddress };

export const describePlace = (address: PlaceAddress): string =>
  address.kind === 'folder' ? address.path : formatBucketAddress(address.bucket);

/** Such as `https://…`, `s3:bucket` or `user@host:path`. One letter before the colon is a drive of Windows. */
const looksRemote = (text: string): boolean => /^[^/\\:]{2,}:/.test(text);

/** Its errors never repeat the text, which may have a key in it. */
export const folderOrBucket = parsedBy((text, { environment, folder }): PlaceAddress => {
  if (text.startsWith('~')) throw new RangeError('only a shell expands ~: give the whole path');
  if (!looksRemote(text)) return { kind: 'folder', path: resolve(folder, text) };
  if (/[@?]/.test(text)) {
    throw new RangeError(
      'give a folder, or s3://bucket/prefix without a user or keys: they belong in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY',
    );
  }
  if (text.startsWith('s3://')) return { kind: 'bucket', bucket: parseBucketAddress(text, environment) };
  throw new RangeError(
    "give a folder, or s3://bucket/prefix with the address of the bucket's server in AWS_ENDPOINT_URL",
  );
});

export const cronPattern = parsedBy((text) => {
  const isDueAgain = parseCronPattern(text).dueAfter(Date.now()) !== undefined;
  if (!isDueAgain) throw new RangeError('its pattern is never due again: leave out the year');
  return text;
});

/** The settings that name places. */
export interface Places {
  readonly backupTo: PlaceAddress | undefined;
  readonly dataFolder: string | undefined;
  readonly bucket: BucketAddress | undefined;
  readonly snapshotBucket: BucketAddress | undefined;
}

/** The variables whose places contain that of the backups, or are inside it. */
export function* overlapsWithBackups({ backupTo, dataFolder, bucket, snapshotBucket }: Partial<Places>) {
  if (backupTo?.kind === 'folder' && dataFolder && foldersOverlap(dataFolder, backupTo.path)) yield 'DATA_DIR';
  if (backupTo?.kind === 'bucket') {
    if (bucket && bucketsOverlap(bucket, backupTo.bucket)) yield 'BLOB_STORE';
    if (snapshotBucket && bucketsOverlap(snapshotBucket, backupTo.bucket)) yield 'SNAPSHOT_STORE';
  }
}

const eitherBeginsOther = (one: string, other: string): boolean => one.startsWith(other) || other.startsWith(one);

const bucketsOverlap = (one: BucketAddress, other: BucketAddress): boolean =>
  one.name === other.name && eitherBeginsOther(one.prefix, other.prefix);

const foldersOverlap = (one: string, other: string): boolean =>
  eitherBeginsOther(join(realPathOf(one), sep), join(realPathOf(other), sep));

/** Follows symbolic links as far as the path exists. */
export function realPathOf(path: string): string {
  try {
    return realpathSync.native(path);
  } catch {
    return dirname(path) === path ? path : join(realPathOf(dirname(path)), basename(path));
  }
}
