/**
 * A keyed 64-bit digest of a JSON value, whatever the order of its members. Each comparison has a new key, so no writer
 * can prepare two rows with one digest. SHA-256 in JavaScript would cost a device ten times as much.
 * The rounds are those of HalfSipHash-1-3 (Aumasson and Bernstein), over an unambiguous encoding of the value.
 */

export type Digest = bigint;

const marks = { text: 0, scalar: 1, list: 2, object: 3 } as const;

const rotated = (word: number, bits: number) => (word << bits) | (word >>> (32 - bits));

class Hash {
  #a: number;
  #b: number;
  #c: number;
  #d: number;

  constructor(key: Digest) {
    const { high, low } = wordsOf(key);
    this.#a = low | 0;
    this.#b = high ^ 0xee;
    this.#c = low ^ 0x6c796765;
    this.#d = high ^ 0x74656462;
  }

  add(value: unknown): void {
    if (typeof value === 'string') this.#addText(marks.text, value);
    else if (typeof value !== 'object' || value === null) this.#addText(marks.scalar, JSON.stringify(value ?? null));
    else if (Array.isArray(value)) {
      this.#addWord(4 * value.length + marks.list);
      for (const item of value) this.add(item);
    } else {
      const keys = Object.keys(value).filter((key) => Reflect.get(value, key) !== undefined);
      this.#addWord(4 * keys.length + marks.object);
      for (const key of keys.sort()) {
        this.#addText(marks.text, key);
        this.add(Reflect.get(value, key));
      }
    }
  }

  finish(): Digest {
    this.#c ^= 0xee;
    const low = this.#squeeze();
    this.#b ^= 0xdd;
    return (this.#squeeze() << 32n) | low;
  }

  #squeeze(): bigint {
    for (let round = 0; round < 3; round += 1) this.#addWord(0);
    return BigInt((this.#b ^ this.#d) >>> 0);
  }

  #addText(mark: number, text: string): void {
    const { length } = text;
    this.#addWord(4 * length + mark);
    for (let at = 1; at < length; at += 2) this.#addWord(text.charCodeAt(at - 1) | (text.charCodeAt(at) << 16));
    if (length % 2 === 1) this.#addWord(text.charCodeAt(length - 1));
  }

  #addWord(word: number): void {
    let d = this.#d ^ word;
    let a = (this.#a + this.#b) | 0;
    const b = rotated(this.#b, 5) ^ a;
    let c = (this.#c + d) | 0;
    d = rotated(d, 8) ^ c;
    a = (rotated(a, 16) + d) | 0;
    c = (c + b) | 0;
    this.#a = a ^ word;
    this.#b = rotated(b, 13) ^ c;
    this.#c = rotated(c, 16);
    this.#d = rotated(d, 7) ^ a;
  }
}

export function digestOf(value: unknown, key: Digest): Digest {
  const hash = new Hash(key);
  hash.add(value);
  return hash.finish();
}

export interface Words {
  readonly high: number;
  readonly low: number;
}

export const wordsOf = (digest: Digest): Words => ({ high: Number(digest >> 32n), low: Number(digest & 0xffffffffn) });

/** Draws independent 32-bit numbers from a digest, one for each index. */
export function drawn({ high, low }: Words, index: number): number {
  return mixed(high ^ mixed(low + Math.imul(index + 1, 0x9e3779b9))) >>> 0;
}

/** The finalizer of MurmurHash3. */
function mixed(word: number): number {
  const first = Math.imul(word ^ (word >>> 16), 0x85ebca6b);
  const second = Math.imul(first ^ (first >>> 13), 0xc2b2ae35);
  return second ^ (second >>> 16);
}

const digestBytes = 8;

export function bytesOfDigests(digests: readonly Digest[]): Uint8Array {
  const view = new DataView(new ArrayBuffer(digestBytes * digests.length));
  for (const [place, digest] of digests.entries()) view.setBigUint64(digestBytes * place, digest);
  return new Uint8Array(view.buffer);
}

export function digestsIn({ buffer, byteOffset, length }: Uint8Array): readonly Digest[] {
  const view = new DataView(buffer, byteOffset, length);
  return Array.from({ length: length / digestBytes }, (_, place) => view.getBigUint64(digestBytes * place));
}
