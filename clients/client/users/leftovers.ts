/** What stays of a user's store after their session: the mutations that the server lacks, and what these need. */
import type { User } from '../../connection/users.ts';
import { entryChange, entryIn, entryPrefix } from '../../files/file-entries.ts';
import type { OutboxWrite } from '../../outbox/outbox-write.ts';
import { storedWritesOf, writePrefix } from '../../outbox/stored-writes.ts';
import type { DeviceStorage } from '../../storage/storage.ts';
import { fileIdsOf } from '../queue/operation-queue.ts';
import { manifestKey, storedManifest } from '../rows/confirmed-copy.ts';
import { devicePrefix, partOf, prefixOf } from '../storage/user-storage.ts';

/** Without its reserved numbers, the device would be given those again that its unsent mutations have taken. */
const servesQueue = (key: string): boolean => key === manifestKey || /^(outbox|numbers|file) /.test(key);

/** A refused mutation counts, because it has the only copy of its user's input. */
export const unsentIn = async (part: DeviceStorage): Promise<readonly OutboxWrite[]> =>
  (await storedWritesOf(part)).filter(({ state }) => state !== 'accepted');

/** Lists keys without reading the bytes of files, if the storage can. */
async function keysOf(storage: DeviceStorage, user: User): Promise<readonly string[]> {
  const prefix = prefixOf(user);
  const keys = (await storage.listKeys?.()) ?? [...(await storage.read(prefix)).keys()];
  return keys.flatMap((key) => (key.startsWith(prefix) ? key.slice(prefix.length) : []));
}

export const deleteKeys = async (storage: DeviceStorage, keys: readonly string[]): Promise<void> => {
  if (keys.length > 0) await storage.update([], () => new Map(keys.map((key) => [key, undefined])));
};

async function deleteFilesBeyond(part: DeviceStorage, unsent: readonly OutboxWrite[]): Promise<void> {
  const needed = new Set(unsent.flatMap(fileIdsOf));
  for (const name of (await part.read(entryPrefix)).keys()) {
    const key = name.slice(entryPrefix.length);
    if (!needed.has(key)) await part.update([name], (found) => entryChange(key, entryIn(found, key), undefined));
  }
}

/** No sync takes it for the server's, because it has no hash. */
async function keepOnlySchema(part: DeviceStorage): Promise<void> {
  const stored = await storedManifest(part);
  if (!stored?.hash) return;
  const { roles, cookie, sealedClaims, ...manifest } = stored.manifest;
  const text = JSON.stringify({ hash: '', manifest: { ...manifest, claims: {} } });
  await part.update([], () => new Map([[manifestKey, text]]));
}

/**
 * Deletes a user's rows, files, kept queries and all else that their unsent mutations do not need.
 * @param mayBeTyping whether nobody else has signed in. `Absence` then needs the schema to keep what fails.
 * @throws {StorageError}
 */
export async function keepOnlyUnsent(storage: DeviceStorage, user: User, mayBeTyping: boolean): Promise<void> {
  const part = partOf(storage, user);
  const writes = await storedWritesOf(part);
  const unsent = await unsentIn(part);
  const accepted = new Set(writes.flatMap(({ key, state }) => (state === 'accepted' ? writePrefix + key : [])));
  await deleteFilesBeyond(part, unsent);
  const isKept = (key: string) => {
    // Another tab may have added a mutation meanwhile.
    if (key.startsWith(writePrefix)) return !accepted.has(key);
    return unsent.length > 0 ? servesQueue(key) : mayBeTyping && key === manifestKey;
  };
  const keys = await keysOf(storage, user);
  await deleteKeys(
    part,
    keys.filter((key) => !isKept(key)),
  );
  if (unsent.length === 0) await (mayBeTyping ? keepOnlySchema(part) : deleteKeys(storage, [devicePrefix + user]));
}
