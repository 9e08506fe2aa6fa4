/**
 * An app with all three adapters. It is bundled with a release to make a profile, and with this code to open that
 * profile, so it uses only what every release exports.
 */
import { createCollection } from '@tanstack/db';
import { createRxDatabase, type RxCollection } from 'rxdb';
import { getRxStorageDexie } from 'rxdb/plugins/storage-dexie';
import { Doc } from 'yjs';
import { replicateTideline } from '../../../clients/rxdb/rxdb.ts';
import { Connection, tidelineCollectionOptions } from '../../../clients/tanstack-db/tanstack-db.ts';
import { TidelineProvider } from '../../../clients/yjs/yjs.ts';
import type { App, Row, Rows } from '../../releases/browser-app.ts';

const { url = '', user = '', token } = Object.fromEntries(new URLSearchParams(location.search));
const connection = new Connection({ url, accessToken: () => token });

function inTanStack(collection: string): Rows {
  const rows = createCollection(tidelineCollectionOptions<Row>({ connection, collection, offline: user }));
  rows.subscribeChanges(() => undefined);
  return {
    insert: async (row) => void rows.insert(row),
    update: async (id, fields) => void rows.update(id, (row) => void Object.assign(row, fields)),
    remove: async (id) => void rows.delete(id),
    all: async () => rows.toArray,
  };
}

async function inRxdb(): Promise<Rows> {
  const database = await createRxDatabase({ name: user, storage: getRxStorageDexie() });
  const properties = {
    _id: { type: 'string', maxLength: 100 },
    project: { type: 'string' },
    title: { type: 'string' },
    votes: { type: 'number', $comment: 'counter' },
  } as const;
  const schema = { version: 0, primaryKey: '_id', type: 'object', properties, required: ['_id'] } as const;
  const { notes } = await database.addCollections<{ notes: RxCollection<Row> }>({ notes: { schema } });
  replicateTideline({ collection: notes, connection, retryTime: 100 });
  return {
    insert: async (row) => void (await notes.insert(row)),
    update: async (id, fields) => void (await notes.findOne(id).incrementalPatch(fields)),
    remove: async (id) => void (await notes.findOne(id).remove()),
    all: async () => (await notes.find().exec()).map((note) => note.toJSON()),
  };
}

const providers = new Map<string, TidelineProvider>();

function textOf(text: string) {
  const options = { connection, collection: 'textUpdates', offline: user, text };
  const provider = providers.get(text) ?? new TidelineProvider(new Doc(), options);
  providers.set(text, provider);
  return provider.doc.getText();
}

const app: App = {
  projects: inTanStack('projects'),
  tasks: inTanStack('tasks'),
  notes: await inRxdb(),
  text: (id) => textOf(id).toString(),
  type: (id, characters) => textOf(id).insert(textOf(id).length, characters),
  status() {
    const { waiting, refused } = connection.status.get();
    const listed = refused.map(({ collection, rows, error }) => {
      const { title = 'text' } = Object(rows[0]?.after);
      return `${collection} ${title} ${error.code}`;
    });
    return { waiting, refused: listed.sort() };
  },
};

Object.assign(globalThis, { app });
