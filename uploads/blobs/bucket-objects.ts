/** The port replica/log/bucket.ts on an S3-compatible bucket: small objects, each read and written as a whole. */

import { asError } from '../../common/as-error.ts';
import { BucketUnavailableError } from '../../common/errors.ts';
import { attachmentLimits } from '../../common/limits/attachments.ts';
import { bucketLimits } from '../../common/limits/snapshots.ts';
import type { Bucket, BucketObject } from '../../replica/log/bucket.ts';
import { type BucketAddress, formatBucketAddress } from './bucket-address.ts';
import { ifAbsent, listObjects, openBucketClient, statusOf } from './bucket-client.ts';
import { DeleteObjectCommand, GetObjectCommand, PutObjectCommand, type S3Client } from './s3.ts';
import { bodyOf } from './send-parts.ts';

export class BucketObjects implements Bucket, Disposable {
  readonly address: string;
  readonly #place: BucketAddress;
  readonly #client: S3Client;
  readonly #deadlineMilliseconds: number;
  readonly #running = new Set<AbortController>();
  #isClosed = false;

  /** @param deadlineMilliseconds for one request, with its repetitions and its body */
  constructor(address: BucketAddress, deadlineMilliseconds: number = attachmentLimits.bucketSilenceMilliseconds) {
    this.address = formatBucketAddress(address);
    this.#place = address;
    this.#client = openBucketClient(address);
    this.#deadlineMilliseconds = deadlineMilliseconds;
  }

  async put(key: string, bytes: Uint8Array): Promise<void> {
    await this.#ask('s3:PutObject', async (abortSignal) => {
      const put = new PutObjectCommand({ ...this.#object(key), ...(await bodyOf(this.#client, bytes)) });
      await this.#client.send(put, { abortSignal });
    });
  }

  get(key: string): Promise<Uint8Array | undefined> {
    return this.#ask('s3:GetObject', async (abortSignal) => {
      const found = await this.#client.send(new GetObjectCommand(this.#object(key)), { abortSignal }).catch(ifAbsent);
      return await found?.Body?.transformToByteArray();
    });
  }

  /** One by one: compatible servers differ in whether they delete many at once, and in the checksum that this needs. */
  async delete(keys: readonly string[]): Promise<void> {
    const deleteOne = (key: string) =>
      this.#ask('s3:DeleteObject', (abortSignal) =>
        this.#client.send(new DeleteObjectCommand(this.#object(key)), { abortSignal }).catch(ifAbsent),
      );
    for (let first = 0; first < keys.length; first += bucketLimits.deletesAtOnce)
      await Promise.all(keys.slice(first, first + bucketLimits.deletesAtOnce).map(deleteOne));
  }

  async *list(beginning: string): AsyncGenerator<BucketObject, void, undefined> {
    const { name, prefix } = this.#place;
    const objects = listObjects(this.#client, name, prefix + beginning, (page) => this.#ask('s3:ListBucket', page));
    for await (const { key, size, writtenAt } of objects)
      yield { key: key.slice(prefix.length), bytes: size, modifiedAtMilliseconds: writtenAt };
  }

  /** Ends the requests under way, and refuses later ones. */
  [Symbol.dispose](): void {
    this.#isClosed = true;
    for (const request of this.#running) request.abort(closed);
    this.#client.destroy();
  }

  #object(key: string) {
    return { Bucket: this.#place.name, Key: this.#place.prefix + key };
  }

  /** @param permission the one that the request needs @throws {BucketUnavailableError} */
  async #ask<Result>(permission: string, send: (signal: AbortSignal) => Promise<Result>): Promise<Result> {
    const request = new AbortController();
    const { signal } = request;
    const late = `it has not answered within ${this.#deadlineMilliseconds / 1_000} s`;
    const deadline = setTimeout(() => request.abort(late), this.#deadlineMilliseconds);
    this.#running.add(request);
    try {
      if (this.#isClosed) request.abort(closed);
      signal.throwIfAborted();
      return await send(signal);
    } catch (error) {
      // No cause: a refused signature comes back with the request, which may have a session token.
      const problem = signal.aborted ? signal.reason : problemOf(error, permission);
      throw new BucketUnavailableError(`the bucket ${this.address} cannot be used: ${problem}`);
    } finally {
      clearTimeout(deadline);
      this.#running.delete(request);
    }
  }
}

const closed = 'its client is closed';

const checkKeys = 'check AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY';
const otherRegion = 'it is in another region: set AWS_REGION to its own';

const problemsByErrorName: Readonly<Record<string, string>> = {
  NoSuchBucket: 'it does not exist: create it, or correct its name',
  CredentialsProviderError: `there are no credentials: give this machine a role, or ${checkKeys}`,
  InvalidAccessKeyId: `it does not know the credentials: ${checkKeys}`,
  SignatureDoesNotMatch: `it refuses the credentials: ${checkKeys}`,
  PermanentRedirect: otherRegion,
  AuthorizationHeaderMalformed: otherRegion,
};

function problemOf(error: unknown, permission: string): string {
  const { name, message } = asError(error);
  const known = problemsByErrorName[name];
  if (known !== undefined) return known;
  if (name === 'AccessDenied') return `it denies access: give the credentials the permission ${permission}`;
  const status = statusOf(error);
  if (status !== undefined) return `it answers ${status}, ${name}: ${message}`;
  return `${message || name}: check the network, AWS_ENDPOINT_URL and AWS_REGION`;
}
