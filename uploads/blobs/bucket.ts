/**
 * Blobs as objects in an S3-compatible bucket, which replicas share: `ab/ab12…` by content, as in a folder, so that
 * tools can copy one to the other. Bytes are collected on disk, and sent in parts once their hash is known: a bucket
 * has only complete blobs.
 */

import { rm } from 'node:fs/promises';
import { Readable } from 'node:stream';
import { StoreUnavailableError } from '../../common/errors.ts';
import { attachmentLimits } from '../../common/limits/attachments.ts';
import type { Logger } from '../../common/logger.ts';
import {
  type BlobStore,
  type ByteRange,
  checkedSha256,
  isSha256,
  type Presentation,
  type Sha256,
  type StoredBlob,
} from './blobs.ts';
import type { BucketAddress } from './bucket-address.ts';
import { isAbsent, listObjects, openBucketClient, statusOf } from './bucket-client.ts';
import { BucketVersions } from './bucket-versions.ts';
import { FaultLog } from './fault-log.ts';
import { StoreWithPartials } from './partials.ts';
import {
  DeleteObjectCommand,
  GetObjectCommand,
  getSignedUrl,
  HeadBucketCommand,
  HeadObjectCommand,
  type S3Client,
} from './s3.ts';
import { abortAbandoned, type ObjectName, sendToBucket } from './send-parts.ts';
import { BucketUploadObjects } from './upload-objects.ts';

export interface BucketBlobsOptions {
  readonly address: BucketAddress;
  /** Whether clients download from the bucket itself. */
  readonly redirects?: boolean;
  /**
   * How long the bucket may leave a request without any byte; attachmentLimits.bucketSilenceMilliseconds by default.
   */
  readonly silenceMilliseconds?: number;
  /** A folder for partials. */
  readonly partialFolder: string;
  /** Wall-clock time, to judge the age of partials. */
  readonly nowMilliseconds: number;
  readonly logger: Logger;
}

/** Resolves also if the bucket cannot be reached. */
export async function openBucketBlobs(options: BucketBlobsOptions): Promise<BlobStore & Disposable> {
  const store = new BucketBlobs(options);
  await store.prepare(options.nowMilliseconds);
  return store;
}

class BucketBlobs extends StoreWithPartials implements BlobStore, Disposable {
  readonly isShared = true;
  readonly uploadObjects: BucketUploadObjects;
  readonly #address: BucketAddress;
  readonly #redirects: boolean;
  readonly #client: S3Client;
  readonly #logger: Logger;
  readonly #faults: FaultLog;

  constructor({ address, redirects = false, silenceMilliseconds, partialFolder, logger }: BucketBlobsOptions) {
    super(partialFolder);
    this.#address = address;
    this.#redirects = redirects;
    this.#logger = logger;
    this.#faults = new FaultLog(logger, 'the bucket of BLOB_STORE cannot be used');
    this.#client = openBucketClient(address, silenceMilliseconds);
    this.uploadObjects = new BucketUploadObjects(this.#client, address, (...fault) => this.#unavailable(...fault));
  }

  override async prepare(nowMilliseconds: number): Promise<void> {
    await super.prepare(nowMilliseconds);
    this.#client.send(new HeadBucketCommand({ Bucket: this.#address.name })).catch((error) => this.#logFault(error));
  }

  async size(sha256: Sha256): Promise<number | undefined> {
    return (await this.#head(sha256))?.size;
  }

  async open(sha256: Sha256, range?: ByteRange): Promise<Readable | undefined> {
    const object = this.#object(sha256);
    const part = range === undefined ? {} : { Range: `bytes=${range.start}-${range.end}` };
    const found = await this.#whereThere(() => this.#client.send(new GetObjectCommand({ ...object, ...part })));
    return found?.Body instanceof Readable ? found.Body : undefined;
  }

  async directUrl(sha256: Sha256, { contentType, contentDisposition }: Presentation): Promise<string | undefined> {
    if (!this.#redirects || (await this.#head(sha256)) === undefined) return undefined;
    const expiresIn = attachmentLimits.signedUrlMilliseconds / 1_000;
    const download = new GetObjectCommand({
      ...this.#object(sha256),
      ResponseContentType: contentType,
      ResponseContentDisposition: contentDisposition,
      ResponseCacheControl: `private, max-age=${expiresIn}`,
    });
    return await getSignedUrl(this.#client, download, { expiresIn });
  }

  async read(sha256: Sha256, start: number, into: Uint8Array): Promise<boolean> {
    if (into.length === 0) return (await this.size(sha256)) !== undefined;
    const stream = await this.open(sha256, { start, end: start + into.length - 1 });
    if (stream === undefined) return false;
    let filled = 0;
    for await (const bytes of stream) {
      if (filled + bytes.length > into.length) return false;
      into.set(bytes, filled);
      filled += bytes.length;
    }
    return filled === into.length;
  }

  async delete(sha256: Sha256, keptBefore = Number.POSITIVE_INFINITY): Promise<boolean> {
    const object = this.#object(sha256);
    const found = await this.#head(sha256);
    if (found === undefined || found.keptAt >= keptBefore) return false;
    await this.#whereThere(() => this.#client.send(new DeleteObjectCommand(object)));
    return true;
  }

  async deleteOldVersions(sha256: Sha256): Promise<void> {
    using versions = new BucketVersions(this.#address, AbortSignal.timeout(attachmentLimits.bucketSilenceMilliseconds));
    if ((await versions.isVersioned()) === false) return;
    for await (const kept of versions.deleteOldOfBlob(sha256))
      this.#logger.warn({ ...kept }, 'the bucket keeps an old version of an erased file: delete it at your provider');
  }

  async *list(): AsyncGenerator<StoredBlob, void, undefined> {
    const { name, prefix } = this.#address;
    try {
      for await (const { key, size, writtenAt } of listObjects(this.#client, name, prefix)) {
        const sha256 = this.#contentAt(key);
        if (sha256) yield { sha256, size, keptAt: writtenAt };
      }
    } catch (error) {
      if (!isAbsent(error)) throw this.#unavailable(error, 'read');
    }
  }

  override async prune(now: number): Promise<void> {
    await super.prune(now);
    await this.uploadObjects
      .prune(now - attachmentLimits.partialKeepMilliseconds)
      .catch((error) => this.#logFault(error));
    const isBlob = (key: string) => this.#contentAt(key) !== undefined;
    try {
      await abortAbandoned(this.#client, this.#address, isBlob, now - attachmentLimits.partialKeepMilliseconds);
    } catch (err) {
      // This takes permissions that nothing else needs, so the collector goes on without it.
      this.#logger.warn({ err }, 'the parts of interrupted uploads could not be deleted from the bucket');
    }
  }

  [Symbol.dispose](): void {
    this.#client.destroy();
  }

  protected async place(path: string, sha256: Sha256): Promise<boolean> {
    const found = await this.#head(sha256);
    try {
      // Also if the object is there: it may be damaged, and it gets a new time only when it is written again.
      await sendToBucket(this.#client, this.#object(sha256), path);
    } catch (error) {
      throw this.#unavailable(error, 'write');
    }
    await rm(path, { force: true });
    return found === undefined;
  }

  async #head(sha256: Sha256): Promise<StoredBlob | undefined> {
    const object = this.#object(sha256);
    const found = await this.#whereThere(() => this.#client.send(new HeadObjectCommand(object)));
    return found && { sha256, size: found.ContentLength ?? 0, keptAt: found.LastModified?.getTime() ?? 0 };
  }

  /** Undefined for the keys of other programs. */
  #contentAt(key: string): Sha256 | undefined {
    const sha256 = key.slice(key.lastIndexOf('/') + 1);
    return isSha256(sha256) && key === this.#object(sha256).Key ? sha256 : undefined;
  }

  #object(sha256: Sha256): ObjectName {
    const { name, prefix } = this.#address;
    return { Bucket: name, Key: `${prefix}${checkedSha256(sha256).slice(0, 2)}/${sha256}` };
  }

  /** Undefined if the object, or the range of it, does not exist. @throws {StoreUnavailableError} */
  async #whereThere<Result>(ask: () => Promise<Result>): Promise<Result | undefined> {
    try {
      return await ask();
    } catch (error) {
      if (isAbsent(error)) return undefined;
      throw this.#unavailable(error, 'read');
    }
  }

  /** The client hears only that it should try again, so the cause goes to the log. */
  #unavailable(cause: unknown, asked: 'read' | 'write'): StoreUnavailableError {
    this.#logFault(cause);
    return new StoreUnavailableError('the bucket of the attachments cannot be used', { cause }, asked);
  }

  #logFault(error: unknown): void {
    this.#faults.add(error, statusOf(error));
  }
}
