/**
 * The old versions that a bucket with versioning keeps of deleted and replaced objects. Load it by `import()`.
 * Source: Amazon S3 API Reference, ListObjectVersions, GetBucketVersioning and GetBucketLifecycleConfiguration.
 */

import { asError } from '../../common/as-error.ts';
import { bucketLimits } from '../../common/limits/snapshots.ts';
import { checkedSha256, type Sha256 } from './blobs.ts';
import type { BucketAddress } from './bucket-address.ts';
import { ifAbsent, isDirectoryBucket, listObjects, openBucketClient, statusOf } from './bucket-client.ts';
import {
  DeleteObjectCommand,
  GetBucketLifecycleConfigurationCommand,
  GetBucketVersioningCommand,
  HeadObjectCommand,
  type LifecycleRule,
  ListObjectVersionsCommand,
  type ObjectVersion,
  type S3Client,
} from './s3.ts';

export interface KeptVersion {
  /** `s3://bucket/key`; the beginning of the keys if they could not be listed. */
  readonly address: string;
  /** The name of the provider's error. */
  readonly reason: string;
}

/** How providers answer a request that they do not know. */
const unknownStatuses: readonly (number | undefined)[] = [405, 501];

export class BucketVersions implements Disposable {
  readonly #address: BucketAddress;
  readonly #client: S3Client;
  readonly #signal: AbortSignal;

  constructor(address: BucketAddress, signal: AbortSignal) {
    this.#address = address;
    this.#client = openBucketClient(address);
    this.#signal = signal;
  }

  /** A bucket whose versioning is suspended still has its versions. @returns undefined if the bucket does not tell */
  async isVersioned(): Promise<boolean | undefined> {
    const { name: Bucket } = this.#address;
    if (isDirectoryBucket(Bucket)) return false;
    try {
      const { Status } = await this.#client.send(new GetBucketVersioningCommand({ Bucket }), this.#sending);
      return Status === 'Enabled' || Status === 'Suspended';
    } catch (error) {
      if (unknownStatuses.includes(statusOf(error))) return false;
      return statusOf(error) === undefined ? undefined : await this.#hasVersionIds().catch(() => undefined);
    }
  }

  /** Whether a rule expires all old versions below the prefix. @returns undefined if the bucket does not tell */
  async hasExpiry(): Promise<boolean | undefined> {
    const { name: Bucket, prefix } = this.#address;
    try {
      const { Rules = [] } = await this.#client.send(
        new GetBucketLifecycleConfigurationCommand({ Bucket }),
        this.#sending,
      );
      return Rules.some((rule) => expiresAll(rule, prefix));
    } catch (error) {
      return statusOf(error) === 404 ? false : undefined;
    }
  }

  /**
   * Leaves current versions and delete markers, so no reader sees a change.
   * @param beginning of the keys, which are relative to the prefix here and in `isMeant`
   * @returns the versions that stay
   */
  async *deleteOld(beginning: string, isMeant: (key: string) => boolean): AsyncGenerator<KeptVersion> {
    const { prefix } = this.#address;
    const { deletesAtOnce } = bucketLimits;
    try {
      for await (const page of this.#pages(prefix + beginning)) {
        const old = page.filter(({ Key = '', IsLatest }) => IsLatest === false && isMeant(Key.slice(prefix.length)));
        for (let first = 0; first < old.length; first += deletesAtOnce) {
          const kept = await Promise.all(old.slice(first, first + deletesAtOnce).map((one) => this.#delete(one)));
          yield* kept.filter((one) => one !== undefined);
        }
      }
    } catch (error) {
      this.#signal.throwIfAborted();
      if (!unknownStatuses.includes(statusOf(error))) yield this.#kept(prefix + beginning, error);
    }
  }

  deleteOldOfBlob(sha256: Sha256): AsyncGenerator<KeptVersion> {
    const blob = `${checkedSha256(sha256).slice(0, 2)}/${sha256}`;
    return this.deleteOld(blob, (key) => key === blob);
  }

  [Symbol.dispose](): void {
    this.#client.destroy();
  }

  /** Each request gets its own signal, as Node warns of more than ten listeners. */
  get #sending(): { readonly abortSignal: AbortSignal } {
    return { abortSignal: AbortSignal.any([this.#signal]) };
  }

  /** Takes only the permissions that a server needs anyway. */
  async #hasVersionIds(): Promise<boolean | undefined> {
    const { name: Bucket, prefix } = this.#address;
    const objects = listObjects(this.#client, Bucket, prefix, (send) => send(this.#sending.abortSignal));
    for await (const { key: Key } of objects) {
      const { VersionId } = await this.#client.send(new HeadObjectCommand({ Bucket, Key }), this.#sending);
      return VersionId !== undefined;
    }
    return undefined;
  }

  /** Reads a page ahead, as the caller may delete the version after which the next page begins. */
  async *#pages(Prefix: string): AsyncGenerator<readonly ObjectVersion[]> {
    const { name: Bucket } = this.#address;
    const read = (KeyMarker?: string, VersionIdMarker?: string) =>
      this.#client.send(new ListObjectVersionsCommand({ Bucket, Prefix, KeyMarker, VersionIdMarker }), this.#sending);
    let page = await read();
    while (page.IsTruncated) {
      const next = await read(page.NextKeyMarker, page.NextVersionIdMarker);
      yield page.Versions ?? [];
      const isSame = next.NextKeyMarker === page.NextKeyMarker && next.NextVersionIdMarker === page.NextVersionIdMarker;
      if (next.IsTruncated && isSame) throw new RangeError('the bucket repeats a page');
      page = next;
    }
    yield page.Versions ?? [];
  }

  /** Without a version id, the request would hide the current object. @throws if the bucket does not answer */
  async #delete({ Key = '', VersionId = 'null' }: ObjectVersion): Promise<KeptVersion | undefined> {
    const deletion = new DeleteObjectCommand({ Bucket: this.#address.name, Key, VersionId });
    try {
      await this.#client.send(deletion, this.#sending).catch(ifAbsent);
      return undefined;
    } catch (error) {
      if (statusOf(error) === undefined) throw error;
      return this.#kept(Key, error);
    }
  }

  #kept(key: string, error: unknown): KeptVersion {
    const reason = statusOf(error) === undefined ? 'no usable answer' : asError(error).name;
    return { address: `s3://${this.#address.name}/${key}`, reason };
  }
}

function expiresAll(
  { Status, Filter = {}, Prefix, NoncurrentVersionExpiration }: LifecycleRule,
  prefix: string,
): boolean {
  const { NoncurrentDays, NewerNoncurrentVersions } = NoncurrentVersionExpiration ?? {};
  if (Status !== 'Enabled' || !NoncurrentDays || NewerNoncurrentVersions) return false;
  if (Filter.And || Filter.Tag || Filter.ObjectSizeGreaterThan || Filter.ObjectSizeLessThan) return false;
  return prefix.startsWith(Filter.Prefix ?? Prefix ?? '');
}
