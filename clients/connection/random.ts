/**
 * Random keys. React Native has no `crypto`, and a few values of its `Math.random` tell all later ones. There, a key is
 * a hash of a secret and a count. The secret takes in SQLite's random bytes, which come from the operating system.
 */
import { sha256Hex } from '../../common/sha256.ts';

let secret = '';
let count = 0;

const hasCrypto = (): boolean => typeof globalThis.crypto?.getRandomValues === 'function';

/** @param source gives a text that others cannot guess. If it fails, the secret stays as good as it was. */
export function addEntropy(source: () => string): void {
  if (hasCrypto()) return;
  try {
    secret = sha256Hex(secret + source());
  } catch {
    // The storage reports its own failures.
  }
}

/** A random `_id` or `Idempotency-Key`. `crypto.randomUUID` exists only on pages that came over HTTPS. */
export function newKey(): string {
  if (hasCrypto()) {
    const bytes = crypto.getRandomValues(new Uint8Array(16));
    return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');
  }
  // Without SQLite this is all: the 64 bits with which Hermes seeds `Math.random`, and the clocks.
  addEntropy(() => [Math.random(), Math.random(), Date.now(), performance.now()].join());
  return sha256Hex(`${++count} ${secret}`).slice(0, 32);
}
