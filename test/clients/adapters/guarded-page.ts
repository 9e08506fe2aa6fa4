/** A page that makes one write with a client of the test's choice. The test calls `app` in it. */
import { createCollection } from '@tanstack/db';
import { createRxDatabase } from 'rxdb';
import { getRxStorageDexie } from 'rxdb/plugins/storage-dexie';
import * as Y from 'yjs';
import { createClient, indexedDbStorage } from '../../../clients/client/client.ts';
import { replicateTideline } from '../../../clients/rxdb/rxdb.ts';
import { Connection, newId, tidelineCollectionOptions } from '../../../clients/tanstack-db/tanstack-db.ts';
import { TidelineProvider } from '../../../clients/yjs/yjs.ts';

const url = new URLSearchParams(location.search).get('server') ?? '';
const collection = 'notes';

/** The browser's answers to the requests for persistent storage. */
const answers: boolean[] = [];
const persist = navigator.storage.persist.bind(navigator.storage);
navigator.storage.persist = async () => {
  const isGranted = await persist();
  answers.push(isGranted);
  return isGranted;
};

interface Opened {
  readonly connection: Connection;
  write(): unknown;
}

/** @param offline undefined for a client that stores nothing */
type Open = (offline: string | undefined) => Promise<Opened>;

const openTanStack = async (offline: string | undefined, connection = new Connection({ url })): Promise<Opened> => {
  const rows = createCollection(tidelineCollectionOptions({ connection, collection, offline }));
  await rows.toArrayWhenReady();
  return { connection, write: () => void rows.insert({ _id: newId() }) };
};

const clients = {
  async device(offline) {
    const client = createClient({ url, storage: offline ? indexedDbStorage(offline) : undefined });
    await client.preload('{ notes { nodes { _id } } }');
    const create = 'mutation { createNote(note: { text: "Buy milk" }) { __typename } }';
    return { connection: client.connection, write: () => client.execute(create, {}, { waitFor: 'device' }) };
  },
  tanStack: (offline) => openTanStack(offline),
  async tanStackAwaitingToken(offline) {
    let token = Promise.resolve(undefined);
    const { connection, write } = await openTanStack(offline, new Connection({ url, accessToken: () => token }));
    token = new Promise(() => undefined);
    return { connection, write };
  },
  async yjs(offline) {
    const connection = new Connection({ url });
    const doc = new Y.Doc();
    await new TidelineProvider(doc, { connection, collection, text: newId(), offline }).whenLoaded;
    return { connection, write: () => doc.getText().insert(0, 'Buy milk') };
  },
  async rxDb(offline = 'app') {
    const connection = new Connection({ url });
    const properties = { _id: { type: 'string', maxLength: 256 } };
    const database = await createRxDatabase({ name: offline, storage: getRxStorageDexie() });
    const { notes } = await database.addCollections({
      notes: { schema: { version: 0, primaryKey: '_id', type: 'object', properties } },
    });
    await replicateTideline({ collection: notes, connection }).awaitInitialReplication();
    return { connection, write: () => notes.insert({ _id: newId() }) };
  },
} satisfies Record<string, Open>;

export type ClientName = keyof typeof clients;

let opened: Opened | undefined;

const app = {
  answers,
  async open(name: ClientName, isStored: boolean) {
    opened = await clients[name](isStored ? `app-${newId().toLowerCase()}` : undefined);
  },
  write: async () => void (await opened?.write()),
  waiting: () => opened?.connection.status.get().waiting,
};

export type App = typeof app;

Object.assign(globalThis, { app });
