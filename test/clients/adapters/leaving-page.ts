/** A page that stores writes while its database is busy. The test calls `app` in it. */
import { createCollection } from '@tanstack/db';
import { resultOf } from '../../../clients/connection/indexed-db.ts';
import { StoredCopy } from '../../../clients/tanstack-db/stored-copy.ts';
import { Connection, clearStored, tidelineCollectionOptions } from '../../../clients/tanstack-db/tanstack-db.ts';

const connection = new Connection({ url: new URLSearchParams(location.search).get('server') ?? '' });
const rows = createCollection(tidelineCollectionOptions({ connection, collection: 'notes', offline: 'app' }));
const storage = StoredCopy.open('notes app').then((copy) => copy?.writes ?? Promise.reject(new Error('no IndexedDB')));
const adding: Promise<unknown>[] = [];
let isHeld = false;

const app = {
  shown: async () => (await rows.toArrayWhenReady()).map(({ _id }) => _id).sort(),
  insert(ids: readonly string[]) {
    for (const _id of ids) rows.insert({ _id });
  },
  /** Makes all later transactions wait. */
  async hold() {
    const database = await resultOf(indexedDB.open('tideline notes app'));
    const writes = database.transaction('writes', 'readwrite').objectStore('writes');
    const spin = () => {
      if (isHeld) writes.count().onsuccess = spin;
    };
    isHeld = true;
    spin();
    database.close();
    await resultOf(writes.count());
  },
  async release() {
    isHeld = false;
    await Promise.all(adding);
  },
  async add(keys: readonly string[]) {
    const writes = await storage;
    for (const key of keys) adding.push(writes.add({ key, rows: [], user: 'ann', follows: null }));
  },
  stored: async () => (await (await storage).read('bob')).writes.map(({ key, user }) => `${key} by ${user}`),
  /** Takes the writes out, as the server's answers do. */
  async answer() {
    const writes = await storage;
    for (const write of (await writes.read()).writes) await writes.remove(write, undefined);
  },
  async stateKeys() {
    const database = await resultOf(indexedDB.open('tideline notes app'));
    return await resultOf(database.transaction('state').objectStore('state').count());
  },
  clearStored,
};

export type App = typeof app;

Object.assign(globalThis, { app });
