/** Takes the app's key. */
import { badInput } from '../connection/request-error.ts';
import { LockedStorageError } from '../storage/encryption-port.ts';
import { Cipher } from './cipher.ts';

type KeyBytes = Uint8Array | ArrayBuffer;

export type StorageKey = KeyBytes | (() => KeyBytes | Promise<KeyBytes>);

/** @throws {StorageError} */
export type CipherSource = () => Promise<Cipher>;

const keyLength = 32;

/** @returns undefined unless the value is a key. It may be of another realm. */
function cipherOf(key: KeyBytes): Cipher | undefined {
  const bytes = key?.byteLength === keyLength ? new Uint8Array(key) : undefined;
  return bytes?.length === keyLength ? new Cipher(bytes) : undefined;
}

/** @throws {RequestError} */
export function cipherSourceOf(key: StorageKey): CipherSource {
  if (typeof key === 'function') return () => askFor(key);
  const cipher = cipherOf(key);
  if (cipher) return async () => cipher;
  throw badInput('encryptedStorage: key must be 32 bytes in a Uint8Array, or a function that resolves with them');
}

async function askFor(key: () => KeyBytes | Promise<KeyBytes>): Promise<Cipher> {
  try {
    const cipher = cipherOf(await key());
    if (cipher) return cipher;
    throw new TypeError('key must resolve with 32 bytes in a Uint8Array');
  } catch (error) {
    throw new LockedStorageError(error, 'The key function of encryptedStorage has failed. Nothing is lost: try again');
  }
}
