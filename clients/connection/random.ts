/** Random keys. React Native has no `crypto`, so there they come from SQLite, which the operating system seeds. */

let standIn: (() => string) | undefined;

/** @param source gives 32 hex digits that others cannot guess, for platforms without `crypto` */
export function offerKeys(source: () => string): void {
  standIn = source;
}

const hexOf = (bytes: ArrayLike<number>): string =>
  Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');

/** A random `_id` or `Idempotency-Key`. `crypto.randomUUID` exists only on pages that came over HTTPS. */
export function newKey(): string {
  if (typeof globalThis.crypto?.getRandomValues === 'function')
    return hexOf(crypto.getRandomValues(new Uint8Array(16)));
  try {
    if (standIn) return standIn();
  } catch {
    // The storage reports its own failures.
  }
  // Hermes seeds `Math.random` with 64 bits. That keeps keys apart, but not secret.
  return hexOf(Array.from({ length: 16 }, () => Math.floor(Math.random() * 256)));
}
