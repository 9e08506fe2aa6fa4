/** Release 0.4.0 named a user's store by the `sub` of their token, even if another claim names users at the server. */
import { fileIdsOf, queueNameOf } from '../../client/queue/operation-queue.ts';
import { storedManifest } from '../../client/rows/confirmed-copy.ts';
import { partOf } from '../../client/storage/user-storage.ts';
import { deleteKeys, keepOnlyUnsent, unsentIn } from '../../client/users/leftovers.ts';
import type { User } from '../../connection/users.ts';
import { chunkKey, entryIn, entryPrefix, placesOf } from '../../files/file-entries.ts';
import { writePrefix } from '../../outbox/stored-writes.ts';
import type { DeviceStorage } from '../../storage/storage.ts';
import { withClaims } from './operations.ts';

/**
 * Gives the unsent mutations of such a store to their user, and deletes the rest.
 * @throws {StorageError}
 */
export async function inheritMisnamed(storage: DeviceStorage, name: User, user: User): Promise<void> {
  const misnamed = partOf(storage, name);
  const part = partOf(storage, user);
  const manifest = (await storedManifest(misnamed))?.manifest;
  const unsent = await unsentIn(misnamed);
  for (const id of new Set(unsent.flatMap(fileIdsOf))) await copyFile(id, misnamed, part);
  const renamed = unsent.map(
    (write) => [writePrefix + write.key, { ...withClaims(write, manifest), user, source: queueNameOf(user) }] as const,
  );
  await part.update([], () => new Map(renamed));
  await deleteKeys(
    misnamed,
    renamed.map(([key]) => key),
  );
  await keepOnlyUnsent(storage, name, false);
}

async function copyFile(id: string, from: DeviceStorage, to: DeviceStorage): Promise<void> {
  const entry = entryIn(await from.read(entryPrefix + id), id);
  for (let place = 0; place < placesOf(entry); place += 1) {
    const chunk = await from.read(chunkKey(id, place));
    await to.update([], () => chunk);
  }
  if (entry) await to.update([], () => new Map([[entryPrefix + id, entry]]));
}
