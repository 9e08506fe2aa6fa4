import { unwrap } from 'idb';
import { Database } from './database.ts';
import { type DeviceStorage, withOwnBytes } from './storage.ts';

export function indexedDbStorage(name: string): DeviceStorage {
  const database = new Database(name, { entries: {} });
  return {
    read: (prefix) =>
      database.transact('readonly', async (transaction) => {
        const [entries, range] = [transaction.objectStore('entries'), rangeOf(prefix)];
        const [keys, values] = await Promise.all([entries.getAllKeys(range), entries.getAll(range)]);
        return new Map(keys.map((key, at) => [String(key), values[at]]));
      }),
    update: (keys, change) =>
      database.transact('readwrite', async (transaction) => {
        const entries = transaction.objectStore('entries');
        const values = await Promise.all(keys.map((key) => entries.get(key)));
        const found = new Map(
          keys.flatMap((key, at) => (values[at] === undefined ? [] : [[key, values[at]] as const])),
        );
        // The commit tells of failures, so these requests need no promises.
        const plain = unwrap(entries);
        for (const [key, value] of change(found)) {
          if (value === undefined) plain.delete(key);
          else plain.put(withOwnBytes(value), key);
        }
      }),
    onEnd: (listener) => database.onEnd(listener),
  };
}

function rangeOf(prefix: string): IDBKeyRange {
  const stem = prefix.replace(/\uffff+$/, '');
  if (stem === '') return IDBKeyRange.lowerBound(prefix);
  const after = stem.slice(0, -1) + String.fromCharCode(stem.charCodeAt(stem.length - 1) + 1);
  return IDBKeyRange.bound(prefix, after, false, true);
}
