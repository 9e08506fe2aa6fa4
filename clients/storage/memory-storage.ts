import { type DeviceStorage, type Entries, withOwnBytes } from './storage.ts';

/** `appMemory` is a `memoryStorage()` that the app can give to its next client. `ownMemory` ends with its client. */
export type StorageKind = 'durable' | 'appMemory' | 'ownMemory';

const inMemory = new WeakSet<DeviceStorage>();

/** @param given the option `storage` of a client */
export function storageKindOf(given: DeviceStorage | undefined): StorageKind {
  if (!given) return 'ownMemory';
  return inMemory.has(given) ? 'appMemory' : 'durable';
}

/** Lasts as long as the page. */
export function memoryStorage(): DeviceStorage {
  const values = new Map<string, unknown>();
  const entriesOf = (keys: readonly string[]): Entries =>
    new Map(keys.filter((key) => values.has(key)).map((key) => [key, values.get(key)]));
  const storage: DeviceStorage = {
    read: async (prefix) => entriesOf([...values.keys()].filter((key) => key.startsWith(prefix)).sort()),
    async update(keys, change) {
      for (const [key, value] of change(entriesOf(keys))) {
        if (value === undefined) values.delete(key);
        else values.set(key, withOwnBytes(value));
      }
    },
    listKeys: async () => [...values.keys()],
    onEnd: () => undefined,
  };
  inMemory.add(storage);
  return storage;
}
