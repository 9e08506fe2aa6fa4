/** A Bloom filter of digests. With a byte for each digest, it takes about 2 % of other digests for its own. */
import { type Digest, drawn, wordsOf } from './digest.ts';

const bitsOfDigest = 5;

export const filterBytesFor = (digests: number): number => digests + 8;

export class BloomFilter {
  readonly bytes: Uint8Array;

  constructor(bytes: Uint8Array) {
    this.bytes = bytes;
  }

  add(digest: Digest): void {
    for (const bit of this.#bitsOf(digest)) this.bytes[bit >> 3] = this.#byteWith(bit) | (1 << (bit & 7));
  }

  mayHave(digest: Digest): boolean {
    return this.#bitsOf(digest).every((bit) => (this.#byteWith(bit) & (1 << (bit & 7))) !== 0);
  }

  #byteWith(bit: number): number {
    return this.bytes[bit >> 3] ?? 0;
  }

  #bitsOf(digest: Digest): readonly number[] {
    const words = wordsOf(digest);
    const bits: number[] = [];
    while (bits.length < bitsOfDigest) bits.push(drawn(words, bits.length) % (8 * this.bytes.length));
    return bits;
  }
}
