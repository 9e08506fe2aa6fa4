/** An app with several collections on one connection, with TanStack DB and with RxDB. */
import { createCollection } from '@tanstack/db';
import { createRxDatabase, type RxCollection } from 'rxdb';
import { getRxStorageMemory } from 'rxdb/plugins/storage-memory';
import { replicateTideline } from '../../../clients/rxdb/rxdb.ts';
import { type Connection, tidelineCollectionOptions } from '../../../clients/tanstack-db/tanstack-db.ts';

interface Row {
  readonly _id: string;
  readonly [field: string]: unknown;
}

export interface Opened {
  has(id: string): Promise<boolean>;
  insert(row: Row): Promise<unknown>;
  change(id: string, fields: object): Promise<unknown>;
  remove(id: string): Promise<unknown>;
  close(): Promise<unknown>;
}

export interface Opening {
  readonly connection: Connection;
  readonly collection: string;
  /** Under which the browser stores the collection. */
  readonly name: string;
  waits(message: string): void;
  refused(id: unknown): void;
}

export async function withTanStack({ connection, collection, name, waits, refused }: Opening): Promise<Opened> {
  const rows = createCollection(
    tidelineCollectionOptions<Row>({
      connection,
      collection,
      offline: name,
      onError: ({ message }) => waits(message),
      onRefused: ([row]) => refused(row?._id),
    }),
  );
  rows.subscribeChanges(() => undefined);
  return {
    has: async (id) => rows.has(id),
    insert: async (row) => void rows.insert(row),
    change: async (id, fields) => void rows.update(id, (draft) => void Object.assign(draft, fields)),
    remove: async (id) => void rows.delete(id),
    close: () => rows.cleanup(),
  };
}

async function withRxDb({ connection, collection, name, waits, refused }: Opening): Promise<Opened> {
  const storage = getRxStorageMemory();
  const database = await createRxDatabase({ name: `${name}-${collection}`, storage, multiInstance: false });
  const properties = { _id: { type: 'string', maxLength: 100 } } as const;
  const schema = { version: 0, primaryKey: '_id', type: 'object', properties, required: ['_id'] } as const;
  const { rows } = await database.addCollections<{ rows: RxCollection<Row> }>({ rows: { schema } });
  const replication = replicateTideline({ collection: rows, name: collection, connection });
  replication.error$.subscribe(({ parameters: { errors = [], pushRows } }) => {
    if (pushRows) refused(pushRows[0]?.newDocumentState._id);
    else for (const { message } of errors) waits(message);
  });
  return {
    has: async (id) => (await rows.findOne(id).exec()) !== null,
    insert: (row) => rows.insert(row),
    change: async (id, fields) => (await rows.findOne(id).exec(true)).incrementalPatch(fields),
    remove: async (id) => (await rows.findOne(id).exec(true)).incrementalRemove(),
    close: () => database.close(),
  };
}

export const openers = [
  ['TanStack DB', withTanStack],
  ['RxDB', withRxDb],
] as const;
