import { unwrap } from 'idb';
import { Database } from './database.ts';
import { type DeviceStorage, withOwnBytes } from './storage.ts';

/**
 * IndexedDB copies each value on the page's thread. So a large transaction is spread over many tasks, to keep the page
 * responsive.
 */
const valuesPerRead = 64;
const charactersPerTask = 1_000_000;

export function indexedDbStorage(name: string): DeviceStorage {
  const database = new Database(name, { entries: {} });
  return {
    read: (prefix) =>
      database.transact('readonly', async (transaction) => {
        const entries = transaction.objectStore('entries');
        const keys = await entries.getAllKeys(rangeOf(prefix));
        const starts = keys.filter((_, at) => at % valuesPerRead === 0);
        const reads = starts.map((start) => entries.getAll(IDBKeyRange.bound(start, keys.at(-1)), valuesPerRead));
        const values = (await Promise.all(reads)).flat();
        return new Map(keys.map((key, at) => [String(key), values[at]]));
      }),
    update: (keys, change, options) =>
      database.transact(
        'readwrite',
        async (transaction) => {
          const entries = transaction.objectStore('entries');
          const values = await Promise.all(keys.map((key) => entries.get(key)));
          const found = new Map(
            keys.flatMap((key, at) => (values[at] === undefined ? [] : [[key, values[at]] as const])),
          );
          // The commit tells of failures, so these requests need no promises.
          const plain = unwrap(entries);
          let characters = 0;
          for (const [key, value] of change(found)) {
            if (characters > charactersPerTask) {
              // Only a request keeps the transaction open until a later task.
              await entries.getKey(key);
              characters = 0;
            }
            if (typeof value === 'string') characters += value.length;
            if (value === undefined) plain.delete(key);
            else plain.put(withOwnBytes(value), key);
          }
        },
        options,
      ),
    listKeys: () =>
      database.transact('readonly', async (transaction) => {
        const keys = await transaction.objectStore('entries').getAllKeys();
        return keys.map(String);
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
