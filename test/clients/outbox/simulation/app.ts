/** The app in a simulated page: all three adapters on one connection. Each page runs its own copy of this bundle. */
import { createCollection } from '@tanstack/db';
import { createRxDatabase, type RxCollection } from 'rxdb';
import { getRxStorageDexie } from 'rxdb/plugins/storage-dexie';
import * as Y from 'yjs';
import { replicateTideline } from '../../../../clients/rxdb/rxdb.ts';
import { Connection, tidelineCollectionOptions } from '../../../../clients/tanstack-db/tanstack-db.ts';
import { TidelineProvider } from '../../../../clients/yjs/yjs.ts';
import type { Row } from './site.ts';

const properties = { _id: { type: 'string', maxLength: 100 }, count: { type: 'number', $comment: 'counter' } } as const;
const schema = { version: 0, primaryKey: '_id', type: 'object', properties, required: ['_id'] } as const;

/** `crypto.subtle` would take real time. */
const hashFunction = async (input: unknown) =>
  String([...String(input)].reduce((hash, one) => (hash * 31 + one.charCodeAt(0)) >>> 0, 0));

export type App = ReturnType<typeof start>;

export function start(url: string, user: string, accessToken: () => string | undefined) {
  const connection = new Connection({ url, accessToken });
  const common = { connection, offline: user };
  const tasks = createCollection(
    tidelineCollectionOptions<Row>({ ...common, collection: 'tasks', counters: ['count'] }),
  );
  tasks.subscribeChanges(() => undefined);

  let notes: RxCollection<Row> | undefined;
  let noteRows: Row[] = [];
  const openNotes = async () => {
    const database = await createRxDatabase({ name: user, storage: getRxStorageDexie(), hashFunction });
    ({ notes } = await database.addCollections<{ notes: RxCollection<Row> }>({ notes: { schema } }));
    replicateTideline({ collection: notes, connection });
    notes.find().$.subscribe((found) => {
      noteRows = found.map((note) => note.toJSON());
    });
  };
  void openNotes();

  const providers = new Map<string, TidelineProvider>();
  const text = (name: string) => {
    const provider =
      providers.get(name) ??
      new TidelineProvider(new Y.Doc(), { ...common, collection: 'texts', text: name, fields: { owner: user } });
    providers.set(name, provider);
    return provider.doc.getText();
  };
  text(`${user}-tasks`);

  return {
    status: connection.status,
    text,
    tasks: {
      rows: (): Row[] => [...tasks.values()],
      insert: async (row: Row) => void tasks.insert(row).isPersisted.promise.catch(() => undefined),
      async add(id: string, amount: number, mark: string) {
        const { isPersisted } = tasks.update(id, (row) => void Object.assign(row, { count: row.count + amount, mark }));
        isPersisted.promise.catch(() => undefined);
      },
    },
    notes: {
      rows: () => noteRows,
      insert: async (row: Row) => void (await notes?.insert(row)),
      async add(id: string, amount: number, mark: string) {
        const note = await notes?.findOne(id).exec(true);
        await note?.incrementalModify((row) => ({ ...row, count: row.count + amount, mark }));
      },
    },
  };
}
