/**
 * Moves the plain entries of a store into encryption. One transaction reads an entry, stores it encrypted and
 * deletes it. So a move keeps no progress: any tab can go on with it, or make it at the same time.
 */
import { encryptionLimits } from '../../common/limits/encryption.ts';
import { headerKey } from '../storage/encryption-port.ts';
import type { DeviceStorage, Entries } from '../storage/storage.ts';
import type { Cipher } from './cipher.ts';
import { clientPrefixes, copyStateOf, isFileChunk, merged, partsOfCopies } from './client-entries.ts';
import { checkHeader, updateUnderHeader, wrongKey } from './header.ts';
import { isHidden } from './names.ts';

const keysUnder = async (storage: DeviceStorage, prefix: string) => [...(await storage.read(prefix)).keys()];

export const allKeysOf = (storage: DeviceStorage): Promise<readonly string[]> =>
  storage.listKeys?.() ?? keysUnder(storage, '');

const isPlain = (key: string): boolean => key !== headerKey && !isHidden(key);

/** Checks the key, and encrypts all that is plain. @throws {StorageError} */
export async function openStore(storage: DeviceStorage, cipher: Cipher): Promise<void> {
  const hasHeader = await checkHeader(storage, cipher);
  const keys = await (hasHeader ? laterKeysOf(storage) : allKeysOf(storage));
  if (!hasHeader) await checkByEntry(storage, cipher, keys.find(isHidden));
  if (!keys.some(isPlain)) return;
  await move(storage, cipher, keys.filter(isPlain));
  // A plain tab may have added entries between the listing and the move, such as the last chunks of a moved file.
  await move(storage, cipher, (await laterKeysOf(storage)).filter(isPlain));
}

/** Has all keys that can be plain in a store with a header. A start must not read every file to find them. */
async function laterKeysOf(storage: DeviceStorage): Promise<readonly string[]> {
  if (storage.listKeys) return await storage.listKeys();
  const lists = await Promise.all(clientPrefixes.map((prefix) => keysUnder(storage, prefix)));
  return lists.flat();
}

/** A store that has lost its header must not look empty to a wrong key. */
async function checkByEntry(storage: DeviceStorage, cipher: Cipher, key: string | undefined): Promise<void> {
  const [entry] = key === undefined ? [] : await storage.read(key);
  if (entry && !cipher.decryptIfIntact(entry)) throw wrongKey();
}

/** Chunks go last, as a plain tab deletes a file whose chunk it misses. All else goes in one transaction. */
async function move(storage: DeviceStorage, cipher: Cipher, names: readonly string[]): Promise<void> {
  const chunks = names.filter(isFileChunk);
  const others = names.filter((name) => !isFileChunk(name));
  if (others.length > 0) await moveAtOnce(storage, cipher, others);
  for (let start = 0; start < chunks.length; start += encryptionLimits.movedChunks)
    await moveAtOnce(storage, cipher, chunks.slice(start, start + encryptionLimits.movedChunks));
}

async function moveAtOnce(storage: DeviceStorage, cipher: Cipher, listed: readonly string[]): Promise<void> {
  const names = new Set([...listed, ...listed.flatMap((name) => copyStateOf(name) ?? [])]);
  const hidden = Array.from(names, (name) => cipher.names.hide(name));
  let unlisted: readonly string[] = [];
  await updateUnderHeader(storage, cipher, [...names, ...hidden], (found) => {
    unlisted = [...partsOfCopies(found)].filter((name) => !names.has(name));
    return unlisted.length > 0 ? new Map() : moved(found, cipher);
  });
  // A plain tab has stored more rows since the listing.
  if (unlisted.length > 0) await moveAtOnce(storage, cipher, [...names, ...unlisted]);
}

function moved(found: Entries, cipher: Cipher): Entries {
  const changes = new Map<string, unknown>();
  for (const [name, plain] of found) {
    if (!isPlain(name)) continue;
    changes.set(name, undefined);
    const copyState = copyStateOf(name);
    if (copyState !== undefined && found.has(cipher.names.hide(copyState))) continue;
    const hidden = cipher.names.hide(name);
    const rival = found.has(hidden) ? cipher.decrypt([hidden, found.get(hidden)]) : undefined;
    const value = rival ? merged(name, plain, rival[1]) : plain;
    changes.set(...cipher.encrypt([name, value], hidden));
  }
  return changes;
}
