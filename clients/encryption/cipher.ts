/**
 * Encrypts an entry with XChaCha20-Poly1305, and binds it to its stored name.
 * WebCrypto cannot serve: it is asynchronous, and a storage's transaction does not wait.
 */
import { xchacha20poly1305 } from '@noble/ciphers/chacha.js';
import { bytesToHex, concatBytes } from '@noble/ciphers/utils.js';
import { hkdf } from '@noble/hashes/hkdf.js';
import { hmac } from '@noble/hashes/hmac.js';
import { sha256 } from '@noble/hashes/sha2.js';
import { utf8Of } from '../../common/utf8.ts';
import { newKey } from '../connection/random.ts';
import { StorageError } from '../storage/storage.ts';
import { Names } from './names.ts';
import { type Entry, entryOf, recordOf } from './record.ts';

export const format = 1;

const nonceLength = 24;

export class Cipher {
  readonly names: Names;
  /** Tells the format, and whether a key is the store's. */
  readonly header: string;
  readonly #valueKey: Uint8Array;
  readonly #nonceKey: Uint8Array;

  constructor(key: Uint8Array) {
    const keyFor = (use: string) => hkdf(sha256, key, undefined, utf8Of(`tideline storage ${format} ${use}`), 32);
    this.names = new Names(keyFor('names'));
    this.header = `${format} ${bytesToHex(keyFor('check'))}`;
    this.#valueKey = keyFor('values');
    this.#nonceKey = keyFor('nonces');
  }

  /** @returns the entry as it is stored. A deletion stays a deletion. */
  encrypt([name, value]: Entry, storedName = this.names.hide(name)): readonly [string, Uint8Array | undefined] {
    if (value === undefined) return [storedName, undefined];
    const record = recordOf(name, value);
    const nonce = this.#nonceFor(storedName, record);
    const sealed = xchacha20poly1305(this.#valueKey, nonce, utf8Of(storedName)).encrypt(record);
    return [storedName, concatBytes(nonce, sealed)];
  }

  /** @throws {StorageError} */
  decrypt(stored: Entry): Entry {
    const entry = this.decryptIfIntact(stored);
    if (entry) return entry;
    throw new StorageError('an encrypted entry is damaged or was changed', 'Restore the store, or call eraseStorage');
  }

  decryptIfIntact([storedName, stored]: Entry): Entry | undefined {
    if (!ArrayBuffer.isView(stored)) return undefined;
    const bytes = new Uint8Array(stored.buffer, stored.byteOffset, stored.byteLength);
    try {
      const cipher = xchacha20poly1305(this.#valueKey, bytes.slice(0, nonceLength), utf8Of(storedName));
      return entryOf(cipher.decrypt(bytes.subarray(nonceLength)));
    } catch {
      return undefined;
    }
  }

  #nonceFor(storedName: string, record: Uint8Array): Uint8Array {
    if (typeof globalThis.crypto?.getRandomValues === 'function')
      return crypto.getRandomValues(new Uint8Array(nonceLength));
    // React Native may have only weak random numbers. With this hash, different entries still get different nonces.
    const message = concatBytes(utf8Of(`${newKey()}${storedName}\n`), record);
    return hmac(sha256, this.#nonceKey, message).slice(0, nonceLength);
  }
}
