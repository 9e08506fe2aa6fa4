import { type DeviceStorage, type Entries, withOwnBytes } from './storage.ts';

/** Lasts as long as the page. */
export function memoryStorage(): DeviceStorage {
  const values = new Map<string, unknown>();
  const entriesOf = (keys: readonly string[]): Entries =>
    new Map(keys.filter((key) => values.has(key)).map((key) => [key, values.get(key)]));
  return {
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
}
