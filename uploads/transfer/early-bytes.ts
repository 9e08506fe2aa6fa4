/**
 * Reads the bytes of a content while they are downloaded.
 *
 * Bytes may be read before all are verified, except for the last one: it comes after the hash was right. If the hash is
 * wrong, the reader gets an error instead, so that nobody takes wrong bytes for the whole.
 */
import type { Readable } from 'node:stream';
import { AttachmentUnavailableError } from '../../common/errors.ts';
import type { Blobs, ByteRange } from '../blobs/blobs.ts';
import type { Download } from './download.ts';

/** Resolves once the first byte can be read. Undefined if no replica has the content. */
export async function readEarly(
  download: Download,
  blobs: Pick<Blobs, 'open'>,
  range: ByteRange,
): Promise<AsyncIterable<Uint8Array> | undefined> {
  const { status } = await download.beyond(range.start);
  return status === 'UNAVAILABLE' ? undefined : bytesOf(download, blobs, range);
}

async function* bytesOf(
  download: Download,
  blobs: Pick<Blobs, 'open'>,
  { start, end }: ByteRange,
): AsyncGenerator<Uint8Array, void, undefined> {
  const { attempt } = download;
  let next = start;
  let awaited = start;
  while (next <= end) {
    const { status, downloaded } = await download.beyond(awaited);
    if (status === 'UNAVAILABLE' || download.attempt !== attempt) throw new AttachmentUnavailableError(download.sha256);
    const isWhole = status === 'COMPLETED';
    const last = isWhole ? end : Math.min(end, downloaded - 1, download.size - 2);
    const range = { start: next, end: last };
    const source: Readable | undefined = isWhole ? await blobs.open(download.sha256, range) : download.read(range);
    if (source === undefined) throw new AttachmentUnavailableError(download.sha256);
    const before = next;
    for await (const bytes of source) {
      next += bytes.length;
      yield bytes;
    }
    // Without any bytes, the partial is becoming a blob.
    awaited = next === before ? download.size : next;
  }
}
