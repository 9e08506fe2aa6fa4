/** The objects of resumable uploads in a bucket: `uploads/ID/NAME`, beside the blobs. */

import { attachmentLimits } from '../../common/limits/attachments.ts';
import { checkedSha256, isSha256, type UploadObjects } from './blobs.ts';
import type { BucketAddress } from './bucket-address.ts';
import { ifAbsent, isAbsent, isDirectoryBucket, type ListedObject, listObjects, statusOf } from './bucket-client.ts';
import { DeleteObjectCommand, GetObjectCommand, PutObjectCommand, type S3Client } from './s3.ts';
import { bodyOf } from './send-parts.ts';

/** Logs a fault of the bucket. @returns the error for the client */
type Unavailable = (cause: unknown, asked: 'read' | 'write') => Error;

export class BucketUploadObjects implements UploadObjects {
  readonly #client: S3Client;
  readonly #bucket: string;
  readonly #prefix: string;
  readonly #unavailable: Unavailable;
  /** False once the bucket has said that it has no conditional writes. */
  #takesConditions = true;

  constructor(client: S3Client, { name, prefix }: BucketAddress, unavailable: Unavailable) {
    this.#client = client;
    this.#bucket = name;
    this.#prefix = `${prefix}uploads/`;
    this.#unavailable = unavailable;
  }

  async create(id: string, name: string, bytes: Buffer): Promise<boolean> {
    const object = { ...this.#object(id, name), ...(await bodyOf(this.#client, bytes)) };
    const isConditional = this.#takesConditions;
    try {
      await this.#client.send(new PutObjectCommand({ ...object, ...(isConditional && { IfNoneMatch: '*' }) }));
      return true;
    } catch (error) {
      const code = error instanceof Error ? error.name : undefined;
      if (statusOf(error) === 412 || code === 'ConditionalRequestConflict') return false;
      const isUnknown = statusOf(error) === 501 || code === 'NotImplemented';
      if (!isConditional || !isUnknown) throw this.#unavailable(error, 'write');
      this.#takesConditions = false;
      return await this.create(id, name, bytes);
    }
  }

  async read(id: string, name: string): Promise<Uint8Array | undefined> {
    try {
      const { Body } = await this.#client.send(new GetObjectCommand(this.#object(id, name)));
      return await Body?.transformToByteArray();
    } catch (error) {
      if (isAbsent(error)) return undefined;
      throw this.#unavailable(error, 'read');
    }
  }

  async *list(id: string, pageSize: number): AsyncGenerator<{ name: string; size: number }, void, undefined> {
    const { Bucket, Key: folder } = this.#object(id, '');
    try {
      const objects = isDirectoryBucket(Bucket)
        ? await sorted(listObjects(this.#client, Bucket, folder))
        : listObjects(this.#client, Bucket, folder, undefined, pageSize);
      for await (const { key, size } of objects) yield { name: key.slice(folder.length), size };
    } catch (error) {
      throw this.#unavailable(error, 'read');
    }
  }

  /** One request an object: servers disagree on the checksum that a request for many needs. */
  async delete(id: string, namePrefix: string): Promise<void> {
    const { Bucket, Key: prefix } = this.#object(id, namePrefix);
    const objects = listObjects(this.#client, Bucket, prefix);
    const deleteSome = async () => {
      for await (const { key } of objects)
        await this.#client.send(new DeleteObjectCommand({ Bucket, Key: key })).catch(ifAbsent);
    };
    try {
      await Promise.all(Array.from({ length: attachmentLimits.segmentDeletionsAtOnce }, deleteSome));
    } catch (error) {
      throw this.#unavailable(error, 'write');
    }
  }

  /** Deletes the uploads whose newest object was written before this time, in milliseconds since 1970. */
  async prune(writtenBefore: number): Promise<void> {
    for (const [id, writtenAt] of await this.#lastWrites()) if (writtenAt < writtenBefore) await this.delete(id, '');
  }

  async ids(): Promise<Iterable<string>> {
    return (await this.#lastWrites()).keys();
  }

  async #lastWrites(): Promise<ReadonlyMap<string, number>> {
    const lastWritesById = new Map<string, number>();
    for await (const { key, writtenAt } of listObjects(this.#client, this.#bucket, this.#prefix)) {
      const [id = ''] = key.slice(this.#prefix.length).split('/', 1);
      if (isSha256(id)) lastWritesById.set(id, Math.max(writtenAt, lastWritesById.get(id) ?? 0));
    }
    return lastWritesById;
  }

  #object(id: string, name: string) {
    return { Bucket: this.#bucket, Key: `${this.#prefix}${checkedSha256(id)}/${name}` };
  }
}

async function sorted(objects: AsyncIterable<ListedObject>): Promise<readonly ListedObject[]> {
  const all: ListedObject[] = [];
  for await (const object of objects) all.push(object);
  return all.sort((a, b) => (a.key < b.key ? -1 : 1));
}
