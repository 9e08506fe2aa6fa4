/**
 * The header shows with which key a store is encrypted, so that a locked store never looks empty. Each read and change
 * checks it, because another tab may have replaced the store.
 */
import { headerKey, LockedStorageError } from '../storage/encryption-port.ts';
import type { ChangeOptions, DeviceStorage, Entries } from '../storage/storage.ts';
import { type Cipher, format } from './cipher.ts';

export const wrongKey = (): LockedStorageError =>
  new LockedStorageError(
    'the store is encrypted with another key',
    'Nothing is lost: pass that key to encryptedStorage, or give the data up with eraseStorage',
  );

function mismatchIn(found: Entries, cipher: Cipher): LockedStorageError | undefined {
  const header = found.get(headerKey);
  if (header === undefined || header === cipher.header) return undefined;
  const isNewer = typeof header === 'string' && Number.parseInt(header, 10) > format;
  return isNewer ? new LockedStorageError('a newer release has encrypted the store', 'Update the app') : wrongKey();
}

/** @returns false if the store has no header @throws {StorageError} */
export async function checkHeader(storage: DeviceStorage, cipher: Cipher): Promise<boolean> {
  const found = await storage.read(headerKey);
  const mismatch = mismatchIn(found, cipher);
  if (mismatch) throw mismatch;
  return found.has(headerKey);
}

/** As `storage.update`. The first change of a store adds its header. @throws {StorageError} */
export async function updateUnderHeader(
  storage: DeviceStorage,
  cipher: Cipher,
  keys: readonly string[],
  change: (found: Entries) => Entries,
  options?: ChangeOptions,
): Promise<void> {
  // A storage would wrap an error that the change throws.
  let mismatch: LockedStorageError | undefined;
  const checked = (found: Entries): Entries => {
    mismatch = mismatchIn(found, cipher);
    if (mismatch) return new Map();
    const others = new Map(found);
    const hasHeader = others.delete(headerKey);
    const changed = change(others);
    return hasHeader || changed.size === 0 ? changed : new Map(changed).set(headerKey, cipher.header);
  };
  await storage.update([headerKey, ...keys], checked, options);
  if (mismatch) throw mismatch;
}
