/**
 * Sends a file to a bucket, a large one in parts. All parts go through the same memory: new memory for each would grow
 * faster than it is collected.
 */
import { createHash } from 'node:crypto';
import { type FileHandle, open } from 'node:fs/promises';
import { attachmentLimits } from '../../common/limits/attachments.ts';
import type { BucketAddress } from './bucket-address.ts';
import { fill } from './fill.ts';
import {
  AbortMultipartUploadCommand,
  type CompletedPart,
  CompleteMultipartUploadCommand,
  CreateMultipartUploadCommand,
  ListMultipartUploadsCommand,
  ListPartsCommand,
  PutObjectCommand,
  type S3Client,
  UploadPartCommand,
} from './s3.ts';

export interface ObjectName {
  readonly Bucket: string;
  readonly Key: string;
}

/** Amazon S3 takes no more parts of one object. */
const maximumParts = 10_000;

/**
 * Resolves once the bucket has the whole object.
 * @throws {Error} it does not, and keeps no parts if it can be reached
 */
export async function sendToBucket(client: S3Client, object: ObjectName, path: string): Promise<void> {
  await using file = await open(path, 'r');
  const { size } = await file.stat();
  const partBytes = Math.max(attachmentLimits.bucketPartBytes, Math.ceil(size / maximumParts));
  if (size > partBytes) return await sendParts(client, object, file, size, partBytes);
  const body = await bodyOf(client, await filled(Buffer.allocUnsafeSlow(size), file, 0));
  await client.send(new PutObjectCommand({ ...object, ...body }));
}

const sendsChecksums = async (client: S3Client): Promise<boolean> =>
  (await client.config.requestChecksumCalculation()) === 'WHEN_SUPPORTED';

/** Without Amazon's checksums, it has the one that all servers know: a bucket with Object Lock asks for one of them. */
export async function bodyOf(client: S3Client, Body: Uint8Array): Promise<{ Body: Uint8Array; ContentMD5?: string }> {
  return (await sendsChecksums(client))
    ? { Body }
    : { Body, ContentMD5: createHash('md5').update(Body).digest('base64') };
}

async function sendParts(
  client: S3Client,
  object: ObjectName,
  file: FileHandle,
  size: number,
  partBytes: number,
): Promise<void> {
  // Parts with checksums need an upload that has them, too.
  const hasChecksums = await sendsChecksums(client);
  const begun = new CreateMultipartUploadCommand({ ...object, ...(hasChecksums && { ChecksumAlgorithm: 'CRC32' }) });
  const { UploadId } = await client.send(begun);
  const parts: CompletedPart[] = [];
  let next = 0;
  const sendSome = async (): Promise<void> => {
    const memory = Buffer.allocUnsafeSlow(partBytes);
    while (next * partBytes < size) {
      const start = next * partBytes;
      next += 1;
      const PartNumber = next;
      const bytes = await filled(memory.subarray(0, Math.min(partBytes, size - start)), file, start);
      const part = new UploadPartCommand({ ...object, UploadId, PartNumber, ...(await bodyOf(client, bytes)) });
      const sent = await client.send(part);
      parts[PartNumber - 1] = { PartNumber, ETag: sent.ETag, ChecksumCRC32: sent.ChecksumCRC32 };
    }
  };
  try {
    await Promise.all(Array.from({ length: attachmentLimits.bucketPartsAtOnce }, sendSome));
    await client.send(new CompleteMultipartUploadCommand({ ...object, UploadId, MultipartUpload: { Parts: parts } }));
  } catch (error) {
    next = Number.POSITIVE_INFINITY;
    await client.send(new AbortMultipartUploadCommand({ ...object, UploadId })).catch(() => {});
    throw error;
  }
}

/**
 * Deletes the parts that stay in a bucket if a process is killed while it sends them.
 * @param isOwn whether Tideline writes this key
 * @param begunBefore milliseconds since 1970: spares the uploads that began at this time or later
 */
export async function abortAbandoned(
  client: S3Client,
  { name: Bucket, prefix: Prefix }: BucketAddress,
  isOwn: (key: string) => boolean,
  begunBefore: number,
): Promise<void> {
  for (let list = new ListMultipartUploadsCommand({ Bucket, Prefix }); ;) {
    const { Uploads = [], IsTruncated, NextKeyMarker: KeyMarker, NextUploadIdMarker } = await client.send(list);
    for (const { Key = '', UploadId, Initiated } of Uploads) {
      if (!isOwn(Key)) continue;
      const upload = { Bucket, Key, UploadId };
      // SeaweedFS does not say when an upload began.
      const begun = Initiated ?? (await client.send(new ListPartsCommand(upload))).Parts?.[0]?.LastModified;
      if (begun && begun.getTime() < begunBefore) await client.send(new AbortMultipartUploadCommand(upload));
    }
    if (!IsTruncated || !KeyMarker) return;
    list = new ListMultipartUploadsCommand({ Bucket, Prefix, KeyMarker, UploadIdMarker: NextUploadIdMarker });
  }
}

async function filled(memory: Buffer, file: FileHandle, start: number): Promise<Buffer> {
  if (await fill(memory, file, start)) return memory;
  throw new Error('the file ends too early');
}
