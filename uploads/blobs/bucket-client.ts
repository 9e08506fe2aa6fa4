/** The one way to an S3 client. Load it by `import()`: the SDK takes a fifth of a second, and memory. */

import { slowHandshakes } from '../../common/http/handshakes.ts';
import { attachmentLimits } from '../../common/limits/attachments.ts';
import type { BucketAddress } from './bucket-address.ts';
import { ListObjectsV2Command, type ListObjectsV2CommandOutput, S3Client, S3ServiceException } from './s3.ts';

export interface ListedObject {
  readonly key: string;
  readonly size: number;
  /** Milliseconds since 1970, by the bucket's clock. */
  readonly writtenAt: number;
}

const withoutChecksums = {
  requestChecksumCalculation: 'WHEN_REQUIRED',
  responseChecksumValidation: 'WHEN_REQUIRED',
} as const;

/**
 * Credentials come from the places where all AWS tools look. The caller destroys the client.
 * @param silenceMilliseconds how long the bucket may leave a request without any byte
 */
export function openBucketClient(
  { endpoint, region, hasChecksums, isPathStyle }: BucketAddress,
  silenceMilliseconds: number = attachmentLimits.bucketSilenceMilliseconds,
): S3Client {
  return new S3Client({
    ...(region === undefined ? {} : { region }),
    ...(endpoint === undefined ? {} : { endpoint }),
    forcePathStyle: isPathStyle,
    ...(hasChecksums ? {} : withoutChecksums),
    requestHandler: {
      connectionTimeout: attachmentLimits.bucketConnectMilliseconds,
      socketTimeout: silenceMilliseconds,
      httpAgent: { ...slowHandshakes, maxSockets: attachmentLimits.bucketSockets },
      httpsAgent: { ...slowHandshakes, maxSockets: attachmentLimits.bucketSockets },
    },
  });
}

/** The HTTP status of the bucket's refusal; undefined if it did not answer. */
export const statusOf = (error: unknown): number | undefined =>
  error instanceof S3ServiceException ? error.$metadata.httpStatusCode : undefined;

/** Whether the bucket exists and has answered that the object, or the range of it, does not. */
export function isAbsent(error: unknown): boolean {
  const status = statusOf(error);
  return (status === 404 || status === 416) && error instanceof Error && error.name !== 'NoSuchBucket';
}

/** For `catch`, also after a deletion: Google Cloud Storage answers 404 to that of an absent object. */
export function ifAbsent(error: unknown): undefined {
  if (!isAbsent(error)) throw error;
}

/**
 * Amazon's directory buckets and their access points list in no order, and only by prefixes that end with a slash.
 * Source: Amazon S3 API Reference, ListObjectsV2.
 */
export const isDirectoryBucket = (name: string): boolean => /--xa?-s3$/.test(name);

type Page = ListObjectsV2CommandOutput;

/**
 * The objects whose keys begin with a text, page by page.
 * @param ask sends the request for a page, and may give it a signal that ends it
 * @param MaxKeys of each page
 */
export async function* listObjects(
  client: S3Client,
  Bucket: string,
  beginning: string,
  ask: (send: (signal?: AbortSignal) => Promise<Page>) => Promise<Page> = (send) => send(),
  MaxKeys?: number,
): AsyncGenerator<ListedObject, void, undefined> {
  const Prefix = isDirectoryBucket(Bucket) ? beginning.slice(0, beginning.lastIndexOf('/') + 1) : beginning;
  let ContinuationToken: string | undefined;
  do {
    const page = new ListObjectsV2Command({ Bucket, Prefix, MaxKeys, ...(ContinuationToken && { ContinuationToken }) });
    const found = await ask((abortSignal) => client.send(page, abortSignal && { abortSignal }));
    for (const { Key: key, Size: size = 0, LastModified } of found.Contents ?? [])
      if (key?.startsWith(beginning) && LastModified) yield { key, size, writtenAt: LastModified.getTime() };
    // Some servers send a token with the last page, too: an empty one, or the one that they were given.
    const next = found.IsTruncated ? found.NextContinuationToken : undefined;
    ContinuationToken = next === ContinuationToken ? undefined : next;
  } while (ContinuationToken);
}
