/**
 * Encrypts the result that is recorded under an idempotency key. No erasure reaches that record, so only a retry with
 * the key can read it: the server stores only a digest of the key. The initialization vector is a MAC of the text, so
 * equal texts stay equal, and a wrong key is noticed.
 */
import { createCipheriv, createHmac } from 'node:crypto';
import type { ResultSeal } from '../../resolvers/context.ts';

const vectorBytes = 16;

export class KeySeal implements ResultSeal {
  readonly #key: string;

  constructor(key: string) {
    this.#key = key;
  }

  seal(text: string): string {
    const bytes = Buffer.from(text);
    const vector = this.#vectorOf(bytes);
    return Buffer.concat([vector, this.#crypted(bytes, vector)]).toString('base64url');
  }

  open(sealed: string): string | undefined {
    const all = Buffer.from(sealed, 'base64url');
    if (all.length < vectorBytes) return undefined;
    const vector = all.subarray(0, vectorBytes);
    const bytes = this.#crypted(all.subarray(vectorBytes), vector);
    return this.#vectorOf(bytes).equals(vector) ? bytes.toString() : undefined;
  }

  #vectorOf(bytes: Buffer): Buffer {
    return createHmac('sha256', this.#key).update('vector').update(bytes).digest().subarray(0, vectorBytes);
  }

  /** In counter mode, the same step encrypts and decrypts. */
  #crypted(bytes: Buffer, vector: Buffer): Buffer {
    const key = createHmac('sha256', this.#key).update('cipher').digest();
    return createCipheriv('aes-256-ctr', key, vector).update(bytes);
  }
}
