/** Compares stored bytes with their attachment while they pass: nothing tells a replica that an object in a bucket has changed. */
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { pipeline, type Readable, Transform } from 'node:stream';
import type { ByteRange, Sha256 } from './blobs/blobs.ts';
import type { AttachmentRecord } from './records/attachments.ts';

export const hasHash = (bytes: Uint8Array, sha256: Sha256): boolean =>
  createHash('sha256').update(bytes).digest('hex') === sha256;

/**
 * Holds the last piece back until the length is right, and the hash if the range is the whole: nobody takes wrong bytes for a complete
 * download. Resolves once there is something to read, so the damage of a small file is known before the answer begins.
 * @param damaged makes the error with which the stream ends
 */
export async function checkedStream(
  source: Readable,
  { sha256, size }: AttachmentRecord,
  range: ByteRange | undefined,
  damaged: () => Error,
): Promise<Readable> {
  let left = range === undefined ? size : range.end - range.start + 1;
  const hash = left === size ? createHash('sha256') : undefined;
  let last: Buffer | undefined;
  const checked = new Transform({
    transform(bytes: Buffer, _encoding, done) {
      left -= bytes.length;
      hash?.update(bytes);
      if (left === 0) last = bytes;
      done(left < 0 ? damaged() : null, left > 0 ? bytes : undefined);
    },
    flush(done) {
      const isRight = left === 0 && (hash === undefined || hash.digest('hex') === sha256);
      done(isRight ? null : damaged(), last);
    },
  });
  // The reader gets all errors from `checked`.
  pipeline(source, checked, () => {});
  await once(checked, 'readable');
  return checked;
}
