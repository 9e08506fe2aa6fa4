/** Compares stored bytes with their attachment while they pass: nothing tells a replica that they have changed. */
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { pipeline, type Readable, Transform } from 'node:stream';
import type { Sha256 } from './blobs/blobs.ts';

export const hasHash = (bytes: Uint8Array, sha256: Sha256): boolean =>
  createHash('sha256').update(bytes).digest('hex') === sha256;

/**
 * Holds the last piece back until the length and the hash are right: nobody takes wrong bytes for a complete download.
 * Resolves once there is something to read, so the damage of a small file is known before the answer begins.
 * @param sha256 undefined to check the length alone
 * @param damaged makes the error with which the stream ends
 */
export async function checkedStream(
  source: Readable,
  length: number,
  sha256: Sha256 | undefined,
  damaged: () => Error,
): Promise<Readable> {
  let left = length;
  const hash = sha256 === undefined ? undefined : createHash('sha256');
  let last: Buffer | undefined;
  const checked = new Transform({
    transform(bytes: Buffer, _encoding, done) {
      left -= bytes.length;
      hash?.update(bytes);
      if (left === 0) last = bytes;
      done(left < 0 ? damaged() : null, left > 0 ? bytes : undefined);
    },
    flush(done) {
      const isRight = left === 0 && hash?.digest('hex') === sha256;
      done(isRight ? null : damaged(), last);
    },
  });
  // The reader gets all errors from `checked`.
  pipeline(source, checked, () => {});
  await once(checked, 'readable');
  return checked;
}
