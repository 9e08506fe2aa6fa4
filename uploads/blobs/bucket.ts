/** Blobs in an S3-compatible bucket, which also keeps old versions and the parts of interrupted uploads. */
import { attachmentLimits } from '../../common/limits/attachments.ts';
import type { Logger } from '../../common/logger.ts';
import type { Blobs, Sha256 } from './blobs.ts';
import type { BucketAddress } from './bucket-address.ts';
import { openBucketClient, statusOf } from './bucket-client.ts';
import { BucketStore } from './bucket-store.ts';
import { BucketVersions } from './bucket-versions.ts';
import { CheckedStore } from './checked-store.ts';
import { FaultLog } from './fault-log.ts';
import { HeadBucketCommand, type S3Client } from './s3.ts';
import { abortAbandoned } from './send-parts.ts';
import { contentAt, SharedBlobs } from './shared-blobs.ts';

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
export async function openBucketBlobs(options: BucketBlobsOptions): Promise<Blobs & Disposable> {
  const store = new BucketBlobs(options);
  await store.prepare(options.nowMilliseconds);
  return store;
}

class BucketBlobs extends SharedBlobs implements Disposable {
  readonly #address: BucketAddress;
  readonly #client: S3Client;
  readonly #logger: Logger;
  readonly #logFault: (error: unknown) => void;

  constructor({ address, redirects = false, silenceMilliseconds, partialFolder, logger }: BucketBlobsOptions) {
    const client = openBucketClient(address, silenceMilliseconds);
    const faults = new FaultLog(logger, 'the bucket of BLOB_STORE cannot be used');
    const logFault = (error: unknown) => faults.add(error, statusOf(error));
    super(new CheckedStore(new BucketStore(client, address), logFault), partialFolder, redirects);
    this.#address = address;
    this.#client = client;
    this.#logger = logger;
    this.#logFault = logFault;
  }

  override async prepare(nowMilliseconds: number): Promise<void> {
    await super.prepare(nowMilliseconds);
    this.#client.send(new HeadBucketCommand({ Bucket: this.#address.name })).catch((error) => this.#logFault(error));
  }

  async deleteOldVersions(sha256: Sha256): Promise<void> {
    using versions = new BucketVersions(this.#address, AbortSignal.timeout(attachmentLimits.bucketSilenceMilliseconds));
    if ((await versions.isVersioned()) === false) return;
    for await (const kept of versions.deleteOldOfBlob(sha256))
      this.#logger.warn({ ...kept }, 'the bucket keeps an old version of an erased file: delete it at your provider');
  }

  override async prune(now: number): Promise<void> {
    await super.prune(now);
    const isBlob = (key: string) => contentAt(key.slice(this.#address.prefix.length)) !== undefined;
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
}
