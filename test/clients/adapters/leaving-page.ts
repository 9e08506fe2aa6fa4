/** A page that stores writes while its database is busy. The test calls `app` in it. */
import { createCollection } from '@tanstack/db';
import { openDB, unwrap } from 'idb';
import { Outbox } from '../../../clients/outbox/outbox.ts';
import { pushRequest } from '../../../clients/outbox/outbox-write.ts';
import { inOrder } from '../../../clients/outbox/write-queue.ts';
import { indexedDbStorage } from '../../../clients/storage/indexed-db-storage.ts';
import { Connection, clearStored, tidelineCollectionOptions } from '../../../clients/tanstack-db/tanstack-db.ts';

const connection = new Connection({ url: new URLSearchParams(location.search).get('server') ?? '' });
const rows = createCollection(tidelineCollectionOptions({ connection, collection: 'notes', offline: 'app' }));
const outbox = Outbox.of(connection);
const { store, loaded } = outbox.open('app');
let isHeld = false;

async function read(prefix: string) {
  await loaded;
  return Array.from((await indexedDbStorage('__outbox app').read(prefix)).values(), Object);
}

const app = {
  shown: async () => (await rows.toArrayWhenReady()).map(({ _id }) => _id).sort(),
  insert(ids: readonly string[]) {
    for (const _id of ids) rows.insert({ _id });
  },
  /** Makes all later transactions wait. */
  async hold() {
    await loaded;
    const database = await openDB('tideline __outbox app');
    const entries = database.transaction('entries', 'readwrite').store;
    const spin = () => {
      if (isHeld) unwrap(entries).count().onsuccess = spin;
    };
    isHeld = true;
    spin();
    database.close();
    await entries.count();
  },
  async release() {
    isHeld = false;
    await store.saved();
  },
  async add(keys: readonly string[]) {
    const common = { source: 'test', collection: 'notes', ids: [], user: 'ann', request: pushRequest('notes', {}) };
    store.put(keys.map((key) => ({ ...common, key, state: 'queued', made: { first: 0, last: outbox.now() } })));
  },
  /** Stores a write under another key, as the merge of a text's edits does. */
  async replace(former: string, key: string) {
    await store.update(
      [former],
      ([write]) =>
        new Map([
          [former, undefined],
          [key, write && { ...write, key }],
        ]),
    );
  },
  unsent: () => [...store.writes.keys()],
  stored: async () => (await read('outbox write ')).sort(inOrder).map(({ key, user }) => `${key} by ${user}`),
  /** Takes the writes out, as the server's answers do. */
  async answer() {
    await loaded;
    store.put([], [...store.writes.keys()]);
    await store.saved();
  },
  stateKeys: async () => (await read('')).length,
  clearStored,
};

export type App = typeof app;

Object.assign(globalThis, { app });
