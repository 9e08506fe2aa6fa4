/** The entry `tideline/client/encryption`. See docs/internals/formats.md, section "Encrypted storage". */
import { badInput } from '../connection/request-error.ts';
import type { DeviceStorage } from '../storage/storage.ts';
import { EncryptedStorage } from './encrypted-storage.ts';
import { cipherSourceOf, type StorageKey } from './key.ts';
import { allKeysOf } from './move.ts';

export type { StorageKey } from './key.ts';

/**
 * Encrypts the names and values of a storage. Its first use moves the plain entries that the storage has.
 * @param key 32 random bytes, or a function that resolves with them. It is called until its key opens the store.
 * @throws {RequestError} BAD_USER_INPUT
 */
export function encryptedStorage(storage: DeviceStorage, key: StorageKey): DeviceStorage {
  if (typeof storage?.update !== 'function')
    throw badInput("encryptedStorage: storage must be a storage, such as indexedDbStorage('app')");
  return new EncryptedStorage(storage, cipherSourceOf(key));
}

/**
 * Deletes the data of all users, unsent mutations too, and needs no key. The storage then takes any key, or none.
 * @param storage the one that was passed to `encryptedStorage` @throws {RequestError}
 */
export async function eraseStorage(storage: DeviceStorage): Promise<void> {
  if (storage.encryption) throw badInput('eraseStorage: storage must be the one that you pass to encryptedStorage');
  // Another tab may store more between the listing and the deletion.
  for (let keys = await allKeysOf(storage); keys.length > 0; keys = await allKeysOf(storage)) {
    const deletions = new Map(keys.map((key) => [key, undefined]));
    await storage.update([], () => deletions);
  }
}
