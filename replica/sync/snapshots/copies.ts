/** N3. The copies of manifests in a bucket. */
import { MalformedBytesError } from '../../../common/errors.ts';
import type { LogId } from '../../crdt/version.ts';
import { type Bucket, copiesFolder } from '../../log/bucket.ts';
import { copyKey, parseCopyKey } from '../../log/bucket-keys.ts';
import { decodeManifest, encodeManifest } from '../../log/manifest.ts';
import type { GenerationName, Manifest } from '../../log/snapshots.ts';

export interface ManifestCopy {
  readonly key: string;
  /** Higher than that of each copy which its writer found. */
  readonly order: number;
  readonly log: LogId;
  readonly generation: GenerationName;
  readonly writtenAtMilliseconds: number;
}

/** The copies of all logs, newest first. @throws {BucketUnavailableError} */
export async function listCopies(bucket: Bucket): Promise<readonly ManifestCopy[]> {
  const copies: ManifestCopy[] = [];
  for await (const { key, modifiedAtMilliseconds: writtenAtMilliseconds } of bucket.list(copiesFolder)) {
    const named = parseCopyKey(key);
    if (named) copies.push({ key, ...named, writtenAtMilliseconds });
  }
  return copies.sort((one, other) => other.order - one.order);
}

/** @returns undefined if it is gone or damaged @throws {BucketUnavailableError} @throws {UnknownFormatError} */
export async function readCopy(bucket: Bucket, { key, generation }: ManifestCopy): Promise<Manifest | undefined> {
  const bytes = await bucket.get(key);
  try {
    const manifest = bytes && decodeManifest(bytes);
    return manifest?.generation.name === generation ? manifest : undefined;
  } catch (error) {
    if (error instanceof MalformedBytesError) return undefined;
    throw error;
  }
}

/** The order of a new copy: the time, unless a clock is wrong. @param copies newest first */
export const nextOrder = (copies: readonly ManifestCopy[], now: number): number =>
  Math.max(Math.floor(now), (copies[0]?.order ?? 0) + 1);

export function putCopy(bucket: Bucket, manifest: Manifest, order: number): Promise<void> {
  const { begin, name } = manifest.generation;
  return bucket.put(copyKey(order, begin.log, name), encodeManifest(manifest));
}
