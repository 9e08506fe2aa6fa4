/** An app as Metro bundles it. Tests call its functions, which answer with JSON. */
import './platform.js';
import { gql } from '@apollo/client';
import { createApolloClient } from 'tideline/apollo';
import { createClient, memoryStorage, newId } from 'tideline/client';
import { encryptedStorage } from 'tideline/client/encryption';
import { sqliteStorage } from 'tideline/client/sqlite';
import { useSyncStatus } from 'tideline/react';

let client;
let storage;
const open = (url, token, isEncrypted, options) => {
  if (isEncrypted) storage = encryptedStorage(storage, new Uint8Array(32).fill(7));
  client = createClient({ url, storage, accessToken: () => token, sync: [{ collection: 'jobs' }], ...options });
};

globalThis.app = {
  hook: () => typeof useSyncStatus,
  newId,
  sqliteStorage,
  open(url, token, handle, isEncrypted) {
    storage = sqliteStorage(handle);
    open(url, token, isEncrypted);
  },
  async openWith(url, token, entries, isEncrypted) {
    storage = memoryStorage();
    await storage.update([], () => new Map(JSON.parse(entries)));
    // A mutation would wait a moment for the server, and the timers of old-hermes.js never end such a wait.
    open(url, token, isEncrypted, { waitFor: 'device' });
  },
  entries: async () => JSON.stringify([...(await storage.read(''))]),
  synced: () => client.synced(),
  close: () => client.close(),
  waiting: () => client.status.get().waiting,
  post: async (path) => JSON.stringify((await client.connection.post(path, { limit: 1 })).data),
  execute: async (text, variables = '{}') => JSON.stringify(await client.execute(text, JSON.parse(variables))),
  addFile: async (bytes, filename) => (await client.files.add(Uint8Array.from(JSON.parse(bytes)), { filename })).id,
  async fetchAgain(id) {
    await client.files.evict(id);
    return JSON.stringify([...(await client.files.bytes(id))]);
  },
  watchInApollo(text, listener) {
    const watched = createApolloClient(client).watchQuery({ query: gql(text) });
    watched.subscribe(({ data }) => listener(JSON.stringify(data ?? null)));
  },
};
