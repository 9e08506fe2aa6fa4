/**
 * Seals texts, so that only holders of the key can read or create them: authenticated encryption with a synthetic
 * initialisation vector (SIV), built from HMAC-SHA256 and AES-256-CTR. Equal texts have equal seals, so browsers find a
 * signed URL in their cache. Source: Rogaway and Shrimpton, Deterministic Authenticated-Encryption (2006).
 */
import { createCipheriv, createDecipheriv, createHmac, timingSafeEqual } from 'node:crypto';

/** Half of the key authenticates, the other half encrypts. */
export const sealingKeyBytes = 64;

const vectorBytes = 16;

export function seal(key: Uint8Array, text: string): string {
  const bytes = Buffer.from(text);
  const vector = vectorOf(key, bytes);
  const cipher = createCipheriv('aes-256-ctr', key.subarray(sealingKeyBytes / 2), vector);
  return Buffer.concat([vector, cipher.update(bytes), cipher.final()]).toString('base64url');
}

/** Undefined if the text was not sealed with this key, or was altered. */
export function unseal(key: Uint8Array, sealed: string): string | undefined {
  const bytes = Buffer.from(sealed, 'base64url');
  // Base64 can spell the same bytes in several ways.
  if (bytes.length < vectorBytes || bytes.toString('base64url') !== sealed) return undefined;
  const vector = bytes.subarray(0, vectorBytes);
  const decipher = createDecipheriv('aes-256-ctr', key.subarray(sealingKeyBytes / 2), vector);
  const opened = Buffer.concat([decipher.update(bytes.subarray(vectorBytes)), decipher.final()]);
  return timingSafeEqual(vector, vectorOf(key, opened)) ? opened.toString() : undefined;
}

const vectorOf = (key: Uint8Array, bytes: Uint8Array): Buffer =>
  createHmac('sha256', key.subarray(0, sealingKeyBytes / 2))
    .update(bytes)
    .digest()
    .subarray(0, vectorBytes);
