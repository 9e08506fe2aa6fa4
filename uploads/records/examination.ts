/** Examines the bytes of a file while they pass: their hash, and their media type. */
import { createHash } from 'node:crypto';
import type { Sha256 } from '../blobs/blobs.ts';
import { mediaTypeOf, sampleBytes } from './media-types.ts';

export class Examination {
  readonly #hash = createHash('sha256');
  #sample: Uint8Array = new Uint8Array();

  add(bytes: Uint8Array): void {
    this.#hash.update(bytes);
    const missing = sampleBytes - this.#sample.length;
    if (missing > 0) this.#sample = Buffer.concat([this.#sample, bytes.subarray(0, missing)]);
  }

  /** Ends the examination. @param claimedType the media type that the client gave */
  async end(claimedType: string): Promise<{ readonly sha256: Sha256; readonly contentType: string }> {
    return { sha256: this.#hash.digest('hex'), contentType: await mediaTypeOf(this.#sample, claimedType) };
  }
}
