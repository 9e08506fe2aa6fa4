/** A page with a collection in IndexedDB that is replicated. The test calls `app` in it. */
import { createRxDatabase, type RxCollection } from 'rxdb';
import { getRxStorageDexie } from 'rxdb/plugins/storage-dexie';
import { Connection, replicateTideline } from '../../../clients/rxdb/rxdb.ts';
import type { Note } from './rxdb-browser.ts';

async function start() {
  const url = new URLSearchParams(globalThis.location.search).get('server') ?? '';
  const database = await createRxDatabase({ name: 'app', storage: getRxStorageDexie() });
  const properties = {
    _id: { type: 'string', maxLength: 100 },
    text: { type: 'string' },
    visits: { type: 'number', $comment: 'counter' },
  } as const;
  const schema = { version: 0, primaryKey: '_id', type: 'object', properties, required: ['_id'] } as const;
  const { notes } = await database.addCollections<{ notes: RxCollection<Note> }>({ notes: { schema } });
  const connection = new Connection({ url });
  const where = JSON.parse(new URLSearchParams(globalThis.location.search).get('where') ?? 'null') ?? undefined;
  const { status, conflicts, settle } = replicateTideline({ collection: notes, connection, where, retryTime: 200 });
  return {
    status: () => ({ ...status.get(), refused: status.get().refused.map(({ rows }) => rows) }),
    conflicts: () => Object.fromEntries(conflicts.get()),
    settle,
    stored: (ids: string[]) => notes.storageInstance.findDocumentsById(ids, true),
    remove: async (_id: string) => void (await (await notes.findOne(_id).exec(true)).incrementalRemove()),
    dismiss: async () => await status.get().refused[0]?.dismiss(),
    edit: async (_id: string, text: string) => (await notes.findOne(_id).exec(true)).incrementalPatch({ text }),
    all: async () => (await notes.find({ sort: [{ _id: 'asc' }] }).exec()).map((note) => note.toJSON()),
    write: (_id: string, text: string) => notes.incrementalUpsert({ _id, text, visits: 0 }),
    visit: async (_id: string) => {
      const note = await notes.findOne(_id).exec(true);
      await note.incrementalModify((fields: Note) => ({ ...fields, visits: (fields.visits ?? 0) + 1 }));
    },
  };
}

export type App = Awaited<ReturnType<typeof start>>;

Object.assign(globalThis, { app: start() });
