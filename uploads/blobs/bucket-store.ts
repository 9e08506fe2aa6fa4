/** The port blob-store.ts on an S3-compatible bucket. */
import { Readable } from 'node:stream';
import type { BlobInfo, BlobStore, ListedBlob } from './blob-store.ts';
import type { ByteRange, Presentation } from './blobs.ts';
import type { BucketAddress } from './bucket-address.ts';
import { ifAbsent, isAbsent, isDirectoryBucket, type ListedObject, listObjects, statusOf } from './bucket-client.ts';
import {
  DeleteObjectCommand,
  GetObjectCommand,
  getSignedUrl,
  HeadObjectCommand,
  PutObjectCommand,
  type S3Client,
  S3ServiceException,
} from './s3.ts';
import { bodyOf, type ObjectName, sendToBucket } from './send-parts.ts';

export class BucketStore implements BlobStore {
  readonly #client: S3Client;
  readonly #address: BucketAddress;
  /** False once the bucket has said that it has no conditional writes. */
  #takesConditions = true;

  constructor(client: S3Client, address: BucketAddress) {
    this.#client = client;
    this.#address = address;
  }

  put(key: string, path: string): Promise<void> {
    return sendToBucket(this.#client, this.#object(key), path);
  }

  async create(key: string, bytes: Uint8Array): Promise<boolean> {
    const object = { ...this.#object(key), ...(await bodyOf(this.#client, bytes)) };
    const isConditional = this.#takesConditions;
    try {
      await this.#client.send(new PutObjectCommand({ ...object, ...(isConditional && { IfNoneMatch: '*' }) }));
      return true;
    } catch (error) {
      const code = error instanceof Error ? error.name : undefined;
      if (statusOf(error) === 412 || code === 'ConditionalRequestConflict') return false;
      const isUnknown = statusOf(error) === 501 || code === 'NotImplemented';
      if (!isConditional || !isUnknown) throw error;
      this.#takesConditions = false;
      return await this.create(key, bytes);
    }
  }

  async get(key: string, range?: ByteRange): Promise<Readable | undefined> {
    const part = range === undefined ? {} : { Range: `bytes=${range.start}-${range.end}` };
    const found = await this.#client.send(new GetObjectCommand({ ...this.#object(key), ...part })).catch(ifAbsent);
    return found?.Body instanceof Readable ? found.Body : undefined;
  }

  async stat(key: string): Promise<BlobInfo | undefined> {
    const found = await this.#client.send(new HeadObjectCommand(this.#object(key))).catch(ifAbsent);
    return found && { size: found.ContentLength ?? 0, writtenAt: found.LastModified?.getTime() ?? 0 };
  }

  async delete(key: string, repeated?: () => void): Promise<void> {
    const answer = await this.#client.send(new DeleteObjectCommand(this.#object(key))).catch((error: unknown) => {
      if (error instanceof S3ServiceException && isAbsent(error)) return error;
      throw error;
    });
    if ((answer.$metadata.attempts ?? 1) > 1) repeated?.();
  }

  async *list(beginning: string, limit?: number): AsyncGenerator<ListedBlob, void, undefined> {
    const { name, prefix } = this.#address;
    const needsSorting = limit !== undefined && isDirectoryBucket(name);
    const objects = listObjects(this.#client, name, prefix + beginning, undefined, needsSorting ? undefined : limit);
    try {
      for await (const object of needsSorting ? await sorted(objects) : objects)
        yield { ...object, key: object.key.slice(prefix.length) };
    } catch (error) {
      ifAbsent(error);
    }
  }

  signedUrl(key: string, { contentType, contentDisposition }: Presentation, expiresIn: number): Promise<string> {
    const download = new GetObjectCommand({
      ...this.#object(key),
      ResponseContentType: contentType,
      ResponseContentDisposition: contentDisposition,
      ResponseCacheControl: `private, max-age=${expiresIn}`,
    });
    return getSignedUrl(this.#client, download, { expiresIn });
  }

  #object(key: string): ObjectName {
    return { Bucket: this.#address.name, Key: this.#address.prefix + key };
  }
}

async function sorted(objects: AsyncIterable<ListedObject>): Promise<readonly ListedObject[]> {
  const all: ListedObject[] = [];
  for await (const object of objects) all.push(object);
  return all.sort((a, b) => (a.key < b.key ? -1 : 1));
}
