/** Where a storage has the writes of an outbox. Reading them needs none of the outbox's code. */
import type { DeviceStorage, Entries } from '../storage/storage.ts';
import type { OutboxWrite } from './outbox-write.ts';

export const writePrefix = 'outbox write ';

/** The cast is safe, because only `WriteStore` writes these entries. */
export const writeIn = (found: Entries, key: string) => found.get(writePrefix + key) as OutboxWrite | undefined;

/** Reads the writes of a store without sending them. @throws {StorageError} */
export async function storedWritesOf(storage: DeviceStorage): Promise<readonly OutboxWrite[]> {
  const found = await storage.read(writePrefix);
  return [...found.keys()].flatMap((name) => writeIn(found, name.slice(writePrefix.length)) ?? []);
}
