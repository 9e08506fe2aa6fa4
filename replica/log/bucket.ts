/**
 * The port for a bucket that holds a site's snapshots.
 *
 * Keys are relative to the bucket's prefix. A read or a listing sees each put and delete that has settled before it
 * began. Every method settles within a deadline, and throws BucketUnavailableError if the bucket does not answer or
 * refuses: a put or a delete may then still take effect.
 */

export interface BucketObject {
  readonly key: string;
  readonly bytes: number;
  /** When it was put, by the bucket's clock. */
  readonly modifiedAtMilliseconds: number;
}

export interface Bucket {
  /** `s3://bucket/prefix`, without credentials or a final slash. Manifests and heartbeats name the bucket by it. */
  readonly address: string;
  /** Writes or replaces an object, whole or not at all. */
  put(key: string, bytes: Uint8Array): Promise<void>;
  /** @returns undefined only if the bucket has answered that it has no such object */
  get(key: string): Promise<Uint8Array | undefined>;
  /** Deletes any number of objects. One that is missing is no error. */
  delete(keys: readonly string[]): Promise<void>;
  /** The objects whose keys begin with a prefix, in any order. */
  list(prefix: string): AsyncIterable<BucketObject>;
}

/** The part of a bucket that belongs to one namespace. It has the address of the whole. */
export function bucketOfNamespace(bucket: Bucket, namespace: string): Bucket {
  const folder = `${namespace}/`;
  return {
    address: bucket.address,
    put: (key, bytes) => bucket.put(folder + key, bytes),
    get: (key) => bucket.get(folder + key),
    delete: (keys) => bucket.delete(keys.map((key) => folder + key)),
    async *list(prefix) {
      for await (const object of bucket.list(folder + prefix))
        yield { ...object, key: object.key.slice(folder.length) };
    },
  };
}

/** The folder with the copies of a namespace's manifests. */
export const copiesFolder = 'manifests/';
